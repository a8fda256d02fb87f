package salvage

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/place"
	"github.com/kafsck/kafsck/internal/salvage/carve"
	"github.com/kafsck/kafsck/internal/stream/blocks"
	"github.com/kafsck/kafsck/recordbatch"
)

// Searched is the name of the file in the output directory that stores the
// progress of a search for partitions.
const Searched = "carve.searched"

// Files lists the files to search: for a directory such as lost+found, the files in
// it and in its directories.
func Files(paths []string) (files []string, err error) {
	for _, path := range paths {
		if info, err := os.Stat(path); err != nil || !info.IsDir() {
			files = append(files, path) // opening it will report the error
			continue
		}
		before := len(files)
		// The separator follows a symbolic link.
		err := filepath.WalkDir(path+string(filepath.Separator), func(path string, e fs.DirEntry, err error) error {
			if err == nil && e.Type().IsRegular() {
				files = append(files, path)
			}
			return err
		})
		if err != nil {
			return nil, err
		}
		if len(files) == before {
			return nil, fmt.Errorf("%s: has no files", path)
		}
	}
	return files, nil
}

// Carve looks for partitions in the request's files that aren't logs, such as
// images of disks. Each candidate is a separate job, the largest first. jobs
// are the ones found by Plan. If out isn't nil, the search stores its progress
// there, until the file Searched is removed from it.
func Carve(ctx context.Context, request *Request, jobs []Job, out *place.Dir, o Options) ([]Job, error) {
	sources := make([]carve.Source, len(request.Carve))
	for i, path := range request.Carve {
		file, size, err := logdir.OpenFile(path)
		if err != nil {
			return nil, err
		}
		defer func() { _ = file.Close() }()
		sources[i] = carve.Source{Path: path, Reader: newTolerant(file, o.Reading), Size: size}
	}
	var memory *carve.Memory
	if out != nil {
		saved, err := os.ReadFile(out.Path(Searched))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		memory = &carve.Memory{Saved: saved, Save: func(data []byte) error { return out.WriteFile(Searched, data, 0o600) }}
	}
	found, err := carve.Find(ctx, sources, memory)
	if err != nil {
		return nil, err
	}
	for i := range found {
		job := Job{Name: fmt.Sprintf("%s-%d", defaultTopic, i), LogStart: -1}
		if i == 0 && request.As != "" && len(request.Paths) == 0 {
			job.Name = request.As
		}
		for n, layer := range found[i].Layers {
			replica := Replica{Path: request.Carve[layer[0].Extents[0].Source], further: n > 0}
			for _, stretch := range layer {
				replica.carved = append(replica.carved, carvedLog(request.Carve, &stretch, len(replica.carved)))
			}
			job.Replicas = append(job.Replicas, replica)
		}
		if jobs, err = addJob(jobs, job); err != nil {
			return nil, err
		}
	}
	return jobs, addReplicas(jobs, request.From)
}

func carvedLog(paths []string, s *carve.Stretch, number int) *logFile {
	log := &logFile{path: paths[s.Extents[0].Source], number: number}
	for _, e := range s.Extents {
		log.parts = append(log.parts, Range{paths[e.Source], e.From, e.To})
	}
	return log
}

// readCut yields the batch of a log that consists of two parts of files.
func (s *stream) readCut(ctx context.Context, log *logFile, yield func(*candidate, error) bool) bool {
	var data []byte
	for _, p := range log.parts {
		f, _, err := s.picture.Open(p.File)
		if err == nil {
			piece := make([]byte, p.EndPosition-p.Position)
			err = blocks.ReadFull(newTolerant(f, s.reading), piece, p.Position)
			data = append(data, piece...)
			err = errors.Join(err, f.Close(), ctx.Err())
		}
		if err != nil {
			yield(nil, err)
			return false
		}
	}
	for chunk, err := range recordbatch.NewScanner(bytes.NewReader(data), int64(len(data)), recordbatch.Options{File: log.path}).Chunks() {
		if err != nil {
			yield(nil, err)
			return false
		}
		if !s.readChunk(log, nil, new(tolerant), chunk, yield) {
			return false
		}
	}
	return true
}

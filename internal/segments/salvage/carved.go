package salvage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/kafsck/kafsck/internal/base/stream/limit"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/segments/salvage/carve"
)

// Carving (--carve) searches raw bytes for record batches, for example in the image of a disk whose file
// system is lost. Package carve does the search. This file lists its input files, and makes a salvage job
// of each partition that it finds.

// carveProgressFile is the file in the output directory from which --resume continues a search.
const carveProgressFile = "carve.searched"

// listImages lists the files to search: for a directory such as lost+found, and for an
// archive, all files in it.
func (n *session) listImages() error {
	fsys := n.store.FS()
	for _, typed := range n.Carve {
		path, err := n.store.Unpack(typed)
		if err != nil {
			if _, statErr := fsys.Stat(typed); statErr != nil || errors.Is(err, context.Canceled) {
				return err
			}
			n.listener.ReportIfError(fmt.Errorf("%w; searching its raw bytes instead", err))
			path = typed
		}
		n.sources = append(n.sources, path)
		if info, err := fsys.Stat(path); err != nil || !info.IsDir() {
			n.images = append(n.images, path) // opening it will report the error
			continue
		}
		before := len(n.images)
		root := filepath.Clean(fsys.UnpackedPath(path))
		// The trailing separator makes WalkDir follow a symbolic link.
		err = filepath.WalkDir(root+string(filepath.Separator), func(file string, e fs.DirEntry, err error) error {
			if err == nil && e.Type().IsRegular() {
				file, err = filepath.Rel(root, file)
				n.images = append(n.images, filepath.Join(path, file))
			}
			return err
		})
		if err != nil || len(n.images) == before {
			return cmp.Or(err, fmt.Errorf("%s: has no files", path))
		}
	}
	return nil
}

// carve searches the images, and adds a job for each partition that it finds, the
// largest first. If out isn't nil, the search stores its progress there.
func (n *session) carve(ctx context.Context, out *place.Dir) error {
	sources := make([]carve.Source, len(n.images))
	for i, path := range n.images {
		file, size, err := n.store.FS().OpenFile(path)
		if err != nil {
			return err
		}
		defer file.Close()
		n.listener.MoreToRead(file.Stored())
		sources[i] = carve.Source{Path: path, Reader: intact.Tolerant(file), Size: size}
	}
	// memory has the progress of an earlier search, and the function that saves the progress of this one.
	var memory *carve.Memory
	if out != nil {
		saved, err := limit.CarveState.ReadFile(out.Path(carveProgressFile))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if err := carve.CheckVersion(saved); err != nil {
			return fmt.Errorf("%s: %w", out.Path(carveProgressFile), err)
		}
		memory = &carve.Memory{Saved: saved, Save: func(data []byte) error {
			if isReadable := limit.CarveState.Check(int64(len(data))) == nil; !isReadable {
				return nil // a resumed search continues from the last progress that fitted
			}
			return out.WriteFile(carveProgressFile, data, 0o600)
		}}
	}
	found, err := carve.Find(ctx, sources, memory)
	if err != nil || len(found)+len(n.jobs) == 0 {
		return cmp.Or(err, ErrNoBatches)
	}
	for i := range found {
		// Batches don't name their topic, so the partitions are called salvaged-0, salvaged-1 and so on. --as
		// only names the first job.
		name := fmt.Sprintf("%s-%d", defaultTopic, i)
		if len(n.jobs) == 0 {
			name = cmp.Or(n.As, name)
		}
		// A disk can have the same offsets more than once. Each layer is one series of rising offsets, and the layers
		// are merged like replicas, although they count as one (partOfPrevious).
		var replicas []Replica
		for k, layer := range found[i].Layers {
			replica := Replica{Path: n.images[layer[0].Extents[0].Source], partOfPrevious: k > 0}
			for _, stretch := range layer {
				replica.carved = append(replica.carved, n.carvedLog(&stretch))
			}
			replicas = append(replicas, replica)
		}
		if err := n.add(name, replicas...); err != nil {
			return err
		}
	}
	// Add the replicas that the user gave with --from to the jobs.
	return n.addReplicas(n.from)
}

func (n *session) carvedLog(s *carve.Stretch) *intact.Log {
	var parts []Range
	for _, e := range s.Extents {
		parts = append(parts, Range{File: n.images[e.Source], Position: e.From, EndPosition: e.To})
	}
	return intact.Carved(n.store.FS(), parts)
}

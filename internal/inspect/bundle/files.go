package bundle

import (
	"errors"
	"fmt"
	"iter"
	"slices"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// This file lists the files that a support bundle describes, and writes that list as files.ndjson. It also
// registers topic names and unknown file names with b.names, so that --redact-names can replace them in
// messages.

// item is a file, with its path as shown in the bundle.
type item struct {
	entry logdir.Entry
	shown string
}

// fileObject is a line of the list of files.
type fileObject struct {
	Type       string `json:"type"`
	File       string `json:"file"`
	Kind       string `json:"kind"`
	Size       int64  `json:"size"`
	Allocated  *int64 `json:"allocated"` // bytes on the disk, if the system reports it
	Sparse     *bool  `json:"sparse"`
	Mode       string `json:"mode"`
	ModifiedMs int64  `json:"modifiedMs"`
	Link       bool   `json:"link"`
}

// listFiles returns the files of a target, directory by directory.
func (b *builder) listFiles(t *logdir.Target) (dirs [][]logdir.Entry) {
	for dir, err := range b.directories(t) {
		if err == nil {
			dirs = append(dirs, dir.files)
			continue
		}
		// The bundle is written without this partition. That isn't a failure if a running broker has deleted
		// the partition since it was listed.
		why := goneSince
		if !logdir.IsDeletedByBroker(err) {
			why = b.names.Text(err.Error())
			b.result.Failures = append(b.result.Failures, err)
		}
		b.result.LeftOut = append(b.result.LeftOut, Omission{File: b.names.Path(dir.path), What: "the partition", Why: why})
	}
	if t.LogDir != nil {
		b.noteUnreadParts(t.LogDir)
	}
	return dirs
}

// directory is a directory with its chosen files.
type directory struct {
	path  string
	files []logdir.Entry
}

// directories lists the directories of a target, one at a time. An error means that a partition can't be listed.
func (b *builder) directories(t *logdir.Target) iter.Seq2[directory, error] {
	partition := func(p *logdir.Partition) directory {
		chosen := b.store.Filter().Chosen(p)
		return directory{p.Path, slices.DeleteFunc(p.Files(), func(e logdir.Entry) bool { return !chosen(e) })}
	}
	return func(yield func(directory, error) bool) {
		switch {
		case t.File != nil:
			yield(directory{logdir.Parent(t.Path), []logdir.Entry{*t.File}}, nil)
		case t.Partition != nil:
			yield(partition(t.Partition), nil)
		case yield(directory{t.Path, t.LogDir.Files()}, nil):
			for _, in := range b.store.InputsOf(t) {
				if p, err := in.Member.Open(); !yield(partition(p), err) {
					return
				}
			}
		}
	}
}

// registerNames registers all names that --redact-names must replace in the messages about a target.
func (b *builder) registerNames(t *logdir.Target) {
	if t.File == nil {
		b.registerNamesAround(t.EnclosingLogDir()) // even the status of one partition may mention the others
	}
	if p := t.Partition; p != nil && p.HasName {
		b.names.registerTopic(p.ParsedName.Topic)
	}
	for dir := range b.directories(t) { //nolint:errcheck // listFiles reports a partition that is listed in part
		for _, e := range dir.files {
			if e.ParsedName.Kind == logdir.KindUnknown {
				b.names.registerName(e.Name)
			}
		}
	}
}

// registerNamesAround registers the names in a log directory, which may be nil, and the topics of its cluster.
func (b *builder) registerNamesAround(d *logdir.Dir) {
	if c := b.store.Cluster(d); c != nil {
		for _, topic := range c.Topics {
			b.names.registerTopic(topic.Name)
		}
	}
	if d == nil {
		return
	}
	for _, ref := range d.Partitions {
		b.names.registerTopic(ref.ParsedName.Topic)
	}
	for _, e := range d.UnknownDirs {
		b.names.registerName(e.Name)
	}
	for _, kind := range logdir.Checkpoints {
		for _, e := range d.Checkpoint(kind).Value.Sorted() {
			b.names.registerTopic(e.Topic)
		}
	}
}

// noteUnreadParts records which parts of a log directory aren't read.
func (b *builder) noteUnreadParts(d *logdir.Dir) {
	for _, e := range d.UnknownDirs {
		b.result.LeftOut = append(b.result.LeftOut, Omission{File: b.names.Path(e.Path), What: "the directory", Why: "its name is not a partition name"})
	}
	if d.RemoteIndexCache != nil {
		b.result.LeftOut = append(b.result.LeftOut, Omission{File: b.names.Path(d.RemoteIndexCache.Path), What: "the directory", Why: "its files belong to segments that are in remote storage"})
	}
	if left := len(d.Partitions) - len(b.store.Filter().Select(d.Partitions)); left > 0 {
		b.result.LeftOut = append(b.result.LeftOut, Omission{What: fmt.Sprintf("%d partitions", left), Why: "--topic or --partition"})
	}
}

// addFileList adds the list of files.
func (b *builder) addFileList(dirs [][]logdir.Entry) error {
	l := b.lines("files.ndjson", "the files: sizes, modes, times")
	for _, entries := range dirs {
		for i := range entries {
			l.put(b.describeFile(&entries[i]))
		}
	}
	return l.w.end()
}

func (b *builder) describeFile(e *logdir.Entry) fileObject {
	o := fileObject{Type: "file", File: b.names.Path(e.Path), Kind: e.ParsedName.Kind.String(), Size: e.Size, ModifiedMs: e.ModTime.UnixMilli(), Link: e.Link != ""}
	if info, err := e.FS().Stat(e.Path); err == nil {
		o.Mode = info.Mode().String()
		if d := logdir.StatOnDisk(info); d.Known {
			sparse := d.Bytes < info.Size()-info.Size()%4096 // a partial last block doesn't count
			o.Allocated, o.Sparse = &d.Bytes, &sparse
		}
	}
	return o
}

// isReadError reports whether reading itself failed, rather than the validation of
// the data.
func isReadError(err error) bool {
	var index *indexfile.ReadError
	return errors.As(err, &index) || errors.Is(err, statefile.ErrRead)
}

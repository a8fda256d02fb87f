package logdir

import (
	"path/filepath"
	"sync"

	"github.com/kafsck/kafsck/internal/disk/logdir/sniff"
)

// identify sets e.ParsedName for a file that is read by itself, and not as part of a directory. Listings never do this,
// since a broker identifies files by their names.
//
// A renamed file is only grouped with files that were renamed in the same way, because other files in a download folder
// may belong to any partition.
func (e *Entry) identify() {
	if e.ParsedName.HasOffset {
		return
	}
	head := sync.OnceValue(func() *sniff.Head { return e.FS().Head(e.Path) })
	kind := Classify(Clues{Name: e.Name, Content: func() sniff.Content { return head().Content }}).Kind
	e.ParsedName.Kind = kind
	// Other kinds, such as a KRaft snapshot, belong to no segment.
	if kind.IsStandalone() {
		return
	}
	segment := e.renamedSegment()
	base, known := offsetInName(e.Name)
	inferred := false
	// The name has lost its offset, so take the offset from the content of the log.
	if !known && segment.Log != nil {
		var first int64
		if segment.Log == e {
			first, known = head().FirstOffset()
		} else {
			first, _ = segment.Log.FirstOffset()
			known = true // an index is compared even with a log without batches
		}
		// After compaction, the base offset may be below the first batch. Only the relative offsets in the indexes
		// show that.
		base = inferBase(first, &segment)
		inferred = base != first
	}
	if known {
		e.isolate(&segment, Name{BaseOffset: base, HasOffset: true, Epoch: -1, Renamed: true, Inferred: inferred})
	}
}

// isolate makes e part of a partition that has only the files of its segment. They all get the name, with their own kind.
func (e *Entry) isolate(segment *Segment, name Name) {
	var files []Entry
	for _, file := range segment.FilesAndSnapshot() {
		name.Kind = file.ParsedName.Kind
		file.ParsedName = name
		files = append(files, *file)
	}
	e.shared = newPartition(filepath.Dir(e.Path), listing{fs: e.FS(), files: files}).shared
}

// renamedSegment returns the file, and the other files of its segment that were renamed in the same way.
func (e *Entry) renamedSegment() (s Segment) {
	if e.ParsedName.Kind == KindProducerSnapshot {
		return Segment{Snapshot: e}
	}
	*s.File(e.ParsedName.Kind) = e
	for _, kind := range SegmentKinds {
		path := e.renamedSiblingPath(kind)
		info, err := e.FS().Stat(path)
		if err == nil && info.Mode().IsRegular() && kind != e.ParsedName.Kind {
			sibling := e.FS().entryOf(path, info)
			sibling.ParsedName.Kind = kind
			*s.File(kind) = sibling
		}
	}
	return s
}

// renamedSibling returns the name with another extension, or "" if it has none.
func (e *Entry) renamedSibling(kind Kind) string {
	before, own, after := CutAtExtension(e.Name)
	if own == KindUnknown {
		return ""
	}
	return before + kind.String() + after
}

// renamedSiblingPath returns where the segment's file of another kind is, if it exists. Often
// only some files are compressed, as in zstd.log.gz beside zstd.index. If both forms exist,
// it picks the compressed form if e is compressed too, and otherwise the plain one.
func (e *Entry) renamedSiblingPath(kind Kind) string {
	fsys := e.FS()
	plain := filepath.Join(filepath.Dir(e.Path), e.renamedSibling(kind))
	// A compressed file only counts if this run has already unpacked it.
	compressed, isUnpacked := fsys.compressedForm(plain)
	if !isUnpacked {
		return plain
	}
	if _, err := fsys.Stat(plain); err == nil && !fsys.isPackedFile(e.Path) {
		return plain
	}
	return compressed
}

// Sibling returns the name of the segment's file of another kind. For a renamed file it only replaces the extension,
// so the index of "copy (1).log" is "copy (1).index".
func (e *Entry) Sibling(kind Kind) string {
	if e.ParsedName.Renamed {
		return e.renamedSibling(kind)
	}
	return Sibling(e.Name, kind)
}

// FirstOffset returns the offset with which the batches of the file begin, false if it has none.
func (e *Entry) FirstOffset() (int64, bool) { return e.FS().Head(e.Path).FirstOffset() }

// WhyUnknown says why a file of KindUnknown can't be read, in a clause that follows the file's name.
func (e *Entry) WhyUnknown() string { return e.FS().Head(e.Path).Unreadable() }

package logdir

import (
	"io"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/kafsck/kafsck/recordbatch"
)

// What is left of a segment's name in "00000000000000000450 (1).log",
// "broker2-00000000000000000450.index" or "00000000000000000450.log.txt".
var (
	offsetInName    = regexp.MustCompile(`(?:^|\D)(\d{20})(?:\D|$)`)
	extensionInName = regexp.MustCompile(`(?i)(\.(?:log|index|timeindex|txnindex|snapshot))(?:[^a-z]|$)`)
)

// identifyRenamed determines the kind and base offset of a file that the user named, if a browser or a
// person has renamed it. It only groups the file with files that were renamed in the same way,
// because other files in a download folder may belong to any partition. Directory listings never do
// this, since a broker identifies files by their names. The result goes into e.ParsedName.
func (e *Entry) identifyRenamed() {
	needsNoOffset := e.ParsedName.Kind != KindUnknown && !e.ParsedName.Kind.Numbered()
	if e.ParsedName.HasOffset || needsNoOffset {
		return
	}
	if e.ParsedName.Kind == KindUnknown {
		e.ParsedName.Kind = e.kindByExtension()
	}
	segment := e.renamedSegment()
	base, known := e.offsetInName()
	inferred := false
	// The name has lost its offset, so take the offset from the content of the log.
	if !known && segment.Log != nil {
		var first int64
		first, known = segment.Log.FirstOffset()
		// After compaction, the base offset may be below the first batch. Only the relative offsets in the indexes
		// show that.
		base = inferBase(first, &segment)
		inferred = base != first
		known = known || segment.Log != e // an index is compared even with a log without batches
	}
	// A KRaft snapshot belongs to no segment, so it would be missing from the partition that is built below.
	if !known || e.ParsedName.Kind == KindKRaftCheckpoint {
		return
	}
	if segment.Log == e {
		e.ParsedName.Kind = KindLog
	}
	const noEpoch = -1 // only the name of a KRaft snapshot has one
	var files []Entry
	for _, file := range []*Entry{segment.Log, segment.Index, segment.TimeIndex, segment.TxnIndex, segment.Snapshot} {
		if file != nil {
			file.ParsedName = Name{Kind: file.ParsedName.Kind, BaseOffset: base, HasOffset: true, Epoch: noEpoch, Renamed: true, Inferred: inferred}
			files = append(files, *file)
		}
	}
	// From now on, e belongs to a partition that has only these files.
	e.shared = newPartition(filepath.Dir(e.Path), listing{fs: e.FS(), files: files}).shared
}

// kindByExtension returns the kind of a name such as "00000000000000000450.index.txt". Without
// the offset, the extension proves nothing: "notes.index.md" may be anything.
func (e *Entry) kindByExtension() Kind {
	if _, ok := e.offsetInName(); !ok {
		return KindUnknown
	}
	return kindsByName[strings.ToLower(extensionInName.FindStringSubmatch(e.Name)[1])]
}

// offsetInName returns the offset in a name that still contains both the 20 digits and a segment's extension.
func (e *Entry) offsetInName() (int64, bool) {
	digits := offsetInName.FindStringSubmatch(e.Name)
	if digits == nil || !extensionInName.MatchString(e.Name) {
		return 0, false
	}
	return parseOffset(digits[1])
}

// renamedSegment returns the file, and the other files of its segment that were renamed in the same
// way. A file of an unknown kind may be a log.
func (e *Entry) renamedSegment() (s Segment) {
	switch kind := e.ParsedName.Kind; {
	case kind == KindUnknown:
		return Segment{Log: e}
	case kind == KindProducerSnapshot:
		return Segment{Snapshot: e}
	case !kind.IsSegment():
		return s
	}
	*s.File(e.ParsedName.Kind) = e
	for _, kind := range []Kind{KindLog, KindOffsetIndex, KindTimeIndex, KindTxnIndex} {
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
	all := extensionInName.FindAllStringSubmatchIndex(e.Name, -1)
	if all == nil {
		return ""
	}
	at := all[len(all)-1]
	extensionStart, extensionEnd := at[2], at[3]
	return e.Name[:extensionStart] + kind.String() + e.Name[extensionEnd:]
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

// HeadOfLog is how much of a file is read to find its first batches.
const HeadOfLog = 4 << 20

// FirstOffset returns the offset with which the batches of the file begin, false if it has
// none.
func (e *Entry) FirstOffset() (int64, bool) {
	f, size, err := e.Open()
	if err != nil {
		return 0, false // the error is reported when the file is read
	}
	defer f.Close()
	first, position := FirstBatch(io.NewSectionReader(f, 0, min(size, HeadOfLog)))
	// An archive or a disk has batches too, but not at its start.
	logWithDamagedHead := position > 0 && e.ParsedName.Kind == KindLog
	return first, position == 0 || logWithDamagedHead
}

// FirstBatch returns the first offset in the head of a log, and the position of its first
// intact batch, −1 if it has none. The offset is the lower one of two batches, because no
// checksum covers a base offset.
func FirstBatch(head *io.SectionReader) (offset, position int64) {
	position = -1
	for b, err := range recordbatch.NewScanner(head, head.Size(), recordbatch.Options{}).Batches() {
		switch {
		case err != nil || b.Offset < 0: // skip damage
		case position >= 0: // the second intact batch
			return min(offset, firstOf(b)), position
		default:
			offset, position = firstOf(b), b.Position
		}
	}
	return offset, position
}

// firstOf returns the first offset of a batch. The header of a compressed v0 or v1 message
// has only the last one.
func firstOf(b *recordbatch.Batch) int64 {
	if b.IsLegacy() {
		for r, err := range new(recordbatch.Decoder).Records(b) {
			if err == nil {
				return r.Offset
			}
		}
	}
	return b.Offset
}

package logdir

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/order"
	"github.com/kafsck/kafsck/recordbatch"
)

// An upload is the objects with one segment id. This file finds the objects that an upload lacks, and decides which
// uploads become the segments of the listing. An upload is left out if others have its records, for two reasons:
//
//   - A broker that is killed during an upload leaves some objects behind, and the next attempt has another id.
//   - A new leader uploads its own segment with the next offset. After 100 to 149, that may be 90 to 199.

// upload is the files of one remote segment.
type upload struct {
	Segment
	stem       string            // the path of its objects, without the extension
	objects    map[string]*Entry // by extension
	stateAfter *Entry            // the producer snapshot
	lacks      []string          // the extensions of the objects that only other uploads have
	lastBatch  batchID
}

// batchID identifies a batch in several logs.
type batchID struct {
	found       bool
	first, last int64
	crc         uint32
}

func idOf(b *recordbatch.Batch) batchID { return batchID{true, b.Offset, b.LastOffset(), b.CRC} }

// ObjectFault is an object of a remote segment that is missing or too short. The log and the indexes aren't reported
// here, because their readers notice that.
type ObjectFault struct {
	Path    string
	Problem string
	// StopsFetches is false if consumers don't need the object, but only a new replica does.
	StopsFetches bool
}

// companions names the objects for which there is an ObjectFault.
var companions = map[string]string{
	manifestExtension:             "manifest",
	bundleExtension:               "file with all indexes",
	remoteEpochsExtension:         "file of leader epochs",
	KindProducerSnapshot.String(): "producer snapshot",
}

// findLacks compares the uploads with each other. People often download only some kinds of objects, so a kind is only
// expected if the folder has it at all.
func findLacks(uploads []*upload) {
	var expected []string
	for _, u := range uploads {
		for extension := range u.objects {
			isOptional := extension == KindTxnIndex.String()
			if !isOptional && !slices.Contains(expected, extension) {
				expected = append(expected, extension)
			}
		}
	}
	if slices.Contains(expected, bundleExtension) { // it can't be read without the manifest
		expected = append(expected, manifestExtension)
	}
	slices.Sort(expected)
	expected = slices.Compact(expected)
	for _, u := range uploads {
		u.lacks = slices.DeleteFunc(slices.Clone(expected), func(extension string) bool { return u.objects[extension] != nil })
	}
}

func (u *upload) faults() (faults []ObjectFault) {
	for _, extension := range u.lacks {
		if name := companions[extension]; name != "" {
			faults = append(faults, ObjectFault{
				Path:         u.stem + extension,
				Problem:      fmt.Sprintf("the segment's %s is missing", name),
				StopsFetches: extension == manifestExtension || extension == bundleExtension,
			})
		}
	}
	if epochs := u.objects[remoteEpochsExtension]; epochs != nil && epochs.Size == 0 {
		faults = append(faults, ObjectFault{Path: epochs.Path, Problem: "the segment's file of leader epochs is empty"})
	}
	if bundle := u.objects[bundleExtension]; bundle != nil && u.Manifest != nil && bundle.Size < u.Manifest.bundleSize {
		problem := fmt.Sprintf("the object has %d bytes, but %d according to %s", bundle.Size, u.Manifest.bundleSize, filepath.Base(u.Manifest.Path))
		faults = append(faults, ObjectFault{Path: bundle.Path, Problem: problem, StopsFetches: true})
	}
	return faults
}

// isFinished reports whether the objects show that the upload was completed.
func (u *upload) isFinished() bool { return len(u.lacks) == 0 && len(u.objects) > 1 && u.Log != nil }

// readable returns the offsets up to the last batch of the log.
func (u *upload) readable() offsets.Span {
	if !u.lastBatch.found {
		return offsets.Span{First: u.BaseOffset, Last: u.BaseOffset - 1}
	}
	return offsets.Span{First: u.BaseOffset, Last: u.lastBatch.last}
}

// uploaded returns the offsets that the segment is known to have had.
func (u *upload) uploaded() offsets.Span {
	span := offsets.Span{First: u.BaseOffset, Last: max(u.BaseOffset, u.readable().Last)}
	if u.Manifest != nil {
		span.Last = max(span.Last, u.Manifest.LastOffset)
	}
	return span
}

// withoutRepeats splits the uploads into those that are needed, by base offset, and the others.
func withoutRepeats(uploads []*upload) (needed, repeats []*upload) {
	byBase := func(a, b *upload) int { return cmp.Compare(a.BaseOffset, b.BaseOffset) }
	slices.SortStableFunc(uploads, byBase)
	for len(uploads) > 0 {
		// Only uploads that overlap are compared, which usually leaves a single one.
		count := 0
		for last := uploads[0].BaseOffset; count < len(uploads) && uploads[count].BaseOffset <= last; count++ {
			last = max(last, uploads[count].uploaded().Last)
		}
		group := uploads[:count]
		uploads = uploads[count:]
		slices.SortStableFunc(group, betterUploadFirst)
		var better []*upload
		for _, u := range group {
			if u.repeats(better) {
				repeats = append(repeats, u)
			} else {
				better = append(better, u)
			}
		}
		needed = append(needed, better...)
	}
	slices.SortFunc(needed, byBase)
	return needed, repeats
}

// betterUploadFirst prefers an upload with a log, then the more complete one, and then the longer one.
func betterUploadFirst(a, b *upload) int {
	return cmp.Or(
		order.TrueFirst(a.Log != nil, b.Log != nil),
		cmp.Compare(len(a.lacks), len(b.lacks)),
		cmp.Compare(b.readable().Count(), a.readable().Count()),
	)
}

// repeats reports whether one of the other uploads has the same base offset, or whether they have all offsets of u. A
// damaged header could claim those, so one of them must really have the last batch of u.
func (u *upload) repeats(others []*upload) bool {
	var covered []offsets.Span
	for _, other := range others {
		if other.BaseOffset == u.BaseOffset {
			return true
		}
		if span := other.readable(); span.Overlaps(u.uploaded()) {
			covered = append(covered, span)
		}
	}
	hasLastBatch := func(other *upload) bool { return other.has(u.lastBatch) }
	return offsets.Union(covered...).Covers(u.uploaded()) && slices.ContainsFunc(others, hasLastBatch)
}

// has reports whether the log has a batch.
func (u *upload) has(wanted batchID) bool {
	return wanted.found && u.readable().Has(wanted.first) && u.batchAt(wanted.first) == wanted
}

// batchAt returns the first batch of the log that reaches an offset, or else the last one before the end or damage.
func (s *Segment) batchAt(offset int64) (id batchID) {
	for b, err := range s.HeadersFrom(offset) {
		if err != nil {
			break // whoever reads the log reports the error
		}
		if id = idOf(b); id.last >= offset {
			break
		}
	}
	return id
}

// readLastBatch sets u.lastBatch. fsys keeps it, so that each listing doesn't read the log again.
func (u *upload) readLastBatch(fsys *FS) {
	read := func() batchID { return u.batchAt(offsets.All.Last) }
	switch {
	case u.Log == nil:
	case fsys == nil:
		u.lastBatch = read()
	default: // by the actual path, which changes when a compressed object is unpacked
		u.lastBatch = remember(&fsys.lastRemoteBatches, fsys.UnpackedPath(u.Log.Path), read)
	}
}

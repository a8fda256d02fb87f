package window

import (
	"os"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// Changed compares two listings of a log, and returns the offsets of each segment in which a file of some kinds isn't
// provably untouched.
func Changed(before, after []logdir.Segment, kinds ...logdir.Kind) offsets.Spans {
	old := make(map[int64]int, len(before))
	for i, s := range before {
		old[s.BaseOffset] = i
	}
	var changed []offsets.Span
	for i := range after {
		k, existed := old[after[i].BaseOffset]
		differs := func(kind logdir.Kind) bool { return !Untouched(*before[k].File(kind), *after[i].File(kind)) }
		if !existed || slices.ContainsFunc(kinds, differs) {
			changed = append(changed, spanOf(after, i))
		}
		if !existed && i > 0 { // the new name limits the offsets of the previous segment
			changed = append(changed, spanOf(after, i-1))
		}
		delete(old, after[i].BaseOffset)
	}
	for _, removed := range old {
		changed = append(changed, spanOf(before, removed))
	}
	return offsets.Union(changed...)
}

// HasNewSnapshot reports whether the later of two lists has a producer snapshot that the earlier one lacks, or has with
// other content. Only the whole log can confirm such a snapshot.
func HasNewSnapshot(before, after []logdir.Entry) bool {
	old := make(map[string]*logdir.Entry, len(before))
	for i := range before {
		old[before[i].Name] = &before[i]
	}
	return slices.ContainsFunc(after, func(e logdir.Entry) bool {
		return !Untouched(old[e.Name], &e) && !isCopyOfSnapshot(old[e.Name], &e)
	})
}

func isCopyOfSnapshot(before, after *logdir.Entry) bool {
	if before == nil || sameFile(before, after) { // a file that was changed in place has lost its old content
		return false
	}
	a := logdir.Parse(before, statefile.ReadProducerSnapshot)
	b := logdir.Parse(after, statefile.ReadProducerSnapshot)
	return a.OK() && b.OK() && slices.Equal(a.Value.Entries, b.Value.Entries)
}

// Untouched reports whether two entries are both nil, or lead to the very same file, whose size and modification time
// haven't changed between the listings. A copy doesn't count, and nor does a file that the system can't identify.
func Untouched(before, after *logdir.Entry) bool {
	if before == nil || after == nil {
		return before == after
	}
	return before.Size == after.Size && IsPrefix(before, after)
}

// IsPrefix is like Untouched, but the later listing may show only the beginning of the file.
func IsPrefix(before, after *logdir.Entry) bool {
	if before == nil || after == nil {
		return false
	}
	looksAlike := before.Name == after.Name && after.Size <= before.Size && before.ModTime.Equal(after.ModTime)
	return looksAlike && sameFile(before, after)
}

func sameFile(a, b *logdir.Entry) bool {
	x, errX := a.FS().Stat(a.Path)
	y, errY := b.FS().Stat(b.Path)
	return errX == nil && errY == nil && os.SameFile(x, y)
}

package leaderepoch

import (
	"cmp"
	"slices"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// Cache holds the leader epochs of a partition and their start offsets, like a
// broker's LeaderEpochFileCache. kafsck uses it to simulate a broker's startup in
// memory. The entries may contradict each other: a later epoch may have a smaller
// start offset, which the type History rules out. The zero value is empty.
type Cache struct {
	Entries []statefile.EpochEntry // by epoch
	// Written reports whether a broker would have rewritten leader-epoch-checkpoint after the calls so far.
	Written bool
}

// NewCache returns a Cache with the entries of a leader-epoch-checkpoint. As in
// Kafka's map, the last of several entries for one epoch is used.
func NewCache(entries []statefile.EpochEntry) *Cache {
	sorted := slices.Clone(entries)
	slices.SortStableFunc(sorted, func(a, b statefile.EpochEntry) int { return cmp.Compare(a.Epoch, b.Epoch) })
	c := &Cache{Entries: sorted[:0]}
	for i, e := range sorted {
		if i+1 == len(sorted) || sorted[i+1].Epoch != e.Epoch {
			c.Entries = append(c.Entries, e)
		}
	}
	return c
}

// Latest returns the largest epoch.
func (c *Cache) Latest() (statefile.EpochEntry, bool) {
	if len(c.Entries) == 0 {
		return statefile.EpochEntry{}, false
	}
	return c.Entries[len(c.Entries)-1], true
}

// Assign adds an epoch that begins at an offset. It removes entries from the
// end that contradict it, because their epoch or start offset is not smaller
// (LeaderEpochFileCache.assign).
func (c *Cache) Assign(epoch int32, startOffset int64) {
	if last, ok := c.Latest(); ok && last.Epoch == epoch && startOffset >= last.StartOffset {
		return // the epoch is already known
	}
	keep := len(c.Entries)
	for keep > 0 && (c.Entries[keep-1].Epoch >= epoch || c.Entries[keep-1].StartOffset >= startOffset) {
		keep--
	}
	c.Entries = append(c.Entries[:keep], statefile.EpochEntry{Epoch: epoch, StartOffset: startOffset})
	c.Written = true
}

// Recovered adds the epoch of a batch, as a broker does while it recovers a segment: only if the
// epoch is larger than all known ones. version is the broker's Kafka release.
func (c *Cache) Recovered(version kafkaversion.Version, epoch int32, baseOffset int64) {
	smallest := int32(0)
	if !version.Before(2, 1, 1) && version.Before(2, 6, 1) {
		smallest = 1 // these releases ignore epoch 0
	}
	if latest, known := c.Latest(); epoch >= smallest && (!known || epoch > latest.Epoch) {
		c.Assign(epoch, baseOffset)
	}
}

// TruncateFromEnd removes the epochs that begin at or after the log end offset,
// if the last one does (LeaderEpochFileCache.truncateFromEnd).
func (c *Cache) TruncateFromEnd(end int64) {
	if last, ok := c.Latest(); ok && last.StartOffset >= end {
		c.Entries = slices.DeleteFunc(c.Entries, func(e statefile.EpochEntry) bool { return e.StartOffset >= end })
		c.Written = true
	}
}

// TruncateFromStart removes the epochs that ended before the log start offset.
// The epoch that contains that offset then begins there
// (LeaderEpochFileCache.truncateFromStart).
func (c *Cache) TruncateFromStart(start int64) {
	covering := -1
	for i, e := range c.Entries {
		if e.StartOffset <= start {
			covering = i
		}
	}
	if covering < 0 {
		return
	}
	current := c.Entries[covering].Epoch
	c.Written = true
	c.Entries[covering].StartOffset = start
	c.Entries = slices.DeleteFunc(c.Entries, func(e statefile.EpochEntry) bool { return e.StartOffset <= start && e.Epoch != current })
}

// KeepOnlyStart reduces the entries to the one that records a log start offset, for a log that ends at or before that
// offset. Without that entry, the log would look like a backup from before its records were deleted.
func (c *Cache) KeepOnlyStart(start int64) {
	c.TruncateFromStart(start)
	c.Entries = c.Entries[:min(1, len(c.Entries))]
}

// Package leaderepoch compares the leader epochs of replicas: it finds the epoch in which a record
// was written, and the offset from which on two replicas diverge. The rules are those by which a
// follower truncates its log to match the leader's log (LeaderEpochFileCache,
// OffsetsForLeaderEpoch; KIP-101, KIP-279).
package leaderepoch

import (
	"slices"
	"sort"

	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/recordbatch"
)

// History holds the leader epochs of a log and their start offsets, both
// rising.
type History []statefile.EpochEntry

// Consistent reports whether the entries can be used as a History: there is at least one, and they are in order.
func Consistent(entries []statefile.EpochEntry) bool {
	return len(entries) > 0 && statefile.LeaderEpochs{Entries: entries}.OutOfOrder() < 0
}

// Covering returns the entry of the epoch in which the record at an offset was
// written; ok is false before the first entry.
func (h History) Covering(offset int64) (entry statefile.EpochEntry, ok bool) {
	if n := sort.Search(len(h), func(i int) bool { return h[i].StartOffset > offset }); n > 0 {
		return h[n-1], true
	}
	return statefile.EpochEntry{Epoch: -1}, false
}

// At returns the epoch in which the record at an offset was written, or -1 and
// false before the first entry.
func (h History) At(offset int64) (epoch int32, ok bool) {
	e, ok := h.Covering(offset)
	return e.Epoch, ok
}

// Latest returns the largest epoch, −1 if there is none.
func (h History) Latest() int32 {
	if len(h) == 0 {
		return -1
	}
	return h[len(h)-1].Epoch
}

// EndOffset returns a leader's reply to a follower that asks for the end of an
// epoch (LeaderEpochFileCache.endOffsetFor): the largest known epoch up to that
// one, and the offset after its last record. That is the start of the next
// epoch, or the log end offset. For an epoch below all known ones it is the start of
// the first one. ok is false if no epoch is known.
func (h History) EndOffset(epoch int32, logEnd int64) (found int32, end int64, ok bool) {
	n := sort.Search(len(h), func(i int) bool { return h[i].Epoch > epoch })
	switch {
	case len(h) == 0 || epoch < 0:
		return -1, 0, false
	case n == 0:
		return epoch, h[0].StartOffset, true
	case n == len(h):
		return h[n-1].Epoch, logEnd, true
	}
	return h[n-1].Epoch, h[n].StartOffset, true
}

// Divergence returns the offset to which a follower truncates its log when
// leader becomes its leader. Below it, both logs have the same history. ends
// are the log end offsets. Without a divergence the result is the smaller one
// of them. ok is false if the histories have no epochs to compare.
func Divergence(leader History, leaderEnd int64, follower History, followerEnd int64) (offset int64, ok bool) {
	offset = followerEnd
	// The follower asks the leader where the epoch ask ends. The leader may answer for an earlier epoch (found).
	// If the follower doesn't have that one, it asks again for its own largest epoch below it (mine).
	for ask := follower.Latest(); ask >= 0; {
		found, end, known := leader.EndOffset(ask, leaderEnd)
		if !known {
			return 0, false
		}
		mine, myEnd, known := follower.EndOffset(found, followerEnd)
		if !known {
			return 0, false
		}
		offset = min(offset, end, myEnd)
		if mine == found {
			return offset, true
		}
		ask = mine
	}
	return 0, false
}

// With returns a copy of the history with another entry, which replaces an earlier epoch that begins at the same offset.
// If the epochs would then not rise, it returns h and false.
func (h History) With(entry statefile.EpochEntry) (result History, fits bool) {
	var before, after History
	for _, e := range h {
		isLater := e.StartOffset > entry.StartOffset
		switch {
		case e.Epoch == entry.Epoch, isLater != (e.Epoch > entry.Epoch):
			return h, false
		case isLater:
			after = append(after, e)
		case e.StartOffset < entry.StartOffset:
			before = append(before, e)
		}
	}
	return append(append(before, entry), after...), true
}

// Builder builds a history from the batches of a log. No checksum covers the
// epoch, so a damaged one must be ignored: an epoch that only a single batch
// has, between batches of a lower epoch, is dropped.
type Builder struct {
	entries []statefile.EpochEntry // epochs rise
	batches int64                  // how many batches have the epoch of the last entry
}

// History returns the history of the batches so far. It omits an entry that
// begins after a later one: its batch has a wrong base offset, which no
// checksum covers.
func (b *Builder) History() History {
	h := make(History, 0, len(b.entries))
	for _, e := range b.entries {
		for len(h) > 0 && h[len(h)-1].StartOffset > e.StartOffset {
			h = h[:len(h)-1]
		}
		h = append(h, e)
	}
	return h
}

// Add adds the next batch of the log.
func (b *Builder) Add(batch *recordbatch.Batch) {
	b.AddRun(batch.PartitionLeaderEpoch, batch.BaseOffset(), 1)
}

// AddRun adds the next batches, which begin at an offset and have one epoch. That is −1 in the formats v0 and v1.
func (b *Builder) AddRun(epoch int32, offset, batches int64) {
	if epoch < 0 {
		return
	}
	n := len(b.entries)
	switch {
	case n > 0 && epoch == b.entries[n-1].Epoch:
		b.batches += batches
		return
	case n > 0 && epoch < b.entries[n-1].Epoch:
		// The epoch has fallen, so either this batch or the previous one has a damaged epoch. In the sequence 3 3
		// 7 3, the 7 is dropped. In 3 7 7 3, the last 3 is ignored.
		previousIsStray := b.batches <= 1 && n > 1 && b.entries[n-2].Epoch <= epoch
		if !previousIsStray {
			return
		}
		b.entries = b.entries[:n-1]
		b.batches = 2 // more than one, so that the entry that is now last can't be dropped too
		if b.entries[n-2].Epoch == epoch {
			return
		}
	}
	b.entries = append(b.entries, statefile.EpochEntry{Epoch: epoch, StartOffset: offset})
	b.batches = batches
}

// After returns the history with the entries of earlier that precede it. For example, with epoch@start, 2@70 4@80 after
// 1@0 2@50 3@90 gives 1@0 2@50 4@80. The history must not be empty.
func (h History) After(earlier History) History {
	earlier = slices.DeleteFunc(slices.Clone(earlier), func(e statefile.EpochEntry) bool {
		return e.Epoch > h[0].Epoch || e.StartOffset >= h[0].StartOffset
	})
	return slices.CompactFunc(append(earlier, h...), func(a, b statefile.EpochEntry) bool { return a.Epoch == b.Epoch })
}

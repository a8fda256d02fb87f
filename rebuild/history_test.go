package rebuild_test

import (
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// This file generates the histories for the law in law_test.go.

// files are the files of a partition, by name.
type files map[string][]byte

// bases returns the offsets in the names of the files with a suffix.
func (f files) bases(suffix string) (bases []int64) {
	for name := range f {
		if len(name) > 20 && name[20:] == suffix {
			base := int64(0)
			for _, digit := range name[:20] {
				base = 10*base + int64(digit-'0')
			}
			bases = append(bases, base)
		}
	}
	slices.Sort(bases)
	return bases
}

func (f files) get(base int64, suffix string) []byte { return f[batchtest.FileName(base, suffix)] }

func (f files) set(base int64, suffix string, content []byte) {
	f[batchtest.FileName(base, suffix)] = content
}

func (f files) remove(base int64, suffixes ...string) {
	for _, suffix := range suffixes {
		delete(f, batchtest.FileName(base, suffix))
	}
}

func (f files) removeAll(suffixes ...string) {
	maps.DeleteFunc(f, func(name string, _ []byte) bool { return slices.Contains(suffixes, filepath.Ext(name)) })
}

// moveTo moves the files of a segment to other.
func (f files) moveTo(other files, base int64) {
	for _, suffix := range segmentSuffixes {
		if content := f.get(base, suffix); content != nil {
			other.set(base, suffix, content)
		}
	}
	f.remove(base, segmentSuffixes...)
}

var segmentSuffixes = []string{".log", ".index", ".timeindex", ".txnindex"}

// written is a batch with one record, and what became of its transaction.
type written struct {
	batch     batchtest.Batch
	offset    int64
	producer  int64 // −1 outside of transactions
	isMarker  bool
	committed bool  // also true outside of transactions
	endsAt    int64 // the offset of the transaction's marker, or neverEnds
}

const (
	neverEnds       = 1 << 40
	historySegments = 6
	historyInterval = 150 // index.interval.bytes, for about every second batch
)

// history is what three transactional producers and a plain one have written.
type history struct {
	batches []*written // by offset
	bases   []int64
}

// newHistory returns a random history. With transaction version 2, each marker raises its producer's epoch.
func newHistory(dice *rand.Rand) *history {
	h := new(history)
	version2 := dice.IntN(2) == 0
	var producers [3]struct {
		epoch    int16
		sequence int32
		open     []*written
	}
	for range historySegments {
		h.bases = append(h.bases, int64(len(h.batches)))
		for range 3 + dice.IntN(5) {
			offset := int64(len(h.batches))
			timestamp := firstTimestamp + 10*offset + dice.Int64N(25)
			w := &written{offset: offset, producer: dice.Int64N(4) - 1, endsAt: neverEnds}
			w.batch = batchtest.NewBatch(offset, timestamp, batchtest.KV("k", "v"))
			h.batches = append(h.batches, w)
			if w.producer < 0 {
				w.committed = true
				continue
			}
			p := &producers[w.producer]
			p.open = append(p.open, w)
			if len(p.open) == 1 || dice.IntN(2) == 0 {
				w.batch = w.batch.WithProducer(w.producer, p.epoch, p.sequence).WithAttributes(batchtest.AttrTransactional)
				p.sequence++
				continue
			}
			if version2 {
				p.epoch++
				p.sequence = 0
			}
			commits := dice.IntN(2) == 0
			w.isMarker = true
			w.batch = batchtest.Marker(offset, timestamp, w.producer, p.epoch, commits, 0)
			for _, part := range p.open {
				part.committed = commits
				part.endsAt = offset
			}
			p.open = nil
		}
	}
	return h
}

// stable returns the first offset of the oldest transaction that is open at an offset, or else that offset.
func (h *history) stable(offset int64) int64 {
	for _, w := range h.batches[:offset] {
		if w.producer >= 0 && w.endsAt >= offset {
			return w.offset
		}
	}
	return offset
}

func (h *history) end() int64 { return int64(len(h.batches)) }

// build returns the files that a broker writes for the batches that are kept.
func (h *history) build(isKept func(*written) bool) files {
	p := &batchtest.Partition{Topic: "t", IndexInterval: historyInterval}
	for _, w := range h.batches {
		if slices.Contains(h.bases, w.offset) {
			p.Segments = append(p.Segments, batchtest.NewSegment(w.offset))
		}
		if isKept(w) {
			p.Segments[len(p.Segments)-1].Add(w.batch)
		}
	}
	return p.Build()
}

func (h *history) files() files { return h.build(func(*written) bool { return true }) }

// compacted returns the files after the cleaner has worked up to an offset. It removes the aborted records and some others,
// and some markers of transactions that have no records left. The snapshots and the remaining aborts stay as they were.
func (h *history) compacted(dice *rand.Rand, cleanedTo int64) files {
	removed := map[int64]bool{}
	hasRecords := map[int64]bool{} // by the offset of the marker
	for _, w := range h.batches[:cleanedTo] {
		if w.isMarker {
			removed[w.offset] = !hasRecords[w.offset] && dice.IntN(2) == 0
			continue
		}
		removed[w.offset] = !w.committed || dice.IntN(3) == 0
		hasRecords[w.endsAt] = hasRecords[w.endsAt] || !removed[w.offset]
	}
	f := h.build(func(w *written) bool { return !removed[w.offset] })
	f.removeAll(".txnindex", ".snapshot")
	complete := h.files()
	f["leader-epoch-checkpoint"] = complete["leader-epoch-checkpoint"]
	for _, base := range complete.bases(".snapshot") {
		f.set(base, ".snapshot", complete.get(base, ".snapshot"))
	}
	for _, base := range h.bases {
		for _, e := range abortsIn(complete.get(base, ".txnindex")) {
			if !removed[e.last] {
				f.set(base, ".txnindex", append(f.get(base, ".txnindex"), e.bytes...))
			}
		}
	}
	return f
}

package startup

import (
	"context"
	"iter"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/recordbatch"
)

// Ghost is a transaction that is open after startup although it has ended. The broker takes it
// from a producer snapshot, and finds no marker in the part of the log that it replays.
//
// Kafka causes ghosts by itself. A snapshot is written during a transaction, the transaction ends,
// and the log cleaner removes its records and empties its marker. If the broker crashes before its
// recovery point has passed that snapshot, recovery starts from there.
type Ghost struct {
	statefile.ProducerEntry
	// WrongSnapshot means that the marker comes before the snapshot's offset, so the snapshot never
	// fitted this log. Otherwise it was right when it was written.
	WrongSnapshot bool
}

// Ghosts returns the transactions that the broker will treat as open although they have ended, the oldest first.
// v holds the partition's files open, and must be the one that the prediction was made from.
//
// It reads the batch headers from the oldest open transaction up to the snapshot that the broker loads, which is
// a lot only if that transaction is old. It stops after maxBytes of the log, and hitLimit then means that there
// may be more ghosts.
func (p *Prediction) Ghosts(ctx context.Context, v *logdir.View, maxBytes int64) (ghosts []Ghost, hitLimit bool, err error) {
	if len(p.Open) == 0 || len(v.Logs()) == 0 {
		return nil, false, nil
	}
	search := ghostSearch{open: p.Open, snapshotOffset: p.TrustedSnapshot.Offset, maxBytes: maxBytes}
	for _, log := range v.Logs() {
		search.bases = append(search.bases, log.ParsedName.BaseOffset)
	}
	// No cleaner enters the newest segment, so a higher offset wasn't written for these files.
	if cleanedTo := situation.CleanedToOf(v.Partition).Value; cleanedTo <= v.NewestBase() {
		search.cleanedTo = cleanedTo
	}
	return search.find(func(from int64) iter.Seq2[logcheck.Step, error] {
		return logcheck.Scan(ctx, v, logdir.ScanOptions{From: from, Headers: true}, nil)
	})
}

// ghostSearch compares open transactions with the log before the snapshot that they come from.
type ghostSearch struct {
	open           []statefile.ProducerEntry // the oldest transaction first
	bases          []int64                   // the base offsets of the logs
	cleanedTo      int64                     // the offset in cleaner-offset-checkpoint, or 0
	snapshotOffset int64
	maxBytes       int64
}

// find returns the transactions that have a marker before the snapshot, or have no batch left there.
// It finds none if that part of the log has damage or a misplaced batch, because either may hide their batches.
//
// If a transaction began in a gap between two segments, its batches may have been in a lost segment, and it may still be open:
//
//	3  4  | [lost: 5, its first batch] |  6  7
//
// It has only ended if the log was compacted past its first offset, because the cleaner never passes an open transaction.
func (s ghostSearch) find(stepsFrom func(offset int64) iter.Seq2[logcheck.Step, error]) (ghosts []Ghost, hitLimit bool, err error) {
	// The log can't contradict a transaction that began before it, and the broker has seen the
	// beginning of one that began after the snapshot.
	suspects := slices.DeleteFunc(slices.Clone(s.open), func(e statefile.ProducerEntry) bool {
		return e.CurrentTxnFirstOffset < s.bases[0] || e.CurrentTxnFirstOffset >= s.snapshotOffset
	})
	if len(suspects) == 0 {
		return nil, false, nil
	}
	traces := make(map[int64]*transactionTrace, len(suspects))
	for _, e := range suspects {
		traces[e.ProducerID] = &transactionTrace{firstOffset: e.CurrentTxnFirstOffset}
	}
	complete := true
	var read int64
	gaps := unexplainedGaps{bases: s.bases, cleanedTo: s.cleanedTo, next: suspects[0].CurrentTxnFirstOffset}
	for step, err := range stepsFrom(suspects[0].CurrentTxnFirstOffset) {
		if err != nil || !step.InPlace() {
			return nil, false, err
		}
		b := step.Batch
		gaps.addBatch(b)
		if t := traces[b.ProducerID]; t != nil && b.BaseOffset() < s.snapshotOffset {
			t.addBatch(b)
		}
		if b.LastOffset()+1 >= s.snapshotOffset {
			break
		}
		read += b.Size
		if read >= s.maxBytes {
			complete = false
			break
		}
	}
	for _, e := range suspects {
		t := traces[e.ProducerID]
		// Only a search that has reached the snapshot's offset proves that no batch is left.
		compactedAway := complete && !t.hasBatch && !gaps.has(t.firstOffset)
		if t.hasMarker || compactedAway {
			ghosts = append(ghosts, Ghost{ProducerEntry: e, WrongSnapshot: t.hasMarker})
		}
	}
	return ghosts, !complete && len(ghosts) < len(suspects), nil
}

// unexplainedGaps collects the gaps at the ends of segments that neither compaction nor a repair accounts for.
type unexplainedGaps struct {
	bases     []int64
	cleanedTo int64 // the cleaner has passed the offsets below it
	next      int64 // the offset after the batches so far
	between   offsets.Spans
}

// addBatch takes the next batch of the log.
func (g *unexplainedGaps) addBatch(b *recordbatch.Batch) {
	if !logcheck.SubstitutesLostData(b) {
		base := g.segmentOf(b.LastOffset())
		if g.next < base {
			g.between = append(g.between, offsets.Span{First: g.next, Last: base - 1})
		}
		followsGapInSegment := !b.IsLegacy() && b.BaseOffset() > max(g.next, base)
		if followsGapInSegment || logcheck.Compacted(b) {
			g.cleanedTo = max(g.cleanedTo, b.BaseOffset())
		}
	}
	g.next = max(g.next, b.LastOffset()+1)
}

// segmentOf returns the base offset of the segment with an offset.
func (g *unexplainedGaps) segmentOf(offset int64) int64 {
	following, _ := slices.BinarySearch(g.bases, offset+1)
	return g.bases[max(0, following-1)]
}

// has reports whether an offset is in such a gap, which may be the one after the last batch.
func (g *unexplainedGaps) has(offset int64) bool {
	return offset >= g.cleanedTo && (offset >= g.next || g.between.Touches(offsets.Span{First: offset, Last: offset}))
}

// transactionTrace is what the log has of one transaction.
type transactionTrace struct {
	firstOffset         int64
	hasBatch, hasMarker bool
}

// addBatch takes the next batch of the transaction's producer.
func (t *transactionTrace) addBatch(b *recordbatch.Batch) {
	switch {
	case b.BaseOffset() < t.firstOffset, !b.IsTransactional():
	case b.IsControl():
		// A marker that the cleaner has emptied (Count is 0) ends no transaction in a replay.
		t.hasMarker = t.hasMarker || b.Count > 0
	case b.Count > 0, b.BaseOffset() == t.firstOffset:
		// The first batch counts even if the cleaner has emptied it. Replaying it would open the transaction
		// too, so the snapshot isn't the cause.
		t.hasBatch = true
	}
}

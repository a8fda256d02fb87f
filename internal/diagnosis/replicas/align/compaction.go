package align

import (
	"cmp"
	"context"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/diagnosis/check/latest"
	"github.com/kafsck/kafsck/recordbatch"
)

// Merging replicas must not bring back records that compaction has removed from one of them. This file drops
// such records from the merged log.

// Compact takes the batch that Next has just returned, and returns the most compacted version that any replica has of
// it, or nil if compaction has removed it from a replica completely. For example, if e has records at the offsets 4, 5
// and 6, and compaction has left only 6 in another replica, the result is that replica's batch.
//
// The first time that it must distinguish compaction from a loss, it reads all replicas again.
func (m *Merger) Compact(e *intact.Entry) (*intact.Entry, error) {
	if len(m.streams) == 1 || !m.partition.compacted() {
		return e, nil
	}
	kept := e // nil if no record of the batch remains
	for _, s := range m.streams {
		removed, err := m.removedByCleaner(s, e)
		if err != nil {
			return nil, err
		}
		if removed && s.atBatch.hasFewerRecordsThan(kept) {
			kept = s.atBatch.otherVersion // nil if compaction has removed the whole batch
		}
	}
	if kept != e && m.filling.needsUncompacted(e, kept) {
		kept = e // records that were kept earlier depend on its marker or tombstones
	}
	if kept != nil {
		m.filling.keep(kept, m.filledFrom(e, kept))
	}
	if kept == e {
		return e, nil
	}
	// LeaveOut also releases e.
	e.LeaveOut(Compacted, "compaction has removed records of it from another replica")
	if kept != nil {
		m.streamOf(kept).atBatch.otherVersion = nil // the caller releases it, instead of the merger
	}
	return kept, nil
}

// hasFewerRecordsThan reports whether the replica lacks the batch, or has fewer of its records than version. A nil
// version has no records, so the result is then false.
func (t *presence) hasFewerRecordsThan(version *intact.Entry) bool {
	if version == nil {
		return false
	}
	return t.kind != hasBatch || t.records < version.Records
}

// removedByCleaner reports whether replica s lacks records of e because of compaction, and not a
// loss.
func (m *Merger) removedByCleaner(s *stream, e *intact.Entry) (bool, error) {
	// A seam is a place without visible damage where s has fewer records than another replica. Anywhere else, s has all
	// the records, is damaged, or doesn't cover the offsets.
	id, atSeam := m.seamAt(s, e)
	if !atSeam || !s.atBatch.hasFewerRecordsThan(e) || !m.mayBeCompactedAt(s, e.Last) {
		return false, nil
	}
	p := m.partition
	// Find the cause of every seam, once for the whole partition. That reads all replicas again.
	if p.causes == nil {
		seams, err := p.findSeams(m.ctx, m.options)
		if err != nil {
			return false, err
		}
		p.causes = classifySeams(seams)
	}
	switch p.causes.bySeam[id] {
	case cleaned: // ordinary compaction
		return true, nil
	case mayBeDeleted, deleted:
		// The keys were probably deleted. The replica that still has the records was offline and missed the tombstones
		// (deleted), or is damaged where they may have been (mayBeDeleted). That is a disagreement between the
		// replicas, so report that the version of s has won.
		m.reportDecision(e, s.replica.Path, e.Batch.PartitionLeaderEpoch, byCompaction)
		return true, nil
	}
	return false, nil // every other cause may be a loss, so the merged log keeps the records
}

// mayBeCompactedAt reports whether a replica may be compacted at an offset. Its own cleaner may have worked up to
// Reach. But a follower that catches up fetches batches that the leader has already compacted, so the segments that
// show signs of compaction count too; they end at GapsBelow. For example, if the follower's cleaner has reached 100,
// and its segment 100-199 has gaps, it may be compacted below 200.
func (m *Merger) mayBeCompactedAt(s *stream, offset int64) bool {
	return m.partition.compacted() && offset < max(s.replica.Compaction.Reach(), s.GapsBelow())
}

// MayBeLost reports whether a gap that all replicas share may be a loss rather than compaction. The
// gap begins at from and ends before e, the batch that Next has just returned.
func (m *Merger) MayBeLost(from int64, e *intact.Entry) bool {
	if e.AfterLoss || m.filling.missesMarker() {
		return true
	}
	// A gap inside an intact file is no loss, because the file was written without those offsets.
	if betweenFiles := from < e.Log.BaseOffset; !betweenFiles {
		return false
	}
	// A gap between files may be a deleted segment, unless compaction explains it. If cleanup.policy is unknown, any
	// sign of compaction in the replica suffices. Even then the gap is a loss if only the indexes of a segment are left
	// there (lostLogAt).
	s := m.streamOf(e)
	looksCompacted := m.partition.Policy == evidence.PolicyUnknown && s.GapsBelow() > 0
	compacted := looksCompacted || m.mayBeCompactedAt(s, from)
	return !compacted || s.replica.lostLogAt(e.First-1)
}

// filledFrom returns the replica that supplies kept, a version of e, if kept is filled in (see filling below). That
// means that it has a record which a compacted replica lacks. Otherwise it returns nil.
func (m *Merger) filledFrom(e, kept *intact.Entry) *stream {
	for _, s := range m.streams {
		if !m.mayBeCompactedAt(s, e.Last) {
			continue
		}
		if s.atBatch.kind != hasBatch || !m.filling.contains(cmp.Or(s.atBatch.otherVersion, e), kept) {
			return m.streamOf(kept)
		}
	}
	return nil
}

// filling tracks the uncompacted records that are filled in where a compacted replica is damaged. Their tombstones and
// transaction markers must be kept too, even if the compacted replica has dropped them. Otherwise deleted keys and
// aborted records would come back:
//
//	offset      10        20
//	replica a   damaged   compacted away
//	replica b   k=v       tombstone for k
//
// The merged log gets offset 10 from b, so it needs b's offset 20 as well.
type filling struct {
	decoder *recordbatch.Decoder
	filled  map[latest.Key]bool // keys whose last kept value some replica may have removed
	// open has the producers whose kept records still need a marker. The value is the replica from
	// which some of those records were filled in, or nil.
	open map[int64]*stream
}

func newFilling(ctx context.Context) filling {
	f := filling{decoder: new(recordbatch.Decoder), filled: map[latest.Key]bool{}, open: map[int64]*stream{}}
	f.decoder.Within(ctx) // shares the run's limits on memory and decompression
	return f
}

// needsUncompacted reports whether e must be kept instead of its more compacted version, which may be nil. That is
// the case if only e has the marker or a tombstone for records that are already in the merged log.
func (f *filling) needsUncompacted(e, compacted *intact.Entry) bool {
	if e.Batch.IsControl() {
		_, open := f.open[e.Batch.ProducerID]
		return open
	}
	return f.neededTombstones(e) > f.neededTombstones(compacted)
}

// missesMarker reports whether the marker of a filled-in transaction may have been lost just before
// the current batch. The compacted replicas can't supply it, because they no longer need it.
func (f *filling) missesMarker() bool {
	for _, from := range f.open {
		if from != nil && from.atBatch.damagedOrAbsentJustBefore() {
			return true
		}
	}
	return false
}

// neededTombstones counts the tombstones in e for keys whose values were filled in.
func (f *filling) neededTombstones(e *intact.Entry) (n int) {
	if e == nil || len(f.filled) == 0 {
		return 0
	}
	for f.decoder.Reset(&e.Batch); f.decoder.Next(); {
		if r := f.decoder.Record(); !r.HasValue && f.filled[latest.KeyOf(r)] {
			n++
		}
	}
	return n
}

// keep records that e is in the merged log. from is its replica if e is filled in, and otherwise
// nil.
func (f *filling) keep(e *intact.Entry, from *stream) {
	producer := e.Batch.ProducerID
	if e.Batch.IsControl() {
		delete(f.open, producer)
		return
	}
	if e.Batch.IsTransactional() && e.Records > 0 {
		f.open[producer] = cmp.Or(from, f.open[producer])
	}
	if from == nil {
		return
	}
	for f.decoder.Reset(&e.Batch); f.decoder.Next(); {
		if r := f.decoder.Record(); r.HasKey && r.HasValue {
			f.filled[latest.KeyOf(r)] = true
		}
	}
}

// contains reports whether one version of a batch has all records of another.
func (f *filling) contains(whole, part *intact.Entry) bool {
	if whole == part {
		return true
	}
	var offsets []int64
	for f.decoder.Reset(&part.Batch); f.decoder.Next(); {
		offsets = append(offsets, f.decoder.Record().Offset)
	}
	for f.decoder.Reset(&whole.Batch); len(offsets) > 0 && f.decoder.Next(); {
		if f.decoder.Record().Offset == offsets[0] {
			offsets = offsets[1:]
		}
	}
	return len(offsets) == 0
}

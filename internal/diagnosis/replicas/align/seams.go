package align

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/diagnosis/check/latest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// This file is the second pass of the search for losses in a compacted partition. It groups the needs by their seam, so
// that the cause of each seam can be classified. Below, a letter is a record with that key:
//
//	offset     012345
//	replica 0  abcdbd
//	replica 1  a...bd    b and d are written again, so the gap 1-3 has one need, c, which replica 0 holds

// seam is a place in a replica that shows no damage, but at which another replica has more records:
// a gap, or a batch with fewer records. Compaction causes seams, but so can a deleted segment or an
// earlier salvage.
type seam struct {
	id seamID
	// Span is from the first merged batch in it to the last.
	offsets.Span
	// time is the timestamp of the first of these batches. It shows whether a later tombstone can have expired.
	time int64
	// before is the tally of all offsets before the seam. Subtracting it from survey.total gives the rest.
	before tally
	// byHolder has, for each other replica, the needs in the seam that it holds.
	byHolder []needCount
}

// seamID identifies a seam by its replica, and by the batch that lacks records or follows the gap.
type seamID struct {
	replica int
	// kind is gapInsideFile, gapBetweenFiles, or hasBatch if the replica has the batch but with fewer records.
	kind   presenceKind
	offset int64
}

// needCount counts the needs in a seam by kind. A record was removed early if a later record does replace it, but
// no cleaner has reached that later record, so that compaction can't have removed it yet.
type needCount struct {
	values, tombstones, removedEarly int64
	// removedEarlyTombstones counts the tombstones among the records that were removed early.
	removedEarlyTombstones int64
	transactional          bool // some records belong to transactions, so they may have been removed as aborted
	// severalReplicasLackValue suggests that the value wasn't lost but deleted, by a tombstone that the holder missed.
	severalReplicasLackValue bool
	// batches are the offsets of the batches that contain the values.
	batches offsets.Spans
}

// tally counts the vacant offsets, which have a record in no replica. Each may have been a tombstone that has expired,
// so the needs of a seam may have been deleted on purpose if at least as many vacant offsets follow.
type tally struct {
	vacant int64
	// unseen counts, for each replica, the vacant offsets at which that replica is damaged or absent. The replica
	// may have had a tombstone there.
	unseen []int64
}

// hasGap reports whether replica s lacks the merged batch e without any sign of damage there.
func (m *Merger) hasGap(s *stream, e *intact.Entry) bool {
	if s.atBatch.kind != gapInsideFile && s.atBatch.kind != gapBetweenFiles {
		return false
	}
	isPlaceholder := e.SubstitutesLostData() // a repair wrote e in place of lost records
	// A replicaSet has one bit for each replica, so those beyond the first 64 are not examined.
	return s.fitsInSet() && !isPlaceholder && !m.mayBeUncommitted(s, e)
}

// mayBeUncommitted reports whether e may be an uncommitted batch of a former leader, which the
// replica with the gap rightly lacks. The leader epochs can hide this: if compaction has removed
// the first records of an epoch, a follower records that epoch as starting after the gap.
func (m *Merger) mayBeUncommitted(gapped *stream, e *intact.Entry) bool {
	epoch := e.Batch.PartitionLeaderEpoch
	if gapped.head == nil || gapped.head.Batch.PartitionLeaderEpoch <= epoch {
		return false
	}
	// A replica that has e shows that it was committed if the replica has since moved on to another epoch without
	// truncating e, or if e is below its high watermark.
	showsCommitted := func(s *stream) bool {
		r := s.replica
		keptForGood := r.epochs().Latest() != epoch || e.Last < r.checkpointed(logdir.KindHighWatermarks)
		return s.atBatch.kind == hasBatch && keptForGood
	}
	return !slices.ContainsFunc(m.streams, showsCommitted)
}

// latestStart returns the offset from which all of the given replicas should have the log.
func (m *Merger) latestStart(replicas replicaSet) (start int64) {
	for _, s := range m.streams {
		if replicas.has(s.number) {
			start = max(start, s.start)
		}
	}
	return start
}

// seamAt returns the seam of a stream at a merged batch; ok is false if there is none.
func (m *Merger) seamAt(s *stream, e *intact.Entry) (id seamID, ok bool) {
	id = seamID{replica: s.number, kind: s.atBatch.kind, offset: -1} // −1 stays if no batch follows the gap
	if id.kind == hasBatch {
		id.offset = e.First
		// otherVersion is set if compaction has left a replica with other records of this batch than the merged log
		// has. The batch is then a candidate in every replica that has it, and storeSeam keeps only those with needs.
		hasOtherVersion := func(o *stream) bool { return o.atBatch.otherVersion != nil }
		return id, s.fitsInSet() && slices.ContainsFunc(m.streams, hasOtherVersion)
	}
	if s.head != nil {
		id.offset = s.head.First
	}
	return id, m.hasGap(s, e)
}

// survey is all that is known about the seams of a partition.
type survey struct {
	partition *Partition
	// keyFindings is the result of the first pass: the needs, and in cleaners an estimate of how far the log
	// cleaners of all brokers have compacted the partition.
	*keyFindings
	// seams has the seams that contain needs, or that no cleaner has reached.
	seams map[seamID]*seam
	// total is the tally of the merged log, as far as it has been read.
	total tally
	// end is the end offset of the merged log, and ends has the end offset of each replica.
	end  int64
	ends []int64
	// withDamage are the replicas with damaged bytes before one of their batches. Those bytes may hide later records
	// that replace a need.
	withDamage replicaSet
}

// keyTrackingMu lets only one partition at a time track its keys, which bounds the memory.
var keyTrackingMu sync.Mutex

// findSeams reads all replicas again to find the needs, and once more to find their seams if there are
// any.
func (p *Partition) findSeams(ctx context.Context, o intact.Options) (s *survey, err error) {
	keyTrackingMu.Lock()
	defer keyTrackingMu.Unlock()
	// The keys are split into count shards by the remainder of their hash, and each shard is read separately. If
	// one doesn't fit into memory, start again with twice as many.
	for count := latest.Key(1); ; count *= 2 {
		s = &survey{partition: p, seams: map[seamID]*seam{}}
		err = nil
		for remainder := latest.Key(0); remainder < count && err == nil; remainder++ {
			err = s.addShard(ctx, o, keyShard{remainder, count})
		}
		if !errors.Is(err, latest.ErrTooManyKeys) {
			return s, err
		}
	}
}

// addShard finds the needs and their seams for one part of the keys.
func (s *survey) addShard(ctx context.Context, o intact.Options, part keyShard) (err error) {
	var noListener Listener
	m := s.partition.Merge(ctx, o, noListener)
	s.keyFindings, err = m.findNeeds(part)
	m.Close()
	if err != nil {
		return err
	}
	// The second pass is only needed if there are needs, or if a replica lacks a batch that no cleaner has
	// reached according to the checkpoints, and nothing suggests that compaction has gone further than they say.
	hasUnexplainedGap := s.gapBeyondCleaners && s.cleaners.withinCheckpoints()
	if !hasUnexplainedGap && len(s.needs) == 0 {
		return nil
	}
	m = s.partition.Merge(ctx, o, noListener)
	defer m.Close()
	return s.placeNeeds(m)
}

// placeNeeds finds the seam of each need. It walks the merged log, with the current seam of each replica in
// current, and consumes s.needs, which are sorted by the first offset of their batch.
func (s *survey) placeNeeds(m *Merger) error {
	s.total = tally{unseen: make([]int64, len(m.streams))}
	current := make([]seam, len(m.streams))
	for {
		previousEnd := m.expected
		e, err := m.Next()
		if e == nil || err != nil {
			s.end = m.expected
			s.ends = s.ends[:0]
			for _, stream := range m.streams {
				s.ends = append(s.ends, stream.Expected())
			}
			return err
		}
		s.total.addGap(m, e.First-previousEnd)
		needsInBatch := 0
		for needsInBatch < len(s.needs) && s.needs[needsInBatch].batchOffset <= e.First {
			needsInBatch++
		}
		for i, stream := range m.streams {
			if stream.atBatch.afterDamage {
				s.withDamage |= setOf(i)
			}
			if id, ok := m.seamAt(stream, e); ok {
				current[i].extend(id, e, &s.total)
				s.storeSeam(&current[i], e.Span, s.needs[:needsInBatch])
			}
		}
		undecodable := s.undecoded.Within(e.Span) != nil
		s.total.addBatch(m, e, undecodable)
		s.needs = s.needs[needsInBatch:]
		e.Release()
	}
}

// extend adds a merged batch to the seam, or begins the next seam of its replica.
func (at *seam) extend(id seamID, batch *intact.Entry, now *tally) {
	if at.id != id {
		at.id = id
		at.First = batch.First
		at.time = batch.Batch.MaxTimestamp
		at.before = tally{now.vacant, append(at.before.unseen[:0], now.unseen...)}
	}
	at.Last = batch.Last
}

// storeSeam adds a seam to s.seams if it may be a loss, and counts the needs of one batch in it. It stores a copy,
// because the caller reuses at for the replica's next seam.
func (s *survey) storeSeam(at *seam, batch offsets.Span, needs []need) {
	replica := at.id.replica
	// The needers are the replicas that lack the record, except those in which it may be an expired tombstone.
	needed := slices.ContainsFunc(needs, func(n need) bool { return n.needers().has(replica) })
	kept := s.seams[at.id]
	if kept == nil {
		if !needed && !s.beyondCleaners(at) {
			return
		}
		kept = &seam{id: at.id, Span: at.Span, time: at.time, before: tally{at.before.vacant, slices.Clone(at.before.unseen)}}
		kept.byHolder = make([]needCount, len(at.before.unseen))
		s.seams[at.id] = kept
	}
	kept.Last = max(kept.Last, at.Last)
	for _, n := range needs {
		for holder := range kept.byHolder {
			if n.needers().has(replica) && n.holders.has(holder) {
				kept.byHolder[holder].add(n, batch)
			}
		}
	}
}

// beyondCleaners reports whether a gap reaches beyond the highest offset that may have been
// compacted. Offsets below the log start don't count, because retention may have deleted them.
func (s *survey) beyondCleaners(at *seam) bool {
	return at.id.kind != hasBatch && at.Last >= max(s.cleaners.reach(), s.partition.LogStart)
}

// add counts a need that is in the batch with these offsets.
func (c *needCount) add(n need, batch offsets.Span) {
	if !n.tombstone && n.lacking.count() > 1 {
		c.severalReplicasLackValue = true
	}
	switch {
	case n.removedEarly && n.tombstone:
		c.removedEarly++
		c.removedEarlyTombstones++
	case n.removedEarly:
		c.removedEarly++
	case n.tombstone:
		c.tombstones++
	default:
		c.values++
		if alreadyListed := c.batches.End() == batch.Last+1; !alreadyListed {
			c.batches = appendSpan(c.batches, batch)
		}
	}
	c.transactional = c.transactional || n.transactional
}

// addGap counts the offsets before a merged batch that no replica has.
func (t *tally) addGap(m *Merger, n int64) {
	t.vacant += n
	for i, s := range m.streams {
		if s.atBatch.damagedOrAbsentJustBefore() {
			t.unseen[i] += n
		}
	}
}

// addBatch counts the offsets of a merged batch that have no record, or an unknown one.
func (t *tally) addBatch(m *Merger, e *intact.Entry, undecoded bool) {
	n := max(0, e.Count()-e.Records)
	if undecoded {
		n = e.Count()
	}
	t.vacant += n
	for i, s := range m.streams {
		if undecoded || s.atBatch.damagedOrAbsent() {
			t.unseen[i] += n
		}
	}
}

package align

import (
	"context"
	"fmt"

	"github.com/kafsck/kafsck/internal/base/text/jsonvalue"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file merges the replicas of a partition batch by batch, and decides which batch wins where they differ. The
// caller releases the winners. Any other entry ends with LeaveOut, which releases it and reports the reason. A stream's
// overrule does the same, and also notes that a gap after that batch doesn't prove a loss in the replica.

// Reasons for leaving out a batch, besides the reasons in package intact.
const (
	// Diverged: written in a leader epoch that the partition's history doesn't
	// have at that offset.
	Diverged = "diverged"
	// Conflict: another replica has other data at the same offsets.
	Conflict = "conflict"
	// Compacted: the cleaner has removed it, or records of it, from another replica.
	Compacted = "compacted"
)

// The values of Decision.DecidedBy.
const (
	byEpoch      = "leader-epoch"
	byMajority   = "majority"
	byDamage     = "undamaged"
	byOrder      = "order"
	byCompaction = "compaction"
)

// overruledBy has the message for a batch that loses a conflict, by the rule that decided it.
var overruledBy = map[string]string{
	byEpoch:    "another replica has a batch with the right leader epoch at the same offsets",
	byMajority: "most replicas have other bytes at the same offsets",
	byDamage:   "another replica has other bytes at the same offsets, and no damage before them",
	byOrder:    "another replica, named first, has other bytes at the same offsets",
}

// Decision describes how a difference between replicas was resolved. Left is the file whose batch was left out.
type Decision struct {
	FirstOffset jsonvalue.Offset `json:"firstOffset"`
	LastOffset  jsonvalue.Offset `json:"lastOffset"`
	Kept        string           `json:"kept"` // a file, the replica whose history counts, or "" if unknown
	KeptEpoch   int32            `json:"keptEpoch"`
	Left        string           `json:"left"`
	LeftEpoch   int32            `json:"leftEpoch"`
	DecidedBy   string           `json:"decidedBy"` // leader-epoch, majority, undamaged, compaction or order
}

// Listener is told what a merge leaves out.
type Listener interface {
	Left(replica int, l *intact.Left)
	Decided(*Decision)
}

// Merger merges the replicas of a partition into one log, in offset order. It reads each replica as
// a stream, whose head is its next batch. If compaction has left different versions of a batch in
// different replicas, it takes the version with the most records.
type Merger struct {
	ctx       context.Context
	partition *Partition
	options   intact.Options
	listener  Listener // may be nil
	// onConflict, if not nil, is called for each batch that loses to a different batch at the same
	// offsets.
	onConflict func(s *stream, left, kept *intact.Entry)
	// onTwins, if not nil, is called if the heads of two streams are the same batch at different offsets.
	onTwins func(winner, loser *stream)

	streams  []*stream
	expected int64         // the offset after the last merged batch
	kept     intact.Recent // the most recently merged batches
	// filling is only used if the caller asks for the most compacted version of each batch instead (Compact). It tracks
	// the records that were taken from other replicas to replace damaged parts of the compacted one.
	filling filling
}

// Merge starts to read the replicas. l may be nil. The caller closes the merger.
func (p *Partition) Merge(ctx context.Context, o intact.Options, l Listener) *Merger {
	m := &Merger{ctx: ctx, partition: p, options: o, listener: l, filling: newFilling(ctx)}
	o.MayBeCompacted = p.compacted()
	for i := range p.Replicas {
		if l != nil {
			o.OnLeft = func(left *intact.Left) { l.Left(i, left) }
		}
		m.streams = append(m.streams, newStream(ctx, p, i, o))
	}
	return m
}

func (p *Partition) compacted() bool { return p.Policy == evidence.PolicyCompact }

// Close closes the readers of all replicas.
func (m *Merger) Close() {
	for _, s := range m.streams {
		s.Close()
	}
}

// Reader returns the reader of a replica.
func (m *Merger) Reader(replica int) *intact.Reader { return m.streams[replica].Reader }

// Holds reports whether a replica has the batch that Next returned last, in any version.
func (m *Merger) Holds(replica int) bool {
	return len(m.streams) == 1 || m.streams[replica].atBatch.kind == hasBatch
}

// ReplicaOf returns the replica from which a batch comes.
func (m *Merger) ReplicaOf(e *intact.Entry) int { return m.streamOf(e).number }

func (m *Merger) streamOf(e *intact.Entry) *stream {
	for _, s := range m.streams {
		if s.Reader == e.Reader() {
			return s
		}
	}
	panic("align: a batch of another merge")
}

// Next returns the next batch of the merged log, or nil at its end. The caller releases it.
func (m *Merger) Next() (*intact.Entry, error) {
	for {
		var best *stream
		for _, s := range m.streams {
			if err := m.advance(s); err != nil {
				return nil, err
			}
		}
		for _, s := range m.streams {
			if s.head == nil {
				continue
			}
			if best == nil || m.before(s.head, best.head) {
				best = s
			}
		}
		if best == nil {
			return nil, nil
		}
		e := best.head
		if len(m.streams) > 1 {
			if m.dropTwin(best) || m.dropBatchAtWrongOffset(best) {
				continue
			}
			m.compareReplicas(e)
			m.kept.Add(&e.Batch)
		}
		best.head = nil
		m.expected = e.Last + 1
		return e, nil
	}
}

// TailDamaged reports whether every replica that reaches the end is damaged there. Next must
// have returned nil.
func (m *Merger) TailDamaged() (damaged bool) {
	for _, s := range m.streams {
		switch {
		case s.replica.Further || s.overruled:
			// Neither shows where the log ends. A Further stream only has additional files of the previous replica,
			// and the last batch of an overruled one has lost against another replica.
		case s.EndsDamaged():
			damaged = true
		case s.Expected() >= m.expected:
			return false // this replica reaches the end intact
		}
	}
	return damaged
}

// before reports whether a should be merged before b, because it has the smaller offset or wins at
// the same offset. A batch that an earlier repair wrote in place of lost ones never wins over a real one.
func (m *Merger) before(a, b *intact.Entry) bool {
	if a.SubstitutesLostData() != b.SubstitutesLostData() && a.Overlaps(b.Span) {
		return b.SubstitutesLostData()
	}
	if a.First != b.First {
		return a.First < b.First
	}
	if a.Records != b.Records && m.areVersions(a, b) {
		return a.Records > b.Records
	}
	better, _ := m.better(a, b)
	return better
}

// better reports whether a wins over b, which has the same offsets, and by which rule. The first of these
// criteria in which they differ decides:
//
//  1. its leader epoch is the one in the partition's authoritative history (Lineage.Epochs);
//  2. it is more reliable: untouched, then corrected to match its checksum, then any other repaired batch;
//  3. more replicas have the same batch;
//  4. no damage is directly before it (AfterLoss), because after damage an apparent batch may be part of a record;
//  5. a neighbor confirms its offset;
//  6. its replica comes first.
func (m *Merger) better(a, b *intact.Entry) (better bool, by string) {
	hasRightEpoch := func(e *intact.Entry) bool {
		epoch, known := m.partition.Lineage.Epochs.At(e.First)
		return known && epoch == e.Batch.PartitionLeaderEpoch
	}
	switch {
	case hasRightEpoch(a) != hasRightEpoch(b):
		return hasRightEpoch(a), byEpoch
	case a.Reliability() != b.Reliability():
		return a.Reliability() < b.Reliability(), byDamage // a lower value is more reliable
	}
	votesForA := m.votes(a)
	votesForB := m.votes(b)
	switch {
	case votesForA != votesForB:
		return votesForA > votesForB, byMajority
	case a.AfterLoss != b.AfterLoss:
		return b.AfterLoss, byDamage
	case a.OffsetUnconfirmed() != b.OffsetUnconfirmed():
		return b.OffsetUnconfirmed(), byDamage
	}
	return m.ReplicaOf(a) < m.ReplicaOf(b), byOrder
}

// equal reports whether two replicas have the same batch. If a batch can't be
// read any more, they count as different.
func equal(a, b *intact.Entry) bool {
	if a.First != b.First {
		return false
	}
	same, err := recordbatch.SameContent(&a.Batch, &b.Batch)
	return same && err == nil
}

// votes returns how many replicas have a batch.
func (m *Merger) votes(e *intact.Entry) (n int) {
	for _, s := range m.streams {
		switch h := s.head; {
		case h == e:
			n++
		case s.mayVote() && equal(h, e):
			n++
		}
	}
	return n
}

// mayVote reports whether the stream's next batch counts towards a majority. It doesn't if it was damaged, or if the
// stream only has additional files of another stream's replica, which would then vote twice.
func (s *stream) mayVote() bool { return s.head != nil && s.head.Healed == nil && !s.replica.Further }

// advance reads the next usable batch of a stream.
func (m *Merger) advance(s *stream) error {
	// Release the replica's own version of the last merged batch, if it had one. If a batch is damaged on disk, even if
	// reading has corrected it, GiveWay(nil) reports the damage, releases the batch and returns true. Otherwise it does
	// nothing.
	if e := s.atBatch.otherVersion; e != nil && !e.GiveWay(nil) {
		e.LeaveOut(intact.Duplicate, "another replica has the same batch, with all its records")
	}
	s.atBatch.otherVersion = nil
	for s.head == nil {
		e, err := s.next()
		if e == nil || err != nil {
			return err
		}
		switch epoch := e.Batch.PartitionLeaderEpoch; {
		case m.diverged(s, e):
			lineage := &m.partition.Lineage
			authority := m.partition.Replicas[lineage.Authority].Path
			right, _ := lineage.Epochs.At(e.First)
			m.reportDecision(e, authority, right, byEpoch)
			s.overrule(e, Diverged, fmt.Sprintf("the leader epoch is %d, but the history of %s has %d", epoch, authority, right))
		case e.First >= m.expected:
			s.head = e
		// In the remaining cases, the offsets of e have already been merged from another replica.
		case e.GiveWay(nil): // e was damaged, and GiveWay has dropped it
		case m.kept.Has(&e.Batch):
			e.LeaveOut(intact.Duplicate, "another replica has the same batch")
		default:
			const unknownFile = ""
			m.reportDecision(e, unknownFile, epoch, byOrder)
			s.overrule(e, Conflict, fmt.Sprintf("another replica has the offsets up to %d in other batches", m.expected-1))
		}
	}
	return nil
}

// diverged reports whether a batch is one that its replica would truncate as a follower. The leader
// epoch histories decide, because no checksum covers the epoch of a batch.
func (m *Merger) diverged(s *stream, e *intact.Entry) bool {
	lineage, epoch := &m.partition.Lineage, e.Batch.PartitionLeaderEpoch
	divergesAt := lineage.Limits[s.number] // from this offset on, the replica's history isn't the authoritative one
	if e.First < divergesAt || epoch < 0 {
		return false
	}
	right, _ := lineage.Epochs.At(e.First)
	return right != epoch
}

// reportDecision tells the listener that the batch left was dropped in favour of the file or replica kept.
func (m *Merger) reportDecision(left *intact.Entry, kept string, keptEpoch int32, by string) {
	if m.listener == nil {
		return
	}
	m.listener.Decided(&Decision{
		FirstOffset: jsonvalue.Offset(left.First), LastOffset: jsonvalue.Offset(left.Last),
		Kept: kept, KeptEpoch: keptEpoch, Left: left.Log.Path, LeftEpoch: left.Batch.PartitionLeaderEpoch, DecidedBy: by,
	})
}

// dropBatchAtWrongOffset handles a batch that best and another replica have at different offsets, which means that one
// base offset is damaged. For example, best has it at offset 4, and the other replica at 20. It drops the copy with the
// wrong offset, and reports whether it dropped one.
func (m *Merger) dropBatchAtWrongOffset(best *stream) bool {
	e := best.head
	for _, s := range m.streams {
		h := s.head
		if h == nil {
			continue
		}
		if h.First == e.First && h.Batch.CRC == e.Batch.CRC {
			continue
		}
		wrong, right := m.blameOffset(best, s)
		misplaced := wrong.head
		if right != nil && m.votes(misplaced) == 1 { // no other replica confirms its offset
			wrong.head = nil
			wrong.misplaced = true // the gap before its next batch then counts as damage
			wrong.overrule(misplaced, intact.OutOfPlace, fmt.Sprintf("%s has the same batch at offset %d", right.Log.Path, right.First))
			return true
		}
	}
	return false
}

// blameOffset returns which of two streams has its head at a wrong offset, and the other stream's copy of that
// batch, which has the right offset. right is nil if neither head is suspect.
//
// A head is suspect if it adjoins neither of its neighbors, and the other stream has the same batch at a credible
// offset between those neighbors, as its head or among the batches that it has read ahead.
func (m *Merger) blameOffset(best, other *stream) (wrong *stream, right *intact.Entry) {
	twinInOther := other.sameBatchAtOtherOffset(best.head)
	otherIsSuspect := best.sameBatchAtOtherOffset(other.head) == best.head
	if otherIsSuspect {
		bestIsSuspect := twinInOther != nil
		// If both offsets are suspect, the better batch stays.
		if bestIsBetter, _ := m.better(best.head, other.head); bestIsBetter || !bestIsSuspect {
			return other, best.head
		}
	}
	return best, twinInOther
}

// compareReplicas records in each stream what that replica has at the offsets of the merged batch e,
// and then drops the heads that overlap e.
func (m *Merger) compareReplicas(e *intact.Entry) {
	for _, s := range m.streams { // before any head is dropped, so that all can vote
		switch h := s.head; {
		case h == nil || h.First > e.Last:
			// The replica has a gap or damage here, or it shows nothing, as when its log ends earlier.
			s.atBatch = presence{kind: s.whyLacks(e)}
		case h == e || equal(h, e):
			s.markHasBatch(nil) // the bytes are the same, so there is no other version to keep
		case m.areVersions(h, e):
			s.markHasBatch(h) // it is compacted differently; Compact may still choose it
		default:
			_, by := m.better(e, h)
			s.atBatch = presence{kind: absent, overruledBy: by}
		}
	}
	for _, s := range m.streams {
		h := s.head
		if h == nil || h == e || h.First > e.Last {
			continue
		}
		s.head = nil
		switch {
		case s.atBatch.otherVersion != nil: // advance releases it later
		case h.GiveWay(e): // h was damaged and is less reliable than e, so GiveWay has dropped it
		case s.atBatch.kind == hasBatch:
			h.LeaveOut(intact.Duplicate, "another replica has the same batch")
		case h.SubstitutesLostData(): // an earlier repair wrote h
			s.overrule(h, intact.Duplicate, "it is a placeholder for lost records, and another replica has the original batch")
		default:
			if m.onConflict != nil {
				m.onConflict(s, h, e)
			}
			m.reportDecision(h, e.Log.Path, e.Batch.PartitionLeaderEpoch, s.atBatch.overruledBy)
			s.overrule(h, Conflict, overruledBy[s.atBatch.overruledBy])
		}
	}
}

// areVersions reports whether two batches are the same batch at different stages of compaction. The
// cleaner preserves the offset range, producer and epoch (MemoryRecords.filterTo). Only the range
// of a compressed v0 or v1 message shrinks, because it is derived from its records.
func (m *Merger) areVersions(a, b *intact.Entry) bool {
	x, y := &a.Batch, &b.Batch
	// A batch that is Rescued (rebuilt from some records of a damaged one) or even less reliable (still damaged) isn't
	// what a broker wrote, so compaction isn't what makes it differ.
	madeByRepair := max(a.Reliability(), b.Reliability()) >= intact.Rescued || a.SubstitutesLostData() || b.SubstitutesLostData()
	if madeByRepair || x.Magic != y.Magic {
		return false
	}
	if x.IsLegacy() {
		return m.partition.compacted() && a.Records != b.Records && nested(a, b)
	}
	rewritten := logcheck.Compacted(x) || logcheck.Compacted(y) // by the cleaner
	sameWriter := x.ProducerID == y.ProducerID && x.BaseSequence == y.BaseSequence && x.PartitionLeaderEpoch == y.PartitionLeaderEpoch
	return a.Span == b.Span && rewritten && sameWriter
}

// nested reports whether the batch with more records covers the offsets of the other.
func nested(a, b *intact.Entry) bool {
	if a.Records < b.Records {
		a, b = b, a
	}
	return a.Has(b.First) && a.Has(b.Last)
}

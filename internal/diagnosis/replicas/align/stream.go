package align

import (
	"context"
	"math/bits"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
)

// This file records what each replica has at the offsets of the merged batch: the batch, damage, a gap, or no
// information. The search for losses needs that distinction, because compaction can explain a gap, but not damage.

// stream is one replica in a merge.
type stream struct {
	*intact.Reader
	replica *Replica
	number  int   // its index in Partition.Replicas
	start   int64 // the first offset that it should have

	head      *intact.Entry // its next batch, which the merge hasn't consumed yet; nil at the end
	atBatch   presence      // what it has at the offsets of the last merged batch
	overruled bool          // its last batch lost a conflict, so a gap after it proves nothing
	misplaced bool          // that batch was dropped because its base offset is damaged
	// onBatch, if not nil, sees each of its batches.
	onBatch func(*intact.Entry)
}

func newStream(ctx context.Context, p *Partition, number int, o intact.Options) *stream {
	r := &p.Replicas[number]
	return &stream{Reader: intact.NewReader(ctx, r.Logs, o), replica: r, number: number, start: r.start()}
}

func (s *stream) next() (*intact.Entry, error) {
	e, err := s.Next()
	if e != nil && s.onBatch != nil {
		s.onBatch(e)
	}
	return e, err
}

// replicaSet has a bit for each of the first 64 replicas. Any others are never in a set, and
// nothing is concluded from their gaps.
type replicaSet uint64

func setOf(replica int) replicaSet { return 1 << replica }

// fitsInSet reports whether the replica is one of the 64 that a replicaSet can contain.
func (s *stream) fitsInSet() bool { return setOf(s.number) != 0 }

func (r replicaSet) has(replica int) bool { return r&setOf(replica) != 0 }

func (r replicaSet) count() int { return bits.OnesCount64(uint64(r)) }

// presence is what one replica has at the offsets of a merged batch.
type presence struct {
	kind presenceKind
	// records, afterDamage and healed describe its version of the batch, if it has one. afterDamage means
	// that damaged bytes precede the batch, and healed that the batch itself had to be corrected.
	records     int64
	afterDamage bool
	healed      bool
	// otherVersion is the replica's batch if compaction has made it differ from the merged one. The merge owns it, and
	// must release it.
	otherVersion *intact.Entry
	// overruledBy is set if the replica has a conflicting batch, and names the rule by which that
	// batch lost.
	overruledBy string
}

type presenceKind uint8

const (
	// absent: the log doesn't cover the offsets, has a conflicting batch, or marks them as lost.
	absent presenceKind = iota
	// damaged: it has damaged bytes in their place, or only the indexes of the segment.
	damaged
	// hasBatch: it has the batch, or a version of it that is compacted differently.
	hasBatch
	// gapInsideFile: the offsets are in a gap inside an intact file, which was therefore written
	// without them.
	gapInsideFile
	// gapBetweenFiles: the offsets are between two intact files. The cause can be compaction, or the
	// loss of a segment or of its end.
	gapBetweenFiles
)

// damagedOrAbsent reports whether the replica can't show what was at the offsets.
func (t *presence) damagedOrAbsent() bool { return t.kind == absent || t.kind == damaged }

// damagedOrAbsentJustBefore reports whether the replica can't show what was just before the merged batch.
func (t *presence) damagedOrAbsentJustBefore() bool { return t.damagedOrAbsent() || t.afterDamage }

// markHasBatch records that the replica has the merged batch. version is nil if its bytes are the same.
func (s *stream) markHasBatch(version *intact.Entry) {
	h := s.head
	s.atBatch = presence{
		kind: hasBatch, records: h.Records, afterDamage: h.AfterLoss, healed: h.Healed != nil, otherVersion: version,
	}
	s.overruled = false
	s.misplaced = false
}

// overrule drops a batch that other replicas contradict, and reports it as left out, with a reason code and a message.
func (s *stream) overrule(e *intact.Entry, reason, message string) {
	s.overruled = true
	e.LeaveOut(reason, message)
}

// whyLacks classifies how the replica lacks the merged batch e: it has a gap there, or damage, or it says nothing
// about these offsets (absent). Its head must come after e, or be nil.
func (s *stream) whyLacks(e *intact.Entry) presenceKind {
	h := s.head
	r := s.replica
	switch {
	case e.First < s.start:
		return absent // e is before the start of this log
	case s.misplaced && h != nil:
		return damaged // its batch for these offsets had a damaged base offset
	case s.overruled:
		return absent // its last batch conflicted with the merged log, so a gap after it proves nothing
	case h == nil:
		// The log has no more batches, so it normally just ends before e. But if its newest segment is empty and
		// begins after e, then e is between two files, which is handled below. For that, the log must end neither
		// with damaged bytes nor with a batch whose base offset is wrong (EndsOutOfPlace).
		if s.EndsDamaged() || s.EndsOutOfPlace() || e.Last >= r.newestBase() {
			return absent
		}
	case h.MayHide(e.First):
		return damaged // e may have been in the damaged bytes before h
	case h.SubstitutesLostData():
		return absent // a repair has marked these offsets as lost
	case e.First >= h.Log.BaseOffset: // the segment that has h begins at or before e
		return gapInsideFile
	}
	// The offsets of e are between two files of this replica.
	switch {
	case r.Listing == nil || r.swappedAt(e.First):
		return absent // only single files were given, or a .swap file replaces the segment
	case !r.lostLogAt(e.First):
		return gapBetweenFiles
	case r.Listing.WasBeingRemoved(r.segmentAt(e.First).BaseOffset):
		return absent // the broker was about to delete or replace the segment
	}
	return damaged // the segment's .log is lost, and only its indexes remain
}

// sameBatchAtOtherOffset returns the batch of this stream that has the same content as e, another replica's batch, but
// at another offset, or nil. No checksum covers the base offset, so such a batch suggests that e's is damaged, and the
// merge drops e unless another replica confirms it. A producer may also send the same bytes twice, but then both fit
// between their neighbors. So it only searches if e adjoins neither of its neighbors (OffsetUnconfirmed).
func (s *stream) sameBatchAtOtherOffset(e *intact.Entry) *intact.Entry {
	if !e.OffsetUnconfirmed() || e.Batch.IsLegacy() {
		return nil
	}
	var twin *intact.Entry
	// examine is called for each candidate o. It sets twin if o has the content of e and a more credible offset.
	// It returns true if o has that content at the same offset, which confirms e and ends the search.
	examine := func(o *intact.Entry) (confirmsE bool) {
		if o == nil || o.Batch.CRC != e.Batch.CRC || o.Batch.Size != e.Batch.Size {
			return false
		}
		// Believe o's offset if a neighbor confirms it and no damage precedes e, or if a single flipped bit
		// would turn it into e's offset.
		confirmedByNeighbor := !e.AfterLoss && !o.OffsetUnconfirmed()
		credible := confirmedByNeighbor || logcheck.OneBitApart(o.First, e.First)
		if credible && e.Room.Has(o.First) {
			twin = o
		}
		return o.First == e.First
	}
	// The candidates are the head and the batches that the reader has read ahead.
	if examine(s.head) || slices.ContainsFunc(s.Ahead(), examine) {
		return nil
	}
	return twin
}

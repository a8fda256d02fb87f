package facts

import (
	"github.com/kafsck/kafsck/internal/diagnosis/assess"
	"github.com/kafsck/kafsck/internal/diagnosis/check/crash"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file says what the bytes after the last intact batch of a LostEnd show about the crash.

// remnant is what follows that batch.
type remnant uint8

// The remnants, by rising weight as evidence of a power cut.
const (
	noRemnant remnant = iota // also unused space
	// unclearZeros may be preallocated.
	unclearZeros
	// tornBatch is an interrupted write, which a kill or a full disk leaves too.
	tornBatch
	// unwrittenData are zeros in place of data. Only a power cut leaves those.
	unwrittenData
)

// classifyEnd sets LostEnd, EndIsTorn, UnreadableEnd and the remnant.
func (s *Report) classifyEnd(r *Replica) {
	r.LostEnd = r.LostEnd || r.lacksOnlyItsEnd()
	for _, f := range r.Findings {
		if r.UnreadableEnd == nil && s.isUnreadableEnd(r, f) {
			r.UnreadableEnd = f
		}
		isOfLostEnd := r.LostEnd && crash.MayBeLostEnd(f)
		if !isOfLostEnd && !crash.IsLostEnd(r.Partition, f) {
			continue
		}
		remnant := s.remnantOf(r, f)
		if isOfLostEnd {
			r.remnant = max(r.remnant, remnant)
		}
		if remnant != noRemnant && !f.Detail.BeforeLogStart {
			r.EndIsTorn = true
		}
	}
}

func (s *Report) isUnreadableEnd(r *Replica, f *finding.Finding) bool {
	isAboutBytes := f.Code.IsTail() || f.Code.Class() == finding.BrokenBytes
	if !isAboutBytes || f.Detail.BeforeLogStart || !situation.HasCrashed(r.Partition) || !r.isInNewestLog(f) {
		return false
	}
	trailing := r.trailingDamage()
	isInTrailingDamage := trailing != nil && f.Position >= trailing[0].Finding.Position
	followsLastBatch := f.Code.IsTail() || isInTrailingDamage
	return followsLastBatch && s.remnantOf(r, f) != noRemnant
}

func (s *Report) remnantOf(r *Replica, f *finding.Finding) remnant {
	switch f.Code {
	case finding.RecordsMissing:
		return noRemnant
	case finding.LogTornTail:
		return tornBatch
	}
	switch zeros := assess.In(s.store).ZerosAtEnd(r.Partition, r.Partition.Newest().Log, f.Position); {
	case zeros == assess.UnwrittenZeros:
		return unwrittenData
	case f.Code != finding.LogZeroTail: // in a preallocated log, zeros follow the part that was written
		return tornBatch
	case zeros == assess.UnclearZeros:
		return unclearZeros
	}
	return noRemnant
}

// HasProvedLostEnd reports whether a LostEnd has offsets that a repair must give up, unless another copy has them.
func (r *Replica) HasProvedLostEnd() bool { return r.LostEnd && r.hasProvedLoss() }

// hasProvedLoss reports whether some file shows that the log had offsets which it no longer has, or can't read at its end.
func (r *Replica) hasProvedLoss() bool {
	if r.State.Missing != nil {
		return true
	}
	intactEnd := r.endBeforeTrailingDamage()
	return intactEnd < r.State.EndOffset && r.checkpointedEnd() > intactEnd
}

// endBeforeTrailingDamage is below State.EndOffset if that counts damaged batches, which it does if the file has room for all their
// bytes. It ignores the offset in the header of a torn batch, which may be whatever the disk had stored there earlier.
func (r *Replica) endBeforeTrailingDamage() int64 {
	damage := r.trailingDamage()
	if damage == nil {
		return r.State.EndOffset
	}
	first := damage[0].Finding
	isCounted := first.Offset >= 0 && first.Position < r.State.SegmentEnds[r.Partition.NewestBase()].Position
	if !isCounted {
		return r.State.EndOffset
	}
	return min(first.Offset, r.State.EndOffset)
}

// checkpointedEnd returns the highest log end offset that a checkpoint or a producer snapshot has recorded, or −1.
func (r *Replica) checkpointedEnd() int64 {
	return logcheck.VotesOf(r.Partition, logdir.KindHighWatermarks, logdir.KindRecoveryPoints, logdir.KindProducerSnapshot).Reach()
}

// trailingDamage returns the holes after the last intact batch of the newest segment, or nil.
func (r *Replica) trailingDamage() logcheck.Holes {
	newest := r.State.SegmentEnds[r.Partition.NewestBase()]
	if holes := newest.Trailing(); len(holes) > 0 {
		return holes
	}
	return nil
}

// endsIncomplete is false for a LostEnd that only has zeros which preallocation can explain.
func (r *Replica) endsIncomplete() bool { return r.HasProvedLostEnd() || r.remnant >= tornBatch }

// tornAt returns the timestamp in the header of a torn batch, or 0. A producer can choose any, so it only counts if it is
// near the broker's own last timestamp.
func (r *Replica) tornAt(crashedAt int64) int64 {
	for _, f := range r.Findings {
		if f.Code != finding.LogTornTail || !r.LostEnd {
			continue
		}
		written := r.timestampOfHeaderAt(f.Position)
		if margin := checkpointPeriod.Milliseconds(); crashedAt-margin <= written && written <= crashedAt+margin {
			return max(written, 0)
		}
	}
	return 0
}

// timestampOfHeaderAt returns the largest timestamp of a batch in the newest log, or −1 if the file ends before that field.
func (r *Replica) timestampOfHeaderAt(position int64) int64 {
	const endOfMaxTimestamp = 43
	file, _, err := r.Partition.Newest().Log.Open()
	if err != nil {
		return -1 // the check of the files has reported it
	}
	defer file.Close()
	header := make([]byte, recordbatch.HeaderSize)
	if n, _ := file.ReadAt(header, position); n < endOfMaxTimestamp {
		return -1
	}
	var b recordbatch.Batch
	recordbatch.ParseHeader(&b, header, position)
	return b.MaxTimestamp
}

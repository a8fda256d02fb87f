package sanity

// This file checks what the log start offset, and the deleted records before it, mean for the broker.

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
)

// reportLogStartPastEnd compares the checkpointed log start with the end of the log. Package
// evidence compares the other checkpoints.
func (p *partitionCheck) reportLogStartPastEnd() {
	start := p.known.LogStart
	offset := start.Checkpointed()
	isDoubted := start.Certainty == situation.StartPastEnd && p.listing.Newest() != nil
	// Damage may hide later batches, and a running broker may have appended some.
	endUnknown := p.endOffset < 0 || p.distrust.partition.any(damaged) || p.known.Running()
	end := p.endOffset
	if isDoubted {
		end, _ = p.listing.EndOfBatches() // a log that can't be read isn't doubted
	} else if endUnknown || offset <= end {
		return
	}
	f := finding.At(finding.CheckpointOffsetOutOfRange, p.listing.LogDir().LogStarts.Path)
	f.Offset, f.LastOffset = offset, offset
	f.Message = fmt.Sprintf("the log start of %s is %d, but the log ends at %d", p.listing.ParsedName.String(), offset, end)
	f.Detail.RecordsAtRisk = isDoubted
	if !isDoubted {
		f.Broker = fmt.Sprintf("the broker deletes the segments, whose records were all deleted on purpose, and continues at offset %d", offset)
	}
	f.Detail.Topic = p.listing.ParsedName.Topic
	f.Detail.Partition = new(p.listing.ParsedName.Partition)
	p.report.add(f)
}

func (p *partitionCheck) lostLogStart() *situation.SuggestedStart {
	if p.checker.survey.BeforeStartup {
		return p.checker.store.LogStartLostAtStartup(p.listing)
	}
	return p.checker.store.LostLogStart(p.listing)
}

// reportLostLogStart reports the deleted records that startup would bring back.
func (p *partitionCheck) reportLostLogStart() {
	start := p.lostLogStart()
	if start == nil || p.partitionState.StartupAction != evidence.Stays {
		return
	}
	f := finding.At(finding.LogStartLost, p.listing.Path)
	f.Offset = p.checker.store.Bounds(p.listing).LogStart
	f.LastOffset = start.Offset - 1
	f.Message = fmt.Sprintf("the leader epochs of %s begin at offset %d, but %s has no usable entry for it",
		p.listing.ParsedName, start.Offset, logdir.KindLogStarts)
	f.Broker = fmt.Sprintf("consumers can read the offsets %d to %d, which may have been deleted", f.Offset, f.LastOffset)
	if start.Remote {
		f.Broker = "if this replica leads, consumers that start at the earliest offset may get no records"
	}
	p.report.add(f)
}

// refusesWrites reports whether a segment is the newest one, and a broker would load it as it is and then fail at every
// append. It reads the timestamp of the first batch to decide whether to roll the segment (LogSegment.timeWaitedForRoll),
// even if that batch is below the log start offset, and throws an exception if its length is too small for any batch.
func (p *partitionCheck) refusesWrites(segment *logdir.Segment) bool {
	isNewest := segment.BaseOffset == p.listing.NewestBase()
	loadsAsItIs := p.known.Closed() && segment.Index != nil && p.listing.Remote == nil
	isServed := !p.known.Suffix.IsDeleteOrStray() && !p.known.MetadataLog
	return isNewest && loadsAsItIs && isServed && segment.Log.FirstLengthIsTooSmall()
}

// noteRefusedWrites adds that harm to the finding about the first bytes of the newest log.
func (p *partitionCheck) noteRefusedWrites() {
	newest := p.listing.Newest()
	for _, f := range p.report.findings {
		isFirstDamage := newest != nil && f.File == newest.Log.Path && f.Position == 0 && f.Code.IsUnreadable()
		// If nothing but zeros follows, or startup stumbles over the damage, the finding already says what that does.
		hasWorseEffect := f.Code.IsTail() || len(f.Detail.Harms) > 0
		if isFirstDamage && !hasWorseEffect && p.refusesWrites(newest) {
			const refusal = "the broker rejects all new records, because it reads the first batch of this log before it appends; "
			f.SetEffects(finding.Effect{Harm: finding.WritesRefused, Text: refusal + f.Broker})
		}
	}
}

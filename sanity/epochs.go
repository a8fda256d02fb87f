package sanity

import (
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
)

// epochCheck checks the leader epochs of the batches, which no checksum covers.
type epochCheck struct {
	last int32 // the highest epoch of the faultless batches so far, −1 if unknown
	// checkpoint is leader-epoch-checkpoint, or empty if that can't be trusted.
	checkpoint leaderepoch.History
	// unlisted is the epoch of the latest batches, if the checkpoint lacks it, and unlistedBatches is their number.
	unlisted        statefile.EpochEntry
	unlistedBatches int
	// unlistedIsRecovered means that startup recovers the segment in which that epoch begins.
	unlistedIsRecovered bool
}

// batch checks the leader epoch of cur against the checkpoint and the neighbouring batches. next is
// nil if the following batch is unknown. Epochs never decrease, so without a checkpoint entry the
// sequence 3, 9, 3 is reported at the 9 (a spike), and not at the batches after it.
func (e *epochCheck) batch(s *segmentCheck, cur, next *batchSummary) {
	cur.newLeader = cur.magic < 2 || cur.epoch != max(e.last, 0)
	// Formats v0 and v1 have no leader epoch, and −1 means none. Suspect offsets can't be looked up in the checkpoint.
	if cur.magic < 2 || cur.suspectOffsets || cur.epoch == -1 {
		return
	}
	if cur.epoch != e.unlisted.Epoch {
		e.unlistedBatches = 0
	}
	if n := len(e.checkpoint) - 1; n >= 0 && cur.epoch == e.last && cur.epoch == e.checkpoint[n].Epoch && cur.base >= e.checkpoint[n].StartOffset {
		return // the usual case: the batch continues the newest epoch
	}
	if cur.epoch < 0 {
		f := s.aboutBatch(cur, finding.EpochUnknown, "the batch has leader epoch %d, but the smallest valid epoch is -1", cur.epoch)
		s.fault(f)
		return
	}
	if len(e.checkpoint) == 0 && cur.epoch == e.last {
		return // the usual case without a checkpoint, as in a check of indexes
	}
	entry, isCovered := e.checkpoint.Covering(cur.base)
	if isCovered && entry.Epoch != cur.epoch {
		e.reportMismatch(s, cur, entry)
		e.checkMissing(s, cur)
		return
	}
	nextKnown := next != nil && next.magic == 2 && next.epoch >= 0
	fallsBack := nextKnown && e.last <= next.epoch && next.epoch < cur.epoch
	spike := fallsBack && (e.last >= 0 || contradictsEpochFile(s.partition.listing, cur))
	unconfirmedSpike := spike && !isCovered
	if cur.epoch < e.last || unconfirmedSpike {
		around := "an earlier batch has " + decimal(int64(e.last))
		if spike {
			around = "the next batch has " + decimal(int64(next.epoch))
		}
		f := s.aboutBatch(cur, finding.EpochDecreased, "the batch has leader epoch %d, but %s", cur.epoch, around)
		s.fault(f)
		return
	}
	e.last = max(e.last, cur.epoch)
}

// contradictsEpochFile reports whether leader-epoch-checkpoint rules out the epoch of a batch. For the first batch that
// is read, only that file can show whether it or its successor is wrong. After DeleteRecords, the file begins later than
// the log, and its first epoch is then the highest that an earlier batch can have.
func contradictsEpochFile(p *logdir.Partition, cur *batchSummary) bool {
	history := leaderepoch.History(p.ValidEpochs())
	if entry, known := history.Covering(cur.base); known {
		return entry.Epoch != cur.epoch
	}
	return len(history) > 0 && cur.epoch > history[0].Epoch
}

// reportMismatch reports a batch whose epoch differs from the checkpoint's entry for its offset.
func (e *epochCheck) reportMismatch(s *segmentCheck, cur *batchSummary, entry statefile.EpochEntry) {
	f := s.aboutBatch(cur, finding.EpochUnknown, "the batch has leader epoch %d, but leader-epoch-checkpoint has %d from offset %d on", cur.epoch, entry.Epoch, entry.StartOffset)
	// A running broker writes the checkpoint in the background (LeaderEpochFileCache), so a batch may have a newer
	// epoch than the file.
	newest := e.checkpoint[len(e.checkpoint)-1]
	if s.partition.known.Running() && entry == newest && cur.epoch > newest.Epoch {
		f.Severity = finding.Info
	}
	f.Broker = "after an unclean shutdown, recovery writes this epoch into the checkpoint; followers that compare epochs may truncate at the wrong offset"
	s.fault(f)
}

// checkMissing reports an epoch that the checkpoint lacks, once a second batch has ruled out a flipped bit.
func (e *epochCheck) checkMissing(s *segmentCheck, cur *batchSummary) {
	if e.unlistedBatches == 0 {
		e.unlisted = statefile.EpochEntry{Epoch: cur.epoch, StartOffset: cur.base}
		e.unlistedIsRecovered = s.partition.known.Recovers(s.nextBase)
	}
	e.unlistedBatches++
	known := &s.partition.known
	if e.unlistedBatches != 2 || known.Running() || known.InCopy() || known.Suffix.IsDeleteOrStray() {
		return
	}
	_, fits := e.checkpoint.With(e.unlisted)
	recoveryAddsIt := e.unlistedIsRecovered && cur.epoch > e.checkpoint.Latest()
	if !fits || recoveryAddsIt {
		return
	}
	f := finding.About(finding.EpochMissing, s.partition.listing.LeaderEpochs.Subject())
	f.Internal.MissingEpochStart = e.unlisted.StartOffset
	f.Internal.MissingEpoch = cur.epoch
	f.Message = "the file lacks leader epoch " + decimal(int64(cur.epoch)) + ", which the batches have from offset " + decimal(e.unlisted.StartOffset) + " on"
	s.partition.report.add(f)
}

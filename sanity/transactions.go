package sanity

import (
	"fmt"
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
)

// At startup, a broker takes the open transactions from a producer snapshot. If that snapshot lacks an open transaction
// that is later aborted, its records become visible. If it has a transaction whose end the broker will never see (a
// "ghost"), read_committed consumers stop there.

// transactionsAfterStartup reports where the snapshot that startup trusts makes the broker wrong
// about which transactions are open.
func (p *partitionCheck) transactionsAfterStartup(v *logdir.View) {
	// This only matters if the broker is stopped, and its next startup will serve the directory: it has no
	// suffix -delete or -stray, and startup won't delete or rename it.
	willBeServed := !p.known.Running() && !p.known.Suffix.IsDeleteOrStray() && p.partitionState.StartupAction == evidence.Stays
	if !willBeServed || p.prediction == nil || slices.ContainsFunc(p.report.findings, hidesBatches) {
		return
	}
	prediction, err := p.predictionAtCheckpoint()
	if err != nil || !prediction.Loads {
		return // predictStartup has reported it
	}
	// These findings were already reported, for snapshots that lack an open transaction. Only the snapshot that the
	// broker loads does harm, so its finding becomes an error.
	for _, f := range p.forgetfulSnapshots {
		if f.File == prediction.TrustedSnapshot.Path {
			f.Severity = finding.Error
			f.Broker = "the next startup loads it and forgets an open transaction, whose records become visible even if it is aborted"
		}
	}
	p.ghosts(v, prediction)
}

// hidesBatches reports whether a finding is about a log that may lack a transaction's batches.
// The incomplete end that a crash leaves comes after every snapshot, so it doesn't count.
func hidesBatches(f *finding.Finding) bool {
	return f.Severity == finding.Error && f.Code.Class().HarmsLog() && !f.Code.IsTail()
}

// predictionAtCheckpoint returns the prediction for a startup that uses the checkpointed recovery point. p.prediction may not
// be that one: for a partition that the user named by itself, the check can assume a crash without a recovery point
// (p.assumeCrash). Such a startup recovers all segments, and so loads no snapshot.
func (p *partitionCheck) predictionAtCheckpoint() (*startup.Prediction, error) {
	o := p.checker.store.StartupOptions(p.listing)
	// p.prediction already fits, unless it assumed a crash without a recovery point. It also fits if the user asked for
	// that, or if the real startup recovers all segments too.
	if !p.assumeCrash || p.checker.survey.NoRecoveryPoint || o.RecoveryPoint == 0 && !o.Clean {
		return p.prediction, nil
	}
	o.OnlyOutcome = true // predict only whether and how the log loads
	return startup.Partition(p.ctx, p.listing, o)
}

// quickGhostSearch is how many bytes of a log a quick check searches for the end of a transaction.
const quickGhostSearch = 64 << 20

// ghosts reports the transactions that have ended, but will be open forever after startup.
func (p *partitionCheck) ghosts(v *logdir.View, prediction *startup.Prediction) {
	maxBytes := int64(math.MaxInt64)
	if p.checker.survey.Quick {
		maxBytes = quickGhostSearch
	}
	ghosts, hitLimit, err := prediction.Ghosts(p.ctx, v, maxBytes)
	if err != nil {
		p.report.unreadable(p.listing.Path, noPosition, err)
	}
	p.hitGhostLimit = hitLimit
	for _, e := range ghosts {
		f := finding.About(finding.TransactionGhost, p.listing.Subject(prediction.TrustedSnapshot.Path))
		f.Offset, f.LastOffset = e.CurrentTxnFirstOffset, prediction.LogEnd-1
		f.Message = fmt.Sprintf("the transaction of producer %d from offset %d has ended, but it is open in this snapshot, so read_committed consumers will stop there", e.ProducerID, f.Offset)
		f.Detail.ProducerID = new(e.ProducerID)
		f.Internal.WrongSnapshot = e.WrongSnapshot // true if the transaction ended before the snapshot's offset
		p.report.add(f)
	}
}

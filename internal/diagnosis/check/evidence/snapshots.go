package evidence

import (
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file decides what the producer snapshots (.snapshot files) of a partition prove, and warns if all are gone.

// snapshotsPast returns the snapshots that were written past the end of the log. A truncation removes such snapshots,
// so they prove a loss. But with an old message format, a broker leaves them (Log.rebuildProducerState), so they may
// just be outdated. Those formats have no producers, so only a snapshot without entries can be of that kind.
func (a *stateBuilder) snapshotsPast(end int64) (proofs, outdated []finding.Claim) {
	for _, vote := range logcheck.VotesOf(a.partition, logdir.KindProducerSnapshot) {
		claims := logcheck.Votes{vote}.ClaimsPast(end)
		if claims != nil && vote.NoProducers && a.mayHaveUsedOldFormat() {
			outdated = append(outdated, claims...)
		} else {
			proofs = append(proofs, claims...)
		}
	}
	return proofs, outdated
}

// mayHaveUsedOldFormat reports whether the replica may have been written with a message format before Kafka 0.11. A
// replica that has been truncated to nothing shows that only by its lack of leader epochs.
func (a *stateBuilder) mayHaveUsedOldFormat() bool {
	for _, end := range a.SegmentEnds {
		if end.Legacy {
			return true
		}
	}
	isEmpty := a.partition.Newest() != nil && !a.hasBatches() && !a.endsInDamage()
	return isEmpty && len(a.Epochs) == 0 && !a.partition.ParsedName.IsMetadata()
}

// producerFiles describes the files from which a broker restores the producer state of a partition.
type producerFiles struct {
	cleanShutdown bool
	hasSnapshot   bool
	// hasProducers means that the log has batches of idempotent or transactional producers.
	hasProducers bool
	// logStart is the offset below which records were deleted, and logEnd the one after the last.
	logStart, logEnd int64
}

// forgetsProducers reports whether startup loses producers that the broker should know. After a
// clean shutdown without a snapshot, it doesn't replay the log (UnifiedLog.rebuildProducerState).
//
// If all records are below the log start, nothing is lost. The broker itself deletes the last
// snapshot of such a partition, for example of a repartition topic that Kafka Streams has purged.
func (f producerFiles) forgetsProducers() bool {
	return f.cleanShutdown && !f.hasSnapshot && f.hasProducers && f.logStart < f.logEnd
}

// reportForgottenProducers reports that the broker will forget the producers.
func (a *stateBuilder) reportForgottenProducers() {
	files := producerFiles{
		cleanShutdown: a.logDir.CleanShutdown && !a.known.Unclean, // Unclean asks to assume a crash
		hasSnapshot:   len(a.partition.Snapshots) > 0,
		hasProducers:  a.producers,
		logStart:      a.logStart(),
		logEnd:        a.EndOffset,
	}
	// This only matters for a topic's partition that a stopped broker is going to serve. That excludes the
	// metadata log, and directories that are or will be renamed to -delete or -stray, or that end in -future.
	if !a.servedAfterStartup() || !files.forgetsProducers() {
		return
	}
	f := a.at(finding.SnapshotMissing)
	// f.Message describes the fault, and f.Broker what the broker does because of it.
	f.Offset = max(f.Offset, files.logStart)
	f.Message = "the log has batches of idempotent producers, but there is no .snapshot file"
	a.Findings = append(a.Findings, f)
}

package rebuild

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/check/batchcheck"
	"github.com/kafsck/kafsck/internal/check/evidence"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/statefile"
	"github.com/kafsck/kafsck/recordbatch"
)

// A copy may lack segments that still exist elsewhere, as when somebody has downloaded only some remote segments. An
// entry of a .txnindex says where its transaction began, and where the oldest open one did. Both may be in an absent
// segment, so a .txnindex that is built without that segment would be a guess.

// refuseGuess returns an error if the .txnindex of a segment depends on offsets that the copy doesn't have.
func (run *partitionRun) refuseGuess(s *scan) error {
	base := s.segment.BaseOffset
	if !run.known.InCopy() || s.result.TransactionalBatches == 0 && run.carriedState == nil {
		return nil
	}
	why := run.absentBefore(base)
	if why == "" {
		return nil
	}
	// The state after this segment is incomplete too, so the next one must use its snapshot.
	if next := run.partition.NextBaseOffset(base); run.snapshotBetween(base, next) {
		run.carriedState = nil
	}
	if s.result.TransactionalBatches == 0 || !run.hasAbortMarker(s) {
		return nil
	}
	return fmt.Errorf("%w: %s", ErrUnknownTransactions, why)
}

// absentBefore says why the open transactions at a base offset can't be known, or returns "".
func (run *partitionRun) absentBefore(base int64) string {
	p := run.partition
	from, hasSnapshot := run.newestIntactSnapshot(base)
	for _, gap := range run.absentRanges() {
		if from <= gap.Last && gap.First < base {
			return fmt.Sprintf("they may begin at the offsets %d to %d, which aren't in this copy. Add those segments, and run this again", gap.First, gap.Last)
		}
	}
	if p.Remote == nil {
		return ""
	}
	if first := p.NextBaseOffset(-1); !hasSnapshot && first > 0 {
		return fmt.Sprintf("they may begin before offset %d. Download the earlier segments too, if they still exist", first)
	}
	for i := range p.Segments {
		if at := p.Segments[i].BaseOffset; from < at && at <= base && p.OverlapsPrevious(at) {
			return fmt.Sprintf("the segment %020d overlaps the one before it, and no producer snapshot has the state at its start", at)
		}
	}
	return ""
}

// newestIntactSnapshot returns the offset from which the producer state at base is replayed.
func (run *partitionRun) newestIntactSnapshot(base int64) (offset int64, ok bool) {
	for _, e := range slices.Backward(run.partition.Snapshots) {
		if e.ParsedName.BaseOffset <= base && logdir.Parse(&e, statefile.ReadProducerSnapshot).OK() {
			return e.ParsedName.BaseOffset, true
		}
	}
	return 0, false
}

// findAbsentRanges returns the gaps in the copy whose records may exist elsewhere. A proven loss of a local partition
// isn't among them, because no consumer of that replica can get its records.
func (run *partitionRun) findAbsentRanges() (gaps []offsets.Span) {
	p := run.partition
	state, _ := run.store.Evidence(p).Partition(p, evidence.Known{}) // the scans report unreadable files
	if p.Remote != nil {
		gaps = state.Missing.Offsets()
	}
	if run.store.Compaction(p).Policy == evidence.PolicyCompact {
		return gaps
	}
	return append(gaps, state.UnexplainedGaps(p)...)
}

// hasAbortMarker reports whether a log aborts a transaction, or may do so in bytes that can't be read.
func (run *partitionRun) hasAbortMarker(s *scan) bool {
	checker := batchcheck.Checker{HeadersOnly: true}
	checker.Decoder.Within(run.ctx)
	var result batchcheck.Result
	for b, err := range recordbatch.NewScanner(s.source, s.result.ValidBytes, recordbatch.Options{}).Batches() {
		if err != nil {
			return true
		}
		if checker.Check(b, &result); result.HasMarker && result.Marker == recordbatch.ControlAbort {
			return true
		}
	}
	return false
}

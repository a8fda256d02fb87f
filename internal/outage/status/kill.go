package status

// A running broker only truncates a damaged log if it has to recover it. This file says what an unclean shutdown would cost.

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

// KillObject is what recovery would delete if a running broker crashed or was killed now.
type KillObject struct {
	Partitions int `json:"partitions"`
	// Records is null if the damage keeps some of them from being counted.
	Records *int64 `json:"records"`
	facts.Bounds
}

// costOfKill returns nil if recovery would truncate no log at its damage. A running broker has no clean-shutdown marker,
// so the simulated startup of its replicas is the one after a kill.
func (s *Report) costOfKill() *KillObject {
	var cost KillObject
	var total facts.RecordCount
	isCounted := true
	for _, d := range s.Dirs {
		for _, r := range d.Replicas {
			if d.Evidence.BrokerRunning && isTruncatedAtDamage(r) {
				cost.Partitions++
				total = total.Plus(truncatedRecords(r))
				isCounted = isCounted && hasCountedAll(r)
			}
		}
	}
	if cost.Partitions == 0 {
		return nil
	}
	if isCounted {
		cost.Records = &total.Records
		cost.Bounds = total.Bounds
	}
	return &cost
}

func truncatedRecords(r *facts.Replica) facts.RecordCount {
	lost := &r.Prediction.Lost
	count := facts.RecordCount{Records: lost.Records}
	count.MayBeFewer, _ = r.ShowsTransactions(offsets.Between(lost.FirstOffset, lost.LastOffset+1))
	return count
}

// isTruncatedAtDamage needs a finding besides the simulation, which may have read a batch that the broker was still writing.
func isTruncatedAtDamage(r *facts.Replica) bool {
	if r.Prediction == nil || r.Name.Marker.IsDeleteOrStray() {
		return false
	}
	isRemovedDamage := func(f *finding.Finding) bool {
		return f.Severity == finding.Error && f.Code.Class() == finding.BrokenBytes && r.StartupTruncates(f)
	}
	return slices.ContainsFunc(r.Findings, isRemovedDamage)
}

// hasCountedAll reports whether there is a record for each offset that the log loses. The records of a batch whose header is
// destroyed can't be counted.
func hasCountedAll(r *facts.Replica) bool {
	lost := r.Prediction.Lost
	end := max(r.State.EndOffset, lost.LastOffset+1)
	return lost.Records > 0 && lost.Records == end-r.Prediction.LogEnd
}

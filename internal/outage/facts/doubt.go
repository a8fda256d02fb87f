package facts

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
)

// Doubt says why a replica may have lost whole segments, although no file proves that and a broker would load it. The words
// follow the name of the partition. It returns "" if there is no such doubt.
func (r *Replica) Doubt() string {
	isUnexplainedGap := func(f *finding.Finding) bool {
		return f.Code == finding.OffsetGap && finding.OutcomeOf(f) == outcome.Incomplete
	}
	switch {
	case !r.loadedAsPartition() || r.Name.IsMetadata():
	case slices.ContainsFunc(r.Findings, isUnexplainedGap):
		return "lacks whole segments, and nothing shows that the topic is compacted"
	case r.lacksLogUnnoticed() && !r.wasEmptyAtShutdown():
		return "has been in use, but has no .log"
	}
	return ""
}

// IsEmptyWithoutLog reports whether a replica has lost its only segment, which had no records.
func (r *Replica) IsEmptyWithoutLog() bool {
	return r.loadedAsPartition() && !r.Name.IsMetadata() && r.lacksLogUnnoticed() && r.wasEmptyAtShutdown()
}

func (r *Replica) lacksLogUnnoticed() bool {
	return r.Partition.LacksLog() && r.Problem() == nil && !r.LogDir.Evidence.BrokerRunning
}

func (r *Replica) wasEmptyAtShutdown() bool {
	known := situation.Of(r.Partition)
	end, isKnown := known.ClosedEnd()
	return isKnown && end <= known.LogStart.DeletedBelow()
}

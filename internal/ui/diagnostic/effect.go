package diagnostic

import (
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// effectKind tells apart the findings of one code whose effects differ in more than their numbers and names. A block may
// only describe its first finding, so that effect must hold for the others too.
type effectKind struct {
	worstHarm      finding.Harm
	outcome        outcome
	beforeLogStart bool
	// line is set for an effect without a harm or an outcome, which only shares a block with its exact repetitions.
	line string
}

// outcome is an effect whose sentence has a number or a name, and so differs from place to place.
type outcome uint8

const (
	noOutcome outcome = iota
	deletesRecords
	deletesUnservedRecords // in a -delete or -stray directory, where no consumer gets stuck
	notReached
	slowsFetches
	becomesStray
	revivesRecords
)

func effectKindOf(f *finding.Finding) effectKind {
	kind := effectKind{beforeLogStart: f.Detail.BeforeLogStart}
	if len(f.Detail.Harms) > 0 {
		kind.worstHarm = f.Detail.Harms[0]
		return kind
	}
	kind.outcome = outcomeOf(f)
	if kind.outcome == noOutcome {
		kind.line = f.Broker
	}
	return kind
}

func outcomeOf(f *finding.Finding) outcome {
	partition, _ := logdir.PartitionOf(f)
	losesBatches := f.Detail.LostBatches != nil && *f.Detail.LostBatches > 0
	switch {
	case losesBatches && partition.Marker.IsDeleteOrStray():
		return deletesUnservedRecords
	case losesBatches:
		return deletesRecords
	case f.Internal.AfterTruncation:
		return notReached
	case f.Code == finding.IndexSparse, finding.OnlySlowsFetches(f):
		return slowsFetches
	case f.Code == finding.PartitionStray:
		return becomesStray
	case f.Code == finding.LogStartLeftBehind, f.Code == finding.LogStartLost:
		return revivesRecords
	}
	return noOutcome
}

package status

// This file sums up the records that are gone, so that one line can describe any number of partitions.

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
)

// Losses have one entry for each partition, the largest first.
type Losses []survey.Loss

func sortedLosses(byPartition map[string]survey.Loss) Losses {
	return slices.SortedFunc(maps.Values(byPartition), func(a, b survey.Loss) int {
		return cmp.Or(cmp.Compare(b.Records, a.Records), cmp.Compare(a.Partition, b.Partition))
	})
}

// lostOffsets collects the lost offsets of partitions, by their names.
type lostOffsets map[string]offsetsOfPartition

type offsetsOfPartition struct {
	seen  *survey.Partition // nil if only the journal of an interrupted repair has the offsets
	spans offsets.Spans
}

func (lost lostOffsets) add(name string, seen *survey.Partition, spans ...offsets.Span) {
	lost[name] = offsetsOfPartition{cmp.Or(lost[name].seen, seen), append(lost[name].spans, spans...)}
}

func (lost lostOffsets) count() Losses {
	byPartition := make(map[string]survey.Loss)
	for name, p := range lost {
		if p.seen == nil {
			byPartition[name] = survey.LossOfOffsets(name, p.spans)
		} else {
			byPartition[name] = p.seen.LossOf(p.spans)
		}
	}
	return sortedLosses(byPartition)
}

// LossesOf sums up what a repair gives up.
func LossesOf(givenUp []*planned.Loss) Losses {
	lost := make(lostOffsets)
	for _, l := range givenUp {
		var seen *survey.Partition
		if l.Of != nil {
			seen = l.Of.Seen
		}
		lost.add(l.Partition, seen, l.Span)
	}
	return lost.count()
}

// MissingIn sums up the records that some decisions are about. A repair may give up some of them before it asks about the
// others, and those only count as lost.
func MissingIn(decisions []*decision.Decision, lost Losses) Losses {
	givenUp := lost.byPartition()
	missing := make(lostOffsets)
	for _, d := range decision.OnePerLoss(decisions) {
		name := filepath.Base(d.Path)
		if rest := outside(givenUp[name], d.Missing); len(rest) > 0 {
			missing.add(name, d.MissingFrom, rest...)
		}
	}
	return missing.count()
}

// outside returns the parts of some spans that a loss doesn't have.
func outside(loss survey.Loss, spans offsets.Spans) offsets.Spans {
	rest := offsets.Union(spans...).Minus(loss.Offsets)
	for _, span := range spans {
		if hasNoEnd := span.Last < 0; hasNoEnd && loss.UnknownFrom == nil {
			rest = append(rest, span)
		}
	}
	return rest
}

// Losses returns the records that the advised repair gives up without asking, and those that are only missing so far,
// because another broker or a backup may have them. The latter are the ends that a crash has taken, and the records
// that a decision is about.
func (s *Report) Losses() (lost, missing Losses) {
	lost = LossesOf(s.Costs.Losses)
	advised := []advice.Step{s.Next}
	if s.Question != nil {
		advised = s.Question.OtherCases()
	}
	isAccepted := make(map[string]bool)
	for _, partition := range acceptedLosses(advised...) {
		isAccepted[partition] = true
	}
	byPartition := make(map[string]survey.Loss)
	for _, p := range s.Problems {
		loss, found := lossOfReplica(p, isAccepted[p.Partition])
		// The replicas of a partition lack the same records, which count once.
		if found && loss.Records >= byPartition[p.Partition].Records {
			byPartition[p.Partition] = loss
		}
	}
	for _, l := range lost {
		delete(byPartition, l.Partition)
	}
	maps.Copy(byPartition, MissingIn(s.openDecisions, lost).byPartition())
	return lost, sortedLosses(byPartition)
}

func (losses Losses) byPartition() map[string]survey.Loss {
	all := make(map[string]survey.Loss)
	for _, l := range losses {
		all[l.Partition] = l
	}
	return all
}

// LossObject is the JSON form of a Loss.
type LossObject struct {
	Partition  string `json:"partition"`
	Records    int64  `json:"records"`
	MayBeMore  bool   `json:"mayBeMore"`
	MayBeFewer bool   `json:"mayBeFewer,omitempty"`
}

// Objects returns the JSON form.
func (losses Losses) Objects(names Names) (all []LossObject) {
	for _, l := range losses {
		all = append(all, LossObject{names.Partition(l.Partition), names.Number(l.Records), l.MayBeMore, l.MayBeFewer})
	}
	return all
}

// lossOfReplica returns what a replica lacks, if a crash has taken it, or if a loss of unknown size is to be accepted.
func lossOfReplica(p *repair.Remedy, isAccepted bool) (loss survey.Loss, found bool) {
	loss = survey.Loss{Partition: p.Partition, AtEnd: p.IsLostEnd()}
	switch d := p.WaitsFor; {
	case isAccepted && d != nil && d.RecordsAtStake < 0:
		loss.MayBeMore = true
		return loss, true
	case loss.AtEnd && p.Action != advice.ToStart && p.Stake().Records > 0:
		loss.RecordCount = p.Stake()
		return loss, true
	}
	return survey.Loss{}, false
}

// acceptedLosses returns the partitions in which the commands of some steps give up records with a flag.
func acceptedLosses(steps ...advice.Step) (partitions []string) {
	for _, step := range steps {
		for _, loss := range step.GivesUp() {
			partitions = append(partitions, loss.Partition)
		}
		partitions = append(partitions, acceptedLosses(slices.Concat(step.More, step.Later)...)...)
	}
	return partitions
}

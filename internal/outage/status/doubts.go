package status

// A doubt about lost records is an objection to startup. Copies and running brokers have no startup to object to, so this file
// gives them the advice by itself.

import (
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/segments/triage"
)

// doubtedReplica returns the first replica that may have lost segments, or nil.
func (s *Report) doubtedReplica() *facts.Replica {
	for _, d := range s.Dirs {
		for _, r := range d.Replicas {
			if r.Doubt() != "" {
				return r
			}
		}
	}
	return nil
}

// forDoubtWithoutStartup returns the step that resolves or accepts such a doubt, or the zero Step.
func (a adviser) forDoubtWithoutStartup() advice.Step {
	r := a.report.doubtedReplica()
	if r == nil || !a.report.hasNothingToStart() || a.report.Forecasts() {
		return advice.Step{}
	}
	step := triage.RestoreSegments()
	step.Why = r.Name.String() + " " + r.Doubt()
	if !r.Partition.LacksLog() {
		check := advice.Kafsck("sanity-check").With(a.store.SettingFlags()...).Paths(r.Path)
		step.More = append(step.More, advice.Do("see the missing offsets, and how to make sanity-check accept the gap", check))
	}
	return step
}

// emptyWithoutLog names the partitions for which sanity-check misses a log, although nothing is lost.
func (s *Report) emptyWithoutLog(names Names) (partitions []string) {
	for _, d := range s.Dirs {
		for _, r := range d.Replicas {
			if r.IsEmptyWithoutLog() {
				partitions = append(partitions, names.Partition(r.Name.String()))
			}
		}
	}
	return partitions
}

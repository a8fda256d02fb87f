package compare

import (
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// This file chooses the step after a comparison. Replicas that differ lead to kafsck status, because a comparison doesn't know
// which replica Kafka may elect.

// afterComparison returns the step for the replicas at paths, which differ or are damaged.
func afterComparison(paths ...string) advice.Step {
	step := advice.Do("before you start any of these brokers, check whether it is safe", advice.Kafsck("status", "--full").Paths(paths...))
	step.Why = "a comparison doesn't show whether records are at risk, or how to repair a replica"
	return step
}

// Next returns the step after a comparison of two replicas, or the zero Step.
func (s *Summary) Next() advice.Step {
	switch {
	case s.Equal, s.DifferentTopics(), s.UnfinishedMove() != "":
		return advice.Step{}
	case s.namesDiffer && s.Different+s.OnlyA+s.OnlyB > 0: // kafsck status wouldn't compare them
		step := advice.Do("check that both paths are copies of the same partition")
		step.Why = "the two directories are named after different partitions"
		return step
	}
	return afterComparison(s.A.Path, s.B.Path)
}

// NeedsStatus reports whether any replicas contradict each other, or end at different offsets.
func (t *Totals) NeedsStatus() bool { return t.Alarm() || t.EndApart > 0 }

// Next returns the step after a comparison of the log dirs or digests at paths, or the zero Step. kafsck status needs at least
// one log dir, so after a comparison of digests alone it has to run where the log dirs are.
func (t *Totals) Next(paths []string, onlyDigests bool) advice.Step {
	if !t.NeedsStatus() {
		return advice.Step{}
	}
	step := afterComparison(paths...)
	if onlyDigests {
		step.Instruction = "before you start one of these brokers, copy the digests to its machine, and check there whether it is safe"
		step.Commands[0] = step.Commands[0].With(advice.Placeholder("LOGDIR"))
	}
	return step
}

// Next returns the step after a search for misplaced batches in paths, or the zero Step. archived means that the paths are
// archives, in which a command can't name a partition. lacksData means that the search has missed damaged or unreadable batches.
func (m Misplacements) Next(paths []string, archived, lacksData bool) advice.Step {
	switch {
	case len(m) > 0 && archived:
		return advice.Do("to tell which topic is the wrong one, look at the records with kafsck dump")
	case len(m) > 0:
		side := &m[0].Sides[0]
		return advice.Do("to tell which topic they belong to, look at the first shared records in "+side.Partition,
			advice.Kafsck("dump", "--print-data-log", "--from-offset", text.Int(side.First), "--limit", "10").Paths(side.Path))
	case lacksData:
		return advice.Do("find out what is wrong with those files", advice.Kafsck("status", "--full").Paths(paths...))
	}
	return advice.Step{}
}

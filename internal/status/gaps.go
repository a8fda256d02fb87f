package status

import (
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outcome"
	"github.com/kafsck/kafsck/internal/triage"
)

// A gap of whole segments in a topic of an unknown cleanup policy is the one doubt that doesn't bear on the answer, because a
// broker loads such a log as it is. It still counts for the exit code and the advice.

// unexplainedGap returns the first replica with such a gap, or nil.
func (s *Report) unexplainedGap() *facts.Replica {
	isDoubt := func(f *finding.Finding) bool {
		return f.Code == finding.OffsetGap && finding.OutcomeOf(f) == outcome.Incomplete
	}
	for _, d := range s.Dirs {
		for _, r := range d.Replicas {
			if slices.ContainsFunc(r.Findings, isDoubt) {
				return r
			}
		}
	}
	return nil
}

// forUnexplainedGap returns the step that resolves or accepts such a gap, or the zero Step.
func (a adviser) forUnexplainedGap() advice.Step {
	r := a.report.unexplainedGap()
	if r == nil || a.report.Forecasts() {
		return advice.Step{}
	}
	step := triage.RestoreSegments()
	step.Why = r.Name.String() + " lacks whole segments, and nothing shows that the topic is compacted"
	if !a.report.hasNothingToStart() {
		start := "start the broker anyway"
		if a.report.Unchosen > 0 {
			start = checkOthersAndStart
		}
		step.More = append(step.More, advice.Do("if the topic is compacted or the gap is intended, "+start))
	}
	check := advice.Kafsck("sanity-check").With(a.store.SettingFlags()...).Paths(r.Path)
	step.More = append(step.More, advice.Do("see the missing offsets, and how to make sanity-check accept the gap", check))
	return step
}

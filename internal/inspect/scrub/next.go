package scrub

import (
	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outcome"
	"github.com/kafsck/kafsck/internal/store"
	"github.com/kafsck/kafsck/internal/triage"
)

// Next returns what to do after a run with this state directory, or the zero Step. found are the findings of that run. Except
// for a damaged log, for which the digests help, the step is that of sanity-check.
func (s *Summary) Next(from *store.Store, found []*finding.Finding, state string) advice.Step {
	if s.Outcome == outcome.Fine {
		return advice.Step{}
	}
	if step := triage.ForDeletedLog(from, from.Dirs(), found); !step.IsZero() {
		return step
	}
	var logDirs []string
	for _, d := range from.Dirs() {
		logDirs = append(logDirs, d.Path)
	}
	if s.OpenErrors > s.OpenIndexErrors {
		step := advice.Do("scrub another broker, copy its digest.kfd to this machine as OTHER.kfd, and compare the two",
			advice.Kafsck("compare").Paths(DigestPath(state)).With(advice.Placeholder("OTHER.kfd")))
		step.Why = "a repair needs an intact replica. To help find one, each scrub saves its checksums in digest.kfd in its --state directory"
		if s.OpenIndexErrors > 0 {
			step.More = []advice.Step{advice.Do("the errors in indexes need no other replica: once the logs are intact, kafsck rebuild-index fixes them")}
		}
		return step
	}
	switch step := triage.Next(from, found); {
	case s.Outcome == outcome.Failed && s.OpenErrors == 0:
		return advice.Do("make those paths readable, or correct them, and run this command again")
	case step.IsZero() && s.OpenIndexErrors > 0: // the limits have kept this run from those segments
		return triage.RebuildIndex(from, logDirs...)
	default:
		return step
	}
}

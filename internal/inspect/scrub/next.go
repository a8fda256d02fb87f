package scrub

import (
	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/segments/triage"
)

// Next returns what to do after a run, or the zero Step. It is the step of sanity-check for found, the findings of that run.
func (s *Summary) Next(from *store.Store, found []*finding.Finding) advice.Step {
	if s.Outcome == outcome.Fine {
		return advice.Step{}
	}
	if step := triage.ForDeletedLog(from, from.Dirs(), found); !step.IsZero() {
		return step
	}
	if s.Outcome == outcome.Failed && s.OpenErrors == 0 { // a path that can't be opened has no finding
		return advice.Do("make those paths readable, or correct them, and run this command again")
	}
	if step := triage.Next(from, found); !step.IsZero() || s.OpenErrors == 0 {
		return step
	}
	// Earlier runs have found the errors, and the limits have kept this run from those segments.
	var logDirs []string
	for _, d := range from.Dirs() {
		logDirs = append(logDirs, d.Path)
	}
	if s.OpenErrors == s.OpenIndexErrors {
		return triage.RebuildIndex(from, logDirs...)
	}
	return advice.Do("see the errors that earlier runs have found, and what to do about them",
		advice.Kafsck("sanity-check").With(from.SettingFlags()...).Paths(logDirs...))
}

// AfterDigest returns what to do with the digest of a stopped broker.
func AfterDigest() advice.Step {
	step := advice.Do("to repair a cluster that is down, keep all brokers stopped, and run scrub --digest on each of the others too")
	step.Why = "this file is a digest: a summary of this broker's logs, with which kafsck can plan a repair on other machines. " +
		"To see whether this broker needs a repair, use kafsck status"
	step.More = []advice.Step{advice.Do("then copy all digests to each broker's machine, and plan the repair there (DIGEST... are the copied files)",
		advice.Kafsck("repair").With(advice.Placeholder("LOGDIR"), advice.Placeholder("DIGEST...")))}
	return step
}

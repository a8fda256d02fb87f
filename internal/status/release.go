package status

import (
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/broker/startup"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/repair"
)

// This file has the advice of status and recovery for a Kafka release that is too old for the logs. Such a release
// treats intact batches as damage, so no repair helps, and the advice of the repair plan doesn't apply. A Remedy is a
// problem with its advice, and a replica's Prediction is the result of simulating its startup.

// tooOldRelease returns the name of the simulated release if it doesn't know the format of a log, and otherwise "".
func (s *Report) tooOldRelease() string {
	i := slices.IndexFunc(s.Problems, hasNewerFormat)
	if i < 0 {
		return ""
	}
	return s.Problems[i].Replica.Prediction.Options.Version.Name()
}

// hasNewerFormat reports whether startup would truncate a log at an intact batch whose format it doesn't know.
func hasNewerFormat(p *repair.Remedy) bool {
	if p.Replica == nil || p.Replica.Prediction == nil {
		return false
	}
	return slices.ContainsFunc(p.Replica.Prediction.Decisions, func(d startup.Decision) bool { return d.FormatTooNew })
}

// adviseNewerRelease sets the next step, and replaces the advice for the problems that the release causes.
func (s *Report) adviseNewerRelease(release string) {
	s.Next = advice.Step{
		Why:         "don't start Kafka " + release + " on these logs: it would delete the intact records that are in a newer format",
		Instruction: "install the Kafka release that wrote these logs, or a newer one",
	}
	for _, p := range s.Problems {
		// After a clean shutdown, startup doesn't read a log, so its format only shows as a bad magic byte.
		if hasNewerFormat(p) || p.Code == finding.BatchBadMagic || p.Code == finding.ReleaseMismatch {
			p.Action = advice.Unclassified
			p.Why = "install a newer Kafka release"
			p.Step = s.Next
		}
	}
}

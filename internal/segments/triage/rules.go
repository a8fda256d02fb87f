package triage

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/finding"
)

// Rules say which findings of a sanity check are shown, and which make it fail. The zero value shows
// everything, and fails for a finding of any severity.
//
// An "unchecked" code doesn't report damage, but that some data could not be checked.
type Rules struct {
	Only     []finding.Code   // show only these; empty means all
	Ignore   []finding.Code   // don't show these
	FailOn   finding.Severity // the lowest severity that makes the run fail
	Baseline *Baseline        // nil if there is none
}

// Decision says how a finding affects the output and the exit code.
type Decision struct {
	Shown bool // it is included in the output and the counts
	Known bool // it is in the baseline, and doesn't fail
	// Outcome is Fine for a finding that isn't shown, except if data wasn't checked.
	Outcome outcome.Outcome
}

// Decide applies the rules to a finding. If the baseline, the output of an earlier run, already has the
// finding, it also sets f.Detail.Baseline.
func (r *Rules) Decide(f *finding.Finding) Decision {
	isUnchecked := f.Code.Unchecked()
	// Only doesn't hide an unchecked finding, but Ignore does.
	v := Decision{Shown: !slices.Contains(r.Ignore, f.Code) && (len(r.Only) == 0 || slices.Contains(r.Only, f.Code) || isUnchecked)}
	if v.Shown && r.Baseline.Has(f) {
		v.Known = true
		f.Detail.Baseline = true
	}
	if v.Shown || isUnchecked {
		v.Outcome = r.OutcomeOf(f)
	}
	return v
}

// OutcomeOf returns what a finding that is shown means for the exit code. Decide must have seen the finding before.
func (r *Rules) OutcomeOf(f *finding.Finding) outcome.Outcome {
	if f.Detail.Baseline {
		return outcome.Fine
	}
	return max(finding.OutcomeOf(f), outcome.Damage.If(f.Severity >= r.FailOn))
}

// Tally counts decisions. The zero value means that there were no findings.
type Tally struct {
	Worst                    outcome.Outcome
	Known, Hidden, Unchecked int64
	// HiddenErrors counts the hidden errors that report damage. The caller of Add must count them, because a Decision
	// doesn't have the finding's severity.
	HiddenErrors int64
}

// Add counts a decision.
func (t *Tally) Add(v Decision) {
	t.Worst = max(t.Worst, v.Outcome)
	if v.Known {
		t.Known++
	}
	if !v.Shown {
		t.Hidden++
	}
	if v.Outcome == outcome.Failed {
		t.Unchecked++
	}
}

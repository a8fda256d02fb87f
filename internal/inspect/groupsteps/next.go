package groupsteps

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/text/typed"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts/groups"
)

// Next returns the advice that ends kafsck groups, or the zero Step if there is none. With --at, it says how to
// reset a single group to the offsets shown. Otherwise it says how to reset offsets that are out of range, unless
// a log was damaged: the offsets may then be wrong, so it returns repair, the step for the damage among found.
// paths are those that the user gave.
func Next(r *groups.Result, o *groups.Options, found []*finding.Finding, repair advice.Step, paths []string) advice.Step {
	if asksForPastState := o.At != typed.Newest; asksForPastState {
		if len(r.Groups) != 1 {
			return repair
		}
		// The user asked for a past state, probably to restore it, so damage only adds a warning to that advice.
		setBack := SetBack(&r.Groups[0], o.At, paths)
		setBack.Why = repair.Why
		return setBack
	}
	// The broker never acknowledged the commit in an incomplete last batch, so the offsets before it are the real ones.
	mayBeStale := slices.ContainsFunc(found, func(f *finding.Finding) bool { return !f.Code.IsTail() })
	reset := Continue(r.Groups, paths)
	if reset.IsZero() || mayBeStale && !repair.IsZero() {
		return repair
	}
	return reset
}

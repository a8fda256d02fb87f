package faults

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/effect"
)

// IsHarmless reports whether a fault is in an index, and costs at most a slower startup.
func (f Fault) IsHarmless() bool {
	return OfIndex(f.Lead()) && stakeOf(f.Lead()) == effect.StakeNothing
}

// BriefEffect returns the worst part of the fault's effect, or "" if its title says enough.
func (f Fault) BriefEffect() string {
	// Damaged bytes that the next startup leaves in the log do harm now, and only then at a later recovery.
	i := slices.IndexFunc(f, func(f *finding.Finding) bool { return f.Internal.EscapesRecovery })
	lead := f[max(i, 0)]
	deleted := recoveryDeletes(lead)
	switch {
	case deleted > 0 && !lead.Internal.EscapesRecovery:
		return "recovery would delete " + text.Count(deleted, "intact record") + " too"
	case len(lead.Detail.Harms) > 0:
		return "effect: " + lead.Detail.Harms[0].Label(lead.Readers())
	case deleted > 0:
		return lead.Broker
	case lead.Internal.EscapesRecovery, lead.Detail.BeforeLogStart && lead.Code.IsUnreadable():
		return lead.EffectOnReaders()
	case lead.Detail.BeforeLogStart:
		return "that is before the log start offset"
	case lead.Detail.LostBatches != nil:
		return "recovery cuts it off"
	}
	// For a file such as a checkpoint, no field says how bad its effect is.
	isOfOtherFile := stakeOf(lead) == effect.StakeUnclear || stakeOf(lead) == effect.StakeStartup
	if isOfOtherFile && !lead.Code.Unchecked() && lead.Broker != "" {
		return "effect: " + lead.Broker
	}
	return ""
}

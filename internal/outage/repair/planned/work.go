package planned

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
)

// Work is a plan, or the part of it that one stage returns.
type Work struct {
	Steps     []*Step
	Losses    []*Loss
	Decisions []*decision.Decision
}

// Add appends other work.
func (w *Work) Add(other Work) {
	w.Steps = append(w.Steps, other.Steps...)
	w.Losses = append(w.Losses, other.Losses...)
	w.Decisions = append(w.Decisions, other.Decisions...)
}

// AddStep adds a step that changes a replica, and notes it there too.
func (w *Work) AddStep(r *Replica, s *Step) {
	s.Path = r.Seen.Path
	s.Of = r.Partition
	r.Steps = append(r.Steps, s)
	w.Steps = append(w.Steps, s)
}

// AddLoss notes that the steps give up offsets of a partition.
func (w *Work) AddLoss(p *Partition, span offsets.Span) {
	loss := Loss{Partition: p.Seen.Name.String(), Span: span, Of: p}
	if !slices.ContainsFunc(w.Losses, func(listed *Loss) bool { return *listed == loss }) {
		w.Losses = append(w.Losses, &loss)
	}
}

// Ask adds decisions that hold back no step.
func (w *Work) Ask(decisions ...*decision.Decision) {
	w.Decisions = append(w.Decisions, decisions...)
}

// Await adds a decision that the operator must make before any log of a partition changes.
func (w *Work) Await(p *Partition, d *decision.Decision) {
	p.Pending = d
	w.Ask(d)
}

// Withdraw takes out all steps of a partition, including those that would move away a spare copy such as orders-0.bak.
func (w *Work) Withdraw(p *Partition) {
	w.Steps = slices.DeleteFunc(w.Steps, func(s *Step) bool {
		movesSpare := s.Of == nil && s.Kind == MoveAway && p.Seen.HasSpareIn(s.Path)
		return s.Of == p || movesSpare
	})
	w.Losses = slices.DeleteFunc(w.Losses, func(l *Loss) bool { return l.Of == p })
	for _, r := range p.Replicas {
		// If startup truncates the log, which needs no step, the broker must still fetch the records again.
		staysShort := r.LeftToStartup && r.Refetched
		r.Changes = Changes{Refetched: staysShort, LeavesELR: staysShort && r.LeavesELR}
	}
}

// StepAt returns the step that is already planned for a path, or nil. A change of the owner doesn't count.
func (w *Work) StepAt(path string) *Step {
	if i := slices.IndexFunc(w.Steps, func(s *Step) bool { return s.Path == path && s.Kind != Chown }); i >= 0 {
		return w.Steps[i]
	}
	return nil
}

// DecisionAt returns the decision about a finding's code at a path, or nil. A decision without a code covers all.
func (w *Work) DecisionAt(path string, code finding.Code) *decision.Decision {
	covers := func(d *decision.Decision) bool { return d.Code == code || d.Code == "" }
	if i := slices.IndexFunc(w.Decisions, func(d *decision.Decision) bool { return d.Path == path && covers(d) }); i >= 0 {
		return w.Decisions[i]
	}
	return nil
}

// RepairsMetadata reports whether a step gives a metadata log other contents.
func (w *Work) RepairsMetadata() bool {
	return slices.ContainsFunc(w.Steps, func(s *Step) bool {
		writesLog := s.Kind == WriteLog || s.Kind == RestoreMetadata
		return writesLog && s.Of.Seen.Name.IsMetadata()
	})
}

// Bytes returns about how much the steps write.
func (w *Work) Bytes() (bytes int64) {
	for _, s := range w.Steps {
		bytes += s.Bytes
	}
	return bytes
}

// OpenDecisions returns the decisions that are more than a warning.
func (w *Work) OpenDecisions() []*decision.Decision {
	return slices.DeleteFunc(slices.Clone(w.Decisions), func(d *decision.Decision) bool { return d.Warning })
}

// LeavesDamage reports whether an error or a loss remains after the steps. Every decision stands for damage that
// the steps don't repair, unless it is only a warning.
func (w *Work) LeavesDamage() bool {
	return len(w.Losses) > 0 || slices.ContainsFunc(w.Decisions, func(d *decision.Decision) bool { return !d.Warning })
}

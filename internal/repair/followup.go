package repair

import (
	"context"
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/repair/journal"
	"github.com/kafsck/kafsck/internal/store"
)

// Damage can hide other damage, and a repaired replica can prove what another one has lost. For
// example, a gap in a compacted log may count as a loss only beside an intact copy. So a repair
// reads what it has changed, and takes the steps that a second run would take.
//
// A Plan lists steps, which are changes to files. Applied is the result of carrying out a plan, and has the steps
// that were taken. The journal applies changes so that they can be undone.

// mostFollowUps limits the further rounds of reading and repairing. A round can only reveal new damage if it has
// changed a file, so more than one is rare.
const mostFollowUps = 3

// followUp takes further steps until a new plan has none. If that last plan still contains a step that was already
// taken, the step hasn't helped, and is set aside so that the operator sees it as "not repaired".
func (a *Applied) followUp(ctx context.Context, s *store.Store, j *journal.Journal) error {
	for round := 0; ; round++ {
		// planAgain reads the changed partitions and plans their repair. It returns nil if there is nothing to
		// read.
		after, err := a.planAgain(ctx, s)
		if err != nil {
			a.Unread = append(a.Unread, fmt.Errorf("the steps were taken, but their result wasn't checked: %w", err))
		}
		if after == nil {
			return nil
		}
		planned := slices.Clone(after.Steps)
		var changes []journal.Change
		if round < mostFollowUps {
			after.keepFollowUps(a.Steps)
			// prepare builds and checks the new files. It drops the steps of a partition that fails the check.
			if changes, err = after.prepare(ctx, j); err != nil {
				return err
			}
		}
		if len(changes) == 0 || len(after.Steps) == 0 { // nothing more can be done, or the limit is reached
			a.setAsideInVain(planned)
			return nil
		}
		a.add(after)
		if err := j.Apply(ctx, changes, journalLosses(a.Losses)...); err != nil {
			return err
		}
	}
}

// keepFollowUps removes the steps that a further round must not take, given the steps that are done. It also
// removes all steps for a whole log dir, which have no partition, such as the one that makes a broker leave the
// eligible leader replicas (ELR).
func (plan *Plan) keepFollowUps(done []*Step) {
	for _, p := range plan.partitions {
		if !p.mayFollowUp(done) {
			p.withdrawSteps()
		}
		for _, r := range p.replicas {
			r.leavesELR = false // the step for that is removed below
		}
	}
	plan.Steps = slices.DeleteFunc(plan.Steps, func(s *Step) bool { return s.partition == nil })
}

// mayFollowUp reports whether a further round may take the steps of a partition. At least one of them must be new.
// They must neither move a replica away nor change the metadata log, because such a round has only read the changed
// partitions, and doesn't know enough about the cluster for that.
func (p *partition) mayFollowUp(done []*Step) bool {
	movesAway := slices.ContainsFunc(p.replicas, func(r *replica) bool { return r.dirReplaced })
	if movesAway || p.Name.IsMetadata() {
		return false
	}
	isNew := func(s *Step) bool { return s.partition == p && !slices.ContainsFunc(done, s.repeats) }
	return slices.ContainsFunc(p.plan.Steps, isNew)
}

// repeats reports whether a step does the same as an earlier one: it is of the same kind, is about the same files,
// and restores as many offsets.
func (s *Step) repeats(earlier *Step) bool {
	return slices.Equal(s.keys(), earlier.keys()) && s.Restored == earlier.Restored
}

// add adds the steps and the losses of a further round to the result.
func (a *Applied) add(after *Plan) {
	a.Steps = append(a.Steps, after.Steps...)
	a.Losses = withLosses(a.Losses, after.Losses)
	// The first plan may have left a replica's damage for the next startup to truncate (leftToStartup), after which the
	// broker fetches the rest (refetched). Neither applies once this round has rewritten the log, so the amount that
	// the brokers must fetch is measured again.
	anyRewritten := false
	for _, p := range a.partitions {
		for _, r := range p.local() {
			rewritesLog := func(s *Step) bool { return s.Kind == WriteLog && s.Path == r.Path }
			if r.leftToStartup && slices.ContainsFunc(after.Steps, rewritesLog) {
				r.leftToStartup = false
				r.refetched = false
				a.LeftToStartup--
				anyRewritten = true
			}
		}
	}
	if anyRewritten {
		a.Refetches = nil
		a.measureRefetches()
	}
}

package sanity

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/confirm"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// heldResults keeps a result back until its suspicions have an outcome, and with it all later results, so that the order
// stays. The check goes on meanwhile, so a long run doesn't have to wait at all.
type heldResults struct {
	checker *checker
	watch   *confirm.Watch // nil if the run confirms nothing
	// queue has the results that weren't released yet, in order. suspected are those of them without an outcome.
	queue, suspected []*heldResult
	// unconfirmed are the suspicions that remain open, and for which the results have no error.
	unconfirmed []*confirm.Suspicion
}

type heldResult struct {
	*unitResult
	suspicions []*suspicion
	rechecks   int
}

// mostRechecks is how often a partition is checked again because a fault in it has gone away.
const mostRechecks = 2

// add appends the next result.
func (h *heldResults) add(ctx context.Context, r *unitResult) {
	held := &heldResult{unitResult: r}
	h.queue = append(h.queue, held)
	if h.watch == nil {
		return
	}
	if h.suspect(ctx, held); held.suspicions != nil {
		h.suspected = append(h.suspected, held)
	}
	h.watch.Poll()
	h.applyOutcomes(ctx)
}

func (h *heldResults) suspect(ctx context.Context, r *heldResult) {
	r.suspicions = h.checker.suspicionsOf(ctx, r.unitResult)
	for _, s := range r.suspicions {
		h.watch.Add(&s.Suspicion)
	}
}

// wait gives all remaining suspicions an outcome.
func (h *heldResults) wait(ctx context.Context) {
	if h.watch == nil {
		return
	}
	observer := h.checker.store.FS().Progress()
	h.watch.Wait(ctx, observer, func() { h.applyOutcomes(ctx) })
	h.applyOutcomes(ctx)
	if h.unconfirmed != nil && ctx.Err() == nil {
		observer.Unconfirmed(confirm.Subjects(h.unconfirmed))
	}
}

// release passes on the results that are final, up to the first one that isn't.
func (h *heldResults) release(done func(*unitResult) error) error {
	for len(h.queue) > 0 && h.queue[0].suspicions == nil {
		r := h.queue[0].unitResult
		h.queue[0] = nil // frees its memory
		h.queue = h.queue[1:]
		if err := done(r); err != nil {
			return err
		}
	}
	return nil
}

func (h *heldResults) applyOutcomes(ctx context.Context) {
	isPending := func(s *suspicion) bool { return s.Outcome() == confirm.Pending }
	for _, r := range h.suspected {
		for r.suspicions != nil && !slices.ContainsFunc(r.suspicions, isPending) {
			h.settle(ctx, r)
		}
	}
	h.suspected = slices.DeleteFunc(h.suspected, func(r *heldResult) bool { return r.suspicions == nil })
}

// settle changes a result by the outcomes of its suspicions. If it is outdated, a new one takes its place, which may
// have suspicions of its own.
func (h *heldResults) settle(ctx context.Context, r *heldResult) {
	suspicions := r.suspicions
	r.suspicions = nil
	for _, s := range suspicions {
		isOutdated := s.Outcome() == confirm.Gone && s.ifGone()
		if isOutdated && h.checkAgain(ctx, r, s.now) {
			return
		}
	}
	for _, s := range suspicions {
		isUnconfirmed := s.Outcome() == confirm.Unconfirmed
		if isUnconfirmed && !s.isReported {
			h.unconfirmed = append(h.unconfirmed, &s.Suspicion)
		}
		switch {
		case isUnconfirmed && s.ifUnconfirmed != nil:
			s.ifUnconfirmed()
		case s.Outcome() == confirm.Confirmed && s.ifConfirmed != nil:
			s.ifConfirmed()
		}
	}
}

// checkAgain replaces the result of a partition, and reports whether it has. now has the checkpoints to use.
func (h *heldResults) checkAgain(ctx context.Context, r *heldResult, now *logdir.Dir) bool {
	if r.rechecks == mostRechecks {
		return false
	}
	r.rechecks++
	reached := asTarget
	if r.viaLogDir {
		reached = throughLogDir
	}
	var again *unitResult
	if listing, err := r.partition.listing.RelistAfter(now); err != nil {
		again = unlisted(listing.Path, err)
	} else {
		again = h.checker.partition(ctx, listing, reached)
	}
	if ctx.Err() != nil {
		return false
	}
	again.unit = r.unit
	r.unitResult = again
	h.suspect(ctx, r)
	return true
}

package salvage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// A new log fixes the outcome of each transaction in it, with a marker or by the lack of one. If no file shows an outcome, only
// the operator can choose it. This file refuses a salvage that lacks this choice.

// UndecidedError means that a salvage needs Options.Undecided.
type UndecidedError struct {
	Partitions   []string
	Transactions []Transaction
	// HasOutput means that the output directory has something to continue from: other partitions, or the results of a search.
	HasOutput bool
}

func (e *UndecidedError) Error() string {
	first := e.Transactions[0]
	which := fmt.Sprintf("the transaction of producer %d at offset %d", first.ProducerID, first.FirstOffset)
	if len(e.Transactions) > 1 {
		which = text.Count(len(e.Transactions), "transaction")
	}
	var records int64
	for _, t := range e.Transactions {
		records += t.Records
	}
	return fmt.Sprintf("%s: not saved, because a transaction marker may be lost, and no file shows the outcome of %s (%s). "+
		"Choose it with --undecided abort or --undecided commit", text.FirstFew(e.Partitions), which, text.Count(records, "record"))
}

// Step returns a command for each outcome. It recommends neither, because the wrong one hides committed records or exposes
// aborted ones. again is the user's command without --out-dir and --resume.
func (e *UndecidedError) Step(again advice.Command, r *Request) advice.Step {
	output := advice.Run("--out-dir").Paths(r.OutDir)
	switch {
	case e.HasOutput && r.Redact: // a redaction can't be resumed
		output = advice.Run("--out-dir").With(advice.Out)
	case e.HasOutput:
		output = output.Args("--resume")
	}
	choose := func(outcome Outcome) advice.Command {
		return slices.Concat(again, advice.Run("--undecided", string(outcome)), output)
	}
	step := advice.Do("find out whether the application committed, and then run one of these commands")
	step.More = []advice.Step{
		advice.Do("if it committed, let read_committed consumers read these records", choose(Commit)),
		advice.Do("if it didn't commit, hide them from those consumers", choose(Abort)),
	}
	return step
}

// add takes over the transactions of err, and reports whether that is an UndecidedError.
func (e *UndecidedError) add(err error) bool {
	other, ok := errors.AsType[*UndecidedError](err)
	if ok {
		e.Partitions = append(e.Partitions, other.Partitions...)
		e.Transactions = append(e.Transactions, other.Transactions...)
	}
	return ok
}

// orNil returns nil if no partition was added.
func (e *UndecidedError) orNil() error {
	if len(e.Partitions) == 0 {
		return nil
	}
	return e
}

// settleUndecided gives the transactions that no file decides the outcome that the operator has chosen. Without a choice, it
// notes those that need one, so that the walk fails if it reaches their holes. A cut may end before that.
func (p *pass) settleUndecided() {
	e := p.job.endings
	if p.options.Undecided != "" {
		e.assume(p.options.Undecided)
		return
	}
	for _, u := range e.undecided {
		// A transaction with a known outcome is only undecided because no offset is free for its marker.
		if u.stretch.knownOutcome == "" && !u.isDeleted(p.job.LogStart) {
			e.unanswered = append(e.unanswered, u)
		}
	}
	slices.SortStableFunc(e.unanswered, func(a, b Undecided) int { return cmp.Compare(a.Hole.First, b.Hole.First) })
	e.assume(Abort)
}

// checkAnswered returns an UndecidedError if a hole may have had a marker whose outcome nobody has chosen.
func (p *pass) checkAnswered(h hole) error {
	e := p.job.endings
	if e == nil || len(e.unanswered) == 0 || e.unanswered[0].Hole.First > h.Last {
		return nil
	}
	err := &UndecidedError{Partitions: []string{p.job.Name}}
	for _, u := range e.unanswered {
		if u.FirstOffset <= max(h.Last, p.options.requested().Last) {
			err.Transactions = append(err.Transactions, u.Transaction)
		}
	}
	return err
}

// mayAskForOutcome reports whether saving the partition may still end in an UndecidedError, as far as is known.
func (j *Job) mayAskForOutcome(o *Options) bool {
	if j.endings != nil {
		return len(j.endings.unanswered) > 0
	}
	return o.Undecided == "" && j.showsTransactions()
}

// checkOutcomes reads the partitions with transactions in advance, so that the operator is asked before any partition is
// written. A single partition needs no such check, because nothing remains of one that fails.
func (n *session) checkOutcomes(ctx context.Context, todo []*Job) error {
	if n.Undecided != "" || len(todo) < 2 {
		return nil
	}
	undecided := &UndecidedError{HasOutput: n.mayHaveOutput()}
	for _, job := range todo {
		if job.showsTransactions() && ctx.Err() == nil {
			n.expectReading(job)
			undecided.add(job.rehearse(ctx, &n.Options)) // saving the partition reports any other error
		}
	}
	return cmp.Or(ctx.Err(), undecided.orNil())
}

// mayHaveOutput reports whether the output directory may have files before this run has saved a partition.
func (n *session) mayHaveOutput() bool { return n.Resume || len(n.images) > 0 }

// rehearse reads a partition as save does, but writes and reports nothing.
func (j *Job) rehearse(ctx context.Context, o *Options) error {
	return j.attemptWithOpenFiles(ctx, func(held *Job) error {
		p := newPass(ctx, held, o, nil)
		defer p.close()
		p.stop = rangeEnd{last: o.requested().Last}
		return p.walk(func(hole) {}, func(*intact.Entry) error { return nil })
	})
}

// showsTransactions reports whether a partition has a sign of transactions that is cheap to find. That spares the other
// partitions a second read. If it misses a transaction, that partition fails while it is saved.
func (j *Job) showsTransactions() bool {
	if j.carved() { // it has no other files, and the search has read far more
		return true
	}
	return slices.ContainsFunc(j.Replicas, func(r Replica) bool {
		p := r.listing()
		return p != nil && (slices.ContainsFunc(p.Segments, segmentShowsTransactions) || slices.ContainsFunc(p.Snapshots, listsTransactionalProducer))
	})
}

func segmentShowsTransactions(s logdir.Segment) bool {
	if s.TxnIndex != nil {
		return true
	}
	if s.Log == nil {
		return false
	}
	first := s.Log.FirstHeader()
	return first != nil && first.IsTransactional()
}

func listsTransactionalProducer(snapshot logdir.Entry) bool {
	producers := logdir.Parse(&snapshot, statefile.ReadProducerSnapshot).Value.Entries
	return slices.ContainsFunc(producers, func(p statefile.ProducerEntry) bool {
		hasEndedOne := p.CoordinatorEpoch >= 0
		return hasEndedOne || p.InTransaction()
	})
}

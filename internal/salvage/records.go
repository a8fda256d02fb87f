package salvage

import (
	"context"
	"errors"
	"slices"

	"github.com/kafsck/kafsck/internal/store"
	"github.com/kafsck/kafsck/recordbatch"
)

// Found is a record that Records found. It is valid until the visit returns.
type Found struct {
	File   string
	Batch  *recordbatch.Batch
	Record *recordbatch.Record
	// Aborted reports whether its transaction was aborted. It is nil for
	// markers, and if the outcome of the transaction is unknown.
	Aborted *bool
	// Checked reports whether a checksum proves the record.
	Checked bool
}

// Query chooses records.
type Query struct {
	First, Last int64 // offsets, both included
	// Committed chooses what a read_committed consumer gets.
	Committed bool
	Visit     func(*Found) error
}

// Records visits the records of the store's partitions, merged from all replicas, in
// order. What is damaged among them is reported to r.Tell.
//
// If there are transactions, a log is read twice, because their outcome comes
// after their records.
func Records(ctx context.Context, s *store.Store, r Request, q Query, l Listener) error {
	r.unproved, r.Undecided = true, ""
	n, err := begin(s, &r, l)
	if err == nil {
		err = n.complete(ctx, nil)
	}
	if err != nil {
		return err
	}
	tell := func(e Event) error {
		if l, ok := e.(*Left); ok && (Lossless(l.Reason) || l.FirstOffset >= 0 && (int64(l.FirstOffset) > q.Last || int64(l.LastOffset) < q.First)) {
			return nil
		}
		return r.Tell(e)
	}
	for i := 0; i < len(n.jobs) && ctx.Err() == nil; i++ {
		l.Failed(n.jobs[i].view(ctx, func(held *Job) error {
			run := newRun(ctx, held, &r.Options, tell)
			defer run.close()
			return run.records(q, l)
		}))
	}
	return ctx.Err()
}

func (r *run) records(q Query, l Listener) error {
	var decoder recordbatch.Decoder
	decoder.Within(r.ctx)
	r.outcomes.LogStart = r.job.LogStart
	first, stable := r.outcomes.Range()
	if q.Committed {
		q.First = max(q.First, first)
	}
	for settled := false; ; {
		c, err := r.next()
		if err != nil {
			return err
		}
		if c == nil || c.first > q.Last {
			break
		}
		if !settled && c.batch.IsTransactional() {
			if err := r.settleUpTo(q.Last); err != nil {
				return err
			}
			_, stable = r.outcomes.Range()
			settled = true
		}
		if q.Committed && c.first > stable {
			l.Note("note: %s: a transaction is open from offset %d on, so no later record is committed yet", r.job.Name, stable+1)
			break
		}
		if c.last >= q.First && !(q.Committed && r.outcomes.Hides(&c.batch)) {
			err = r.visit(c, &decoder, &q)
		}
		if c.release(); err != nil {
			return err
		}
	}
	return r.summarize()
}

// errSettled ends a walk early.
var errSettled = errors.New("all outcomes are known")

// settleUpTo finds the outcome of all transactions with records up to an offset.
func (r *run) settleUpTo(last int64) error {
	ahead := r.again()
	defer ahead.close()
	err := ahead.walk(func(h hole) {
		if e := r.job.endings; e != nil && slices.ContainsFunc(e.undecided, func(u Undecided) bool { return h.has(u.Hole.First) }) {
			r.outcomes.Lose(h.first)
		}
	}, func(c *candidate) error {
		if c.first > last && r.outcomes.Settled(last) {
			return errSettled
		}
		if c.unproved() {
			r.outcomes.Lose(c.first)
		}
		r.outcomes.Add(&c.batch)
		return nil
	})
	if errors.Is(err, errSettled) {
		return nil
	}
	return err
}

func (r *run) visit(c *candidate, decoder *recordbatch.Decoder, q *Query) error {
	found := &Found{File: c.log.path, Batch: &c.batch, Aborted: r.outcomes.Aborted(&c.batch), Checked: c.proved()}
	if c.healed != nil && !c.unproved() {
		r.report.healed(c.healed)
	}
	decoder.Reset(&c.batch)
	r.report.summary.Batches++
	for decoder.Next() {
		found.Record = decoder.Record()
		if found.Record.Offset < q.First || found.Record.Offset > q.Last {
			continue
		}
		r.report.summary.Records++
		if found.Aborted == nil && !c.batch.IsControl() {
			r.report.summary.Undecided++
		}
		if err := q.Visit(found); err != nil {
			return err
		}
	}
	if err := decoder.Err(); err != nil {
		r.report.left(c.stream.number, undecodable(c, err))
	}
	return nil
}

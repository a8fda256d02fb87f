package salvage

import (
	"context"
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file serves kafsck salvage without --out-dir, which prints the records instead of writing files.

// Found is a record that Records found. It is valid until the visit returns.
type Found struct {
	File   string
	Batch  *recordbatch.Batch
	Record *recordbatch.Record
	// Aborted reports whether its transaction was aborted. It is nil for
	// markers, and if the outcome of the transaction is unknown.
	Aborted *bool
	// Checked reports whether a checksum has verified the record.
	Checked bool
}

// Query chooses records.
type Query struct {
	First, Last int64 // offsets, both included
	// Committed chooses what a read_committed consumer gets.
	Committed bool
	Visit     func(*Found) error
}

// UnknownOutcomeError means that an output of committed records also has some whose outcome no file shows.
type UnknownOutcomeError struct{ Records int64 }

func (e UnknownOutcomeError) Error() string {
	return "the output has " + text.Count(e.Records, "record") + " that may have been aborted, because the transaction marker may be lost"
}

// Records visits the records of the store's partitions, merged from all replicas, in
// order. What is damaged among them is reported to r.Tell. An error in one partition goes to l.ReportIfError, and the
// other partitions are still read.
//
// With transactions or q.Committed, a log is read twice, because a commit or abort marker comes after its records.
func Records(ctx context.Context, s *store.Store, r Request, q Query, l Listener) error {
	r.unproved = !q.Committed // also show damaged batches whose records still decode
	// Make one job for each partition of the store. completeJobs adds the partitions that --carve finds, and the
	// topics' settings; nil means that there is no output directory.
	work, err := begin(s, &r, l)
	if err == nil {
		err = work.completeJobs(ctx, nil)
	}
	if err != nil {
		return err
	}
	tell := func(e Event) error {
		if left, ok := e.(*Left); ok {
			// A Left is a range that was left out. It is only reported if it may have lost some of the requested
			// records.
			outsideQuery := left.FirstOffset >= 0 && (int64(left.FirstOffset) > q.Last || int64(left.LastOffset) < q.First)
			if outsideQuery || !left.MayHoldRecords() {
				return nil
			}
		}
		return r.Tell(e)
	}
	for i := 0; i < len(work.jobs) && ctx.Err() == nil; i++ {
		// held is the job with its files kept open, so that it sees one consistent state even if a broker is running.
		l.ReportIfError(work.jobs[i].withOpenFiles(ctx, func(held *Job) error {
			run := newRun(ctx, held, &r.Options, tell)
			defer run.close()
			return run.records(q, l)
		}))
	}
	return ctx.Err()
}

// records visits the records of one partition that q chooses.
func (r *run) records(q Query, l Listener) error {
	var decoder recordbatch.Decoder
	decoder.Within(r.ctx) // shares the command's limits on memory and decompression
	if q.Committed {
		q.First = max(q.First, r.job.LogStart)
	}
	// consumer comes from an extra pass over the log, which finds the outcome of each transaction.
	var consumer *Consumer
	r.onHole = func(h hole) { r.reportLossIn(h, &q) }
	for {
		// c is a batch with the offsets First to Last, at FromPosition in the file c.Log. It is given back with
		// Release, or with LeaveOut, which also reports it as left out.
		c, err := r.next()
		if err != nil {
			return err
		}
		if c == nil && r.end >= 0 {
			r.reportLossIn(r.tail(), &q)
		}
		if c == nil || c.First > q.Last {
			break
		}
		needsOutcomes := q.Committed || c.Batch.IsTransactional()
		if consumer == nil && needsOutcomes {
			if consumer, err = r.consumer(q.Last); err != nil {
				return err
			}
			if q.Committed {
				for _, note := range consumer.ContradictionNotes(offsets.Span{First: q.First, Last: q.Last}) {
					l.Note("note: %s: %s", r.job.Name, note)
				}
			}
		}
		if q.Committed && c.First > consumer.Last {
			l.Note("note: %s: a transaction is open from offset %d on, so no later record is committed yet", r.job.Name, consumer.Last+1)
			break
		}
		consumer.In(c.Log.Path) // selects the file that c.FromPosition refers to; consumer may be nil
		switch {
		case c.Last < q.First:
			// The batch is before the requested offsets.
		// The extra pass found the batch damaged or misplaced, or ran before it was appended, so nothing shows that it
		// is committed.
		case q.Committed && !consumer.hasValidBatchAt(c.FromPosition):
			c.LeaveOut(OutOfPlace, "it contradicts other batches of the partition")
			continue
		case !q.Committed || consumer.Gets(&c.Batch, c.FromPosition):
			err = r.visit(c, consumer, &decoder, &q)
		}
		c.Release()
		if err != nil {
			return err
		}
	}
	if undecided := r.report.summary.Undecided; q.Committed && undecided > 0 {
		r.unknownOutcomes = true
		l.ReportIfError(fmt.Errorf("%s: %w", r.job.Name, UnknownOutcomeError{Records: undecided}))
	}
	return r.summarize()
}

// reportLossIn reports the offsets of a query that are missing in a hole. Damaged bytes are reported as left out instead.
func (r *run) reportLossIn(h hole, q *Query) {
	wanted := offsets.Span{First: max(h.First, q.First), Last: min(h.Last, q.Last)}
	switch {
	case !h.damaged:
		r.reportHole(hole{Span: wanted, unchosen: h.unchosen, ended: h.ended})
	case h.isTail():
		r.hasLostEnd = r.job.lacking(&r.job.Replicas[0], wanted, h.ended).Proved() != nil
	}
}

// consumer finds the outcomes of the transactions up to the offset last. It reads the whole partition even
// if the user chose only some segments, because the markers may be in the other segments.
func (r *run) consumer(last int64) (c *Consumer, err error) {
	whole := *r.job
	// withOpenFiles lists a replica's .log.swap files, left by an interrupted compaction, as an extra entry in
	// Replicas. Drop those entries, because the call below adds them again.
	isSwapEntry := func(r Replica) bool { return r.partOfPrevious && r.files != nil }
	whole.Replicas = slices.DeleteFunc(slices.Clone(whole.Replicas), isSwapEntry)
	for i := range whole.Replicas {
		part := &whole.Replicas[i]
		p := part.listing()
		isNoLiveSegment := func(e logdir.Entry) bool {
			return !slices.ContainsFunc(p.Segments, func(s logdir.Segment) bool { return s.Log != nil && s.Log.Name == e.Name })
		}
		// Read the replica's whole directory p instead of the files that the user named (files) or selected (filter).
		// That isn't done if a named file isn't a current segment, such as a .log.deleted file, because it would be
		// missed.
		if p != nil && !slices.ContainsFunc(part.files, isNoLiveSegment) {
			part.partition = p
			part.files = nil
			part.filter = nil
		}
	}
	err = whole.withOpenFiles(r.ctx, func(held *Job) error {
		var noReport *reporter
		c, err = newPass(r.ctx, held, r.options, noReport).consume(last)
		return err
	})
	return c, err
}

// visit passes the records of c that are in the requested range to q.Visit, and counts them for the summary.
func (r *run) visit(c *intact.Entry, consumer *Consumer, decoder *recordbatch.Decoder, q *Query) error {
	found := &Found{File: c.Log.Path, Batch: &c.Batch}
	switch {
	case c.Batch.IsControl():
		// A marker is neither aborted nor committed.
	case !c.Batch.IsTransactional():
		found.Aborted = new(false)
	case consumer.hasValidBatchAt(c.FromPosition):
		found.Aborted = consumer.Aborted(&c.Batch)
	}
	// Healed describes how a damaged batch was corrected. It is also set for a batch whose records merely decode
	// although its checksum is still wrong (Unproved). That one isn't reported as repaired.
	if c.Healed != nil && c.Reliability() != intact.Unproved {
		r.report.healed(c.Healed)
	}
	decoder.Reset(&c.Batch)
	r.report.summary.Batches++
	for decoder.Next() {
		found.Record = decoder.Record()
		// Proved means that the batch matches a checksum that a broker wrote. In the old formats, each message
		// inside a compressed batch also has a checksum of its own.
		found.Checked = c.Proved() && !failsInnerChecksum(&c.Batch, found.Record)
		if found.Record.Offset < q.First || found.Record.Offset > q.Last {
			continue
		}
		r.report.summary.Records++
		if found.Aborted == nil && !c.Batch.IsControl() {
			r.report.summary.Undecided++
		}
		if err := q.Visit(found); err != nil {
			return err
		}
	}
	if err := decoder.Err(); err != nil {
		r.report.Left(r.merger.ReplicaOf(c), undecodable(c, err))
	}
	return nil
}

// undecodable describes an intact batch with records that can't be decoded.
func undecodable(c *intact.Entry, err error) *intact.Left {
	f := finding.FromRecords(finding.SubjectAt(c.Log.Path), &c.Batch, err)
	return c.Left(string(f.Code), f.Message)
}

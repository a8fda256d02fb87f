package topiclog

import (
	"context"
	"errors"
	"iter"
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/recordbatch"
)

// Record is one record of a topic, intact or not. It and everything it refers to
// are only valid until the visitor returns.
type Record struct {
	*topics.Decoded
	Timestamp int64
	Batch     *recordbatch.Batch // that holds it
}

// Visitor receives the records in the order of the log. Functions may be nil.
type Visitor struct {
	File    func(e logdir.Entry)       // called before a file is read
	Batch   func(b *recordbatch.Batch) // called for the batches that are in place
	Record  func(r *Record)
	Control func(b *recordbatch.Batch, r *recordbatch.Record, c recordbatch.Control)
	End     func() // called at the end of each partition's log; only by Replay
	// Has is asked before each partition's log; only by Replay. If it returns true, the log is left out.
	Has func(log *Log) bool
	// Undecoded sees each record before it is decoded. If it returns true, it has taken the record, and Record isn't called.
	Undecoded func(t topics.Topic, b *recordbatch.Batch, r *recordbatch.Record) (taken bool)

	Findings Findings
}

// reachesMoment reports whether no later batch can belong to the state at the moment up to which the findings count.
func (v *Visitor) reachesMoment(b *recordbatch.Batch) bool {
	until := v.Findings.until
	return v.Findings.AreAssessed() && (b.LastOffset() >= until.Offset || b.MaxTimestamp > until.Time)
}

// All is the value of Last to read everything.
const All = math.MaxInt64

// Reader decodes the logs of one of Kafka's internal topics, such as __consumer_offsets, and passes their records to
// its Visitor. It isn't safe for concurrent use.
type Reader struct {
	Topic topics.Topic
	// Last is the last offset to read; All means no end.
	Last int64
	// From lets the reader skip the batches before this offset.
	From int64
	Visitor

	logStart int64               // as in Log
	decoder  recordbatch.Decoder // splits a batch into records
	contents topics.Decoder      // decodes a record's key and value
	record   Record
}

// Read reads the logs in order, up to r.Last. The error joins everything that can't
// be read; damage is reported as findings. In both cases the following data is
// still read, except for the other records of a batch whose checksum is wrong.
func (r *Reader) Read(ctx context.Context, v *logdir.View, logs []logdir.Entry) error {
	logs, isBeforeLogs := r.logsToScan(logs)
	if len(logs) == 0 {
		return nil
	}
	r.decoder.Within(ctx) // share the run's limits on memory and decompression
	var errs []error
	var file finding.Subject
	isSegment := false
	begin := func(log *logdir.Entry) {
		file = log.Subject()
		isSegment = log.ParsedName.Kind == logdir.KindLog
		if r.File != nil {
			r.File(*log)
		}
	}
	// If a single offset is wanted, OnlyFrom lets the scan stop after the batch that has it. An assessor has to see the
	// end of the log instead, in case no batch has it.
	options := logdir.ScanOptions{Logs: logs, From: r.From, OnlyFrom: r.From == r.Last && !r.Findings.AreAssessed(), Begin: begin}
	hasReachedMoment := false
	for step, err := range r.scan(ctx, v, options) {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			errs = append(errs, err)
		}
		if isBeforeLogs && (step.Finding == nil || !step.Finding.Code.IsLack()) {
			break
		}
		switch f := step.Finding; {
		case f == nil:
		case step.Damaged && hasReachedMoment:
		case f.Code.IsLack() && (hasReachedMoment || f.Offset > r.Findings.until.Offset):
		case step.Damaged || isSegment: // Kafka doesn't use the offsets in a KRaft snapshot, so they can't be wrong
			r.Findings.Report(*f)
		}
		b := step.Batch
		if b == nil || !b.Valid() {
			continue
		}
		if step.Fault.Misplaced() {
			r.misplaced(file, &step)
			continue
		}
		if b.BaseOffset() > r.Last {
			break
		}
		hasReachedMoment = r.reachesMoment(b)
		if r.Batch != nil {
			r.Batch(b)
		}
		if b.LastOffset() >= r.logStart {
			r.records(file, b)
		}
	}
	return errors.Join(errs...)
}

func (r *Reader) scan(ctx context.Context, v *logdir.View, o logdir.ScanOptions) iter.Seq2[logcheck.Step, error] {
	if r.Findings.AreAssessed() {
		return r.Findings.assessor.Scan(ctx, v, o)
	}
	return logcheck.Scan(ctx, v, o, func() bool { return r.Topic != topics.ClusterMetadata })
}

// logsToScan returns the logs that begin no later than r.Last. If there are none, an assessor still gets the first one,
// because the wanted offsets may be lost before it. isBeforeLogs then says that its content doesn't count.
func (r *Reader) logsToScan(all []logdir.Entry) (logs []logdir.Entry, isBeforeLogs bool) {
	logs = slices.DeleteFunc(slices.Clone(all), func(e logdir.Entry) bool { return e.ParsedName.BaseOffset > r.Last })
	if len(logs) == 0 && len(all) > 0 && r.Findings.AreAssessed() {
		return all[:1], true
	}
	return logs, false
}

// Take passes on the records of the intact batches in a chunk that the caller has read from a file. It doesn't check
// their offsets.
func (r *Reader) Take(ctx context.Context, path string, chunk *recordbatch.Chunk) {
	r.decoder.Within(ctx)
	file := finding.SubjectAt(path)
	for i := range chunk.Items {
		if item := &chunk.Items[i]; item.Err == nil {
			r.records(file, &item.Batch)
		}
	}
}

// misplaced reads the records of a batch with wrong offsets, as Kafka does. They get the offsets at which the batch
// belongs, if those are known, so that they don't seem to be before or after the wanted part of the log.
func (r *Reader) misplaced(file finding.Subject, step *logcheck.Step) {
	b := *step.Batch
	switch {
	case b.IsLegacy():
	case step.True != nil:
		b.Offset = step.True.First
	case step.Finding != nil && step.Finding.Offset >= 0:
		b.Offset = step.Finding.Offset
	}
	r.records(file, &b)
}

func (r *Reader) records(file finding.Subject, b *recordbatch.Batch) {
	for record, err := range r.decoder.Records(b) {
		if err != nil {
			r.Findings.Report(finding.FromRecords(file, b, err))
			return
		}
		switch {
		case record.Offset > r.Last:
			return
		case b.IsControl():
			c, err := recordbatch.ParseControl(record)
			if err != nil {
				r.Findings.Report(finding.FromRecords(file, b, err))
			} else if r.Control != nil {
				r.Control(b, record, c)
			}
		case r.Record != nil:
			r.data(file, b, record)
		}
	}
}

func (r *Reader) data(file finding.Subject, b *recordbatch.Batch, record *recordbatch.Record) {
	if r.Undecoded != nil && r.Undecoded(r.Topic, b, record) {
		return
	}
	d := r.contents.Decode(r.Topic, record)
	if d.Damaged() {
		r.Findings.Report(d.Finding(file, b))
	}
	r.record = Record{Decoded: d, Timestamp: record.Timestamp, Batch: b}
	r.Record(&r.record)
}

package salvage

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/assess"
	"github.com/kafsck/kafsck/internal/diagnosis/check/batchcheck"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/align"
	"github.com/kafsck/kafsck/internal/kafka/broker/producerstate"
	"github.com/kafsck/kafsck/internal/segments/salvage/redact"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file produces the sequence of the result's batches. Where offsets are lost, it inserts replacements for the
// transaction markers that were there (job.endings). Without a replacement, a transaction would stay open, or get the
// outcome of the producer's next one.

// pass is one reading of a partition. It yields the merged batches of the replicas, except for batches
// that compaction or DeleteRecords removed, and batches with which a broker would not load the log.
type pass struct {
	merger  *align.Merger
	report  *reporter
	ctx     context.Context
	job     *Job
	options *Options
	// producers replays the batches, to find those that a broker refuses.
	producers *producerstate.State
	content   batchcheck.Checker
	// end is the offset after the last batch, kept or compacted; −1 if unknown.
	end int64
	// droppedMarker means that a malformed marker was left out since that batch.
	droppedMarker bool
	// open has the transactions that are certainly open after that batch.
	open   evidence.OpenTransactions
	unseen *unseenGaps // nil until mayJoinTransactions needs it

	// onHole, if not nil, is called for each range of offsets without a batch, before the batch after them.
	onHole func(hole)
	// epoch is the leader epoch of the last batch.
	epoch int32

	start *rangeStart
	stop  rangeEnd
	// sawLogEnd means that there is no further batch, which a cut may never find out.
	sawLogEnd bool
	// redactor is nil unless the batches are to be redacted.
	redactor *redact.Redactor
}

// newPass starts to read a job. It must be called inside Job.withOpenFiles, which holds the files of the
// replicas open. If report is nil, the pass reports nothing. It reads from the start of the requested range to the end of
// the log, unless the caller sets stop.
func newPass(ctx context.Context, job *Job, o *Options, report *reporter) *pass {
	if report == nil {
		report = new(reporter)
	}
	p := &pass{ctx: ctx, job: job, options: o, report: report, end: -1, producers: job.earlier.forCut(o.requested()).state()}
	p.content.Decoder.Within(ctx) // shares the run's limits on memory and decompression
	p.start = &rangeStart{first: o.requested().First, reached: o.requested() == everything, listener: report}
	p.stop = rangeEnd{last: everything.Last}
	// No checksum confirms a rescued record, so the name of one of its headers could be a part of another record's value.
	rescue := !o.wholeBatches && !o.Redact
	reading := intact.Options{Heal: o.Heal, CountHealable: true, Rescue: rescue, Unproved: o.unproved, From: job.seekOffset(o)}
	reading.Assessor = assess.In(job.store)
	// A cut must not read whole segments, and neither carved logs nor those of a Consumer are worth another read.
	reading.LookAhead = o.Range == nil && job.Replicas[0].carved == nil
	p.merger = job.aligned.Merge(ctx, reading, p.start)
	// The log should begin at its first segment's base offset, or at the log start offset if that is higher. If
	// the first batch comes later, the offsets before it are a hole.
	if bases := job.Replicas[0].bases(); len(bases) > 0 {
		p.end = max(bases[0], job.LogStart, o.requested().First)
	}
	return p
}

// again starts another reading, which reports nothing.
func (p *pass) again() *pass { return newPass(p.ctx, p.job, p.options, nil) }

func (p *pass) close() { p.merger.Close() }

// next returns the next batch, or nil at the end. The caller releases it.
func (p *pass) next() (*intact.Entry, error) {
	const firstReplica = 0
	for {
		entry, err := p.merger.Next()
		if err != nil {
			return nil, err
		}
		if p.start.skips(entry) {
			entry.Release()
			continue
		}
		if entry == nil {
			p.sawLogEnd = true
			return nil, nil
		}
		// No other replica may bring back deleted records that the first replica no longer has.
		isDeleted := entry.Last < p.job.LogStart
		if isDeleted && (p.job.omitsDeleted(p.options) || !p.merger.Holds(firstReplica)) {
			entry.LeaveOut(Deleted, fmt.Sprintf("the records below offset %d were deleted", p.job.LogStart))
			continue
		}
		// A marker that can't be decoded leaves a hole, so that it is replaced like any other lost marker.
		if fault := p.producers.CheckMarker(&entry.Batch); fault != nil {
			entry.LeaveOut(Refused, fault.Error())
			p.droppedMarker = true
			continue
		}
		if p.end >= 0 && entry.First > p.end && p.onHole != nil {
			p.noteHolesBefore(entry)
		}
		p.droppedMarker = false
		p.end = entry.Last + 1
		kept, err := p.merger.Compact(entry)
		if err != nil {
			return nil, err
		}
		if kept != nil {
			p.open.Add(&kept.Batch)
			return kept, nil
		}
	}
}

// accept replays a batch like a broker. Its error is why a broker would not load a log
// with this batch, or would truncate the log before it.
func (p *pass) accept(entry *intact.Entry) error {
	involvesTransaction := entry.Batch.IsTransactional() || entry.Batch.IsControl() || p.inTransaction()
	if entry.Batch.IsLegacy() || !involvesTransaction {
		return nil // only transactions make a replay fail
	}
	// This only limits memory: it drops a large producer state while no transaction is open.
	p.producers.ForgetIdle(entry.First)
	_, err := p.producers.Append(&entry.Batch)
	return err
}

func (p *pass) inTransaction() bool {
	_, open := p.producers.FirstUndecidedOffset()
	return open
}

// readErrors returns the errors of files that could not be read.
func (p *pass) readErrors() (err error) {
	for i := range p.job.Replicas {
		err = errors.Join(err, p.merger.Reader(i).Failure())
	}
	return err
}

// walk visits the batches of the result, which include markers in place of lost ones, and calls onHole for each
// hole. A batch is valid until visit returns.
func (p *pass) walk(onHole func(hole), visit func(*intact.Entry) error) error {
	var holes []hole
	p.onHole = func(h hole) { holes = append(holes, h) }
	for p.report.err == nil {
		holes = holes[:0]
		entry, err := p.next()
		if err != nil {
			return err
		}
		if entry == nil && p.end >= 0 {
			holes = append(holes, p.tail())
		}
		if err := p.walkHoles(holes, onHole, visit); err != nil {
			return err
		}
		if entry == nil {
			break
		}
		more, err := p.walkBatch(entry, visit)
		if err != nil {
			return err
		}
		if !more {
			break
		}
	}
	return errors.Join(p.ctx.Err(), p.report.err)
}

// walkHoles visits the new markers that belong in the holes before a batch, and reports the holes.
func (p *pass) walkHoles(holes []hole, onHole func(hole), visit func(*intact.Entry) error) error {
	if err := p.findEndings(holes); err != nil {
		return err
	}
	for _, h := range holes {
		if err := p.checkAnswered(h); err != nil {
			return err
		}
		for _, m := range p.job.endings.within(h.Span) {
			if p.isNeedless(&m) {
				continue
			}
			if _, err := p.walkBatch(p.entryOf(&m), visit); err != nil {
				return err
			}
		}
		included, err := p.includes(h.Last)
		if err != nil {
			return err
		}
		if !included && !h.isTail() {
			h.Last = p.stop.last
		}
		if h.First <= h.Last {
			onHole(h)
		}
	}
	return nil
}

// walkBatch visits a batch unless it is after the end of a cut, and reports whether later batches are wanted. If they
// aren't, they must not be read, or the damage among them would be reported.
func (p *pass) walkBatch(entry *intact.Entry, visit func(*intact.Entry) error) (more bool, err error) {
	if included, err := p.includes(entry.First); !included {
		entry.Release()
		return false, err
	}
	following := entry.Last + 1
	if err := p.visitOrLeave(entry, visit); err != nil {
		return false, err
	}
	return p.includes(following)
}

// visitOrLeave visits a batch if it belongs in the result, and otherwise reports it as left out.
func (p *pass) visitOrLeave(entry *intact.Entry, visit func(*intact.Entry) error) error {
	// A transaction is withheld, and its batches are left out, if it must be aborted but no offset is free for the
	// marker.
	if p.job.endings.withholds(entry) {
		p.leave(entry, NoMarker, "the marker of its transaction may be lost, and no offset is free for a new marker")
		return nil
	}
	unusable := p.faultInside(entry)
	if unusable == nil && p.redactor != nil {
		var err error
		if unusable, err = p.redact(entry); err != nil {
			return err
		}
	}
	if unusable != nil {
		lost := entry.Span
		p.leave(entry, unusable.Reason, unusable.Message)
		p.report.gap(lost.First, lost.Last)
		return nil
	}
	if refusal := p.accept(entry); refusal != nil {
		p.leave(entry, Refused, refusal.Error())
		return nil
	}
	p.epoch = entry.Batch.PartitionLeaderEpoch
	err := visit(entry)
	entry.Release()
	return err
}

// errWithheld means that the walk must start again, because batches that it has already visited must be left out. The
// job keeps its endings, so the second walk leaves those batches out from the start.
var errWithheld = errors.New("a transaction without a marker must be left out")

// findEndings sets job.endings, the lost markers of the whole log. That needs a second pass over the replicas, so it
// waits until a transaction is open at a hole that may have had a marker, and then does it only once.
func (p *pass) findEndings(holes []hole) error {
	if len(holes) == 0 || p.job.endings != nil || !p.inTransaction() {
		return nil
	}
	// A hole may have had a marker if a .txnindex lists an abort in it, if it may be a loss, or if it has an unchosen log. The
	// tail only counts as a loss here if a later producer snapshot shows that the log once continued.
	mayHideMarker := func(h hole) bool { return p.loadWitnesses().mayHideMarker(h) || len(p.job.unchosenIn(h.Span)) > 0 }
	if !slices.ContainsFunc(holes, mayHideMarker) {
		return nil
	}
	tracker, tail, err := p.findInterruptions()
	if err != nil {
		return err
	}
	const clusterOfReplicas = "" // instead of a cluster id
	// Find out from the witnesses and from __transaction_state whether each transaction was committed or aborted.
	p.job.endings = decide(tracker, tail, p.job.witnesses, knownOutcomes(p.ctx, p.job.store, clusterOfReplicas, p.job.witnesses))
	if p.options.writes {
		p.settleUndecided()
	}
	if len(p.job.endings.withheld) > 0 {
		return errWithheld
	}
	return nil
}

// findInterruptions reads the whole log again, and collects the transactions that are open at each hole before the tail.
// It only reads the logs after the chosen ones while a transaction is open.
func (p *pass) findInterruptions() (tracker *interruptions, tail hole, err error) {
	afterChosen := p.job.endOfChosen()
	tracker = newInterruptions(p.job.earlier.forCut(p.options.requested()))
	err = p.job.withLaterLogs(p.ctx, func(job *Job, isUnchosen map[string]bool) error {
		ahead := newPass(p.ctx, job, p.options, nil)
		ahead.onHole = tracker.hole
		defer ahead.close()
		for {
			entry, err := ahead.next()
			switch {
			case err != nil:
				return err
			case entry == nil:
				tail = ahead.tail()
				return nil
			case entry.First >= afterChosen && len(tracker.open) == 0:
				entry.Release()
				return nil
			case isUnchosen[entry.Log.Path]:
				err = tracker.addUnchosen(entry)
			default:
				tracker.add(entry)
			}
			entry.Release()
			if err != nil {
				return err
			}
		}
	})
	return tracker, tail, err
}

// entryOf turns a replacement marker into a batch. It gets the leader epoch that the replicas' common history (Lineage)
// has at its offset, but no lower one than the previous batch.
func (p *pass) entryOf(m *Marker) *intact.Entry {
	epoch, _ := p.job.aligned.Lineage.Epochs.At(m.Offset)
	return intact.Made(recordbatch.WithOffset(m.Batch, m.Offset, max(epoch, p.epoch)))
}

// replacementMarker is the inverse of entryOf. It returns nil for a batch that was read from a replica.
func (p *pass) replacementMarker(entry *intact.Entry) *Marker {
	if entry.Reader() != nil {
		return nil
	}
	return &p.job.endings.within(entry.Span)[0]
}

// leave reports a batch that isn't kept. A marker that kafsck created is reported for the first replica.
func (p *pass) leave(entry *intact.Entry, reason, message string) {
	if p.replacementMarker(entry) != nil {
		const firstReplica = 0
		p.report.Left(firstReplica, entry.Left(reason, message))
	} else {
		entry.LeaveOut(reason, message)
	}
}

// loadWitnesses returns job.witnesses, which it reads when they are first needed.
func (p *pass) loadWitnesses() *witnesses {
	if p.job.witnesses == nil {
		p.job.witnesses = newWitnesses(p.witnesses())
	}
	return p.job.witnesses
}

// witnesses returns the replicas whose files may show the outcome of a lost marker, each with the offset at which it
// diverges from the common history.
func (p *pass) witnesses() (all []witness) {
	for i := range p.job.Replicas {
		all = append(all, witness{Partition: p.job.Replicas[i].listing(), divergence: p.job.aligned.Lineage.Limits[i], from: p.options.from})
	}
	return all
}

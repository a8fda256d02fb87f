package lookup

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/logsegment"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file has the broker's search: which segments it tries, and with which answer it ends.

// Broker is the answer of a broker, which trusts its indexes.
type Broker struct {
	Steps
	Outcome Outcome
	// Offset is the answer, if the Outcome is Finds. For a fetch, it is the base offset of the first batch.
	Offset int64
	// Failure says why the Outcome is Fails, and Exception is what Kafka throws, if that is known.
	Failure   Failure
	Exception *indexfile.KafkaError
	// FailsAt is the file at which startup fails, unless that happens in the search for the log end.
	FailsAt string
	// WrongLogEnd is the log end offset that startup derives from a wrong .index, or nil if it finds the right one.
	WrongLogEnd *int64
	// Continues means that a fetch finds nothing in the one segment that was named, and that another segment follows.
	Continues bool

	// Differs means that a client doesn't get the log's answer.
	Differs bool
	// Skipped counts the records from the log's answer up to the broker's, without control records.
	Skipped int64
	// Rebuilds means that startup replaces a faulty index that the search needs. The answer is the one after that.
	Rebuilds bool

	// BatchPosition is the position of the batch with the answer, in the segment of the last Walk.
	BatchPosition int64
}

// Outcome is how a broker's search ends.
type Outcome uint8

// The outcomes.
const (
	FindsNothing Outcome = iota
	Finds
	Fails
)

// Failure is why a request fails.
type Failure uint8

// The failures.
const (
	NoFailure    Failure = iota
	OutOfRange           // the offset is outside of what the broker takes for the log
	Throws               // the search throws an exception
	InvalidBatch         // the search ends at bytes that aren't a valid batch
	DoesNotLoad          // startup throws an exception
)

var (
	errOutOfRange   = errors.New("the offset is out of range")
	errInvalidBatch = errors.New("the batch is not valid")
	errDoesNotLoad  = errors.New("the partition doesn't load")
	// errUnpredictable means that the files don't show what a broker does.
	errUnpredictable = errors.New("the broker's answer is unknown")
)

// brokerSearch is the state of the broker's search. It follows the log's search, and shares its open files.
type brokerSearch struct {
	*lookup
	version      kafkaversion.Version
	answer       Broker
	decompressor recordbatch.Decompressor
}

// askBroker sets Result.Broker, unless the files don't show what a broker does.
func (l *lookup) askBroker() error {
	p := l.partition
	// A broker searches remote segments by their metadata. Releases before 2.3 check their indexes at startup.
	version := cmp.Or(p.store.Version(), kafkaversion.Latest)
	if l.options.NoIndex || p.listing.Remote != nil || version.Before(2, 3) {
		return nil
	}
	b := &brokerSearch{lookup: l, version: version}
	err := b.search()
	if failure := b.otherFailureOfStartup(err); failure != nil {
		b.answer = Broker{FailsAt: failure.File}
		err = errors.Join(errDoesNotLoad, failure.KafkaError)
	} else if p.known.LogStart.Certainty == situation.StartPastEnd && !errors.Is(err, errDoesNotLoad) {
		b.answer = answerOfEmptiedLog(l.result.Target, p.known.LogStart.Checkpointed())
		b.answer.Differs = !b.agrees()
		l.result.Broker = &b.answer
		return nil
	} else if errors.Is(err, errUnpredictable) || b.recoveryMeetsDamage() {
		return nil
	}
	if err != nil && !b.answer.failWith(err) {
		return err
	}
	b.dropMatchPastEnd()
	l.result.Broker = &b.answer
	return b.compare()
}

// answerOfEmptiedLog returns the answer after a startup that has deleted every segment, because the checkpointed log start
// offset is past their end. The new log begins and ends at that offset (LogLoader.recoverLog).
func answerOfEmptiedLog(target Target, start int64) Broker {
	switch {
	case target.ByTime, target.Special == MaxTimestamp:
		return Broker{Outcome: FindsNothing}
	case target.Special != NotSpecial:
		return Broker{Outcome: Finds, Offset: start}
	case target.Offset == start:
		return Broker{Outcome: FindsNothing}
	}
	return Broker{Outcome: Fails, Failure: OutOfRange}
}

// otherFailureOfStartup returns why a stopped broker never gets to the search, which has ended with err. It only
// simulates startup if the lookup has met a fault, because the cause may then be another one that it hasn't read.
func (b *brokerSearch) otherFailureOfStartup(err error) *startup.Failure {
	p := b.partition
	isFault := func(f finding.Finding) bool { return f.Severity > finding.Info && !f.Code.Unchecked() }
	ofStoppedBroker := !p.known.Running() && !p.known.InCopy()
	if !ofStoppedBroker || errors.Is(err, errDoesNotLoad) || !slices.ContainsFunc(b.result.Findings, isFault) {
		return nil
	}
	return p.store.StartupFailure(b.ctx, p.listing)
}

// dropMatchPastEnd follows Partition.fetchOffsetForTimestamp, which returns no match at or above the high watermark.
// A wrong log end lowers that watermark too.
func (b *brokerSearch) dropMatchPastEnd() {
	a := &b.answer
	isMatch := b.result.Target.ByTime && a.Outcome == Finds
	if isMatch && a.WrongLogEnd != nil && a.Offset >= *a.WrongLogEnd {
		a.Outcome = FindsNothing
	}
}

// failWith records the error of a search, and returns false if that error is kafsck's own.
func (a *Broker) failWith(err error) bool {
	a.Outcome = Fails
	a.Exception, _ = errors.AsType[*indexfile.KafkaError](err)
	switch {
	case errors.Is(err, errDoesNotLoad):
		a.Failure = DoesNotLoad
	case errors.Is(err, errOutOfRange):
		a.Failure = OutOfRange
	case errors.Is(err, errInvalidBatch):
		a.Failure = InvalidBatch
	case a.Exception != nil:
		a.Failure = Throws
	}
	return a.Failure != NoFailure
}

// recoveryMeetsDamage reports whether the answer depends on damage in a segment that startup may truncate.
func (b *brokerSearch) recoveryMeetsDamage() bool {
	return slices.ContainsFunc(b.result.Walks, func(w Walk) bool {
		// Even if the index leads past the damage, a truncation there would remove the answer.
		mattersUpTo := w.StartPosition
		if b.result.Damage() != NoDamage {
			mattersUpTo = math.MaxInt64
		}
		return b.result.damagedBetween(w.Segment, 0, mattersUpTo) && b.useOf(w.Segment) != indexcheck.Trusted
	})
}

func (b *brokerSearch) search() error {
	target := b.result.Target
	switch {
	case target.Special == MaxTimestamp:
		return b.seekLargest()
	case target.ByTime:
		return b.seek(target.Timestamp)
	case target.Special == NotSpecial:
		return b.fetch(target.Offset)
	case target.Special == Latest:
		if err := b.enter(&b.partition.Segments[len(b.partition.Segments)-1]); err != nil {
			return err
		}
	}
	// The broker has both ends of the log in memory.
	b.answer.Outcome = Finds
	b.answer.Offset = target.Offset
	if end := b.answer.WrongLogEnd; end != nil {
		b.answer.Offset = max(*end, b.partition.LogStart)
	}
	return nil
}

// fetch follows LocalLog.read, which tries one segment after the other until it gets a batch.
func (b *brokerSearch) fetch(target int64) error {
	p := b.partition
	if b.result.Why == BeforeStart {
		return errOutOfRange
	}
	for i := p.floor(target); i < len(p.Segments); i++ {
		if err := b.enter(&p.Segments[i]); err != nil {
			return err
		}
		if end := b.answer.WrongLogEnd; end != nil && target >= *end {
			if target > max(*end, p.LogStart) {
				return errOutOfRange
			}
			return nil
		}
		w, err := b.beginWalk(nil, target)
		if err != nil {
			return err
		}
		if err := b.scanForOffset(w, target); err != nil || b.answer.Outcome == Finds {
			return err
		}
	}
	b.answer.Continues = p.listing.NextBaseOffset(b.open.segment.BaseOffset) >= 0
	if b.result.Why == PastEnd && b.answer.WrongLogEnd == nil && target > p.LogStart {
		return errOutOfRange
	}
	return nil
}

// seek follows UnifiedLog.fetchOffsetByTimestamp, which searches only the first segment that reaches the target.
func (b *brokerSearch) seek(target int64) error {
	for i := range b.partition.Segments {
		c, err := b.consider(i, b.result.Considered, target)
		if err != nil {
			return err
		}
		c.Chosen = c.Timestamp >= target
		b.answer.Considered = append(b.answer.Considered, c)
		if c.Chosen {
			return b.seekIn(c.Segment, target)
		}
	}
	return nil
}

// seekIn follows LogSegment.findOffsetByTimestamp.
func (b *brokerSearch) seekIn(s *logdir.Segment, target int64) error {
	if err := b.enter(s); err != nil || b.deletesLog() {
		return err
	}
	times := b.timeEntryFor(target)
	from := s.BaseOffset
	if times.Used() {
		from = times.Entry.Offset
	}
	w, err := b.beginWalk(&times, max(from, b.lowestOffset()))
	if err != nil {
		return err
	}
	return b.scanForTime(w, target, func(largest int64) bool { return largest >= target })
}

// seekLargest answers MaxTimestamp. The broker takes the first segment with the largest last .timeindex entry, and looks
// for a batch with exactly that timestamp.
func (b *brokerSearch) seekLargest() error {
	best := Considered{Timestamp: indexfile.NoTimestamp}
	for i := range b.partition.Segments {
		c, err := b.consider(i, b.result.surveyed, math.MaxInt64)
		if err != nil {
			return err
		}
		if c.Source != FromModTime && c.Timestamp > best.Timestamp {
			best = c
		}
	}
	if best.Segment == nil {
		return b.seekWithoutTimestamp()
	}
	best.Chosen = true
	b.answer.Considered = []Considered{best}
	if best.Source == FromLog { // the entry is only in the broker's memory
		return b.seekIn(best.Segment, best.Timestamp)
	}
	if err := b.enter(best.Segment); err != nil || b.deletesLog() {
		return err
	}
	w, err := b.beginWalk(nil, best.lastEntryOffset)
	if err != nil {
		return err
	}
	return b.scanForTime(w, best.Timestamp, func(largest int64) bool { return largest == best.Timestamp })
}

// seekWithoutTimestamp is seekLargest if the broker knows of no timestamp; see firstWithoutTimestamp.
func (b *brokerSearch) seekWithoutTimestamp() error {
	first := &b.partition.Segments[0]
	b.answer.Considered = []Considered{{Segment: first, Timestamp: indexfile.NoTimestamp, Chosen: true}}
	if err := b.enter(first); err != nil || b.deletesLog() {
		return err
	}
	w, err := b.beginWalk(nil, first.BaseOffset)
	if err != nil {
		return err
	}
	return b.readHeaders(w, func(h *logsegment.Headers, batch *recordbatch.Batch) (more bool, err error) {
		w.countBatch(batch)
		if batch.MaxTimestamp != indexfile.NoTimestamp {
			return true, nil
		}
		if batch.Magic > 0 {
			err = b.seekInBatch(h, batch, indexfile.NoTimestamp)
		}
		return false, err
	})
}

// deletesLog reports whether startup deletes all segments, because the log seems to end before its start.
func (b *brokerSearch) deletesLog() bool {
	end := b.answer.WrongLogEnd
	return end != nil && *end < b.partition.LogStart
}

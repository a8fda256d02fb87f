package transactions

import (
	"context"
	"errors"
	"fmt"

	"github.com/kafsck/kafsck/internal/broker/isolation"
	"github.com/kafsck/kafsck/internal/broker/producerstate"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafkaversion"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/recordbatch"
)

// txn is a transaction in its small form, since there may be millions.
type txn struct {
	producer, first, last int64
	holds                 int64 // the first offset that holds consumers back; −1 if the cleaner has emptied all batches
	began                 int64 // timestamp; −1 for none
	batches, records      int64
	coordinatorEpoch      int32
	epoch                 int16
	aborted               bool
}

// scan replays a log. If a marker is damaged, its transaction stays open, as it does
// for a broker.
type scan struct {
	source
	report   Report
	state    *producerstate.State
	broker   *brokerState       // nil if startup isn't modelled
	believes isolation.Snapshot // of that broker
	open     map[int64]txn
	first    int64 // offset of the log's first batch; −1 before that
	end      int64
	err      error

	onEnded func(txn) // may be nil
	kept    [][]txn
	dropped bool // there were too many to keep
}

func newScan(from source) *scan {
	s := &scan{source: from, state: producerstate.New(kafkaversion.Latest, 0), open: map[int64]txn{}, first: -1}
	s.report = Report{Summary: Summary{Type: "transactions-summary", Partition: from.name(), LargestTimestamp: -1}, scan: s}
	s.state.Partition = s.report.Partition
	return s
}

// all reads the batches of a view that begin before an offset.
func (s *scan) all(v *logdir.View, end int64) {
	file := ""
	for b, err := range v.Batches(logdir.ScanOptions{Logs: s.logs(v), Begin: func(log *logdir.Entry) { file = log.Path }}) {
		switch _, damage := errors.AsType[*recordbatch.CorruptError](err); {
		case damage:
			s.damage(file, err)
		case err != nil:
			s.err = err
			return
		case b.BaseOffset() < end:
			s.batch(file, b)
		}
	}
}

// chunk takes the batches that the check has read.
func (s *scan) chunk(file string, chunk *recordbatch.Chunk, err error) bool {
	if err != nil {
		s.err = fmt.Errorf("%s: %w", file, err)
		return false
	}
	defer chunk.Release()
	for i := range chunk.Items {
		if item := &chunk.Items[i]; item.Err != nil {
			s.damage(file, item.Err)
		} else {
			s.batch(file, &item.Batch)
		}
	}
	return true
}

// damage notes bytes that may have held a marker.
func (s *scan) damage(file string, err error) {
	corrupt, ok := errors.AsType[*recordbatch.CorruptError](err)
	if !ok || !s.preallocated(finding.FromCorrupt(corrupt).Code, file) {
		s.report.Damaged = true
	}
}

const mostRefused = 100

func (s *scan) batch(file string, b *recordbatch.Batch) {
	if s.first < 0 {
		s.first = b.BaseOffset()
	}
	s.end = max(s.end, b.LastOffset()+1)
	s.report.LargestTimestamp = max(s.report.LargestTimestamp, b.MaxTimestamp)
	if b.IsLegacy() || b.ProducerID < 0 {
		return
	}
	t, open := s.open[b.ProducerID]
	if !open && b.IsTransactional() {
		before, _ := s.state.Producer(b.ProducerID)
		t = txn{producer: b.ProducerID, first: b.BaseOffset(), holds: -1, began: began(b), coordinatorEpoch: before.CoordinatorEpoch}
	}
	t.epoch, t.last = b.ProducerEpoch, b.LastOffset()
	switch outcome, thrown := s.state.Append(b); {
	case thrown != nil:
		if s.report.Damaged = true; len(s.report.Refused) < mostRefused {
			s.report.Refused = append(s.report.Refused,
				fmt.Errorf("%s: position %d offset %d: a broker does not replay this batch: %w", file, b.Position, b.BaseOffset(), thrown))
		}
	case outcome.Completed && open:
		t.last, t.aborted = outcome.Txn.LastOffset, outcome.Txn.Aborted
		s.completed(t)
	case !b.IsControl() && (open || outcome.Started):
		t.batches, t.records = t.batches+1, t.records+int64(b.Count)
		if t.holds < 0 && s.believes.Opens(b) {
			t.holds = b.BaseOffset()
		}
		s.open[b.ProducerID] = t
	}
}

// began returns the time of a batch's first record, as far as the header contains
// it.
func began(b *recordbatch.Batch) int64 {
	if b.Attributes.HasDeleteHorizon() || b.TimestampType() == recordbatch.LogAppendTime || b.BaseTimestamp < 0 {
		return b.MaxTimestamp
	}
	return b.BaseTimestamp
}

func (s *scan) completed(t txn) {
	if delete(s.open, t.producer); t.aborted {
		s.report.Aborted++
	} else {
		s.report.Committed++
	}
	if s.onEnded != nil {
		after, _ := s.state.Producer(t.producer)
		t.coordinatorEpoch = after.CoordinatorEpoch
		s.onEnded(t)
	}
}

// keep stores an ended transaction until the end of the log is known, because its age counts from
// there. If there are more than half a million, Report.Ended reads the log again instead.
func (s *scan) keep(t txn) {
	const block, blocks = 1 << 10, 1 << 9
	if n := len(s.kept); n == 0 || len(s.kept[n-1]) == block {
		s.kept = append(s.kept, make([]txn, 0, block))
	}
	last := &s.kept[len(s.kept)-1]
	if *last = append(*last, t); len(s.kept) > blocks {
		s.kept, s.dropped, s.onEnded = nil, true, nil
	}
}

// Ended visits the committed and aborted transactions in the order of their markers,
// if Read was asked for them.
func (r *Report) Ended(ctx context.Context, visit func(*Transaction)) error {
	each := func(t txn) {
		if t.aborted {
			visit(r.transaction(t, Aborted))
		} else {
			visit(r.transaction(t, Committed))
		}
	}
	for _, block := range r.scan.kept {
		for _, t := range block {
			each(t)
		}
	}
	if !r.scan.dropped {
		return nil
	}
	again := newScan(r.scan.source)
	again.onEnded = func(t txn) {
		if each(t); len(again.open) == 0 {
			again.state.ForgetIdle(t.last + 1) // the first scan has all producers
		}
	}
	return again.partition.View(ctx, func(v *logdir.View) error {
		again.all(v, r.scan.end)
		return again.err
	})
}

func (r *Report) transaction(t txn, state State) *Transaction {
	full := &Transaction{
		Type: "transaction", Partition: r.Partition, ProducerID: t.producer, ProducerEpoch: t.epoch, FirstOffset: t.first,
		LastOffset: t.last, State: state, CoordinatorEpoch: t.coordinatorEpoch, Batches: t.batches, Records: t.records,
	}
	if t.began >= 0 {
		full.AgeMs = new(max(0, r.LargestTimestamp-t.began))
	}
	return full
}

// EachProducer visits the state of each producer at the end of the log.
func (r *Report) EachProducer(visit func(*Producer)) {
	for e := range r.scan.state.All() {
		visit(&Producer{
			Type: "producer", Partition: r.Partition, ProducerID: e.ProducerID, ProducerEpoch: e.ProducerEpoch,
			CoordinatorEpoch: e.CoordinatorEpoch, FirstSequence: e.FirstSequence, LastSequence: e.LastSequence,
			LastOffset: e.LastOffset, LastTimestamp: e.LastTimestamp, CurrentTxnFirstOffset: e.CurrentTxnFirstOffset,
		})
	}
}

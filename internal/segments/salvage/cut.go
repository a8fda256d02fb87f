package salvage

import (
	"errors"
	"math"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/align"
)

// This file limits a pass to a cut: the batches that have an offset of Options.Range, and the later ones up to the last
// marker of their transactions. For the range 11-13, with the batches of the producers a and b and their markers A and B:
//
//	offset   10  11  12  13  14  15  16  17
//	batch    a   a   A   b   a   B   a   A
//	cut          ^^^^^^^^^^^^^^^^^^
//
// The transaction that begins at 14 stays open in the cut. It doesn't keep a consumer from any requested record, and
// waiting for it could extend the cut without end, because the transactions of several producers overlap.

// ErrNotInRange means that a log has neither a batch nor damage in the range to cut.
var ErrNotInRange = errors.New("no records in the range of --records")

// errMetadataStart refuses a cut of the metadata log whose records refer to earlier ones, which it would lack.
var errMetadataStart = errors.New("but a metadata log can only be replayed from offset 0. " +
	"Use --records 0-N if the log still has offset 0, and otherwise leave out --records, which also copies the snapshots")

// everything is the range of a salvage that isn't a cut.
var everything = offsets.Span{First: math.MinInt64, Last: math.MaxInt64}

// requested returns the offsets that the user wants.
func (o *Options) requested() offsets.Span {
	switch {
	case o.Range != nil:
		return *o.Range
	case o.from > 0:
		return offsets.Span{First: o.from, Last: everything.Last}
	}
	return everything
}

// rangeStart passes over the batches before a range, which a reader returns because an index only leads near an offset.
// It also keeps the damage between those batches from being reported.
type rangeStart struct {
	first    int64
	reached  bool
	listener align.Listener
	held     []func() // the reports since the last batch that was skipped
}

// Left implements align.Listener.
func (s *rangeStart) Left(replica int, l *intact.Left) {
	s.report(func() { s.listener.Left(replica, l) })
}

// Decided implements align.Listener.
func (s *rangeStart) Decided(d *align.Decision) {
	if int64(d.LastOffset) >= s.first {
		s.listener.Decided(d)
	}
}

func (s *rangeStart) report(tell func()) {
	if s.reached {
		tell()
	} else {
		s.held = append(s.held, tell)
	}
}

// skips reports whether the next batch is before the range. entry is nil at the end of the log.
func (s *rangeStart) skips(entry *intact.Entry) bool {
	if s.reached {
		return false
	}
	if lacksFirst := entry == nil || entry.First > s.first; lacksFirst {
		for _, tell := range s.held {
			tell() // what was left out may have had the first offset
		}
	}
	s.held = nil
	s.reached = entry == nil || entry.Last >= s.first
	return !s.reached
}

// rangeEnd is where a pass stops.
type rangeEnd struct {
	last     int64
	extended bool // last already includes the markers that the range needs
}

// includes reports whether the walk goes as far as an offset. The walk must have visited the batches before it.
func (p *pass) includes(offset int64) (bool, error) {
	if offset > p.stop.last && !p.stop.extended {
		last, err := p.lastNeededMarker()
		if err != nil {
			return false, err
		}
		p.stop = rangeEnd{last: last, extended: true}
	}
	return offset <= p.stop.last, nil
}

// lastNeededMarker reads ahead, and returns the offset of the last marker of the transactions that are open at the end
// of the range. If there is none, as for a transaction that is still open in the source, it returns the end of the range.
func (p *pass) lastNeededMarker() (int64, error) {
	last := p.stop.last
	waiting := map[int64]bool{}
	for _, open := range p.producers.OpenTransactions() {
		waiting[open.ProducerID] = true
	}
	if len(waiting) == 0 {
		return last, nil
	}
	// This pass begins where p began, because a lost marker can only be replaced if the transaction's batches are known.
	ahead := p.again()
	defer ahead.close()
	err := ahead.walk(func(hole) {}, func(entry *intact.Entry) error {
		id := entry.Batch.ProducerID
		if entry.First <= p.stop.last || !waiting[id] {
			return nil
		}
		if producer, _ := ahead.producers.Producer(id); !producer.InTransaction() {
			delete(waiting, id)
			last = entry.Last
		}
		if len(waiting) == 0 {
			return errDecided
		}
		return nil
	})
	if errors.Is(err, errDecided) {
		err = nil
	}
	return last, err
}

// seekOffset returns the offset before which the readers of a job may skip batches.
func (j *Job) seekOffset(o *Options) int64 {
	// If replicas differ, only their whole logs show whether compaction or a loss is the cause.
	if len(j.Replicas) > 1 && j.Policy == evidence.PolicyCompact {
		return 0
	}
	return max(0, o.requested().First)
}

package startup

import (
	"errors"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/broker/producerstate"
)

// Forgotten describes the producers that are in the log but unknown to the broker. If a broker
// finds no producer snapshot after a clean shutdown, it starts without any producers, because it
// doesn't replay the log.
type Forgotten struct {
	// NotReplayed reports that this happened. The other fields are empty if the log has no
	// producers. They are also empty with Options.OnlyOutcome, under which kafsck reads no more of the
	// log than the broker does, and so doesn't see these producers either.
	NotReplayed bool
	// Producers is how many are forgotten. If they send records again, these
	// are appended twice.
	Producers int64
	// Transactions are their open transactions. Their records become visible to
	// read_committed consumers, even if they are aborted later.
	Transactions []statefile.ProducerEntry
}

// Any reports whether any producer is forgotten.
func (f *Forgotten) Any() bool { return f.Producers > 0 }

// findForgotten fills in the forgotten producers. It runs after l, the simulation of a broker that loads one
// partition, has put its outcome into l.prediction. If the partition loads without a replay, findForgotten replays
// the log from its start, as the broker would have after an unclean shutdown. Every producer that it finds is one
// that the broker doesn't know.
func (l *load) findForgotten() error {
	f := &l.prediction.Forgotten
	if !f.NotReplayed || !l.prediction.Loads {
		return nil
	}
	p := &producers{l: l, state: producerstate.New(l.options.Version, l.prediction.LogStart)}
	for _, s := range l.segments {
		err := p.replay(s, max(s.base, l.prediction.LogStart), s.log.size, l.prediction.LogEnd)
		// A KafkaError is an exception that a broker would throw during this replay. The broker doesn't make
		// the replay, so such an error only ends the reading of this segment.
		if err != nil && !errors.As(err, new(*indexfile.KafkaError)) {
			return err
		}
	}
	for e := range p.state.All() {
		f.Producers++
		if e.InTransaction() {
			f.Transactions = append(f.Transactions, e)
		}
	}
	return nil
}

package startup

import (
	"errors"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/broker/producerstate"
	"github.com/kafsck/kafsck/internal/statefile"
)

// Forgotten describes the producers that are in the log but unknown to the broker. If a broker
// finds no producer snapshot after a clean shutdown, it starts without any producers, because it
// doesn't replay the log.
type Forgotten struct {
	// NotReplayed reports that this happened. The other fields are empty if the log has no
	// producers, or if Options.OnlyOutcome has limited the prediction to what a broker reads.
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

// findForgotten replays the log, as the broker would have after an unclean shutdown.
func (l *load) findForgotten() error {
	f := &l.prediction.Forgotten
	if !f.NotReplayed || !l.prediction.Loads {
		return nil
	}
	p := &producers{l: l, state: producerstate.New(l.options.Version, l.prediction.LogStart)}
	for _, s := range l.segments {
		err := p.replay(s, max(s.base, l.prediction.LogStart), s.log.size, l.prediction.LogEnd)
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

package startup

import (
	"errors"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/broker/producerstate"
	"github.com/kafsck/kafsck/internal/statefile"
)

// Forgotten describes the producers that are in the log but unknown to the
// broker. If a broker finds no producer snapshot after a clean stop, it starts
// without any producers: it doesn't replay the log.
type Forgotten struct {
	// NotReplayed reports that this happened. The other fields are empty in a
	// brief plan, and if the log has no producers.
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

// findForgotten replays the log, as the broker would have after an unclean
// stop.
func (l *load) findForgotten() error {
	f := &l.plan.Forgotten
	if !f.NotReplayed || !l.plan.Loads {
		return nil
	}
	p := &producers{l: l, state: producerstate.New(l.options.Version, l.plan.LogStart)}
	for _, s := range l.segments {
		err := p.replay(s, max(s.base, l.plan.LogStart), s.log.size, l.plan.LogEnd)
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

package transactions

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/kafsck/kafsck/internal/advice/shell"
	"github.com/kafsck/kafsck/internal/broker/startup"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/statefile"
)

// openTransactions returns the open transactions by first offset, and sets the
// offsets of the summary. It uses the state of the broker after a start. Without a
// start, or if the log doesn't load, it uses the log.
func (s *scan) openTransactions() ([]*running, error) {
	open := slices.Collect(maps.Values(s.open))
	s.summary.LogEndOffset, s.summary.LastStableOffset = s.end, s.end
	plan := s.log.Start
	if plan == nil || !plan.Loads {
		for _, t := range open {
			s.summary.LastStableOffset = min(s.summary.LastStableOffset, t.FirstOffset)
		}
		return byOffset(open), nil
	}
	s.summary.LogEndOffset, s.summary.LastStableOffset = plan.LogEnd, plan.LastStable
	open = open[:0]
	for _, e := range plan.Producers.Snapshot() {
		if !e.InTransaction() {
			continue
		}
		t := s.open[e.ProducerID]
		delete(s.open, e.ProducerID)
		if t == nil || t.FirstOffset != e.CurrentTxnFirstOffset {
			if s.first >= 0 && e.CurrentTxnFirstOffset >= s.first && !s.summary.Damaged {
				if err := s.ghost(plan, &e); err != nil {
					return nil, err
				}
				continue
			}
			if t == nil {
				t = &running{began: -1, Transaction: Transaction{
					Type: "transaction", Partition: s.log.Name, ProducerID: e.ProducerID, ProducerEpoch: e.ProducerEpoch,
					LastOffset: e.LastOffset, State: Open, CoordinatorEpoch: e.CoordinatorEpoch,
				}}
			}
			t.FirstOffset, t.FromSnapshot = e.CurrentTxnFirstOffset, new(s.snapshot(plan))
		}
		open = append(open, t)
	}
	if plan.Forgotten.NotReplayed {
		s.summary.Forgotten = int64(len(s.open))
	}
	return byOffset(open), nil
}

func byOffset(open []*running) []*running {
	slices.SortFunc(open, func(a, b *running) int {
		return cmp.Or(cmp.Compare(a.FirstOffset, b.FirstOffset), cmp.Compare(a.ProducerID, b.ProducerID))
	})
	return open
}

// snapshot returns the path of the snapshot that the broker loads first.
func (s *scan) snapshot(plan *startup.Plan) string {
	for _, e := range slices.Backward(s.log.Snapshots) {
		if e.File.BaseOffset <= plan.LogEnd {
			return e.Path
		}
	}
	return ""
}

// ghost reports a transaction that is open for the broker but contradicted by the
// log.
func (s *scan) ghost(plan *startup.Plan, e *statefile.ProducerEntry) error {
	s.summary.Ghosts++
	if s.summary.BlockedBy == nil && e.CurrentTxnFirstOffset == plan.LastStable {
		s.summary.BlockedBy = &e.ProducerID
	}
	if s.options.Ghost == nil {
		return nil
	}
	return s.options.Ghost(&Ghost{
		Type: "ghost", Partition: s.log.Name, File: s.snapshot(plan),
		ProducerID: e.ProducerID, ProducerEpoch: e.ProducerEpoch, FirstOffset: e.CurrentTxnFirstOffset,
		Message: fmt.Sprintf("open since offset %d, but the log has no transaction of this producer that begins there and is open", e.CurrentTxnFirstOffset),
	})
}

// abortCommand returns the command that ends a transaction in a running cluster:
// the tool finds the producer and its epochs by the first offset that the broker
// knows. It returns nil if the directory's name has no topic.
func (s *scan) abortCommand(first int64) *string {
	if logdir.CheckTopic(s.log.Topic) != nil {
		return nil
	}
	return new(fmt.Sprintf("kafka-transactions.sh --bootstrap-server HOST:PORT abort %s --partition %d --start-offset %d",
		shell.Flag("--topic", s.log.Topic), s.log.Partition, first))
}

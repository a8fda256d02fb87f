package txnstate

import (
	"context"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/topics"
	"github.com/kafsck/kafsck/internal/topics/topiclog"
)

// Ending returns how a producer's transaction of one epoch ended, if the coordinators'
// logs still show it. That takes transaction version 2, where each transaction has its own
// epoch and ends with the next one (KIP-890). What can't be read proves nothing.
func Ending(ctx context.Context, targets []*logdir.Target, producer int64, epoch int16) (committed, known bool) {
	logs, _ := topiclog.Logs(ctx, targets, topics.TransactionState)
	begun := false
	_, _ = topiclog.Replay(ctx, logs, topiclog.All, topiclog.Visitor{Record: func(r *topiclog.Record) {
		if known || r.Err != nil || r.Value == nil || r.Value.Get("producerId").Int != producer {
			return
		}
		switch s := stateOf(r); s.State {
		case "Ongoing":
			begun = s.ProducerEpoch == epoch && s.ClientVersion >= 2
		case "CompleteCommit", "CompleteAbort":
			committed, known = s.State == "CompleteCommit", begun && s.ProducerEpoch == epoch+1
		}
	}})
	return committed && known, known
}

package rebuild

import (
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/broker/logsegment"
	"github.com/kafsck/kafsck/internal/kafka/broker/producerstate"
)

// A replay of all logs begins with the transactions of the first snapshot. Such a transaction has vanished if compaction has
// since removed its records and its marker. The replay then never sees it end, so a new snapshot would block read_committed
// consumers. Only the later snapshots show that it has ended.

// vanishedTransactions returns the producers whose transaction in the replayed state at an offset has vanished.
func (t *txnTracker) vanishedTransactions(replayed *producerstate.State, offset int64) (producers []int64) {
	firstBase := t.partition.FirstBase()
	for _, e := range replayed.OpenTransactions() {
		if e.CurrentTxnFirstOffset >= firstBase {
			continue
		}
		_, previous := t.newestIntactSnapshot(offset - 1)
		isSameTransaction := func(listed statefile.ProducerEntry) bool {
			return listed.ProducerID == e.ProducerID && listed.CurrentTxnFirstOffset == e.CurrentTxnFirstOffset
		}
		if previous != nil && !slices.ContainsFunc(previous.Entries, isSameTransaction) {
			producers = append(producers, e.ProducerID)
		}
	}
	return producers
}

// withoutVanished returns the replayed state at an offset, in which some producers have the transactions that a broker would
// find with a replay from the previous snapshot.
func (t *txnTracker) withoutVanished(replayed *producerstate.State, offset int64, producers []int64) (*producerstate.State, error) {
	earlier := t.usable().WithoutSnapshots(func(e logdir.Entry) bool { return e.ParsedName.BaseOffset >= offset })
	before, err := logsegment.StateBefore(earlier, offset, t.logStart, t.options.Version)
	if err != nil {
		return nil, err
	}
	if before.Thrown != nil {
		return nil, before.Thrown
	}
	var corrections []interruption
	for _, producer := range producers {
		correction := interruption{producer: producer, firstOffset: -1}
		if e, isKnown := before.State.Producer(producer); isKnown {
			correction.firstOffset = e.CurrentTxnFirstOffset
		}
		corrections = append(corrections, correction)
	}
	return t.corrected(replayed, corrections), nil
}

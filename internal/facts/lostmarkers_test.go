package facts_test

import (
	"encoding/binary"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/topics"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// storedAs returns a TransactionLogValue of Kafka 3 for a transaction of epoch 5 in some partitions of t.
func storedAs(state string, began uint64, partitions ...uint32) batchtest.Record {
	value := binary.BigEndian.AppendUint64([]byte{0, 0}, producerID)
	value = binary.BigEndian.AppendUint16(value, 5)
	value = binary.BigEndian.AppendUint32(value, 60_000) // the timeout
	value = append(value, byte(slices.Index(topics.TransactionStates[:], state)))
	value = append(binary.BigEndian.AppendUint32(value, 1), "\x00\x01t"...)
	value = binary.BigEndian.AppendUint32(value, uint32(len(partitions)))
	for _, partition := range partitions {
		value = binary.BigEndian.AppendUint32(value, partition)
	}
	value = binary.BigEndian.AppendUint64(value, began+1)
	value = binary.BigEndian.AppendUint64(value, began)
	return batchtest.KV("\x00\x00\x00\x02tx", string(value))
}

// endedWith returns the last two records of a transaction whose outcome is "Commit" or "Abort".
func endedWith(outcome string, began uint64, partition uint32) []batchtest.Record {
	return []batchtest.Record{storedAs("Prepare"+outcome, began, partition), storedAs("Complete"+outcome, began)}
}

// lostMarkerOf returns the outcome of the marker that t-0 has lost, or "" if the report has no loss there.
func lostMarkerOf(report *facts.Report) string {
	for _, p := range report.Problems {
		switch {
		case p.Partition != "t-0" || !p.Lost || p.Replica.LostMarkers == nil:
		case p.Replica.LostMarkers[0].Committed:
			return "commit"
		default:
			return "abort"
		}
	}
	return ""
}

func TestACompletedTransactionWithoutAMarkerProvesALostEnd(t *testing.T) {
	const previousMarker, began = writtenAt - 100, writtenAt - 50
	open := slices.Concat(
		inTransaction(0, producerID),
		batchtest.Marker(1, previousMarker, producerID, 5, true, 0).Encode(),
		inTransaction(2, producerID),
	)
	torn := inTransaction(0, producerID)[:30]
	anHourLater := batchtest.NewBatch(3, writtenAt+3_600_000, batchtest.KV("k", "v")).Encode()
	commit := endedWith("Commit", began, 0)

	type change = func(*producerScene)
	logs := func(all ...[]byte) change { return func(s *producerScene) { s.logs = all } }
	states := func(all ...[]batchtest.Record) change {
		return func(s *producerScene) { s.laterStates = slices.Concat(all...) }
	}
	for name, c := range map[string]struct {
		change change
		want   string
	}{
		"the marker is torn":                         {change: logs(slices.Concat(open, torn)), want: "commit"},
		"only another log is torn":                   {change: logs(open, torn), want: "commit"},
		"it is the producer's first transaction":     {change: logs(inTransaction(0, producerID), torn), want: "commit"},
		"it may be a copy of a running broker":       {change: logs(open)},
		"it may be a copy of a preallocated log":     {change: logs(slices.Concat(open, make([]byte, 4096)))},
		"the log went on":                            {change: logs(slices.Concat(open, anHourLater, torn))},
		"a later transaction had another outcome":    {change: states(endedWith("Abort", began-10, 0), commit), want: "abort"},
		"the next transaction has begun":             {change: states(commit, []batchtest.Record{storedAs("Ongoing", began+10, 0)}), want: "commit"},
		"only the previous transaction is complete":  {change: states(endedWith("Commit", previousMarker-10, 0))},
		"the coordinator will still send the marker": {change: states(commit[:1])},
		"the commit was in another partition":        {change: states(endedWith("Commit", began, 1))},
		"all replicas lack the marker":               {change: func(s *producerScene) { s.brokers = 2 }, want: "commit"},
		"a replica isn't given":                      {change: func(s *producerScene) { s.brokers, s.onlyFirst = 2, true }},
		"the files are in an archive":                {change: func(s *producerScene) { s.archived = true }},
		"the broker is running":                      {change: func(s *producerScene) { s.running = true }},
		"the broker was shut down cleanly":           {change: func(s *producerScene) { s.crashed = false }},
	} {
		t.Run(name, func(t *testing.T) {
			s := producerScene{crashed: true, logs: [][]byte{open, torn}, laterStates: commit}
			c.change(&s)
			for _, depth := range []facts.Depth{facts.Quick, facts.Full} {
				if got := lostMarkerOf(s.read(t, depth)); got != c.want {
					t.Errorf("depth %v: the lost marker is %q, want %q", depth, got, c.want)
				}
			}
		})
	}
}

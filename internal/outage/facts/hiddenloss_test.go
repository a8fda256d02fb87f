package facts_test

import (
	"encoding/binary"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/outage/facts"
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
func lostMarkerOf(t *testing.T, report *facts.Report) string {
	for _, p := range report.Problems {
		if p.Partition != "t-0" || !p.Lost || !p.Replica.HasProvedLostEnd() {
			continue
		}
		return outcomeIn(t, report, p.Replica)
	}
	return ""
}

// outcomeIn says what the other logs show about a replica's first open transaction.
func outcomeIn(t *testing.T, report *facts.Report, r *facts.Replica) string {
	switch open := report.Unfinished(t.Context(), r); {
	case len(open) == 0:
		return "none"
	case open[0].Witness != nil:
		return "witness"
	case !open[0].IsDecided():
		return "unknown"
	case open[0].Completion.Committed:
		return "commit"
	}
	return "abort"
}

// replicaOf returns the first broker's replica of a partition.
func replicaOf(report *facts.Report, name string) *facts.Replica {
	replicas := report.Dirs[0].Replicas
	return replicas[slices.IndexFunc(replicas, func(r *facts.Replica) bool { return r.Name.String() == name })]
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
	withinTolerance := batchtest.NewBatch(3, writtenAt+5000, batchtest.KV("k", "v")).Encode()
	ofNextLeader := batchtest.NewBatch(3, writtenAt, batchtest.KV("k", "v")).WithEpoch(1).Encode()
	spansLeaders := batchtest.NewBatch(3, writtenAt, batchtest.KV("k", "v")).WithEpoch(1).
		WithProducer(producerID, 5, 1).WithAttributes(batchtest.AttrTransactional).Encode()
	fromMarker := open[len(inTransaction(0, producerID)):]
	damaged := inTransaction(3, producerID)
	damaged[len(damaged)-2] ^= 1
	ongoingInCluster := func(s *producerScene) {
		s.brokers = 2
		s.laterStates = slices.Concat(commit, []batchtest.Record{storedAs("Ongoing", began+10, 0)})
	}

	type change = func(*producerScene)
	logs := func(all ...[]byte) change { return func(s *producerScene) { s.logs = all } }
	states := func(all ...[]batchtest.Record) change {
		return func(s *producerScene) { s.laterStates = slices.Concat(all...) }
	}
	for name, c := range map[string]struct {
		change change
		want   string
	}{
		"the marker is torn":                           {change: logs(slices.Concat(open, torn)), want: "commit"},
		"only another log is torn":                     {change: logs(open, torn), want: "commit"},
		"it is the producer's first transaction":       {change: logs(inTransaction(0, producerID), torn), want: "commit"},
		"it may be a copy of a running broker":         {change: logs(open)},
		"it may be a copy of preallocated logs":        {change: logs(slices.Concat(open, make([]byte, 100_000-len(open))), make([]byte, 100_000))},
		"the zeros may not be preallocated":            {change: logs(slices.Concat(open, make([]byte, 8192-len(open)))), want: "commit"},
		"the log went on":                              {change: logs(slices.Concat(open, anHourLater, torn))},
		"a producer's clock is a little ahead":         {change: logs(slices.Concat(open, withinTolerance), torn), want: "commit"},
		"the log went on under another leader":         {change: logs(slices.Concat(open, ofNextLeader), torn)},
		"the transaction went on under another leader": {change: logs(slices.Concat(open, spansLeaders), torn)},
		"the log begins with the previous marker":      {change: logs(fromMarker, torn), want: "commit"},
		"damage may hide the marker":                   {change: logs(slices.Concat(open, damaged, inTransaction(4, producerID)), torn)},
		"the previous marker may have been deleted":    {change: logs(slices.Concat(inTransaction(2, producerID), inTransaction(3, producerID)), torn)},
		"the brokers' clocks may differ":               {change: ongoingInCluster},
		"a later transaction had another outcome":      {change: states(endedWith("Abort", began-10, 0), commit), want: "abort"},
		"the next transaction has begun":               {change: states(commit, []batchtest.Record{storedAs("Ongoing", began+10, 0)}), want: "commit"},
		"only the previous transaction is complete":    {change: states(endedWith("Commit", previousMarker-10, 0))},
		"the coordinator will still send the marker":   {change: states(commit[:1])},
		"the commit was in another partition":          {change: states(endedWith("Commit", began, 1))},
		"all replicas lack the marker":                 {change: func(s *producerScene) { s.brokers = 2 }, want: "commit"},
		"a replica isn't given":                        {change: func(s *producerScene) { s.brokers, s.onlyFirst = 2, true }},
		"the files are in an archive":                  {change: func(s *producerScene) { s.archived = true }, want: "commit"},
		"the broker is running":                        {change: func(s *producerScene) { s.running = true }},
		"the broker was shut down cleanly":             {change: func(s *producerScene) { s.crashed = false }},
	} {
		t.Run(name, func(t *testing.T) {
			s := producerScene{crashed: true, logs: [][]byte{open, torn}, laterStates: commit}
			c.change(&s)
			for _, depth := range []facts.Depth{facts.Quick, facts.Full} {
				report := s.read(t, depth)
				if got := lostMarkerOf(t, report); got != c.want {
					t.Errorf("depth %v: the lost marker is %q, want %q", depth, got, c.want)
				}
				if lostPower := report.Dirs[0].PowerCut == facts.LostPower; lostPower != (c.want != "") {
					t.Errorf("depth %v: the log dir has lost power: %t", depth, lostPower)
				}
			}
		})
	}
}

func TestAPreparedOutcomeIsKnownWithoutALoss(t *testing.T) {
	open := inTransaction(0, producerID)
	for prepared, want := range map[string]string{"Commit": "commit", "Abort": "abort"} {
		s := producerScene{crashed: true, logs: [][]byte{slices.Concat(open, open[:30])}, laterStates: endedWith(prepared, writtenAt, 0)[:1]}
		report := s.read(t, facts.Quick)
		r := replicaOf(report, "t-0")
		if got := outcomeIn(t, report, r); got != want || r.RoomForMarkers != nil {
			t.Errorf("a prepared %s: the outcome is %s, and a repair would give up %s", want, got, r.RoomForMarkers)
		}
	}
}

func TestALostMarkerIsNoSecondLossIfACheckpointProvesOne(t *testing.T) {
	s := producerScene{crashed: true, lostEnd: true, logs: [][]byte{inTransaction(0, producerID)}, laterStates: endedWith("Commit", writtenAt, 0)}
	report := s.read(t, facts.Quick)
	if got := lostMarkerOf(t, report); got != "commit" {
		t.Errorf("the lost marker is %q", got)
	}
	for _, r := range report.Dirs[0].Replicas {
		if r.LostEnd && len(r.State.Missing) != 1 {
			t.Errorf("the losses are %+v", r.State.Missing)
		}
	}
}

func TestAMarkerThatAnotherReplicaHasIsNotLost(t *testing.T) {
	open := inTransaction(0, producerID)
	marker := batchtest.Marker(1, writtenAt, producerID, 5, true, 0).Encode()
	s := producerScene{logs: [][]byte{slices.Concat(open, marker[:30])}, laterStates: endedWith("Commit", writtenAt, 0)}
	paths := writeCluster(t, 2, false, s.partitions()...)
	writeFile(t, filepath.Join(paths[1], "t-0", batchtest.FileName(0, ".log")), string(slices.Concat(open, marker)))
	for _, r := range readReport(t, facts.Quick, paths...).Dirs[0].Replicas {
		if r.HasProvedLostEnd() {
			t.Errorf("%s has lost %+v", r.Name, r.State.Missing)
		}
	}
}

func TestAnIndexedAbortPastTheEndProvesALostEnd(t *testing.T) {
	open := inTransaction(0, producerID)
	aborted := slices.Concat(open, batchtest.Marker(1, writtenAt, producerID, 5, false, 0).Encode())
	abort := func(producer, first, marker int64) []byte {
		return batchtest.AppendTxnIndex(nil, batchtest.AbortedTxn{ProducerID: producer, FirstOffset: first, LastOffset: marker, LastStableOffset: marker + 1})
	}
	crashed := func(log []byte) producerScene { return producerScene{crashed: true, logs: [][]byte{log}} }
	for name, c := range map[string]struct {
		scene producerScene
		index []byte
		want  bool
	}{
		"the log has its marker":           {crashed(aborted), abort(producerID, 0, 1), false},
		"its marker is lost":               {crashed(open), abort(producerID, 0, 1), true},
		"the whole transaction is lost":    {crashed(aborted), slices.Concat(abort(producerID, 0, 1), abort(producerID, 4, 6)), true},
		"a bit of its offset has flipped":  {crashed(aborted), abort(producerID, 0, 65), false},
		"the log lacks its first records":  {crashed(open), abort(producerID+1, 0, 1), false},
		"the entries are out of order":     {crashed(open), slices.Concat(abort(producerID, 4, 6), abort(producerID, 2, 3)), false},
		"the transaction has no offsets":   {crashed(aborted), abort(producerID, 4, 4), false},
		"two entries have one marker":      {crashed(aborted), slices.Concat(abort(producerID, 4, 6), abort(producerID, 5, 6)), false},
		"an offset after it is stable":     {crashed(open), batchtest.AppendTxnIndex(nil, batchtest.AbortedTxn{ProducerID: producerID, LastOffset: 1, LastStableOffset: 3}), false},
		"the leader may have the marker":   {producerScene{crashed: true, logs: [][]byte{open}, brokers: 2, onlyFirst: true}, abort(producerID, 0, 1), false},
		"the broker was shut down cleanly": {producerScene{logs: [][]byte{open}}, abort(producerID, 0, 1), false},
	} {
		dir := c.scene.write(t)[0]
		writeFile(t, filepath.Join(dir, "t-0", batchtest.FileName(0, ".txnindex")), string(c.index))
		for _, depth := range []facts.Depth{facts.Quick, facts.Full} {
			if got := replicaOf(readReport(t, depth, dir), "t-0").HasProvedLostEnd(); got != c.want {
				t.Errorf("%s, at depth %v: the end is lost: %t", name, depth, got)
			}
		}
	}
}

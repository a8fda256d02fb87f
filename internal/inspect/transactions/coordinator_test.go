package transactions

import (
	"encoding/binary"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// The broker was stopped while a producer was in a transaction.
func TestATransactionThatCanCommitIsNotAborted(t *testing.T) {
	dir := filepath.Join(fixture.State(t, "usage", "a/before"), "a/before/d1/open-0")
	for r, err := range Read(t.Context(), storetest.Open(t, dir), false) {
		if err != nil || r.Open != 1 || r.OpenList[0].Coordinator == nil {
			t.Fatalf("%+v, %v", r, err)
		}
		open := r.OpenList[0]
		step := r.NextStep(false)
		if open.Abort != nil || len(step.Commands)+len(step.Later) > 0 || !strings.Contains(step.Instruction, open.Coordinator.TransactionalID) {
			t.Errorf("%+v: %+v", open, step)
		}
		if younger := (Urgency{began: open.Began + 1}); !younger.Exceeds(r.Urgency()) {
			t.Error("it hides a transaction that may hang")
		}
	}
}

// coordinatorState returns a TransactionLogValue of producer 1 with transaction version 2, and without partitions.
func coordinatorState(state string, epoch uint16) batchtest.Record {
	value := binary.BigEndian.AppendUint64([]byte{0, 1}, 1)
	value = binary.BigEndian.AppendUint16(value, epoch)
	value = binary.BigEndian.AppendUint32(value, 60_000) // the timeout
	value = append(value, byte(slices.Index(topics.TransactionStates[:], state)))
	value = append(value, make([]byte, 17)...) // the partitions and two times
	value = append(value, 1, 2, 2, 0, 2)       // the tagged field with the transaction version
	return batchtest.KV("\x00\x00\x00\x03job", string(value))
}

// Programs run the abort command of the JSON output without reading the advice.
func TestATransactionThatLostItsCommitMarkerHasNoAbortCommand(t *testing.T) {
	for outcome, want := range map[string]bool{"CompleteCommit": false, "CompleteAbort": true} {
		states := batchtest.NewBatch(0, 1, coordinatorState("Ongoing", 3), coordinatorState(outcome, 4))
		dir := batchtest.LogDir{NodeID: 1, ClusterID: "MkU3OEVBNTcwNTJENDM2Qk", Clean: true, Partitions: []*batchtest.Partition{
			{Topic: "pay", Segments: []*batchtest.Segment{batchtest.NewSegment(0, data(0, 1, 1))}},
			{Topic: "__transaction_state", Segments: []*batchtest.Segment{batchtest.NewSegment(0, states)}},
		}}
		root := t.TempDir()
		if err := dir.Write(root); err != nil {
			t.Fatal(err)
		}
		open := scanDir(t, filepath.Join(root, "pay-0")).transactions[0]
		if open.Decided == nil || (open.Abort != nil) != want {
			t.Errorf("%s: %+v", outcome, open)
		}
		if want && *open.Abort != "kafka-transactions.sh --bootstrap-server HOST:PORT abort --topic pay --partition 0 --start-offset 0" {
			t.Error(*open.Abort)
		}
	}
}

// No metadata log lists the replicas, as with ZooKeeper, and several transactions share an epoch.
func TestACommitOfTheOlderProtocolHasNoAbortCommand(t *testing.T) {
	prepared := preparedCommit("pay")
	binary.BigEndian.PutUint16(prepared.Value[10:], 3)                     // the epoch
	binary.BigEndian.PutUint64(prepared.Value[len(prepared.Value)-21:], 5) // the time of the update
	prepared.Value[len(prepared.Value)-1] = 0                              // the transaction version
	binary.BigEndian.PutUint64(prepared.Value[len(prepared.Value)-13:], 4) // the time of the start
	states := batchtest.NewBatch(0, 5, prepared, coordinatorState("CompleteCommit", 3))
	for how, isProven := range map[string]bool{
		"stopped": true, "beside a single file": true, "running": false, "as a single file": false,
		"after a marker that another broker may have dated": false,
	} {
		batches := []batchtest.Entry{data(0, 1, 1)}
		if strings.HasPrefix(how, "after a marker") {
			next := data(2, 3, 1)
			next.BaseSequence = 1
			batches = append(batches, batchtest.Marker(1, 2, 1, 3, true, 0), next)
		}
		dir := batchtest.LogDir{NodeID: 1, ClusterID: "MkU3OEVBNTcwNTJENDM2Qk", DirectoryID: [16]byte{9}, Partitions: []*batchtest.Partition{
			{Topic: "pay", Segments: []*batchtest.Segment{batchtest.NewSegment(0, batches...)}},
			{Topic: "__transaction_state", Segments: []*batchtest.Segment{batchtest.NewSegment(0, states)}},
		}}
		root := t.TempDir()
		if err := dir.Write(root); err != nil {
			t.Fatal(err)
		}
		paths := []string{filepath.Join(root, "pay-0")}
		switch how {
		case "running":
			locktest.Hold(t, root)
		case "as a single file":
			paths[0] = filepath.Join(paths[0], batchtest.FileName(0, ".log"))
		case "beside a single file":
			paths = append(paths, filepath.Join(partition(t, 0, nil), batchtest.FileName(0, ".log")))
		}
		var open []*Transaction
		for r, err := range Read(t.Context(), storetest.Open(t, paths...), false) {
			if err != nil {
				t.Fatal(err)
			}
			open = append(open, r.OpenList...)
		}
		if got := open[0]; got.Abort != nil || got.wasCommitted() != isProven || (got.Suggested != nil) != (len(batches) > 1) {
			t.Errorf("%s: %+v", how, got)
		}
	}
}

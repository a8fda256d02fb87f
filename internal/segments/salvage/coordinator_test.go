package salvage

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// The values of transactionStatus in __transaction_state.
const (
	statusOngoing        = 1
	statusCompleteCommit = 4
	statusCompleteAbort  = 5
)

// coordinatorRecord encodes a TransactionLogValue of a client with transaction version 2.
func coordinatorRecord(producer int64, epoch int16, status byte) batchtest.Record {
	value := binary.BigEndian.AppendUint64([]byte{0, 1}, uint64(producer))
	value = binary.BigEndian.AppendUint16(value, uint16(epoch))
	timeout, noPartitions, timestamps, versionTag := make([]byte, 4), []byte{0}, make([]byte, 16), []byte{1, 2, 2, 0, 2}
	return batchtest.Record{
		Key:   []byte{0, 0, 0, 1, 'a' + byte(producer)},
		Value: slices.Concat(value, timeout, []byte{status}, noPartitions, timestamps, versionTag),
	}
}

// history is a partition in which some batches are zeroed, together with its coordinator's intact log.
type history struct {
	log, coordinator *batchtest.Segment
	committed        string // the surviving committed records, in the format of consumed
}

// randomHistory interleaves the transactions of three producers. All of them end.
func randomHistory(seed uint64) history {
	r := rand.New(rand.NewPCG(seed, 2))
	h := history{log: batchtest.NewSegment(0), coordinator: batchtest.NewSegment(0)}
	var producers [3]struct {
		epoch    int16
		sequence int32
		commits  bool
	}
	var offset int64
	var committed []string
	store := func(id int64, status byte) {
		h.coordinator.Add(batchtest.NewBatch(int64(len(h.coordinator.Layout.Batches)), 1000, coordinatorRecord(id, producers[id].epoch, status)))
	}
	write := func(b batchtest.Batch, visible, mayBeLost bool) {
		at := len(h.log.Data)
		h.log.Add(b)
		if mayBeLost && r.IntN(4) == 0 {
			clear(h.log.Data[at:])
		} else if visible {
			committed = append(committed, fmt.Sprintf("%d:k=v", offset))
		}
		offset++
	}
	data := func() batchtest.Batch { return batchtest.NewBatch(offset, 1000+offset, batchtest.KV("k", "v")) }
	const steps = 30
	for step := range int64(steps + len(producers)) {
		id, ends := r.Int64N(3), r.IntN(2) == 0
		if step >= steps {
			id, ends = step-steps, true
		}
		p := &producers[id]
		if p.sequence == 0 {
			p.commits = r.IntN(2) == 0
			store(id, statusOngoing)
		}
		if p.sequence == 0 || !ends {
			write(data().WithProducer(id, p.epoch, p.sequence).WithAttributes(batchtest.AttrTransactional), p.commits, true)
			p.sequence++
		}
		if ends {
			p.epoch++
			p.sequence = 0
			write(batchtest.Marker(offset, 1000+offset, id, p.epoch, p.commits, 0), false, true)
			store(id, map[bool]byte{true: statusCompleteCommit, false: statusCompleteAbort}[p.commits])
		}
	}
	write(data(), true, false)
	h.committed = strings.Join(committed, " ")
	return h
}

// logDirWith writes a log dir that has only the .log files of the given topics, and returns the path of t-0.
func logDirWith(t *testing.T, cluster string, logs map[string]*batchtest.Segment) string {
	t.Helper()
	dir := t.TempDir()
	files := map[string][]byte{"meta.properties": []byte("version=1\nnode.id=1\ncluster.id=" + cluster + "\n")}
	for topic, log := range logs {
		files[filepath.Join(topic+"-0", batchtest.FileName(0, ".log"))] = log.Data
	}
	for name, data := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, data, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return filepath.Join(dir, "t-0")
}

func TestTheCoordinatorsLogDecidesLostMarkers(t *testing.T) {
	for seed := range fixture.Seeds(t, 100) {
		h := randomHistory(seed)
		path := logDirWith(t, "one", map[string]*batchtest.Segment{"t": h.log, "__transaction_state": h.coordinator})
		for _, undecided := range []Outcome{Abort, Commit} {
			r := salvage(t, call{Paths: []string{path}, Request: Request{Options: Options{Undecided: undecided}}})
			if got := consumed(t, r.dir); got != h.committed || r.summaries[0].Undecided != 0 {
				t.Fatalf("seed %d, --undecided %s: %d records are undecided\n got %s\nwant %s", seed, undecided, r.summaries[0].Undecided, got, h.committed)
			}
		}
		if got := consumed(t, path); got != h.committed {
			t.Fatalf("seed %d, --records --committed:\n got %s\nwant %s", seed, got, h.committed)
		}
	}
}

func TestOnlyCoordinatorsOfTheSameClusterCount(t *testing.T) {
	h := randomHistory(1)
	path := logDirWith(t, "one", map[string]*batchtest.Segment{"t": h.log})
	for cluster, counts := range map[string]bool{"one": true, "other": false} {
		from := logDirWith(t, cluster, map[string]*batchtest.Segment{"t": h.log, "__transaction_state": h.coordinator})
		r := salvage(t, call{Paths: []string{path}, From: []string{from}})
		if assumed := r.summaries[0].Assumed; (assumed == 0) != counts {
			t.Errorf("with --from in cluster %s, the outcome of %d records is assumed", cluster, assumed)
		}
	}
}

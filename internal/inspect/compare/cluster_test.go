package compare

import (
	"encoding/binary"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/diagnosis/replicas/digest"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
	"github.com/kafsck/kafsck/recordbatch"
)

// The size of the simulated cluster. Use 30 and 4000 for a large one:
//
//	go test ./internal/inspect/compare -run SimulatedCluster -brokers 30 -partitions 4000 -digests DIR
var (
	brokers    = flag.Int("brokers", 5, "brokers of the simulated cluster")
	partitions = flag.Int("partitions", 300, "partitions on each of them")
	digestsTo  = flag.String("digests", "", "write the digests there, and keep them")
)

// The planted faults, each in one replica.
const (
	noFault = iota
	changedBatch
	missingBatch
	missingSegment
	damagedBatch
	missingPartition
	divergedHistory
	changedAboveCleaned
	faultKinds
)

var verdicts = [faultKinds]Agreement{Equal, Differs, Lacks, Lacks, Lacks, Lacks, Diverged, Differs}

// planted is a fault that a comparison must find.
type planted struct {
	verdict     Agreement
	odd         string
	first, last int64 // offsets of the batches; the answer may include the rest of their cells
}

// simulated returns the digests of the three replicas of a partition. The replicas
// lag, and were trimmed and cleaned at different times.
func simulated(r *rand.Rand, name digest.Name, fault int) (replicas [3]*digest.Partition, odd int, at digest.Range) {
	n := 60 + r.IntN(200)
	compacted := fault == changedAboveCleaned || fault == noFault && r.IntN(5) == 0
	batches := make([]recordbatch.Batch, n)
	offset, epoch := r.Int64N(1<<40), int32(r.IntN(9))
	epochs := leaderepoch.History{{Epoch: epoch, StartOffset: offset}}
	for i := range batches {
		if r.IntN(60) == 0 {
			epoch += 1 + r.Int32N(3)
			epochs = append(epochs, statefile.EpochEntry{Epoch: epoch, StartOffset: offset})
		}
		span := r.Int32N(500)
		batches[i] = recordbatch.Batch{Magic: 2, Offset: offset, LastOffsetDelta: span, Size: 61 + r.Int64N(1<<20), CRC: r.Uint32(), PartitionLeaderEpoch: epoch}
		offset += int64(span) + 1
	}
	odd = r.IntN(3)
	hit := n/2 + r.IntN(n/8)
	at = digest.Range{First: batches[hit].Offset, Last: batches[hit].LastOffset()}
	for i := range replicas {
		from, to, cleaned := r.IntN(n/8), n-r.IntN(n/8), 0
		if compacted {
			cleaned, from = r.IntN(n/3), 0
		}
		p := &digest.Partition{Name: name, HighWatermark: -1, Epochs: epochs, ReadAt: time.Now().UnixMilli(), CleanedTo: 0}
		p.Start, p.End = batches[from].Offset, batches[to-1].LastOffset()+1
		if cleaned > 0 {
			p.CleanedTo = batches[cleaned].Offset
		}
		for k := from; k < to; k++ {
			b := batches[k]
			if k < cleaned && r.IntN(2) == 0 {
				continue
			}
			if i == odd {
				switch {
				case (fault == changedBatch || fault == changedAboveCleaned) && k == hit:
					b.CRC++
				case (fault == missingBatch || fault == damagedBatch) && k == hit:
					if fault == damagedBatch {
						p.Damaged = []digest.Range{at}
					}
					continue
				case fault == missingSegment && k >= hit && k < hit+n/4:
					at.Last = max(at.Last, b.LastOffset())
					continue
				case fault == divergedHistory && k >= hit:
					b.PartitionLeaderEpoch, b.CRC = epoch+1, b.CRC+1
				}
			}
			p.Cells.AddBatch(&b, 1<<20)
		}
		if fault == divergedHistory {
			// The odd one continues alone as leader; later the others elect one.
			at.Last = batches[n-1].LastOffset()
			own := epoch + 2
			if i == odd {
				own = epoch + 1
			}
			for len(p.Epochs) > 0 && p.Epochs[len(p.Epochs)-1].StartOffset >= at.First {
				p.Epochs = p.Epochs[:len(p.Epochs)-1]
			}
			p.Epochs = append(p.Epochs[:len(p.Epochs):len(p.Epochs)], statefile.EpochEntry{Epoch: own, StartOffset: at.First})
		}
		replicas[i] = p
	}
	return replicas, odd, at
}

// Comparing the digests of a cluster with faults finds exactly those faults, each
// with its replica and offsets.
func TestSimulatedCluster(t *testing.T) {
	dir := *digestsTo
	if dir == "" {
		dir = t.TempDir()
	}
	r := rand.New(rand.NewPCG(5, 6))
	headers, lists := make([]digest.Header, *brokers), make([][]*digest.Partition, *brokers)
	want := map[string]planted{}
	path := func(broker int) string { return filepath.Join(dir, fmt.Sprintf("broker-%d.kfd", broker)) }
	total := *brokers * *partitions / 3
	for i := range total {
		name := digest.Name{Topic: fmt.Sprintf("topic-%d", i/12), Number: int32(i % 12)}
		binary.BigEndian.PutUint64(name.ID[:], uint64(i/12)+1)
		fault := noFault
		if i%97 == 0 {
			fault = 1 + i/97%(faultKinds-1)
		}
		replicas, odd, at := simulated(r, name, fault)
		first := r.IntN(*brokers)
		for k, p := range replicas {
			broker := (first + k) % *brokers
			if fault == missingPartition && k == odd {
				headers[broker].Absent = append(headers[broker].Absent, name)
			} else {
				lists[broker] = append(lists[broker], p)
			}
			if fault != noFault && k == odd {
				want[name.String()] = planted{verdicts[fault], path(broker), at.First, at.Last}
			}
		}
	}
	var sets []string
	bytes := int64(0)
	for i := range headers {
		headers[i].BrokerID = int32(i)
		f, err := os.Create(path(i))
		if err != nil {
			t.Fatal(err)
		}
		if err := digest.Write(f, &headers[i], lists[i]); err != nil {
			t.Fatal(err)
		}
		lists[i] = nil
		info, err := f.Stat()
		if err != nil || f.Close() != nil {
			t.Fatal(err)
		}
		bytes += info.Size()
		sets = append(sets, path(i))
	}
	began := time.Now()
	totals, err := Sets(t.Context(), storetest.With(t, store.Options{Workers: 2}, sets...), SetOptions{ReportIfError: func(err error) { t.Error(err) }, Tell: func(p *Partition) error {
		w, planted := want[p.Partition]
		delete(want, p.Partition)
		switch {
		case !planted && p.Verdict.Alarm():
			t.Errorf("%s: %s at %d to %d, odd %v, and nothing is wrong", p.Partition, p.Verdict, p.FirstOffset, p.LastOffset, p.Odd)
		case planted && (p.Verdict != w.verdict || len(p.Odd) != 1 || p.Odd[0] != w.odd):
			t.Errorf("%s: %s, odd %v, want %+v", p.Partition, p.Verdict, p.Odd, w)
		case planted && p.FirstOffset >= 0 && (int64(p.FirstOffset) > w.first || int64(p.LastOffset) < w.first):
			t.Errorf("%s: at %d to %d, want %+v", p.Partition, p.FirstOffset, p.LastOffset, w)
		}
		return nil
	}})
	if err != nil || totals.Partitions != total || len(want) > 0 {
		t.Errorf("%+v %v, not found: %v", totals, err, want)
	}
	t.Logf("%d brokers, %d partitions, digests of %d bytes: %v", *brokers, total, bytes, time.Since(began))
}

func TestTwoClustersAreRefusedInAnyOrder(t *testing.T) {
	for _, ids := range [][]string{{"a", "b", ""}, {"a", "", "b"}, {"", "a", "b"}} {
		var sets []*set
		for _, id := range ids {
			sets = append(sets, &set{File: &digest.File{ClusterID: id, Dirs: []string{"dir"}}})
		}
		if _, err := match(sets); err == nil {
			t.Errorf("the clusters %q are compared", ids)
		}
	}
}

package verdicts

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// These tests generate compacted, transactional partitions, in which a missing segment looks like the work of the cleaner.

const (
	historySegments   = 5
	offsetsPerSegment = 7
	historyProducers  = 3
	activeBase        = (historySegments - 1) * offsetsPerSegment
)

// pastBatch is a batch of a history. It has one offset, which is its index.
type pastBatch struct {
	batchtest.Batch
	txn       *pastTransaction // nil for a plain record
	isMarker  bool
	isRemoved bool // by the cleaner
}

type pastTransaction struct {
	marker     int64
	isAborted  bool
	hasRecords bool // after compaction
}

// txnHistory is a partition in which every transaction has ended, and the cleaner has passed all closed segments.
type txnHistory struct {
	batches       []pastBatch
	isFetched     bool // the replica has fetched the compacted log, so its snapshots never saw the other batches
	checkpoint    []byte
	hasMetadata   bool
	keepsSnapshot bool // a lost segment leaves its producer snapshot behind
}

// cleanerCheckpoints are the states of cleaner-offset-checkpoint: it lists the partition, doesn't list it, or is missing.
var cleanerCheckpoints = [][]byte{
	batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "orders", Offset: activeBase}), batchtest.OffsetCheckpoint(), nil,
}

func drawTxnHistory(seed uint64) *txnHistory {
	dice := rand.New(rand.NewPCG(seed, 3))
	h := &txnHistory{checkpoint: cleanerCheckpoints[seed%3], hasMetadata: seed%2 == 0, keepsSnapshot: dice.IntN(2) == 0}
	h.isFetched = seed%3 == 1
	raisesEpochs := dice.IntN(2) == 0 // transaction version 2
	var producers [historyProducers]struct {
		txn      *pastTransaction
		epoch    int16
		sequence int32
	}
	for offset := range int64(historySegments * offsetsPerSegment) {
		time := scenes.Written.UnixMilli() + offset
		b := pastBatch{Batch: batchtest.NewBatch(offset, time, batchtest.KV("k", "v"))}
		id, slot, isActive := dice.Int64N(historyProducers), offset%offsetsPerSegment, offset >= activeBase
		isEnding := isActive && slot >= offsetsPerSegment-historyProducers
		if isEnding {
			id = offset % historyProducers
		}
		switch p := &producers[id]; {
		case !isActive && 2 <= slot && slot <= 4: // a gap between two plain records shows that the segment is compacted
			b.isRemoved = slot == 3
		case p.txn != nil && (isEnding || dice.IntN(3) > 0):
			if raisesEpochs {
				p.epoch++
				p.sequence = 0
			}
			p.txn.marker = offset
			b = pastBatch{Batch: batchtest.Marker(offset, time, id, p.epoch, !p.txn.isAborted, 0), txn: p.txn, isMarker: true}
			b.isRemoved = !isActive && !p.txn.hasRecords && dice.IntN(2) == 0
			p.txn = nil
		case !isEnding:
			if p.txn == nil {
				p.txn = &pastTransaction{isAborted: dice.IntN(2) == 0}
			}
			b = pastBatch{Batch: b.WithProducer(id, p.epoch, p.sequence).WithAttributes(batchtest.AttrTransactional), txn: p.txn}
			b.isRemoved = !isActive && (p.txn.isAborted || dice.IntN(4) == 0)
			p.txn.hasRecords = p.txn.hasRecords || !b.isRemoved
			p.sequence++
		}
		h.batches = append(h.batches, b)
	}
	return h
}

func (h *txnHistory) partition(isCompacted bool) *batchtest.Partition {
	p := &batchtest.Partition{Topic: "orders", TopicID: scenes.OrdersID, Files: map[string][]byte{}}
	for offset, b := range h.batches {
		if offset%offsetsPerSegment == 0 {
			p.Segments = append(p.Segments, batchtest.NewSegment(int64(offset)))
		}
		if !isCompacted || !b.isRemoved {
			p.Segments[len(p.Segments)-1].Add(b.Batch)
		}
	}
	return p
}

// write returns the directory of the partition, in the log dir of a stopped broker.
func (h *txnHistory) write(t *testing.T) string {
	p := h.partition(true)
	for name, content := range h.partition(h.isFetched).Build() {
		if filepath.Ext(name) == ".snapshot" {
			p.Files[name] = content
		}
	}
	s := scenes.New(t)
	s.Remove("data/orders-0")
	logDir := batchtest.LogDir{
		NodeID: 1, ClusterID: "MkU3OEVBNTcwNTJENDM2Qk", DirectoryID: [16]byte{9, 9}, Clean: true, Partitions: []*batchtest.Partition{p},
		Files: map[string][]byte{"cleaner-offset-checkpoint": h.checkpoint},
	}
	s.Remove("data/cleaner-offset-checkpoint")
	s.Must(logDir.Write(s.At("data")))
	// A second replica, which isn't given, may have compacted the log before this one fetched it.
	state := &cluster.Partition{Replicas: []int32{1, 2}, ISR: []int32{1, 2}, Leader: 1}
	s.WriteMetadata(21, cluster.TopicRecord("orders", scenes.OrdersID), cluster.PartitionRecord(scenes.OrdersID, 0, state),
		cluster.TopicConfigRecord("orders", "cleanup.policy", "compact"))
	if !h.hasMetadata {
		makeZooKeeperBroker(t, s.At("data"))
	}
	return s.At("data/orders-0")
}

// committed returns what a read_committed consumer should get from some of the segments.
func (h *txnHistory) committed(hasSegment func(number int) bool) (offsets []int) {
	for offset, b := range h.batches {
		if hasSegment(offset/offsetsPerSegment) && !b.isRemoved && !b.isMarker && (b.txn == nil || !b.txn.isAborted) {
			offsets = append(offsets, offset)
		}
	}
	return offsets
}

// needsMarkerIn reports whether a segment has the marker of records in an earlier one.
func (h *txnHistory) needsMarkerIn(segment int) bool {
	return slices.ContainsFunc(h.batches[:segment*offsetsPerSegment], func(b pastBatch) bool {
		return b.txn != nil && !b.isMarker && !b.isRemoved && b.txn.marker/offsetsPerSegment == int64(segment)
	})
}

var printedOffset = regexp.MustCompile(`<(\d+)>`)

// salvageAndConsume returns the exit code and the output of a salvage, and what a read_committed consumer gets from the result.
func salvageAndConsume(t *testing.T, paths ...string) (exit int, said string, consumed []int) {
	out := filepath.Join(t.TempDir(), "out")
	exit, said = cmdtest.ExitAndOutput(t, "salvage --out-dir", append([]string{out}, paths...)...)
	_, records := cmdtest.ExitAndOutput(t, "dump --committed --format <%o>", filepath.Join(out, "orders-0"))
	for _, match := range printedOffset.FindAllStringSubmatch(records, -1) {
		offset, err := strconv.Atoi(match[1])
		filetest.Must(t, err)
		consumed = append(consumed, offset)
	}
	return exit, said, consumed
}

// readersAgreeOn returns the exit code of sanity-check, after it has compared the other readers with it.
func readersAgreeOn(t *testing.T, dir string) int {
	want, found := cmdtest.ExitAndOutput(t, "sanity-check", filepath.Dir(dir))
	for _, command := range []string{"status", "dump"} {
		if exit, said := cmdtest.ExitAndOutput(t, command, filepath.Dir(dir)); exit != want {
			t.Errorf("%s exits with %d:\n%s\nbut sanity-check with %d:\n%s", command, exit, said, want, found)
		}
	}
	return want
}

func TestALostSegmentChangesNoOutcomeOfATransaction(t *testing.T) {
	var asked, replaced int
	for seed := range fixture.Seeds(t, 12) {
		h := drawTxnHistory(seed)
		for lost := 1; lost < historySegments-1; lost++ {
			t.Run(fmt.Sprintf("seed %d, segment %d", seed, lost), func(t *testing.T) {
				dir, base := h.write(t), int64(lost*offsetsPerSegment)
				filetest.RemoveMatching(t, dir, batchtest.FileName(base, ".log"), batchtest.FileName(base, ".*index"))
				if !h.keepsSnapshot {
					filetest.RemoveMatching(t, dir, batchtest.FileName(base, ".snapshot"))
				}
				want := readersAgreeOn(t, dir)
				if h.needsMarkerIn(lost) && want != 3 {
					t.Errorf("a marker is lost, but the readers exit with %d", want)
				}
				exit, said, consumed := salvageAndConsume(t, dir)
				if h.needsMarkerIn(lost) && exit == 1 && strings.Contains(said, "--undecided") && consumed == nil {
					asked++
					return
				}
				if strings.Contains(said, "wrote a new commit marker") {
					replaced++
				}
				if committed := h.committed(func(number int) bool { return number != lost }); exit != want || !slices.Equal(consumed, committed) {
					t.Errorf("salvage exits with %d, want %d:\n%s\nconsumers get %v, want %v", exit, want, said, consumed, committed)
				}
			})
		}
	}
	if asked == 0 || replaced == 0 {
		t.Errorf("salvage has asked for %d outcomes and has proved %d, but the seeds need both", asked, replaced)
	}
}

func TestNoLogOfAnUndamagedHistoryRaisesAnAlarm(t *testing.T) {
	const active = historySegments - 1
	for seed := range fixture.Seeds(t, 6) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			h := drawTxnHistory(seed)
			dir := h.write(t)
			if exit := readersAgreeOn(t, dir); exit != 0 {
				t.Errorf("the readers exit with %d", exit)
			}
			exit, said, consumed := salvageAndConsume(t, dir)
			if committed := h.committed(func(int) bool { return true }); exit != 0 || !slices.Equal(consumed, committed) {
				t.Errorf("salvage exits with %d:\n%s\nconsumers get %v, want %v", exit, said, consumed, committed)
			}
			for number := range active {
				for _, named := range [][]int{{number}, {number, active}} {
					var paths []string
					for _, n := range named {
						paths = append(paths, filepath.Join(dir, batchtest.FileName(int64(n*offsetsPerSegment), ".log")))
					}
					exit, said, consumed := salvageAndConsume(t, paths...)
					committed := h.committed(func(n int) bool { return slices.Contains(named, n) })
					if exit != 0 || !slices.Equal(consumed, committed) {
						t.Errorf("salvage of the logs %v exits with %d:\n%s\nconsumers get %v, want %v", named, exit, said, consumed, committed)
					}
				}
			}
		})
	}
}

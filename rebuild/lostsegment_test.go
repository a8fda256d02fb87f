package rebuild_test

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/rebuild"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
	"github.com/kafsck/kafsck/sanity"
)

const (
	noOffset       = -1
	segmentOffsets = 6
	lostBase       = segmentOffsets
	baseAfterLoss  = 2 * segmentOffsets
)

// randomTransactions returns four segments of random transactions, with one batch for each offset but omitted. Like the
// producers of Kafka 3, these keep their epoch, so a batch doesn't show to which transaction it belongs. It also returns
// the producer of each record, by offset.
func randomTransactions(seed uint64, omitted int64) (p *batchtest.Partition, producerAt map[int64]int64) {
	dice := rand.New(rand.NewPCG(seed, 0))
	p = &batchtest.Partition{Topic: "t", Files: map[string][]byte{}}
	producerAt = map[int64]int64{}
	var sequence [2]int32
	var open [2]bool
	for offset := range int64(4 * segmentOffsets) {
		if offset%segmentOffsets == 0 {
			p.Segments = append(p.Segments, batchtest.NewSegment(offset))
		}
		var batch batchtest.Batch
		if id := dice.Int64N(2); open[id] && dice.IntN(2) == 0 {
			commit := dice.IntN(2) == 0
			batch = batchtest.Marker(offset, 1000, id, 0, commit, 0)
			open[id] = false
		} else {
			batch = batchtest.NewBatch(offset, 1000, batchtest.Record{Value: []byte("v")})
			batch = batch.WithProducer(id, 0, sequence[id]).WithAttributes(batchtest.AttrTransactional)
			sequence[id]++
			open[id] = true
			producerAt[offset] = id
		}
		if offset != omitted {
			p.Segments[len(p.Segments)-1].Add(batch)
		}
	}
	return p, producerAt
}

// withoutSecondSegment writes randomTransactions, and deletes the second segment. It returns the producer of each
// remaining record, by offset.
func withoutSecondSegment(t *testing.T, seed uint64, keepSnapshots bool) (dir string, producerAt map[int64]int64) {
	t.Helper()
	p, producerAt := randomTransactions(seed, noOffset)
	maps.DeleteFunc(producerAt, func(offset, _ int64) bool { return lostBase <= offset && offset < baseAfterLoss })
	for _, extension := range []string{".log", ".index", ".timeindex", ".txnindex", ".snapshot"} {
		p.Files[batchtest.FileName(lostBase, extension)] = nil
	}
	if !keepSnapshots {
		p.Files[batchtest.FileName(baseAfterLoss, ".snapshot")] = nil
		p.Files[batchtest.FileName(baseAfterLoss+segmentOffsets, ".snapshot")] = nil
	}
	dir, err := p.Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return dir, producerAt
}

// hides reports whether a .txnindex keeps a record from read_committed consumers.
func hides(index []byte, producer, offset int64) bool {
	for e := range indexfile.NewTxnReader(bytes.NewReader(index), int64(len(index)), 0).Entries() {
		if e.ProducerID == producer && e.FirstOffset <= offset && offset <= e.LastOffset {
			return true
		}
	}
	return false
}

func eachLostSegment(t *testing.T, test func(t *testing.T, s *store.Store, producerAt map[int64]int64, hasSnapshots bool)) {
	for seed := range uint64(60) {
		for _, snapshots := range []bool{true, false} {
			t.Run(fmt.Sprintf("seed %d, snapshots %v", seed, snapshots), func(t *testing.T) {
				dir, producerAt := withoutSecondSegment(t, seed, snapshots)
				s := storetest.With(t, store.Options{TopicFlags: store.TopicFlags{Policy: sanity.PolicyDelete}}, dir)
				test(t, s, producerAt, snapshots)
			})
		}
	}
}

func TestALostSegmentDoesNotChangeWhichRecordsAreAborted(t *testing.T) {
	eachLostSegment(t, func(t *testing.T, s *store.Store, producerAt map[int64]int64, hasSnapshots bool) {
		p := s.Targets()[0].Partition
		o := rebuild.Options{Kinds: []indexfile.Kind{indexfile.Txn}, Content: true}
		for plan, err := range rebuild.In(s, o).Partition(t.Context(), p, p.Segments, 0) {
			if err != nil {
				t.Fatal(err)
			}
			if !hasSnapshots && errors.Is(plan.Err, rebuild.ErrUnknownTransactions) {
				continue
			}
			if plan.Err != nil {
				t.Fatal(plan.Err)
			}
			for _, x := range plan.Files {
				original, _ := os.ReadFile(x.File) // a segment without aborts has none
				for offset, producer := range producerAt {
					if got := hides(x.Content(), producer, offset); got != hides(original, producer, offset) {
						t.Errorf("%s: offset %d is hidden: %v", filepath.Base(x.File), offset, got)
					}
				}
			}
		}
	})
}

func TestARebuiltSnapshotHasNoTransactionThatEndedInALostSegment(t *testing.T) {
	eachLostSegment(t, func(t *testing.T, s *store.Store, _ map[int64]int64, _ bool) {
		p := s.Targets()[0].Partition
		for plan, err := range rebuild.In(s, rebuild.Options{Snapshots: true, Content: true}).Partition(t.Context(), p, p.Segments, 0) {
			if err := errors.Join(err, plan.Err); err != nil && !errors.Is(err, rebuild.ErrUnknownTransactions) {
				t.Fatal(err)
			}
			for _, x := range plan.Files {
				if x.Identical || filepath.Base(x.File) < batchtest.FileName(baseAfterLoss, ".snapshot") {
					continue
				}
				snapshot, err := statefile.ReadProducerSnapshot(bytes.NewReader(x.Content()), x.Bytes)
				original, _ := os.ReadFile(x.File) // it may have been deleted
				spansLoss := func(e statefile.ProducerEntry) bool {
					first, wasOpen := openIn(original)[e.ProducerID]
					isConfirmed := wasOpen && first == e.CurrentTxnFirstOffset
					return e.InTransaction() && e.CurrentTxnFirstOffset < lostBase && !isConfirmed
				}
				if err != nil || slices.ContainsFunc(snapshot.Entries, spansLoss) {
					t.Errorf("%s: %+v, %v", filepath.Base(x.File), snapshot.Entries, err)
				}
			}
		}
	})
}

func TestALostSegmentDoesNotMakeLaterTxnIndexesWrong(t *testing.T) {
	eachLostSegment(t, func(t *testing.T, s *store.Store, _ map[int64]int64, _ bool) {
		_, err := sanity.In(s).Check(t.Context(), sanity.Options{}, func(f *finding.Finding) error {
			if filepath.Ext(f.File) == ".txnindex" {
				t.Errorf("%s: %s", f.Code, f.Message)
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	})
}

// A replica that rolled later has entries past the end of this log, although the next segment has those records.
func TestOneRebuildReplacesTheIndexesOfAReplicaThatRolledLater(t *testing.T) {
	rolledAt := func(roll int64) *batchtest.Partition {
		p := &batchtest.Partition{Topic: "t", IndexInterval: -1}
		for offset := range int64(12) {
			if offset == 0 || offset == roll {
				p.Segments = append(p.Segments, batchtest.NewSegment(offset))
			}
			p.Segments[len(p.Segments)-1].Add(batchtest.NewBatch(offset, 1000+offset, batchtest.Record{Value: []byte("v")}))
		}
		return p
	}
	foreign := rolledAt(10).Build()
	index := batchtest.FileName(0, ".index")
	timeIndex := batchtest.FileName(0, ".timeindex")
	for roll := int64(1); roll < 10; roll++ {
		p := rolledAt(roll)
		p.Files = map[string][]byte{index: foreign[index], timeIndex: foreign[timeIndex]}
		dir, err := p.Write(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		o := defaults()
		o.InPlace = true
		o.OnlyDamaged = true
		notes := notesOf(mustRun(t, dir, o))
		if left := faulty(t, dir); len(left)+len(notes) > 0 {
			t.Errorf("rolled at %d: still faulty: %v, notes: %v", roll, left, notes)
		}
	}
}

package salvage

import (
	"bytes"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// The transaction coordinator of Kafka 3.x hangs at an empty batch, which earlier repairs wrote.
func TestEmptyPlaceholdersAreReplacedOnlyInTheTransactionLog(t *testing.T) {
	state := func(offset int64) batchtest.Batch {
		return batchtest.NewBatch(offset, 1000, batchtest.Record{Key: []byte{0, 0, 0, 1, 'a'}})
	}
	empty := func(offset int64) batchtest.Batch { return batchtest.EmptyBatch(offset, 0, -1) }
	tombstone := func(offset int64) batchtest.Batch {
		return batchtest.NewBatch(offset, -1, batchtest.Record{Key: []byte{0, 0, 0, 0}})
	}
	for topic, placeholder := range map[string]func(int64) batchtest.Batch{"__transaction_state": tombstone, "orders": empty} {
		p := &batchtest.Partition{Topic: topic, Segments: []*batchtest.Segment{batchtest.NewSegment(0, state(0), empty(2), state(3), empty(6))}}
		dir, err := p.Write(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		r := salvage(t, call{Paths: []string{dir}})
		want := [][]byte{state(0).Encode(), placeholder(2).Encode(), state(3).Encode(), placeholder(6).Encode()}
		if got := batches(t, r.dir); !slices.EqualFunc(got, want, bytes.Equal) {
			t.Errorf("%s: got %x, want %x", topic, got, want)
		}
		// The manifest says where each range of the source is in the result.
		source, result := p.Build()[batchtest.FileName(0, ".log")], bytes.Join(want, nil)
		for _, kept := range r.kept {
			const offsetField = 8
			if !bytes.HasPrefix(result[kept.WrittenPosition:], source[kept.Position:][:offsetField]) {
				t.Errorf("%s: the manifest has %+v", topic, kept)
			}
		}
		if split := len(r.kept) > 1; split != (topic != "orders") {
			t.Errorf("%s: the manifest has %d ranges", topic, len(r.kept))
		}
	}
}

func TestNoClosedSegmentHasOnlyPlaceholders(t *testing.T) {
	record := func(offset int64) batchtest.Batch { return batchtest.NewBatch(offset, 1000, batchtest.KV("k", "v")) }
	p := &batchtest.Partition{Topic: "orders", Segments: []*batchtest.Segment{
		batchtest.NewSegment(0, batchtest.EmptyBatch(1, 0, -1)),
		batchtest.NewSegment(2, record(2), record(3)),
		batchtest.NewSegment(4, batchtest.EmptyBatch(5, 0, -1)),
		batchtest.NewSegment(6, record(6)),
	}}
	dir, err := p.Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	var bases []int64
	for _, log := range raw.Files(salvage(t, call{Paths: []string{dir}}).dir, ".log") {
		bases = append(bases, raw.BaseOf(log))
	}
	if want := []int64{0, 4}; !slices.Equal(bases, want) {
		t.Errorf("the segments begin at %v, want %v", bases, want)
	}
}

// The reader of __remote_log_metadata waits for a record with the log's last offset.
func TestTheLogOfUploadsEndsInARecord(t *testing.T) {
	record := func(offset int64) batchtest.Batch { return batchtest.NewBatch(offset, 1000, batchtest.KV("k", "v")) }
	empty := func(offset int64) batchtest.Batch { return batchtest.EmptyBatch(offset, 0, -1) }
	for topic, wantEnd := range map[string]Offset{"__remote_log_metadata": 4, "orders": 9} {
		p := &batchtest.Partition{Topic: topic, Segments: []*batchtest.Segment{
			batchtest.NewSegment(0, record(0), empty(2), record(3), empty(5)),
			batchtest.NewSegment(6, empty(8)),
			batchtest.NewSegment(9),
		}}
		dir, err := p.Write(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		r := salvage(t, call{Paths: []string{dir}})
		if got := r.summaries[0].LogEndOffset; got != wantEnd {
			t.Errorf("%s: the log ends at %d, want %d", topic, got, wantEnd)
		}
		want := [][]byte{record(0).Encode(), empty(2).Encode(), record(3).Encode()}
		if got := batches(t, r.dir)[:len(want)]; !slices.EqualFunc(got, want, bytes.Equal) {
			t.Errorf("%s: got %x, want %x", topic, got, want)
		}
	}
}

package txnstart_test

import (
	"testing"

	"github.com/kafsck/kafsck/internal/dev/notation"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestACorruptSnapshotIsPassedOver(t *testing.T) {
	p := draw("AA|aa|aa|A-")
	p.Files[snapshotAt(4)] = []byte("garbage")
	if got := describe(finder(t, p, []int64{2}, ".snapshot").Of(1, 0, 4)); got != "0 witnessed" {
		t.Errorf("got %q", got)
	}
}

// The offsets 2 and 3 are lost. Producer 1 writes again at offset 4, and aborts at offset 7.
func TestWhatAnIndexEntryShows(t *testing.T) {
	const interrupted = "3 without 0-1 resumes at 4"
	for _, c := range []struct {
		name    string
		entry   batchtest.AbortedTxn
		witness string // in addition to the entry
		want    string
	}{
		{
			name:  "the right start with a wrong marker",
			entry: batchtest.AbortedTxn{ProducerID: 1, FirstOffset: 0, LastOffset: 6, LastStableOffset: 8},
			want:  "0 witnessed",
		},
		{
			name:  "a start at the first missing offset",
			entry: batchtest.AbortedTxn{ProducerID: 1, FirstOffset: 2, LastOffset: 7, LastStableOffset: 8},
			want:  "2 witnessed without 0-1 resumes at 4",
		},
		{
			name:  "another producer at the marker",
			entry: batchtest.AbortedTxn{ProducerID: 2, FirstOffset: 3, LastOffset: 7, LastStableOffset: 8},
			want:  interrupted,
		},
		{
			name:    "a last stable offset that a snapshot contradicts",
			entry:   batchtest.AbortedTxn{ProducerID: 2, FirstOffset: 5, LastOffset: 6, LastStableOffset: 0},
			witness: snapshotAt(4),
			want:    interrupted,
		},
	} {
		p := draw("AA|+a|Aa|a-")
		p.Files[batchtest.FileName(6, ".txnindex")] = batchtest.AppendTxnIndex(nil, c.entry)
		if got := describe(finder(t, p, []int64{2}, ".txnindex", c.witness).Of(1, 0, 5)); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

// A cluster's first producer has the id 0, and its first transaction may begin at offset 0.
func TestAMissingEntryConfirmsNothingForProducerZero(t *testing.T) {
	p := draw("")
	p.Segments = notation.Parse("AA|++|A-").Encode(func(b notation.Batch) batchtest.Batch {
		built := b.Build(1000, b.Record())
		built.ProducerID = 0
		return built
	})
	if got, want := describe(finder(t, p, []int64{2}).Of(0, 0, 5)), "3 without 0-1 resumes at 4"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAListingWithoutTheSegmentConfirmsNothing(t *testing.T) {
	f := finder(t, draw("AA|aa|A-"), []int64{2}, ".txnindex")
	f.UseIndexesOf(new(logdir.Partition))
	if got, want := describe(f.Of(1, 0, 5)), "3 without 0-1 resumes at 4"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

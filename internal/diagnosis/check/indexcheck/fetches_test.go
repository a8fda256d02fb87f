package indexcheck

import (
	"bytes"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// A record's value may itself hold batches, which a broker then follows as if they were the log's own.
func TestAFetchFromBytesThatLookLikeBatches(t *testing.T) {
	high := batchtest.EmptyBatch(10, 9, 1000).Encode() // offsets 10 to 19
	low := batchtest.EmptyBatch(0, 9, 1000).Encode()
	for _, c := range []struct {
		name        string
		batches     [][]byte
		target      int64
		headersLeft int
		want        finding.Harm
	}{
		{"the last one has the offset", [][]byte{high}, 15, mostMisreadHeaders, finding.FetchesFail},
		{"the broker stops at one that begins with it", [][]byte{high, low}, 10, mostMisreadHeaders, finding.FetchesFail},
		{"none has it", [][]byte{high}, 20, mostMisreadHeaders, finding.RecordsSkipped},
		{"too many headers were read to find that out", [][]byte{high}, 20, 1, finding.FetchesFail},
	} {
		log := bytes.NewReader(bytes.Join(c.batches, nil))
		reader := misreader{Loaded: &Loaded{Offsets: new(Offsets), Log: log, End: End{Size: log.Size()}}, headersLeft: c.headersLeft}
		if got := reader.fetch(0, c.target).harm; got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

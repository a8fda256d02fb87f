package salvage

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

const markerSize = 78

// salvageWithWrongByte changes one byte of the log's second batch, a marker, and keeps its checksum valid.
func salvageWithWrongByte(t *testing.T, log string, position int) result {
	t.Helper()
	dir := replicaOf(t, log)
	path := filepath.Join(dir, "00000000000000000000.log")
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	firstSize := 12 + binary.BigEndian.Uint32(data[8:])
	marker := data[firstSize:][:markerSize]
	marker[position] = 0xff
	batchtest.FixCRC(marker)
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	return salvage(t, call{Paths: []string{dir}})
}

// A marker can be malformed although its checksum is valid. Whichever byte of its record is wrong, leaving the marker
// out must not give its transaction the outcome of the producer's next one.
func TestAMalformedMarkerIsReplaced(t *testing.T) {
	for log, want := range map[string]string{"A=1 - B=1 +": "2:b=1", "A=1 + B=1 -": "0:a=1"} {
		refused := 0
		for position := recordbatch.HeaderSize; position < markerSize; position++ {
			r := salvageWithWrongByte(t, log, position)
			if !slices.ContainsFunc(r.left, func(l *Left) bool { return l.Reason == Refused }) {
				continue // a broker accepts this marker
			}
			refused++
			if got := consumed(t, r.dir); got != want {
				t.Errorf("%s, byte %d: consumers get %q, want %q", log, position, got, want)
			}
		}
		if refused == 0 {
			t.Errorf("%s: no marker was malformed", log)
		}
	}
}

// A malformed marker costs the same offsets as a marker with a wrong checksum, even if another gap follows.
func TestAMalformedMarkerLosesOnlyItsOwnOffset(t *testing.T) {
	const keyVersion = recordbatch.HeaderSize + 5
	summary := salvageWithWrongByte(t, "A=1 - b=1 . c=1", keyVersion).summaries[0]
	want := salvage(t, call{Paths: []string{replicaOf(t, "A=1 -! b=1 . c=1")}}).summaries[0]
	if summary.LostOffsets != want.LostOffsets || summary.Gaps != want.Gaps {
		t.Errorf("got %+v, but with a wrong checksum %+v", summary, want)
	}
}

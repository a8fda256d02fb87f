package salvage

import (
	"encoding/binary"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// A marker can be malformed although its checksum is valid. Whichever byte of its record is wrong, leaving the marker
// out must not give its transaction the outcome of the producer's next one.
func TestAMalformedMarkerIsReplaced(t *testing.T) {
	const checksumAt, attributesAt, recordAt, markerSize = 17, 21, 61, 78
	for log, want := range map[string]string{"1:a=1 1- 1:b=1 1+": "2:b=1", "1:a=1 1+ 1:b=1 1-": "0:a=1"} {
		refused := 0
		for position := recordAt; position < markerSize; position++ {
			dir := replicaOf(t, log)
			path := filepath.Join(dir, "00000000000000000000.log")
			data, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			firstSize := 12 + binary.BigEndian.Uint32(data[8:])
			marker := data[firstSize:][:markerSize]
			marker[position] = 0xff
			binary.BigEndian.PutUint32(marker[checksumAt:], crc32.Checksum(marker[attributesAt:], crc32.MakeTable(crc32.Castagnoli)))
			if err := os.WriteFile(path, data, 0o600); err != nil {
				t.Fatal(err)
			}
			r := salvage(t, call{Paths: []string{dir}})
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

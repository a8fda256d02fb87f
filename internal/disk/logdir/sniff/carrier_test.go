package sniff_test

import (
	"encoding/binary"
	"encoding/hex"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir/sniff"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// drawnLog has between 3 and 12 batches. Some logs have tiny ones, whose length fits into one byte, and some are longer than
// the first read.
func drawnLog(r *rand.Rand) (log []byte, firstSize int) {
	largest := []int{20, 600, 20_000}[r.IntN(3)]
	for offset := range 3 + r.Int64N(10) {
		log = append(log, batchOf(450+offset, r.IntN(largest))...)
		if offset == 0 {
			firstSize = len(log)
		}
	}
	return log, firstSize
}

func TestBatchesAfterTheirLengthAreCarried(t *testing.T) {
	for seed := range uint64(60) {
		r := rand.New(rand.NewPCG(seed, 0))
		records, _ := drawnLog(r)
		if seed%3 == 0 { // the broker has cut the last batch
			records = append(records, batchOf(500, 300)[:61+r.IntN(300)]...)
		}
		size := uint64(len(records))
		// A response begins with fields that are 0, such as its error code.
		before := slices.Concat(make([]byte, r.IntN(30)), []byte{1}, batchtest.Noise(seed, r.IntN(200)))
		after := batchtest.Noise(seed, r.IntN(2)*r.IntN(100))
		for name, length := range map[string][]byte{
			"big-endian":      binary.BigEndian.AppendUint32(nil, uint32(size)),
			"little-endian":   binary.LittleEndian.AppendUint32(nil, uint32(size)),
			"varint":          binary.AppendUvarint(nil, size),
			"varint plus one": binary.AppendUvarint(nil, size+1),
		} {
			file := slices.Concat(before, length, records, after)
			for _, content := range [][]byte{file, []byte(hex.EncodeToString(file))} {
				head := headOf(t, content)
				if isRead := head.Content == sniff.Batches || head.Content == sniff.Pasted; isRead && !head.OnlyCarriesBatches() {
					t.Errorf("seed %d, %s: it counts as a log (%v)", seed, name, head.Content)
				}
			}
		}
	}
}

func TestALogWithADestroyedBeginningIsNoCarrier(t *testing.T) {
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 1))
		log, firstSize := drawnLog(r)
		n := 1 + r.IntN(firstSize)
		for name, damaged := range map[string][]byte{
			"noise":                      slices.Concat(batchtest.Noise(seed, n), log[n:]),
			"noise up to a batch":        slices.Concat(batchtest.Noise(seed, firstSize), log[firstSize:]),
			"cut off":                    log[n:],
			"cut at both ends":           log[n : len(log)-1-r.IntN(60)],
			"after text":                 slices.Concat([]byte("Dumping orders.bin\n"), log),
			"after the first one's size": slices.Concat(binary.BigEndian.AppendUint32(nil, uint32(firstSize)), log),
		} {
			if headOf(t, damaged).OnlyCarriesBatches() {
				t.Errorf("seed %d, %s: it is a carrier", seed, name)
			}
		}
	}
}

package recordbatch

import (
	"bytes"
	"compress/flate"
	"io"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// sameAsFlate holds inflateFixed against the standard library, and reports
// whether it took the data.
func sameAsFlate(t *testing.T, dst, src []byte) bool {
	t.Helper()
	written, read, ok := inflateFixed(dst, src)
	if !ok {
		return false
	}
	in := bytes.NewReader(src)
	if want, err := io.ReadAll(flate.NewReader(in)); err != nil || !bytes.Equal(dst[:written], want) || read != len(src)-in.Len() {
		t.Fatalf("%x: %d bytes from %d, want %d from %d, %v", src, written, read, len(want), len(src)-in.Len(), err)
	}
	return true
}

// Random bits are symbols of every kind. They follow enough literals for any
// distance, or for only some.
func TestFixedBlocksInflateAsInTheStandardLibrary(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	literals := make([]byte, 33000)
	for i := range literals {
		literals[i] = byte(random.Uint32())&^0b11000 | 0b10000 // codes of eight bits that begin with 01
	}
	literals[0] = literals[0]&^0b111 | lastFixedBlock
	dst, taken := make([]byte, 40000), 0
	for i := range 600 {
		src := slices.Concat(literals[:[]int{1, 900, len(literals)}[i%3]], batchtest.Noise(uint64(i), random.IntN(40)), make([]byte, 14))
		if sameAsFlate(t, dst, src) {
			taken++
		}
		sameAsFlate(t, dst[:random.IntN(1000)], src)
	}
	if taken < 150 || taken > 550 {
		t.Errorf("%d of 600 were decoded", taken)
	}
}

func FuzzInflateFixed(f *testing.F) {
	f.Add([]byte("\x4b\x4c\x4a\x4e\x44\x45\x00trailer."))
	f.Fuzz(func(t *testing.T, src []byte) { sameAsFlate(t, make([]byte, 2000), src) })
}

func TestFixedBlockNeedsExactlyItsRoom(t *testing.T) {
	for block, size := range map[string]int{"4b4c4a0600": 3, "4b040200": 4} { // abc, and aaaa with a match
		src := append(unhex(t, block), "trailer."...)
		for room := range size + 2 {
			if sameAsFlate(t, make([]byte, room), src) != (room >= size) {
				t.Errorf("%s into %d bytes", block, room)
			}
		}
	}
}

package blocks_test

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"sync/atomic"
	"testing"

	"github.com/kafsck/kafsck/internal/base/stream/blocks"
)

// file counts the reads in progress.
type file struct {
	data    []byte
	bad     int64 // reads beyond this position fail; 0 means none
	reading atomic.Int32
}

var errBad = errors.New("bad block")

func (f *file) ReadAt(p []byte, position int64) (int, error) {
	f.reading.Add(1)
	defer f.reading.Add(-1)
	if f.bad > 0 && position+int64(len(p)) > f.bad {
		return 0, errBad
	}
	return bytes.NewReader(f.data).ReadAt(p, position)
}

func random(n int, seed uint64) []byte {
	data := make([]byte, n)
	r := rand.NewChaCha8([32]byte{byte(seed)})
	_, _ = r.Read(data)
	return data
}

// A user advances through a file in any steps, keeping the end of the last block:
// it always gets the bytes of the file, and as many as it needs.
func TestBytesAreThoseOfTheFile(t *testing.T) {
	for seed := range uint64(12) {
		rng := rand.New(rand.NewPCG(seed, 7))
		// Nothing is read ahead in files smaller than two blocks.
		f := &file{data: random(int(seed)*3*blocks.Size/2+rng.IntN(blocks.Size), seed)}
		largest := []int64{1 << 10, 100 << 10, 200 << 10, blocks.Size, 3 << 20, 6 << 20}[seed%6]
		end := int64(len(f.data))
		r := blocks.New(f, 0, end)
		position := int64(0)
		var held *blocks.Buffer // still used by somebody else
		var heldData, heldWant []byte
		var carry []byte
		var carried *blocks.Buffer
		for position < end {
			need := min(int64(len(carry))+1+rng.Int64N(largest), end-position)
			if need <= int64(len(carry)) {
				break // the rest is already in memory
			}
			block, err := r.Next(carry, position, need)
			if err != nil {
				t.Fatal(err)
			}
			carried.Release()
			carry, carried = nil, nil
			if block.Position != position || len(block.Data) == 0 || !bytes.Equal(block.Data, f.data[position:][:len(block.Data)]) {
				t.Fatalf("seed %d: position %d: not the bytes of the file", seed, position)
			}
			if int64(len(block.Data)) < need {
				// A single block may be too short: it is passed back as carry.
				carry, carried = block.Data, block.Buffer
				continue
			}
			if rng.IntN(4) == 0 {
				if !bytes.Equal(heldData, heldWant) {
					t.Fatalf("seed %d: position %d: bytes changed while somebody had them", seed, position)
				}
				held.Release()
				held, heldData, heldWant = block.Buffer.Retain(), block.Data, bytes.Clone(block.Data)
			}
			switch step := rng.Int64N(int64(len(block.Data)) + 1); {
			case rng.IntN(20) == 0:
				position += step + rng.Int64N(8*blocks.Size) // far ahead
				block.Buffer.Release()
			default:
				position += step
				carry, carried = block.Data[step:], block.Buffer
			}
			if position > end {
				break
			}
			if beyond := position - block.Position - int64(len(block.Data)); beyond >= 0 {
				carried.Release()
				carry, carried = nil, nil
			}
		}
		carried.Release()
		held.Release()
		r.Stop()
		if n := f.reading.Load(); n > 0 {
			t.Errorf("seed %d: %d reads go on after Stop", seed, n)
		}
	}
}

// Read errors are returned only when the bytes are needed.
func TestErrorsOfReading(t *testing.T) {
	f := &file{data: random(5*blocks.Size, 1), bad: 3*blocks.Size + 10}
	r := blocks.New(f, 0, int64(len(f.data)))
	defer r.Stop()
	for position := int64(0); ; {
		block, err := r.Next(nil, position, 1)
		if err != nil {
			if !errors.Is(err, errBad) || position < 2*blocks.Size {
				t.Errorf("position %d: %v", position, err)
			}
			return
		}
		position += int64(len(block.Data))
		block.Buffer.Release()
	}
}

// A file that has become shorter is an error too, also if its reader returns none.
func TestShorterFile(t *testing.T) {
	for _, size := range []int{10, 3 * blocks.Size} {
		f := &file{data: random(size, 2)}
		r := blocks.New(f, 0, int64(size)+1)
		var err error
		for position := int64(0); err == nil; {
			var block blocks.Block
			if block, err = r.Next(nil, position, 1); err == nil {
				position += int64(len(block.Data))
				block.Buffer.Release()
			}
		}
		if !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("%d bytes: %v", size, err)
		}
		r.Stop()
	}
}

// A caller may hold the blocks of hundreds of small files, so each takes little more than its size.
func TestSmallFileGetsASmallBuffer(t *testing.T) {
	const from = 100
	for power := 1; power <= blocks.Size; power *= 2 {
		for _, size := range []int{power, power + 1} {
			f := &file{data: random(from+size, 1)}
			r := blocks.New(f, from, int64(len(f.data)))
			block, err := r.Next(nil, from, 0)
			if want := f.data[from:][:min(size, blocks.Size)]; err != nil || !bytes.Equal(block.Data, want) {
				t.Fatalf("%d bytes: got %d, %v", size, len(block.Data), err)
			}
			if cap(block.Data) > max(2*size, 4<<10) {
				t.Errorf("%d bytes are in a buffer of %d", size, cap(block.Data))
			}
			block.Buffer.Release()
			r.Stop()
		}
	}
}

package carve

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

const block = 4096

// disk is an image with the extents of partitions, which begin at blocks, and
// other files between them.
type disk struct {
	rng     *rand.Rand
	logs    [][][]byte // the batches of each partition
	extents []extent
	image   []byte
}

type extent struct {
	partition int
	from, to  int // positions in the log
}

// log generates the batches of a partition. Its producers may write to others
// too.
func (d *disk) log(size int, producers int, shared bool) [][]byte {
	r := d.rng
	type state struct {
		id       int64
		sequence int32
	}
	var writers []state
	for i := range producers {
		id := int64(i)
		if !shared {
			id += int64(10 * (1 + len(d.logs)))
		}
		writers = append(writers, state{id: id})
	}
	var log [][]byte
	offset := int64(r.IntN(3) * 1000)
	for total := 0; total < size; {
		records := make([]batchtest.Record, 1+r.IntN(20))
		for i := range records {
			records[i] = batchtest.KV(fmt.Sprint(r.IntN(50)), string(batchtest.Noise(r.Uint64(), 1+r.IntN(300))))
		}
		b := batchtest.NewBatch(offset, 1_700_000_000_000+offset, records...)
		if len(writers) > 0 {
			w := &writers[r.IntN(len(writers))]
			b = b.WithProducer(w.id, 0, w.sequence)
			w.sequence += int32(len(records))
		}
		offset += int64(len(records))
		log = append(log, b.Encode())
		total += len(log[len(log)-1])
	}
	return log
}

// write writes the partitions to the disk, without some of the extents. With
// copies, it writes some of them, or their beginnings, twice.
func (d *disk) write(lose int, copies bool) {
	for p, log := range d.logs {
		size := len(slices.Concat(log...))
		for from := 0; from < size; {
			to := min(size, from+block*(5+d.rng.IntN(15)))
			if size-to < 5*block {
				to = size
			}
			d.extents = append(d.extents, extent{p, from, to})
			from = to
		}
	}
	d.rng.Shuffle(len(d.extents), func(i, k int) { d.extents[i], d.extents[k] = d.extents[k], d.extents[i] })
	d.image = make([]byte, block)
	there := slices.Clone(d.extents[min(lose, len(d.extents)):])
	if copies && len(there) > 0 {
		for range 1 + d.rng.IntN(4) {
			e := there[d.rng.IntN(len(there))]
			if d.rng.IntN(2) == 0 && e.to-e.from > 4*block {
				e.to = e.from + 3*block
			}
			there = slices.Insert(there, d.rng.IntN(len(there)+1), e)
		}
	}
	for _, e := range there {
		d.image = append(d.image, slices.Concat(d.logs[e.partition]...)[e.from:e.to]...)
		d.pad()
		if d.rng.IntN(2) == 0 {
			d.image = append(d.image, batchtest.Noise(d.rng.Uint64(), 1+d.rng.IntN(9000))...)
			d.pad()
		}
	}
}

func (d *disk) pad() { d.image = append(d.image, make([]byte, (block-len(d.image)%block)%block)...) }

// kept returns how many batches of each partition are whole on the disk.
func (d *disk) kept(lose int) []int {
	kept := make([]int, len(d.logs))
	for p, log := range d.logs {
		at := 0
		for _, b := range log {
			from, to := at, at+len(b)
			at = to
			if !slices.ContainsFunc(d.extents[:min(lose, len(d.extents))], func(e extent) bool { return e.partition == p && e.from < to && from < e.to }) {
				kept[p]++
			}
		}
	}
	return kept
}

// found reads the batches of a partition that Find returned.
func (d *disk) found(t testing.TB, p *Partition) (batches [][]byte) {
	for _, layer := range p.Layers {
		for _, s := range layer {
			var data []byte
			for _, e := range s.Extents {
				data = append(data, d.image[e.From:e.To]...)
			}
			for b, err := range recordbatch.NewScanner(bytes.NewReader(data), int64(len(data)), recordbatch.Options{}).Batches() {
				if errors.Is(err, recordbatch.ErrTornTail) {
					continue
				}
				if err != nil {
					t.Errorf("%v: %v", s, err)
					continue
				}
				batches = append(batches, bytes.Clone(b.Data))
			}
		}
	}
	return batches
}

func find(t testing.TB, image []byte) []Partition {
	found, err := Find(t.Context(), []Source{{Reader: bytes.NewReader(image), Size: int64(len(image))}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// TestFindRandomDisks: whatever is lost or duplicated, no candidate mixes
// partitions, and everything that is whole is found. If nothing is lost, each
// partition is in one piece.
func TestFindRandomDisks(t *testing.T) {
	for seed := range uint64(60) {
		d := &disk{rng: rand.New(rand.NewPCG(7, seed))}
		producers, shared := d.rng.IntN(4), d.rng.IntN(2) == 0
		for range 1 + d.rng.IntN(4) {
			d.logs = append(d.logs, d.log(50_000+d.rng.IntN(300_000), producers, shared))
		}
		lose := max(0, d.rng.IntN(5)-2)
		d.write(lose, d.rng.IntN(3) == 0)
		name := fmt.Sprintf("seed %d, %d lost, %d producers, shared %v", seed, lose, producers, shared)
		owner := make(map[string]int)
		for p, log := range d.logs {
			for _, b := range log {
				owner[string(b)] = p
			}
		}
		found, pieces := make(map[string]bool), make([]int, len(d.logs))
		for _, p := range find(t, d.image) {
			of := -1
			for _, b := range d.found(t, &p) {
				n, known := owner[string(b)]
				if !known || of >= 0 && n != of {
					t.Fatalf("%s: partition %d has a batch of %d (known: %v)", name, of, n, known)
				}
				of = n
				found[string(b)] = true
			}
			pieces[of]++
		}
		got := make([]int, len(d.logs))
		for b := range found {
			got[owner[b]]++
		}
		for p, want := range d.kept(lose) {
			if got[p] < want || lose == 0 && pieces[p] != 1 {
				t.Errorf("%s: found %v of %v batches in %v pieces", name, got, d.kept(lose), pieces)
				break
			}
		}
	}
}

// A log that follows another one anywhere, not only at a sector, is found too: here the
// halves of one are exchanged.
func TestFindWithoutSectors(t *testing.T) {
	for seed := range uint64(9) {
		d := &disk{rng: rand.New(rand.NewPCG(8, seed))}
		log := d.log(50_000, int(seed%3), false)
		half := 1 + d.rng.IntN(len(log)-1)
		d.image = slices.Concat(slices.Concat(log[half:]...), slices.Concat(log[:half]...))
		batches := 0
		for _, p := range find(t, d.image) {
			batches += len(d.found(t, &p))
			if len(p.Layers) != 1 {
				t.Errorf("seed %d: mixed halves", seed)
			}
		}
		if batches != len(log) {
			t.Errorf("seed %d: %d of %d batches", seed, batches, len(log))
		}
	}
}

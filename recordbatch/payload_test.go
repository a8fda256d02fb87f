package recordbatch

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// backups returns a log whose values are pieces of another log, with offsets
// that fit. Every record has five batches of inner, without some bytes of the
// first and the last.
func backups(inner [][]byte, missing int) (outer [][]byte) {
	const in = 5
	for i := 0; i+in <= len(inner); i += in {
		first, last := headOf(inner[i]), headOf(inner[i+in-1])
		value := slices.Concat(inner[i : i+in]...)
		records := []batchtest.Record{{Key: []byte("segment"), Value: value[missing : len(value)-missing]}}
		for offset := first.Offset + 1; offset <= last.LastOffset(); offset++ {
			records = append(records, batchtest.KV(fmt.Sprint(offset), "-"))
		}
		outer = append(outer, batchtest.NewBatch(first.Offset, 1000, records...).Encode())
	}
	return outer
}

func headOf(batch []byte) (b Batch) {
	parseHeader(&b, batch, 0)
	return b
}

// cut returns the batches of a captured log.
func cut(t testing.TB, name string) (batches [][]byte) {
	t.Helper()
	data := fixture.ReadFile(t, name)
	for _, e := range extents(data) {
		batches = append(batches, data[e.position:e.position+e.size])
	}
	return batches
}

// overwrite puts n random bytes somewhere into b.
func overwrite(rng *rand.Rand, b []byte, from, n int) {
	n = min(n, len(b)-from)
	at := from + rng.IntN(len(b)-from-n+1)
	for i := range n {
		b[at+i] = byte(rng.Uint32())
	}
}

// damages of a batch, by name.
var damages = []struct {
	name   string
	damage func(rng *rand.Rand, b []byte)
}{
	{"length", func(rng *rand.Rand, b []byte) { bit := rng.IntN(31) + 1; b[8+bit/8] ^= 0x80 >> (bit % 8) }},
	{"zeros", func(_ *rand.Rand, b []byte) { clear(b[:HeaderSize]) }},
	{"ones", func(_ *rand.Rand, b []byte) {
		for i := range HeaderSize {
			b[i] = 0xff
		}
	}},
	{"half", func(_ *rand.Rand, b []byte) { clear(b[len(b)/2:]) }},
	{"bytes", func(rng *rand.Rand, b []byte) { overwrite(rng, b, 0, 2+rng.IntN(299)) }},
}

// No batch inside a damaged batch's records is reported.
func TestPayloadIsNoBatch(t *testing.T) {
	inner := cut(t, "kafka-4.4.0/closed/codec-none-0/00000000000000000000.log")
	// If the damage includes the start of the record, and the value neither
	// begins nor ends with a whole batch, nothing shows that it is a value.
	for i, d := range slices.Concat(damages, damages[:3]) {
		outer := backups(inner, i/len(damages)*100)
		wrong, n := 0, 100
		for seed := range n {
			rng := rand.New(rand.NewPCG(1, uint64(seed)))
			k := rng.IntN(len(outer) - 6)
			log := [][]byte{outer[k], outer[k+1], slices.Clone(outer[k+2]), outer[k+3], outer[k+4]}
			d.damage(rng, log[2])
			sound, _ := scanAll(t, slices.Concat(log...))
			if want := slices.Delete(slices.Clone(log), 2, 3); !slices.EqualFunc(sound, want, slices.Equal) && len(sound) != 5 {
				wrong++
			}
		}
		if wrong > 0 {
			t.Errorf("%d, %s: wrong in %d of %d", i, d.name, wrong, n)
		}
	}
}

// If a log ends inside a batch, as after a crash, no batch in its records is
// reported.
func TestPayloadOfTornBatch(t *testing.T) {
	outer := backups(cut(t, "kafka-4.4.0/closed/codec-none-0/00000000000000000000.log"), 0)
	rng := rand.New(rand.NewPCG(3, 3))
	for range 200 {
		log := slices.Concat(outer[:3]...)
		if sound, _ := scanAll(t, log[:len(log)-1-rng.IntN(len(outer[2])-1)]); len(sound) != 2 {
			t.Errorf("%d batches", len(sound))
		}
	}
}

// Intact batches between two damaged ones are batches of the log.
func TestBatchesBetweenDamages(t *testing.T) {
	for _, name := range []string{"codec-none-0", "codec-gzip-0", "codec-zstd-0", "codec-lz4-0", "codec-snappy-0", "many-0"} {
		log := cut(t, "kafka-4.4.0/closed/"+name+"/00000000000000000000.log")
		for _, d := range damages {
			wrong, n := 0, 100
			for seed := range n {
				rng := rand.New(rand.NewPCG(2, uint64(seed)))
				between := 1 + rng.IntN(5)
				k := rng.IntN(len(log) - between - 6)
				some := slices.Clone(log[k : k+between+5])
				for _, i := range []int{1, between + 2} {
					some[i] = slices.Clone(some[i])
					d.damage(rng, some[i])
				}
				sound, _ := scanAll(t, slices.Concat(some...))
				want := slices.Concat(some[:1], some[2:between+2], some[between+3:])
				if len(sound) != len(want) {
					wrong++
				}
			}
			if wrong > 0 {
				t.Errorf("%s, %s: wrong in %d of %d", name, d.name, wrong, n)
			}
		}
	}
}

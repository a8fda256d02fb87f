package heal

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// sample returns a batch of n records with values of this size.
func sample(rng *rand.Rand, n, value int, codec batchtest.Codec) []byte {
	records := make([]batchtest.Record, n)
	for i := range records {
		text := bytes.Repeat([]byte(fmt.Sprintf("%016x-\n", rng.Uint64())), value/16+1)
		records[i] = batchtest.KV(fmt.Sprint("key-", rng.IntN(100)), string(text[:value]))
		records[i].TimestampDelta = int64(i)
	}
	return batchtest.NewBatch(1000, 1_700_000_000_000, records...).WithProducer(7, 0, 0).WithCodec(codec, batchtest.Compression{}).Encode()
}

// contents returns the records of a batch, each as text.
func contents(t testing.TB, data []byte) (all []string) {
	t.Helper()
	var b recordbatch.Batch
	recordbatch.ParseHeader(&b, data, 0)
	b.Data = data
	var d recordbatch.Decoder
	for r, err := range d.Records(&b) {
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, fmt.Sprintf("%d %d %q %q", r.Offset, r.Timestamp, r.Key, r.Value))
	}
	return all
}

// outcome is the result for a damaged batch.
type outcome struct{ restored, rescued, left, wrong int }

func (o *outcome) add(t testing.TB, original, damaged []byte) {
	healed := slices.DeleteFunc(Damaged(damaged, 1000), func(b Batch) bool { return b.How == Unproved })
	switch {
	case len(healed) == 0:
		o.left++
		return
	case len(healed) == 1 && bytes.Equal(healed[0].Data, original):
		o.restored++
		return
	}
	there := make(map[string]bool)
	for _, r := range contents(t, original) {
		there[r] = true
	}
	for _, b := range healed {
		for _, r := range contents(t, b.Data) {
			if !there[r] {
				o.wrong++
				return
			}
		}
	}
	o.rescued++
}

// trials are damages by name, with the minimum that must be recovered of each,
// in percent.
var trials = []struct {
	name   string
	codec  batchtest.Codec
	value  int
	least  int
	damage func(rng *rand.Rand, b []byte) []byte
}{
	{"one bit, uncompressed", batchtest.None, 100, 100, flip(1)},
	{"one bit, zstd", batchtest.Zstd, 100, 99, flip(1)},
	{"one bit, gzip", batchtest.Gzip, 100, 99, flip(1)},
	{"two bits, uncompressed", batchtest.None, 100, 0, flip(2)},
	{"two bits, values of 16 bytes", batchtest.None, 16, 0, flip(2)},
	{"three bits, uncompressed", batchtest.None, 16, 0, flip(3)},
	{"2 bytes overwritten, values of 16 bytes", batchtest.None, 16, 10, overwrite(2)},
	{"8 bytes overwritten, values of 100 bytes", batchtest.None, 100, 5, overwrite(8)},
	{"64 bytes overwritten, values of 16 bytes", batchtest.None, 16, 80, overwrite(64)},
	{"512 bytes overwritten, values of 100 bytes", batchtest.None, 100, 80, overwrite(512)},
	{"64 bytes overwritten, zstd", batchtest.Zstd, 100, 0, overwrite(64)},
	{"LF to CR LF, uncompressed", batchtest.None, 100, 0, func(_ *rand.Rand, b []byte) []byte {
		return bytes.ReplaceAll(b, []byte("\n"), []byte("\r\n"))
	}},
}

func flip(n int) func(*rand.Rand, []byte) []byte {
	return func(rng *rand.Rand, b []byte) []byte {
		for range n {
			b[recordbatch.HeaderSize+rng.IntN(len(b)-recordbatch.HeaderSize)] ^= 1 << rng.IntN(8)
		}
		return b
	}
}

func overwrite(n int) func(*rand.Rand, []byte) []byte {
	return func(rng *rand.Rand, b []byte) []byte {
		at := recordbatch.HeaderSize + rng.IntN(len(b)-recordbatch.HeaderSize-n)
		for i := range n {
			b[at+i] = byte(rng.Uint32())
		}
		return b
	}
}

// TestDamaged damages batches at random. For a larger sample, run:
//
//	KAFSCK_SEEDS=1000 go test -run TestDamaged -v ./internal/diagnosis/check/heal
func TestDamaged(t *testing.T) {
	n := int(fixture.Seeds(t, 60))
	for _, trial := range trials {
		var o outcome
		for seed := range n {
			rng := rand.New(rand.NewPCG(11, uint64(seed)))
			original := sample(rng, 60, trial.value, trial.codec)
			damaged := trial.damage(rng, bytes.Clone(original))
			if !bytes.Equal(damaged, original) {
				o.add(t, original, damaged)
			}
		}
		t.Logf("| %s | %d | %d | %d | %d |", trial.name, o.restored, o.rescued, o.left, o.wrong)
		if 100*o.wrong > n { // three flipped bits: 0.5%
			t.Errorf("%s: %d of %d have records that were never there", trial.name, o.wrong, n)
		}
		if 100*(o.restored+o.rescued) < trial.least*n {
			t.Errorf("%s: %+v", trial.name, o)
		}
	}
}

// If every batch is damaged, the last one is repaired as well as the first.
func TestEveryBatchDamaged(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	damaged := overwrite(64)(rng, sample(rng, 6, 60, batchtest.None))
	var log []byte
	for i := range int64(1000) {
		log = append(log, recordbatch.WithOffset(damaged, 1000+6*i, 0)...)
	}
	repaired := slices.DeleteFunc(Damaged(log, 1000), func(b Batch) bool { return b.How != Records })
	if len(repaired) != 1000 {
		t.Errorf("%d of 1000 batches are repaired", len(repaired))
	}
}

// False headers cost no more than their bytes, whatever they claim and whatever
// follows them: line endings that may be converted, or a record that is too long.
func BenchmarkFalseHeaders(b *testing.B) {
	batch := sample(rand.New(rand.NewPCG(1, 1)), 60, 100, batchtest.None)
	for i, c := range []struct {
		length  uint32
		follows string
		times   int
	}{
		{900_000, "", 20_000},
		{100, "", 20_000},
		{8_000, "\r\n\r\n\r\n\r\n", 20_000},
		{8_000, "\x80\x80\x04\x00\x80\x80\x04\x00\x80\x80\x04\x00\x80\x80\x04\x00\x80\x80\x04\x00", 100_000},
	} {
		head := bytes.Clone(batch[:recordbatch.HeaderSize])
		binary.BigEndian.PutUint32(head[8:], c.length)
		data := bytes.Repeat(append(head, c.follows...), c.times)
		b.Run(strconv.Itoa(i), func(b *testing.B) {
			b.SetBytes(int64(len(data)))
			for b.Loop() {
				Damaged(data, 0)
			}
		})
	}
}

// Wherever 4,096 zeros fall among 500 records, at most one untouched record is lost, and
// none is wrong. With KAFSCK_SEEDS, every position is tried.
func TestZerosAtEveryPosition(t *testing.T) {
	const count, zeros = 500, 4096
	original := sample(rand.New(rand.NewPCG(1, 1)), count, 38, batchtest.None)
	split := func(data []byte) (records []string) {
		for data = data[recordbatch.HeaderSize:]; len(data) > 0; {
			length, n := binary.Varint(data)
			records, data = append(records, string(data[:n+int(length)])), data[n+int(length):]
		}
		return records
	}
	all, step, fewest, worst := split(original), 101, count, 0
	if fixture.SeedsAreSet() {
		step = 1
	}
	for at := recordbatch.HeaderSize; at < len(original)-1; at += step { // the last byte is a zero
		damaged := bytes.Clone(original)
		clear(damaged[at:min(at+zeros, len(damaged))])
		healed := Damaged(damaged, 1000)
		if len(healed) != 1 {
			t.Errorf("zeros at %d: %d batches", at, len(healed))
			continue
		}
		got, lost, rest := split(healed[0].Data), 0, damaged[recordbatch.HeaderSize:]
		if len(got) < fewest {
			fewest, worst = len(got), at
		}
		for _, record := range all {
			if len(got) > 0 && got[0] == record {
				got = got[1:]
			} else if string(rest[:len(record)]) == record {
				lost++
			}
			rest = rest[len(record):]
		}
		if lost > 1 || len(got) > 0 && healed[0].How != Unproved {
			t.Errorf("zeros at %d: %d untouched records are lost, %d are wrong", at, lost, len(got))
		}
	}
	t.Logf("the worst position is %d of %d, with %d records", worst, len(original), fewest)
}

// Each tried bit reads the headers of its record again. That must end with the budget, and then
// nothing is guessed.
func TestHeadersArePaidFor(t *testing.T) {
	for _, c := range []struct {
		headers int
		rescued bool
	}{{freeHeaders, true}, {2 * freeHeaders, true}, {20_000, false}} {
		record := batchtest.KV("key", "value")
		record.Headers = slices.Repeat([]batchtest.Header{{Key: "h", Value: []byte("v")}}, c.headers)
		data := batchtest.NewBatch(1000, 1_700_000_000_000, record, record, record, record).Encode()
		copy(data[len(data)-12:], "damaged!")
		work := &budget{baseBudget}
		_, rescued := rescueRecords(data, work)
		if rescued != c.rescued || rescued == work.exceeded() {
			t.Errorf("%d headers: rescued %v, with a budget of %d left", c.headers, rescued, work.bytesLeft)
		}
	}
}

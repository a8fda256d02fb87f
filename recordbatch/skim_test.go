package recordbatch_test

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// seen is what a check learns from the records of a batch.
type seen struct {
	count, last, newest int64
	falls               int // offsets that don't rise
	err                 string
}

func look(b *recordbatch.Batch, skims bool) (s seen, skimmed int64) {
	var d recordbatch.Decoder
	s.last, s.newest = math.MinInt64, math.MinInt64
	for d.Reset(b); d.Next(); {
		r := d.Record()
		if r.Offset <= s.last || r.Offset < b.Offset {
			s.falls++
		}
		s.count++
		s.last = r.Offset
		s.newest = max(s.newest, r.Timestamp)
		if skims {
			count, last, newest := d.Skim()
			s.count += count
			s.last = last
			s.newest = max(s.newest, newest)
			skimmed += count
		}
	}
	s.err = fmt.Sprint(d.Err())
	return s, skimmed
}

func TestSkimSeesWhatNextSees(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var total int64
	for range 300 {
		records := make([]batchtest.Record, 1+random.IntN(90))
		for i := range records {
			records[i] = batchtest.Record{TimestampDelta: random.Int64N(9000) - 100, Key: make([]byte, random.IntN(80))}
			if random.IntN(4) > 0 {
				records[i].Value = make([]byte, random.IntN(1<<random.IntN(15)))
			}
		}
		codec := []batchtest.Codec{batchtest.None, batchtest.None, batchtest.Lz4}[random.IntN(3)]
		data := batchtest.NewBatch(70, 1000, records...).WithCodec(codec, batchtest.Compression{}).Encode()
		for b, err := range recordbatch.NewScanner(bytes.NewReader(data), int64(len(data)), recordbatch.Options{}).Batches() {
			if err != nil {
				t.Fatal(err)
			}
			for range 8 {
				want, _ := look(b, false)
				got, skimmed := look(b, true)
				if got != want {
					t.Fatalf("with Skim %+v, without %+v", got, want)
				}
				total += skimmed
				b.Attributes ^= 1 << 3 // LogAppendTime
				b.Data[recordbatch.HeaderSize+random.IntN(min(300, len(b.Data)-recordbatch.HeaderSize))] ^= 1 << random.IntN(8)
			}
		}
	}
	if total < 10_000 {
		t.Errorf("only %d records were skimmed", total)
	}
}

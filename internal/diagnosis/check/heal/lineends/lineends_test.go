package lineends_test

import (
	"bytes"
	"math/rand/v2"
	"regexp"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/check/heal/lineends"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

var bare = regexp.MustCompile(`(^|[^\r])\n`)

// Batches of real logs are restored from each conversion, byte for byte, and the
// next batch is found.
func TestUndo(t *testing.T) {
	for _, name := range []string{"codec-none-0", "codec-zstd-0", "odd-0", "many-0"} {
		log := fixture.ReadFile(t, "kafka-4.4.0/closed/"+name+"/00000000000000000000.log")
		for change, convert := range map[string]func([]byte) []byte{
			"FTP":    func(b []byte) []byte { return bytes.ReplaceAll(b, []byte("\n"), []byte("\r\n")) },
			"git":    func(b []byte) []byte { return bare.ReplaceAll(b, []byte("$1\r\n")) },
			"pairs":  func(b []byte) []byte { return bytes.ReplaceAll(b, []byte("\r\n"), []byte("\n")) },
			"nobody": func(b []byte) []byte { return b },
		} {
			back, changed := 0, 0
			for b, err := range recordbatch.NewScanner(bytes.NewReader(log), int64(len(log)), recordbatch.Options{}).Batches() {
				if err != nil {
					t.Fatal(err)
				}
				converted := convert(b.Data)
				if bytes.Equal(converted, b.Data) {
					if lineends.LackPairs(b.Data) {
						t.Errorf("%s: offset %d should have pairs", name, b.Offset)
					}
					if batch, _, _, err := lineends.Undo(bytes.NewReader(b.Data), b.Size, 0); batch != nil || err != nil {
						t.Errorf("%s, %s: offset %d wasn't converted, and is undone", name, change, b.Offset)
					}
					continue
				}
				if own := bytes.Count(b.Data, []byte("\r\n")); own > 2 && change != "FTP" {
					if change == "pairs" && !lineends.LackPairs(converted) {
						t.Errorf("%s: offset %d lost %d pairs, and that doesn't show", name, b.Offset, own)
					}
					continue
				}
				changed++
				data := append(bytes.Clone(converted), log...) // the next one begins after it
				batch, next, _, err := lineends.Undo(bytes.NewReader(data), int64(len(data)), 0)
				if err != nil {
					t.Fatal(err)
				}
				if bytes.Equal(batch, b.Data) && next == int64(len(converted)) {
					back++
				} else if batch != nil && next == int64(len(converted)) {
					t.Errorf("%s, %s: offset %d comes back as something else", name, change, b.Offset)
				}
			}
			if back < changed {
				t.Errorf("%s, %s: %d of %d batches come back", name, change, back, changed)
			}
		}
	}
}

// git leaves existing pairs as they are. The last batch of a log is restored too.
func TestUndoAtEnd(t *testing.T) {
	want := batchtest.NewBatch(0, 0, batchtest.KV("key", "own\r\npair, \nline feed")).Encode()
	got, next, change, err := lineends.Undo(bytes.NewReader(bare.ReplaceAll(want, []byte("$1\r\n"))), int64(len(want))+1, 0)
	if !bytes.Equal(got, want) || next != int64(len(want))+1 || change != lineends.Added || err != nil {
		t.Errorf("%q, next at %d, %q, %v", got, next, change, err)
	}
}

func FuzzUndo(f *testing.F) {
	f.Add([]byte("\x00\x00\x00\x00\x00\x00\x00\r\n\x00\x00\x00\x32\x00\x00\x00\x00\x02abc\r\n"), int64(0))
	f.Fuzz(func(t *testing.T, data []byte, at int64) {
		if at < 0 || at > int64(len(data)) {
			return
		}
		batch, next, _, err := lineends.Undo(bytes.NewReader(data), int64(len(data)), at)
		if err != nil || batch != nil && (!recordbatch.Intact(batch) || next <= at || next > int64(len(data))) {
			t.Errorf("%d bytes, next at %d, %v", len(batch), next, err)
		}
	})
}

// noise returns a batch of random bytes with so many pairs in its value.
func noise(seed uint64, size, pairs int) []byte {
	random := rand.New(rand.NewPCG(seed, 0))
	value := make([]byte, size)
	for i := range value {
		value[i] = byte(random.Uint32())
	}
	value = bytes.ReplaceAll(value, []byte("\r\n"), []byte("ab"))
	for i := range pairs {
		copy(value[i*(size/pairs)+random.IntN(size/pairs-1):], "\r\n")
	}
	return batchtest.NewBatch(7, 0, batchtest.Record{Value: value}).Encode()
}

func withoutPairs(b []byte) []byte { return bytes.ReplaceAll(b, []byte("\r\n"), []byte("\n")) }

// One or two dropped bytes are found in a batch of any size, and in any field.
func TestUndoFewOfMany(t *testing.T) {
	batches := [][]byte{batchtest.OneRecord(0x0d0a), batchtest.V1(3, 0, nil, []byte("a\r\nb\nc\r\n")).Append(nil)}
	for seed := range uint64(24) {
		batches = append(batches, noise(seed, []int{300, 124_000, 400_000}[seed%3], 1+int(seed%2)))
	}
	for size := 3270; size < 3290; size++ { // one has 0x0d0a as its length
		batches = append(batches, noise(0, size, 1))
	}
	for i, want := range batches {
		converted := withoutPairs(want)
		data := append(converted, batchtest.OneRecord(1<<20)...)
		got, next, change, err := lineends.Undo(bytes.NewReader(data), int64(len(data)), 0)
		if !bytes.Equal(got, want) || next != int64(len(converted)) || change != lineends.Removed || err != nil {
			t.Errorf("batch %d of %d bytes: got %d, next at %d, %q, %v", i, len(want), len(got), next, change, err)
		}
	}
}

// Bytes that are missing for another reason are no conversion.
func TestOtherLossesAreNotUndone(t *testing.T) {
	shortened := func(batch []byte) bool { return lineends.Shortened(slices.Concat(batch, batchtest.OneRecord(8))) }
	for seed := range uint64(12) {
		batch := noise(seed, 124_000, 0)
		cut := batch[:len(batch)-1-int(seed%2)]
		if got, _, _, _ := lineends.Undo(bytes.NewReader(cut), int64(len(cut)), 0); got != nil || shortened(cut) {
			t.Errorf("seed %d: a cut is taken for a conversion", seed)
		}
		if shortened(slices.Delete(batch, 4096, 8192)) {
			t.Errorf("seed %d: a lost page is taken for a conversion", seed)
		}
		if pairs := 3 + int(seed%5); !shortened(withoutPairs(noise(seed, 124_000, pairs))) {
			t.Errorf("seed %d: %d lost pairs don't show", seed, pairs)
		}
	}
}

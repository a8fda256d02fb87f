package recordbatch

import (
	"bytes"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/stream/blocks"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func batchOfSize(offset int64, size int) []byte {
	b := batchtest.NewBatch(offset, 0, batchtest.Record{})
	b.Payload = junk(size - HeaderSize)
	return b.Encode()
}

func TestBatchesAcrossTwoBlocks(t *testing.T) {
	for _, inFirstBlock := range []int{10, 70} {
		log := joined(batchOfSize(0, blocks.Size-inFirstBlock), batch100(1), batch100(2))
		for _, framingOnly := range []bool{false, true} {
			r := &countingReader{ReaderAt: bytes.NewReader(log)}
			got := summarize(NewScanner(r, int64(len(log)), Options{FramingOnly: framingOnly}).Batches())
			if got != "0 1 2" || r.bytes != int64(len(log)) {
				t.Errorf("%d bytes in the first block: %s; %d of %d bytes were read", inFirstBlock, got, r.bytes, len(log))
			}
		}
	}
}

func TestOnlyLargeBatchesStayInTheFile(t *testing.T) {
	for size, loaded := range map[int]bool{maxLoaded: true, maxLoaded + 1: false} {
		r := &countingReader{ReaderAt: bytes.NewReader(batchOfSize(0, size))}
		for chunk := range NewScanner(r, int64(size), Options{}).Chunks() {
			if b := &chunk.Items[0].Batch; !b.Valid() || (b.Data != nil) != loaded {
				t.Errorf("%d bytes: %d in memory", size, len(b.Data))
			}
			chunk.Release()
		}
		if loaded && r.bytes != int64(size) {
			t.Errorf("%d of %d bytes were read", r.bytes, size)
		}
	}
}

func TestChunksAreLimited(t *testing.T) {
	for limit, entry := range map[int][]byte{maxItems: messageV0(0), maxDamaged: patched(batch100(0), MagicPosition, 7)} {
		var sizes []int
		for chunk := range scannerOf(bytes.Repeat(entry, limit+1), Options{}).Chunks() {
			sizes = append(sizes, len(chunk.Items))
			chunk.Release()
		}
		if len(sizes) != 2 || sizes[0] != limit {
			t.Errorf("chunks of %v, want at most %d", sizes, limit)
		}
	}
	for chunk := range NewScanner(failingReader{}, 100, Options{}).Chunks() {
		chunk.Release() // an error comes with a nil chunk
	}
}

// Once the read budget is spent, a large batch is only loaded if it is likely to be valid.
func TestLooksValid(t *testing.T) {
	next := batchtest.EmptyBatch(2, 0, 0).Encode()
	for _, c := range []struct {
		name              string
		log               []byte
		framingOnly, want bool
	}{
		{"intact", batch100(1), false, true},
		{"a wrong checksum", joined(flipped(1), next), false, false},
		{"the framing is enough", joined(flipped(1), next), true, true},
		{"nothing follows", flipped(1), true, false},
		{"an impossible header", joined(patched(flipped(1), batchtest.PosLeaderEpoch, 0x80), next), true, false},
		{"an impossible next header", joined(flipped(1), patched(next, batchtest.PosLeaderEpoch, 0x80)), true, false},
	} {
		if got := scannerOf(c.log, Options{FramingOnly: c.framingOnly}).looksValid(new(headOf(c.log)), c.log); got != c.want {
			t.Errorf("%s: %v", c.name, got)
		}
	}
}

func TestOverReadBudget(t *testing.T) {
	for _, c := range []struct {
		spent, size int64
		want        bool
	}{{directCredit - pageSize, pageSize, false}, {directCredit, pageSize, true}, {directCredit, pageSize - 1, false}} {
		if j := (inspector{checksumBytesRead: c.spent}); j.overReadBudget(&Batch{Size: c.size}) != c.want {
			t.Errorf("%+v", c)
		}
	}
}

// rewritten is a file whose content depends on how often it has been read.
type rewritten struct {
	reads   int
	content func(reads int) []byte
}

func (r *rewritten) ReadAt(p []byte, position int64) (int, error) {
	r.reads++
	return bytes.NewReader(r.content(r.reads)).ReadAt(p, position)
}

func TestABatchThatIsCompletedDuringTheScan(t *testing.T) {
	for before := 1; before <= 4; before++ {
		file := &rewritten{content: func(reads int) []byte {
			if reads <= before {
				return flipped(1)
			}
			return batch100(1)
		}}
		for b, err := range NewScanner(file, 100, Options{}).Batches() {
			if err != nil || !Intact(b.Data) {
				t.Errorf("after %d reads: %v", before, err)
			}
		}
	}
}

func TestAFileThatNeverStopsChanging(t *testing.T) {
	file := &rewritten{content: func(reads int) []byte { return flipped(int64(min(reads, 1000))) }}
	if got := summarize(NewScanner(file, 100, Options{}).Batches()); got != "[crc:100]" || file.reads >= 1000 {
		t.Errorf("%s after %d reads", got, file.reads)
	}
}

// countingInspector returns an inspector of a log, and its reader.
func countingInspector(log []byte) (*inspector, *countingReader) {
	r := &countingReader{ReaderAt: bytes.NewReader(log)}
	return NewScanner(r, int64(len(log)), Options{}).inspector, r
}

// A scan stays linear only if no range is searched twice.
func TestSearchesAreRemembered(t *testing.T) {
	for name, search := range map[string]func(*inspector, int64) (int64, error){"intact": (*inspector).nextIntact, "own": (*inspector).nextLogBatch} {
		j, r := countingInspector(joined(junk(30), batch100(1), junk(30)))
		for _, c := range []struct {
			from, want int64
			remembered bool
		}{{1, 30, false}, {1, 30, true}, {30, 30, true}, {31, -1, false}, {40, -1, true}, {5, 30, false}} {
			r.calls = 0
			if got, err := search(j, c.from); got != c.want || err != nil || c.remembered && r.calls > 0 {
				t.Errorf("%s from %d: %d, %v after %d reads", name, c.from, got, err, r.calls)
			}
		}
	}
}

func TestChainsOfHeaders(t *testing.T) {
	j, r := countingInspector(joined(bytes.Repeat(flipped(1), manyHeaders+1), junk(100), batch100(2), junk(100)))
	const end = 100 * (manyHeaders + 1)
	for _, c := range []struct {
		name             string
		position         int64
		want, remembered bool
	}{
		{"three headers before garbage", end - 300, false, false},
		{"the same again", end - 300, false, true},
		{"one header too few", 200, false, false},
		{"enough headers", 100, true, false},
		{"inside that chain", 300, true, true},
		{"an intact batch before garbage", end + 100, true, false},
		{"that batch again", end + 100, true, true},
	} {
		r.calls = 0
		if got, err := j.lengthsTrustedFrom(c.position); got != c.want || err != nil || c.remembered != (r.calls == 0) {
			t.Errorf("%s: %v, %v after %d reads", c.name, got, err, r.calls)
		}
	}
}

func TestASearchSkipsHoles(t *testing.T) {
	const size = 1 << 20
	log := joined(junk(30), make([]byte, size-30), batch100(1), junk(30))
	r := &countingReader{ReaderAt: bytes.NewReader(log)}
	sparse := struct {
		*countingReader
		holeFinder
	}{r, withHole{from: 30, to: size}}
	if got := summarize(NewScanner(sparse, int64(len(log)), Options{}).Headers()); !strings.Contains(got, " 1 ") || r.bytes > size*3/4 {
		t.Errorf("%s after reading %d bytes", got, r.bytes)
	}
}

type holeFinder interface {
	NextData(position int64) (int64, error)
}

package sanity_test

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// garble overwrites some entries of an index, or one field of them.
func garble(random *rand.Rand, index []byte, width int) []byte {
	out := slices.Clone(index)
	for range 1 + random.IntN(len(out)/width) {
		at := random.IntN(len(out)/4) * 4
		binary.BigEndian.PutUint32(out[at:], random.Uint32()>>(random.IntN(4)*8))
	}
	return out
}

func noise(random *rand.Rand, n int) []byte {
	out := make([]byte, n)
	for i := range out {
		out[i] = byte(random.Uint32())
	}
	return out
}

func offsetReader(data []byte) *indexfile.OffsetReader {
	return indexfile.NewOffsetReader(bytes.NewReader(data), int64(len(data)), 0)
}

func timeReader(data []byte) *indexfile.TimeReader {
	return indexfile.NewTimeReader(bytes.NewReader(data), int64(len(data)), 0)
}

// fetches reports whether a broker that trusts the index finds an offset.
func fetches(t *testing.T, s *batchtest.Segment, index *indexfile.OffsetReader, offset int64) bool {
	found, err := index.Lookup(offset, index.Slots(), nil)
	if err != nil {
		t.Fatal(err)
	}
	for b := range recordbatch.Headers(bytes.NewReader(s.Data), int64(len(s.Data)), 0) {
		if b.Position == int64(max(found.Entry.Position, 0)) {
			return true
		}
		if b.LastOffset() >= offset {
			break
		}
	}
	return false
}

var failingLookups = regexp.MustCompile(`lookups of offsets? (\d+)(?: to (\d+))?`)

// An index is called harmless only if every fetch finds its record, and every
// offset that a finding names as lost really is.
func TestConsequencesAreThoseOfABrokersSearch(t *testing.T) {
	s := batchtest.Generate(3, batchtest.Plain())
	entries, _ := s.Layout.RebuiltIndexes(500)
	random := rand.New(rand.NewPCG(1, 2))
	harmless, harmful := 0, 0
	for range 200 {
		data := garble(random, batchtest.AppendIndex(nil, 0, entries[:1+random.IntN(len(entries))]...), indexfile.OffsetEntrySize)
		index := offsetReader(data)
		lost := map[int64]bool{}
		for offset := range s.Layout.NextOffset() {
			if !fetches(t, s, index, offset) {
				lost[offset] = true
			}
		}
		_, findings, _ := verdicts(t, data, s, indexfile.Offset)
		if len(findings) == 0 && len(lost) > 0 {
			t.Fatalf("%x: no finding, but %d offsets are lost", data, len(lost))
		}
		for _, f := range findings {
			ranges := failingLookups.FindAllStringSubmatch(f.Broker, -1)
			if f.Does(finding.StartupFails) {
				continue
			}
			if (ranges != nil) != (len(lost) > 0) {
				t.Fatalf("%x: slot %d: %q, but %d offsets are lost", data, f.Slot, f.Broker, len(lost))
			}
			others := int64(len(lost))
			for _, named := range ranges {
				low, _ := strconv.ParseInt(named[1], 10, 64)
				high, _ := strconv.ParseInt(cmp.Or(named[2], named[1]), 10, 64)
				if !lost[low] || !lost[high] {
					t.Fatalf("%x: slot %d: %q names an offset that is found", data, f.Slot, f.Broker)
				}
				others -= high - low + 1
			}
			clause := "wrong entries of this file affect " + text.Count(len(lost), "offset")
			if strings.Contains(f.Broker, clause) != (others > 0) {
				t.Fatalf("%x: %q, but %d other offsets are lost", data, f.Broker, others)
			}
			if ranges != nil {
				harmful++
			} else {
				harmless++
			}
		}
	}
	if harmless < 20 || harmful < 20 {
		t.Errorf("%d harmless and %d harmful findings", harmless, harmful)
	}
}

func TestGarbageFailsTheScreenAndProvesNoLoss(t *testing.T) {
	s := batchtest.Generate(3, batchtest.Plain())
	entries, times := s.Layout.RebuiltIndexes(500)
	index, timeIndex := batchtest.AppendIndex(nil, 0, entries...), batchtest.AppendTimeIndex(nil, 0, times...)
	log, size := bytes.NewReader(s.Data), int64(len(s.Data))
	random := rand.New(rand.NewPCG(3, 4))
	for range 2000 {
		kept, n := random.IntN(2)*random.IntN(len(times)), 1+random.IntN(3)
		offsets := offsetReader(slices.Concat(index[:8*kept], noise(random, 8*n)))
		times := timeReader(slices.Concat(timeIndex[:12*kept], noise(random, 12*n)))
		txns := indexfile.NewTxnReader(bytes.NewReader(noise(random, 34*n)), int64(34*n), 0)
		for i, screen := range []indexcheck.Screen{{Offsets: offsets}, {Times: times}, {Txns: txns}} {
			if screen.Log, screen.LogSize, screen.Next = log, size, -1; screen.Passes() {
				t.Fatalf("%v: %d entries of garbage after %d pass", indexfile.Kind(i), n, kept)
			}
		}
		if offset, ok := indexcheck.OffsetPast(offsets, log, size, s.Layout.NextOffset()); ok {
			t.Fatalf("garbage in an .index proves offset %d", offset)
		}
		if offset, ok := indexcheck.LastTimedOffset(times); ok {
			t.Fatalf("garbage in a .timeindex proves offset %d", offset)
		}
	}
}

func TestASoundIndexProvesEveryCutBeforeItsLastEntry(t *testing.T) {
	s := batchtest.Generate(3, batchtest.Plain())
	entries, times := s.Layout.RebuiltIndexes(500)
	last, log := entries[len(entries)-1], bytes.NewReader(s.Data)
	for b := range recordbatch.Headers(log, int64(len(s.Data)), 0) {
		offset, ok := indexcheck.OffsetPast(offsetReader(batchtest.AppendIndex(nil, 0, entries...)), log, b.Position, b.Offset)
		if ok != (b.Position <= last.Position) || ok && offset != last.Offset {
			t.Errorf("cut at %d: offset %d, %v", b.Position, offset, ok)
		}
	}
	if offset, ok := indexcheck.LastTimedOffset(timeReader(batchtest.AppendTimeIndex(nil, 0, times...))); !ok || offset != times[len(times)-1].Offset {
		t.Errorf("the .timeindex proves offset %d, %v", offset, ok)
	}
}

package dump

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// With any filter, and whatever the indexes hold, Tail gives the end of the whole dump.
func TestTailIsTheEndOfTheDump(t *testing.T) {
	for seed := range fixture.Seeds(t, 30) {
		random := rand.New(rand.NewPCG(seed, 1))
		profile := batchtest.Wild()
		profile.Huge, profile.Batches = 0, 25
		p := batchtest.GeneratePartition(seed, profile, 3)
		p.IndexInterval = []int64{-1, 500, 4096}[seed%3]
		p.Preallocated = int(seed%2) * 6000
		last := p.Segments[2]
		index := batchtest.FileName(last.Layout.BaseOffset, ".index")
		switch seed % 5 {
		case 0:
			p.Files = map[string][]byte{index: nil}
		case 1:
			p.Files = map[string][]byte{index: batchtest.Noise(seed, 80)}
		case 2:
			last.Data[random.IntN(len(last.Data))] ^= 4
		}
		dir, records := written(t, p), dataRecords(p)
		middle := records[random.IntN(len(records))]
		for name, filter := range map[string]func(*Options){
			"none":      func(*Options) {},
			"key":       func(o *Options) { o.Key = patternOf("[a-c]") },
			"committed": func(o *Options) { o.Committed = true },
			"from":      func(o *Options) { o.FromOffset = middle.Offset },
			"to":        func(o *Options) { o.ToOffset = middle.Offset },
			"time":      func(o *Options) { o.ToTime = middle.Timestamp },
		} {
			o := formatting(t, `%o:%S\n`)
			filter(o)
			all := strings.Fields(dumpOf(t, o, nil, dir).String())
			for _, n := range []int{1, 1 + random.IntN(len(all)+1), len(all) + 1} {
				o.Tail = int64(n)
				got, want := strings.Fields(dumpOf(t, o, nil, dir).String()), all[max(0, len(all)-n):]
				if !slices.Equal(got, want) {
					t.Errorf("seed %d, filter %s, last %d: got %d records, %.3q; want %d, %.3q", seed, name, n, len(got), got[:min(len(got), 1)], len(want), want[:min(len(want), 1)])
				}
			}
		}
	}
}

func TestTailCountsNoMarkersAndPassesAnEmptySegment(t *testing.T) {
	kv := batchtest.KV("k", "v")
	p := partitionOf(
		batchtest.NewBatch(0, 1, kv, kv, kv).WithProducer(5, 0, 0).WithAttributes(batchtest.AttrTransactional),
		batchtest.Marker(3, 1, 5, 0, true, 0))
	p.Segments = append(p.Segments, batchtest.NewSegment(4))
	dir := written(t, p)
	o := DefaultOptions()
	o.Tail, o.PrintData = 2, true
	for _, path := range []string{dir, filepath.Join(dir, logName)} {
		got := regexp.MustCompile(`(?m)^\| offset: \d`).FindAllString(dumpOf(t, &o, nil, path).String(), -1)
		if want := []string{"| offset: 1", "| offset: 2", "| offset: 3"}; !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", path, got, want)
		}
	}
}

func TestTailReadsOnlyTheEnd(t *testing.T) {
	const size = 16 << 20
	log := batchtest.Uniform(size, 16<<10, batchtest.None)
	entries, _ := log.RebuiltIndexes(4096)
	var data bytes.Buffer
	if _, err := log.WriteTo(&data); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for name, content := range map[string][]byte{logName: data.Bytes(), batchtest.FileName(0, ".index"): batchtest.AppendIndex(nil, 0, entries...)} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for n, most := range map[int64]int64{10: size / 100, 1000: size / 20} {
		o := formatting(t, `%o\n`)
		o.Tail = n
		if r := dumpOf(t, o, nil, dir); int64(strings.Count(r.String(), "\n")) != n || r.read > most {
			t.Errorf("the last %d records: %d lines, and %d bytes were read", n, strings.Count(r.String(), "\n"), r.read)
		}
	}
}

// No checksum covers a base offset, so only the batch before can show that it is wrong.
func TestTailReportsAWrongOffsetThatItPrints(t *testing.T) {
	const batches, wrongBit = 6, 1 << 24
	for _, interval := range []int64{0, 150, 4096} {
		for damaged := range int64(batches) {
			p := partitionOf()
			p.IndexInterval = interval
			for offset := range int64(batches) {
				p.Segments[0].Add(batchtest.NewBatch(offset, 1, batchtest.KV("k", "v")))
			}
			log := p.Segments[0]
			binary.BigEndian.PutUint64(log.Data[log.Layout.Batches[damaged].Position:], uint64(damaged|wrongBit))
			dir := written(t, p)
			o := formatting(t, `%o\n`)
			whole := dumpOf(t, o, nil, dir)
			o.Tail = batches - damaged
			last := dumpOf(t, o, nil, dir)
			if len(whole.messages) == 0 || !bytes.Equal(last.messages, whole.messages) {
				t.Errorf("interval %d, batch %d: got %q, want %q", interval, damaged, last.messages, whole.messages)
			}
			if got := int64(strings.Count(last.String(), "\n")); got != o.Tail {
				t.Errorf("interval %d, batch %d: %d records, want %d", interval, damaged, got, o.Tail)
			}
		}
	}
}

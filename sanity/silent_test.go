//go:build long

package sanity

import (
	"bytes"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// silent explains why a change of one byte may go unnoticed. It gets the file,
// the position in the file, and the old and new content of the entry or batch.
type silent struct {
	file   string // suffix
	reason string
	is     func(p *batchtest.Partition, s *batchtest.Segment, position int, old, changed []byte) bool
}

var allSilent = []silent{
	{".index", "an entry may name the first offset of its batch (up to 1.1) or the last (since 2.0)",
		func(_ *batchtest.Partition, s *batchtest.Segment, position int, _, changed []byte) bool {
			slot := position / 8
			offset := s.Layout.BaseOffset + be32(changed[slot*8:])
			b := &s.Layout.Batches[slot+1]
			return position%8 < 4 && (offset == b.BaseOffset || offset == b.LastOffset)
		}},
	{".timeindex", "an entry may name any offset of the batch with the timestamp",
		func(_ *batchtest.Partition, s *batchtest.Segment, position int, old, changed []byte) bool {
			slot := position / 12
			was, is := s.Layout.BaseOffset+be32(old[slot*12+8:]), s.Layout.BaseOffset+be32(changed[slot*12+8:])
			for i := range s.Layout.Batches {
				b := &s.Layout.Batches[i]
				if b.BaseOffset <= was && was <= b.LastOffset {
					return position%12 >= 8 && b.BaseOffset <= is && is <= b.LastOffset
				}
			}
			return false
		}},
}

func be32(b []byte) int64 {
	return int64(int32(uint32(b[0])<<24 | uint32(b[1])<<16 | uint32(b[2])<<8 | uint32(b[3])))
}

// TestEveryFlipIsFoundOrExplained changes every bit, and every byte in several
// ways, of all binary files of two small partitions. Each change causes a new
// finding, or has an explanation.
func TestEveryFlipIsFoundOrExplained(t *testing.T) {
	used := map[string]int{}
	for _, p := range []*batchtest.Partition{zoo.SmallV2(), zoo.SmallV1()} {
		files := p.Build()
		m := newMemory(t, p.Dir(), files)
		before, _ := m.check(Options{}, nil)
		for _, f := range before {
			if f.Severity > finding.Info {
				t.Fatalf("not clean: %s", f.AppendJSON(nil))
			}
		}
		known := fingerprint(before)
		for _, name := range slices.Sorted(maps.Keys(files)) {
			if strings.HasSuffix(name, "metadata") || strings.HasSuffix(name, "checkpoint") {
				continue // text
			}
			var segment *batchtest.Segment
			for _, s := range p.Segments {
				if strings.HasPrefix(name, batchtest.FileName(s.Layout.BaseOffset, ".")) {
					segment = s
				}
			}
			flips, unseen := 0, 0
			for position := range files[name] {
				for _, changed := range variants(files[name], position) {
					flips++
					after, _ := m.check(Options{}, map[string][]byte{name: changed})
					if fingerprint(after) != known {
						continue
					}
					unseen++
					reason := whySilent(p, segment, name, position, files[name], changed)
					if reason == "" {
						t.Errorf("%s: byte %d from %#02x to %#02x goes unnoticed", name, position, files[name][position], changed[position])
					}
					used[reason]++
				}
			}
			t.Logf("%s %s: %d changes, %d unseen", p.Topic, name, flips, unseen)
		}
	}
	for _, r := range allSilent {
		if used[r.reason] == 0 {
			t.Errorf("no change is unseen because %s", r.reason)
		}
	}
}

func whySilent(p *batchtest.Partition, s *batchtest.Segment, name string, position int, old, changed []byte) string {
	for _, r := range allSilent {
		if strings.HasSuffix(name, r.file) && r.is(p, s, position, old, changed) {
			return r.reason
		}
	}
	return ""
}

// variants returns copies of data with one byte changed: each bit, and a few
// whole bytes.
func variants(data []byte, position int) [][]byte {
	var all [][]byte
	add := func(b byte) {
		if b == data[position] {
			return
		}
		c := bytes.Clone(data)
		c[position] = b
		all = append(all, c)
	}
	for bit := range 8 {
		add(data[position] ^ 1<<bit)
	}
	for _, b := range []byte{0x00, 0xff, data[position] + 1, data[position] - 1, ^data[position]} {
		add(b)
	}
	return all
}

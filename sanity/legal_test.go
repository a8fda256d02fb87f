package sanity

import (
	"bytes"
	"context"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// TestLegal: unusual but legal files. They must cause no finding above info;
// some are worth an info.
func TestLegal(t *testing.T) {
	index := func(entries ...batchtest.IndexEntry) []byte { return batchtest.AppendIndex(nil, 0, entries...) }
	times := func(entries ...batchtest.TimeEntry) []byte { return batchtest.AppendTimeIndex(nil, 0, entries...) }
	zeros := func(n int) []byte { return make([]byte, n) }
	three := batchtest.NewBatch(0, zoo.At, batchtest.KV("a", ""), batchtest.KV("b", ""), batchtest.KV("c", ""))
	size := int64(len(three.Append(nil)))
	gap := batchtest.NewBatch(5, zoo.At, batchtest.KV("a", ""), batchtest.Record{OffsetDelta: 2, Key: []byte("b")}, batchtest.Record{OffsetDelta: 5, Key: []byte("c")})
	gap.LastOffsetDelta = 7
	before1970 := batchtest.NewBatch(0, -5000, batchtest.KV("a", ""), batchtest.KV("b", ""))
	before1970.MaxTimestamp = -1 // as Kafka stores it
	emptied := batchtest.EmptyBatch(3, 3, zoo.At).WithAttributes(batchtest.AttrControl)
	for _, c := range []struct {
		name string
		tree zoo.Tree
		want string // the codes found
	}{
		{"indexes that were never written", zoo.Small(func(t zoo.Tree) { t[zoo.Seg8+".index"], t[zoo.Seg8+".timeindex"] = zeros(10485760), zeros(10485756) }),
			"index-preallocated×1 transaction-open×1 timeindex-preallocated×1"},
		{"an offset index with a preallocated tail", zoo.Small(func(t zoo.Tree) { t[zoo.Seg8+".index"] = append(t[zoo.Seg8+".index"], zeros(10485760-8)...) }), "index-preallocated×1 transaction-open×1"},
		{"one zero entry", zoo.Built(zoo.Of(three, zoo.KV(3)), func(t zoo.Tree) { t[zoo.Seg0+".index"] = zeros(8) }), "index-preallocated×1"},
		{"an entry for the last offset of its batch", zoo.Built(zoo.Of(zoo.KV(0), three, zoo.KV(3)), func(t zoo.Tree) {
			t[zoo.Seg0+".log"] = batchtest.NewSegment(0, three, batchtest.NewBatch(3, zoo.At+5, batchtest.KV("", ""), batchtest.KV("", "")), zoo.KV(5)).Data
			t[zoo.Seg0+".index"] = index(batchtest.IndexEntry{Offset: 4, Position: size})
			t[zoo.Seg0+".timeindex"] = times(batchtest.TimeEntry{Timestamp: zoo.At + 5, Offset: 4})
			delete(t, zoo.Dir0+"00000000000000000004.snapshot")
		}), ""},
		{"an entry for the first offset of its batch", zoo.Built(zoo.Of(three, batchtest.NewBatch(3, zoo.At+5, batchtest.KV("", ""), batchtest.KV("", ""))), func(t zoo.Tree) {
			t[zoo.Seg0+".index"] = index(batchtest.IndexEntry{Offset: 3, Position: size})
		}), ""},
		{"an entry for an append of three batches", zoo.Built(zoo.Of(three, zoo.KV(3), zoo.KV(4), zoo.KV(5), zoo.KV(6)), func(t zoo.Tree) {
			t[zoo.Seg0+".index"] = index(batchtest.IndexEntry{Offset: 5, Position: size})
		}), ""},
		{"a time entry for the record", zoo.Built(zoo.Of(three), func(t zoo.Tree) { t[zoo.Seg0+".timeindex"] = times(batchtest.TimeEntry{Timestamp: zoo.At, Offset: 1}) }), ""},
		{"a control batch without records", zoo.Built(zoo.Of(three, emptied, zoo.KV(7)), nil), ""},
		{"a batch of negative timestamps", zoo.Built(zoo.Of(before1970, zoo.KV(2)), nil), ""},
		{"a compacted batch", zoo.Built(zoo.Of(zoo.KV(0), gap, zoo.KV(13)), nil), ""},
		{"an empty active segment without indexes", zoo.Built(zoo.Of(three), func(t zoo.Tree) { t[zoo.Dir0+"00000000000000000003.log"] = nil }), ""},
		{"an interrupted compaction", zoo.Built(zoo.Of(three), func(t zoo.Tree) {
			t[zoo.Seg0+".log.swap"] = t[zoo.Seg0+".log"]
			t[zoo.Dir0+"00000000000000000002.index"] = nil
		}), "file-leftover×1"},
		// The broker renames the .log of a segment before its indexes.
		{"an interrupted compaction that emptied its last segment", zoo.Built(zoo.Of(three), func(t zoo.Tree) {
			t[zoo.Seg0+".log.swap"] = t[zoo.Seg0+".log"]
			t[zoo.Dir0+"00000000000000000003.log.deleted"] = nil
			t[zoo.Dir0+"00000000000000000003.index"] = nil
		}), "file-leftover×2"},
	} {
		t.Run(c.name, func(t *testing.T) {
			x := zoo.Exhibit{Tree: c.tree}
			r := check(t, Options{}, x.Write(t)+"/small-0")
			if loud := r.loud(); len(loud) > 0 {
				t.Errorf("accused:\n%s", r)
			}
			if got := codes(r.findings); got != c.want {
				t.Errorf("found %q, want %q", got, c.want)
			}
		})
	}
}

// TestLive: while a broker uses the log directory, it may be writing at a torn
// or zero tail of the newest segment, but not of an older one.
func TestLive(t *testing.T) {
	files := zoo.SmallV2().Build()
	m := newMemory(t, "small-0", files)
	for _, c := range []struct {
		name string
		data []byte
		want finding.Severity
	}{
		{"00000000000000000008.log", files["00000000000000000008.log"][:100], finding.Info},
		{"00000000000000000008.log", append(bytes.Clone(files["00000000000000000008.log"]), make([]byte, 300)...), finding.Info},
		{"00000000000000000000.log", append(bytes.Clone(files["00000000000000000000.log"]), make([]byte, 300)...), finding.Error},
	} {
		findings, _ := m.checkIn(true, Options{}, map[string][]byte{c.name: c.data})
		i := slices.IndexFunc(findings, func(f *finding.Finding) bool { return f.Code == finding.LogTornTail || f.Code == finding.LogZeroTail })
		if i < 0 || findings[i].Severity != c.want {
			t.Errorf("%s: %v", c.name, findings)
		}
	}
}

// TestNoise: random bytes in every file take limited time and cause a limited
// number of findings.
func TestNoise(t *testing.T) {
	files := zoo.SmallV2().Build()
	m := newMemory(t, "small-0", files)
	changed := map[string][]byte{}
	for name := range files {
		changed[name] = batchtest.Noise(uint64(len(name)), 400_000)
	}
	findings, summary := m.check(Options{}, changed)
	if len(findings) < len(files) || len(findings) > 8*finding.MostOfCode || summary.Batches != 0 {
		t.Errorf("%d findings, %+v", len(findings), summary)
	}
}

// TestInterrupt: when the context ends, the check ends and returns what it
// found.
func TestInterrupt(t *testing.T) {
	x := zoo.Exhibit{Tree: zoo.Small(nil)}
	root := x.Write(t)
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	targets := resolve(t, root+"/small-0")
	if _, err := checkTargets(ctx, targets, Options{}, func(*finding.Finding) error { return nil }); err == nil {
		t.Error("a check ended well that was interrupted before it began")
	}
}

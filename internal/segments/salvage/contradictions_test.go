package salvage

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/notation"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func drawnSegments(drawing string) []*batchtest.Segment {
	return notation.Parse(drawing).Encode(func(b notation.Batch) batchtest.Batch { return b.Build(1000, b.Record()) })
}

// indexedAs returns a partition with the logs of one drawing, and the other files of another, except for the snapshots.
func indexedAs(logs, indexes string) *batchtest.Partition {
	p := &batchtest.Partition{Topic: "t", Segments: drawnSegments(indexes), Files: map[string][]byte{}}
	for name := range p.Build() {
		if filepath.Ext(name) == ".snapshot" {
			p.Files[name] = nil
		}
	}
	for _, s := range drawnSegments(logs) {
		p.Files[batchtest.FileName(s.Layout.BaseOffset, ".log")] = s.Data
	}
	return p
}

// consumerOf returns the Consumer of a partition, and the offsets that it gets.
func consumerOf(t *testing.T, dir string) (c *Consumer, gets []int64) {
	t.Helper()
	s := storetest.Open(t, dir)
	err := s.Targets()[0].Partition.View(t.Context(), func(v *logdir.View) (err error) {
		if c, err = Consume(t.Context(), s, v, math.MaxInt64); err != nil {
			return err
		}
		for _, log := range v.Logs() {
			f, size, err := log.Open()
			if err != nil {
				return err
			}
			defer f.Close()
			c.In(log.Path)
			for b, err := range recordbatch.NewScanner(f, size, recordbatch.Options{Base: log.ParsedName.BaseOffset}).Batches() {
				if err != nil {
					return err
				}
				if b.Count > 0 && c.Gets(b, b.Position) {
					gets = append(gets, b.BaseOffset())
				}
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return c, gets
}

func TestRecordsThatTheIndexDoesNotListAsAborted(t *testing.T) {
	without := func(suffixes ...string) func(*batchtest.LogDir) {
		return func(d *batchtest.LogDir) {
			for _, suffix := range suffixes {
				d.Partitions[0].Files[batchtest.FileName(0, suffix)] = nil
			}
		}
	}
	for _, c := range []struct {
		name, logs, indexes string
		change              func(*batchtest.LogDir)
		gets, note          string
	}{
		{"an intact log", "AA+aA-", "AA+aA-", nil, "[0 1 3]", ""},
		{"a lost commit", "AA.aA-", "AA+aA-", nil, "[0 1 3]", "producer 1 at offsets 0-1 are not left out"},
		{"two lost commits", "A.A.A-", "A+A+A-", nil, "[0 2]", "producer 1 at offsets 0-2 are not left out"},
		{"a gap within the abort", "AA.aA-", "AAaaA-", nil, "[3]", ""},
		{"a gap before a commit", "AA.aA+A-", "AAaaA+A-", nil, "[0 1 3 4]", ""},
		{"an entry that begins too late", "AAaA-", "aaaA-", nil, "[2]", "producer 1 at offsets 0-1 are left out"},
		{"a gap before the last unlisted record", "A.AA-", "aaaA-", nil, "[]", "offsets 0-2 are left out"},
		{"a gap after the entry's start", "AA.A-", "aAaA-", nil, "[]", "offset 0 are left out"},
		{"a missing index", "A-A-a", "A-A-a", without(".txnindex"), "[4]", "offset 0 and of 1 more transaction are left out"},
		{"a log without indexes", "A-a", "A-a", without(".txnindex", ".index", ".timeindex"), "[2]", ""},
		{"an emptied batch", "(A)A-a", "aA-a", nil, "[3]", ""},
		{"a crash", "A-a", "aaa", func(d *batchtest.LogDir) { d.Clean = false }, "[2]", ""},
		{"a log start past the end", "A-a", "A-a", func(d *batchtest.LogDir) {
			d.Files = map[string][]byte{"log-start-offset-checkpoint": batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "t", Offset: 90})}
		}, "[2]", ""},
		{"deleted records", "AA-a", "aA-a", func(d *batchtest.LogDir) {
			d.Files = map[string][]byte{"log-start-offset-checkpoint": batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "t", Offset: 1})}
		}, "[3]", ""},
	} {
		d := &batchtest.LogDir{Partitions: []*batchtest.Partition{indexedAs(c.logs, c.indexes)}, ClusterID: "c", Clean: true}
		if c.change != nil {
			c.change(d)
		}
		root := t.TempDir()
		if err := d.Write(root); err != nil {
			t.Fatal(err)
		}
		consumer, gets := consumerOf(t, filepath.Join(root, "t-0"))
		notes := strings.Join(consumer.ContradictionNotes(offsets.All), "\n")
		if fmt.Sprint(gets) != c.gets || !strings.Contains(notes, c.note) || (notes == "") != (c.note == "") {
			t.Errorf("%s: gets %v with the notes %q, want %s and %q", c.name, gets, notes, c.gets, c.note)
		}
	}
}

// transactionalHistory draws two producers whose transactions all end, and returns the offsets that consumers get.
func transactionalHistory(random *rand.Rand) (symbols []string, committed []int64) {
	open := map[string][]int64{} // by the suffix of the producer's symbols
	end := func(producer string) {
		marker := []string{"+", "-"}[random.IntN(2)]
		if marker == "+" {
			committed = append(committed, open[producer]...)
		}
		symbols = append(symbols, marker+producer)
		delete(open, producer)
	}
	for range 6 + random.IntN(20) {
		offset := int64(len(symbols))
		switch producer := []string{"", "'"}[random.IntN(2)]; {
		case random.IntN(5) == 0:
			committed = append(committed, offset)
			symbols = append(symbols, "a")
		case open[producer] != nil && random.IntN(2) == 0:
			end(producer)
		default:
			open[producer] = append(open[producer], offset)
			symbols = append(symbols, "A"+producer)
		}
	}
	for _, producer := range []string{"", "'"} {
		if open[producer] != nil {
			end(producer)
		}
	}
	slices.Sort(committed)
	return symbols, committed
}

// Whichever batches are cut out of a log, a committed record that is left is never hidden as aborted, because the
// .txnindex files don't list it. If those files are lost too, it is at least named. An intact log has no contradiction.
func TestNoCommittedRecordIsHiddenInSilence(t *testing.T) {
	for seed := range fixture.Seeds(t, 120) {
		random := rand.New(rand.NewPCG(seed, 122))
		symbols, committed := transactionalHistory(random)
		cuts := random.IntN(4)
		left := slices.Clone(symbols)
		for range cuts {
			left[1+random.IntN(len(left)-2)] = "."
		}
		for i := 2; i < len(left); i += 2 + random.IntN(12) {
			symbols[i] = "|" + symbols[i]
			left[i] = "|" + left[i]
		}
		drawing := strings.Join(left, "")
		dir, err := indexedAs(drawing, strings.Join(symbols, "")).Write(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		for _, hasIndexes := range []bool{true, false} {
			c, gets := consumerOf(t, dir)
			if cuts == 0 && (!slices.Equal(gets, committed) || hasIndexes && c.Contradictions != nil) {
				t.Errorf("%s: gets %v with %+v, want %v", drawing, gets, c.Contradictions, committed)
			}
			for _, offset := range committed {
				isHidden := !strings.HasSuffix(left[offset], ".") && offset <= c.Last && !slices.Contains(gets, offset)
				isNamed := slices.ContainsFunc(c.Contradictions, func(x Contradiction) bool { return x.Offsets.Has(offset) })
				if isHidden && (hasIndexes || !isNamed) {
					t.Errorf("%s, from %s, with indexes %v: offset %d is hidden", drawing, strings.Join(symbols, ""), hasIndexes, offset)
				}
			}
			indexes, _ := filepath.Glob(filepath.Join(dir, "*.txnindex"))
			for _, path := range indexes {
				if err := os.Remove(path); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
}

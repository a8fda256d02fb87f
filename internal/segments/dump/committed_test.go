package dump

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kafsck/kafsck/internal/dev/chaos"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/notation"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/segments/salvage"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func (*recorder) NoteRunning(string) {}
func (*recorder) MoreToRead(int64)   {}

// history is a log of three producers with transactions. Each value is its true offset.
type history struct {
	batchtest.Partition
	starts    [][]int         // the positions of the batches, by segment
	committed map[string]bool // by value
	stable    int64
}

func newHistory(random *rand.Rand) *history {
	h := &history{Topic: "t", committed: map[string]bool{}}
	var open [4][]int64
	var sequence [4]int32
	var offset int64
	for range 2 + random.IntN(4) {
		s, starts := batchtest.NewSegment(offset), []int{}
		for range 1 + random.IntN(9) {
			starts = append(starts, len(s.Data))
			b := batchtest.NewBatch(offset, 1000, batchtest.KV("k", fmt.Sprint(offset)))
			switch p := random.Int64N(4); {
			case p == 0:
				h.committed[fmt.Sprint(offset)] = true
			case open[p] != nil && random.IntN(3) > 0:
				commit := random.IntN(2) == 0
				for _, o := range open[p] {
					h.committed[fmt.Sprint(o)] = commit
				}
				b, open[p] = batchtest.Marker(offset, 1000, p, 0, commit, 0), nil
			default:
				b, open[p] = b.WithProducer(p, 0, sequence[p]).WithAttributes(batchtest.AttrTransactional), append(open[p], offset)
				sequence[p]++
			}
			s.Add(b)
			offset++
		}
		h.Segments, h.starts = append(h.Segments, s), append(h.starts, starts)
	}
	h.stable = slices.Min(append(slices.Concat(open[:]...), offset))
	return h
}

// damage spoils a segment, and says how.
func (h *history) damage(random *rand.Rand, files map[string][]byte, segment int) string {
	name := batchtest.FileName(h.Segments[segment].Layout.BaseOffset, ".log")
	log, batch := files[name], h.starts[segment][random.IntN(len(h.starts[segment]))]
	at, how := random.IntN(len(log)), []string{"bit", "offset", "zeros", "torn", "short", "no log", "no segment"}[random.IntN(7)]
	switch how {
	case "offset":
		at = batch + 7 - random.IntN(2)*random.IntN(8)
		fallthrough
	case "bit":
		log[at] ^= 1 << random.IntN(8)
	case "zeros":
		clear(log[at:min(len(log), at+random.IntN(200))])
	case "short":
		at = batch
		fallthrough
	case "torn":
		files[name] = log[:at]
	case "no log":
		delete(files, name)
	case "no segment":
		maps.DeleteFunc(files, func(file string, _ []byte) bool { return strings.HasPrefix(file, name[:20]) })
	}
	return fmt.Sprintf("%s at %d of %s", how, at, name)
}

// committedBy returns the values that dump and salvage print. One in doubt ends with "?".
func committedBy(t *testing.T, path string) (dumped, salvaged []string) {
	t.Helper()
	doubt := map[bool]string{true: "?"}
	for _, p := range recordsOf(t, func(o *Options) { o.Committed = true }, path) {
		dumped = append(dumped, p.Value+doubt[p.Aborted == nil])
	}
	options := salvage.Options{Tell: func(salvage.Event) error { return nil }}
	query := salvage.Query{Last: math.MaxInt64, Committed: true, Visit: func(f *salvage.Found) error {
		salvaged = append(salvaged, string(f.Record.Value)+doubt[f.Aborted == nil])
		return nil
	}}
	if err := salvage.Records(t.Context(), storetest.Open(t, path), salvage.Request{Options: options}, query, new(recorder)); err != nil {
		t.Fatal(err)
	}
	slices.Sort(dumped)
	slices.Sort(salvaged)
	return dumped, salvaged
}

// With any damage, dump and salvage give the same records, of a partition and of each of its
// logs, and call only committed records committed. Without damage, they give all of those.
func TestCommittedHasOneRule(t *testing.T) {
	seeds := []uint64{2306} // a wrong offset fits a hole
	for seed := range fixture.Seeds(t, 150) {
		seeds = append(seeds, seed)
	}
	for _, seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 32))
			h, dir := newHistory(random), filepath.Join(chaos.TempDir(t), "t-0")
			files, lacks := h.Build(), [][]string{nil, {".txnindex"}, {".snapshot"}, {".txnindex", ".snapshot"}}[random.IntN(4)]
			var damage []string
			for _, segment := range random.Perm(len(h.Segments))[:min(random.IntN(4), len(h.Segments)-1)] {
				damage = append(damage, h.damage(random, files, segment))
			}
			t.Log(damage, "without", lacks)
			maps.DeleteFunc(files, func(name string, _ []byte) bool { return slices.Contains(lacks, filepath.Ext(name)) })
			tree := fstest.MapFS{}
			for name, data := range files {
				tree[name] = &fstest.MapFile{Data: data}
			}
			if err := os.CopyFS(dir, tree); err != nil {
				t.Fatal(err)
			}
			logs, _ := filepath.Glob(filepath.Join(dir, "*.log"))
			var got []string
			for _, path := range append(logs, dir) {
				dumped, salvaged := committedBy(t, path)
				if !slices.Equal(dumped, salvaged) {
					t.Fatalf("%s: dump gives %v, salvage %v", filepath.Base(path), dumped, salvaged)
				}
				if slices.Sort(got); path != dir {
					got = append(got, dumped...)
				} else if !slices.Equal(got, dumped) {
					t.Fatalf("the logs give %v, the partition %v", got, dumped)
				}
			}
			for _, value := range got {
				if !h.committed[value] && (damage == nil || !strings.HasSuffix(value, "?")) {
					t.Errorf("%s was not committed", value)
				}
			}
			for offset := range h.NextOffset() {
				if value := fmt.Sprint(offset); damage == nil && slices.Contains(got, value) != (h.committed[value] && offset < h.stable) {
					t.Errorf("%v is wrong about %d", got, offset)
				}
			}
			// With this checkpoint, a missing first segment may be in remote storage.
			if len(logs) > 0 && filepath.Base(logs[0]) != batchtest.FileName(0, ".log") {
				if err := os.WriteFile(filepath.Join(filepath.Dir(dir), "log-start-offset-checkpoint"), []byte("0\n1\nt 0 0\n"), 0o644); err != nil {
					t.Fatal(err)
				}
				if dumped, salvaged := committedBy(t, dir); !slices.Equal(dumped, salvaged) {
					t.Errorf("if the topic may be tiered, dump gives %v, salvage %v", dumped, salvaged)
				}
			}
		})
	}
}

// A lost abort marker leaves a doubt unless an index lists it, and hides nothing after it.
func TestCommittedWithoutTheMarker(t *testing.T) {
	write := func(offset int64, sequence int32, value string) batchtest.Batch {
		return batchtest.NewBatch(offset, 1, batchtest.KV("k", value)).WithProducer(1, 0, sequence).WithAttributes(batchtest.AttrTransactional)
	}
	abort := func(offset int64) batchtest.Batch { return batchtest.Marker(offset, 1, 1, 0, false, 0) }
	segments := []*batchtest.Segment{
		batchtest.NewSegment(0, write(0, 0, "aborted")), batchtest.NewSegment(1, abort(1)),
		batchtest.NewSegment(2, write(2, 1, "committed"), batchtest.Marker(3, 1, 1, 0, true, 0)),
	}
	for _, log := range [][]byte{nil, {}, abort(1 | 1<<16).Encode()} {
		files := map[string][]byte{batchtest.FileName(1, ".log"): log}
		for _, want := range [][]string{{"committed"}, {"aborted?", "committed"}} {
			dir, err := (&batchtest.Partition{Topic: "t", Segments: segments, Files: files}).Write(t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			if dumped, salvaged := committedBy(t, dir); !slices.Equal(dumped, want) || !slices.Equal(salvaged, want) {
				t.Errorf("log %x: dump gives %v, salvage %v, want %v", log, dumped, salvaged, want)
			}
			files[batchtest.FileName(1, ".txnindex")] = nil
		}
	}
}

// A broker deletes the snapshots up to its log start, and replays only the batches from there on.
func TestCommittedAfterATransactionBelowTheLogStart(t *testing.T) {
	open := batchtest.NewBatch(0, 1, batchtest.KV("k", "open")).WithProducer(1, 0, 0).WithAttributes(batchtest.AttrTransactional)
	log := batchtest.NewSegment(0, open, batchtest.NewBatch(1, 1, batchtest.KV("k", "plain")))
	for logStart, want := range [][]string{nil, {"plain"}} {
		logDir := t.TempDir()
		dir, err := (&batchtest.Partition{Topic: "t", Segments: []*batchtest.Segment{log}}).Write(logDir)
		if err != nil {
			t.Fatal(err)
		}
		snapshots, _ := filepath.Glob(filepath.Join(dir, "*.snapshot"))
		for _, snapshot := range snapshots {
			if err := os.Remove(snapshot); err != nil {
				t.Fatal(err)
			}
		}
		checkpoint := fmt.Appendf(nil, "0\n1\nt 0 %d\n", logStart)
		if err := os.WriteFile(filepath.Join(logDir, "log-start-offset-checkpoint"), checkpoint, 0o644); err != nil {
			t.Fatal(err)
		}
		if dumped, salvaged := committedBy(t, dir); !slices.Equal(dumped, want) || !slices.Equal(salvaged, want) {
			t.Errorf("log start %d: dump gives %v, salvage %v, want %v", logStart, dumped, salvaged, want)
		}
	}
}

// The COMMIT at offset 2 is gone from the middle of a segment, and only the .txnindex shows that the abort begins later.
func TestCommittedWithAGapInsideASegment(t *testing.T) {
	draw := func(drawing string) []*batchtest.Segment {
		return notation.Parse(drawing).Encode(func(b notation.Batch) batchtest.Batch {
			return b.Build(1000, batchtest.KV("k", fmt.Sprint(b.Offset)))
		})
	}
	files := map[string][]byte{batchtest.FileName(2, ".log"): draw("AA|.a|A-")[1].Data}
	dir, err := (&batchtest.Partition{Topic: "t", Segments: draw("AA|+a|A-"), Files: files}).Write(t.TempDir())
	must(t, err)
	want := []string{"0?", "1?", "3"}
	if dumped, salvaged := committedBy(t, dir); !slices.Equal(dumped, want) || !slices.Equal(salvaged, want) {
		t.Errorf("dump gives %v, salvage %v, want %v", dumped, salvaged, want)
	}
	dumpIn(t, dir, ".", "committed %o").expect(t, "all offsets", counts{"producer 1 at offsets 0-1 are not left out": 1})
	dumpIn(t, dir, ".", "committed %o from=2").expect(t, "later offsets", counts{"producer 1": 0})
}

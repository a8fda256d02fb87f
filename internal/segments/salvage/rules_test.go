package salvage

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/notation"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// harm damages the bytes of a batch.
type harm func(batch []byte)

func zeroed(batch []byte)         { clear(batch) }
func wrongLastBytes(batch []byte) { copy(batch[len(batch)-4:], "oops") }
func wrongOffset(batch []byte)    { batch[7] ^= 0x40 }

// replicaOf writes a drawn partition, and zeroes the batches that are to be damaged.
func replicaOf(t *testing.T, drawing string, gone ...string) string {
	t.Helper()
	return harmedReplicaOf(t, drawing, nil, gone...)
}

// harmedReplicaOf takes a harm for each batch that is to be damaged, or nil to zero them. Files that end with one of
// gone are left out.
func harmedReplicaOf(t *testing.T, drawing string, harms []harm, gone ...string) string {
	t.Helper()
	p := batchtest.Partition{Topic: "t", TopicID: [16]byte{1}}
	for _, drawn := range notation.Parse(drawing).Segments {
		s := batchtest.NewSegment(drawn.Base)
		for _, b := range drawn.Batches {
			position := len(s.Data)
			s.Add(b.Build(1000+b.Offset, b.Record()))
			if b.ToDamage && harms == nil {
				zeroed(s.Data[position:])
			} else if b.ToDamage {
				harms[0](s.Data[position:])
				harms = harms[1:]
			}
		}
		p.Segments = append(p.Segments, s)
	}
	files := p.Build()
	for name := range files {
		if slices.ContainsFunc(gone, func(end string) bool { return strings.HasSuffix(name, end) }) {
			files[name] = nil
		}
	}
	p.Files = files
	dir, err := p.Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// deleteBelow gives a drawn partition a log start offset.
func deleteBelow(t *testing.T, dir string, start int64) {
	t.Helper()
	starts := batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "t", Offset: start})
	if err := os.WriteFile(filepath.Join(filepath.Dir(dir), "log-start-offset-checkpoint"), starts, 0o600); err != nil {
		t.Fatal(err)
	}
}

// consumed returns what a read_committed consumer gets.
func consumed(t *testing.T, dir string) string {
	t.Helper()
	var all []string
	visitRecords(t, call{Paths: []string{dir}}, true, func(f *Found) error {
		all = append(all, fmt.Sprintf("%d:%s=%s", f.Record.Offset, f.Record.Key, f.Record.Value))
		return nil
	})
	return strings.Join(all, " ")
}

func TestLostMarkers(t *testing.T) {
	for _, c := range []struct {
		name, log        string
		harms            []harm
		gone             string
		undecided        Outcome
		want             string
		markers, assumed int64
	}{
		{"an abort before a commit", "A=1 -! B=1 +", nil, "", "", "2:b=1", 1, 0},
		{"a commit before an abort", "A=1 +! B=1 -", nil, "", "", "0:a=1", 1, 0},
		{"a commit before a commit", "X=1' -' A=1 +! B=1 +", nil, "", "", "2:a=1 4:b=1", 0, 0},
		{"an abort at the end", "A=1 b=1 -!", nil, "", "", "1:b=1", 1, 0},
		{"the producer's last commit", "X=1' -' A=1 +! b=1", nil, "", "", "2:a=1 4:b=1", 1, 0},
		{"a commit that a later abort shows", "X=1' A=1 b=1 +! -'!", nil, ".snapshot", "", "1:a=1 2:b=1", 2, 0},
		{"a commit beside an abort, at the end", "X=1' A=1 b=1 c=1! -'! +!", nil, ".snapshot", Commit, "1:a=1 2:b=1", 2, 1},
		{"a commit, or still open", "X=1' -' A=1 +! b=1", nil, ".snapshot", Commit, "2:a=1 4:b=1", 1, 1},
		{"data, by the sequence", "A=1 B=1! C=1 +", nil, "", "", "0:a=1 2:c=1", 0, 0},
		{"data, by its header", "A=1 b=1! +", []harm{wrongLastBytes}, "", "", "0:a=1", 0, 0},
		{"data, by a snapshot", "A=1 b=1! c=1 | +", nil, "", "", "0:a=1 2:c=1", 0, 0},
		{"no evidence", "A=1 -! B=1 +", nil, ".txnindex", "", "2:b=1", 1, 1},
		{"the operator's word", "A=1 +! B=1 +", nil, "", Commit, "0:a=1 2:b=1", 0, 1},
		{"one offset for two markers", "A=1 B=1' -'! + C=1' +'", nil, ".txnindex", "", "4:c=1", 1, 2},
		{"and that twice", "A=1 B=1' -'! C=1 D=1' -'! + E=1' +'", nil, ".txnindex", "", "7:e=1", 2, 4},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := salvage(t, call{Paths: []string{harmedReplicaOf(t, c.log, c.harms, cmp.Or(c.gone, "none"))}, Request: Request{Options: Options{Undecided: c.undecided}}})
			if got, s := consumed(t, r.dir), r.summaries[0]; got != c.want || s.Markers != c.markers || s.Assumed != c.assumed || s.Outcome.ExitCode() != 3 || len(r.summaries) != 1 {
				t.Errorf("%q, want %q: %+v", got, c.want, s)
			}
			if needsChoice := c.assumed > 0 && c.undecided == ""; (r.asked != nil) != needsChoice {
				t.Errorf("asked: %v", r.asked)
			}
			// A replica that turns up later has the last word.
			whole := replicaOf(t, strings.ReplaceAll(c.log, "!", ""))
			if got, want := consumed(t, salvage(t, call{Paths: []string{r.dir}, From: []string{whole}}).dir), consumed(t, whole); got != want {
				t.Errorf("with the whole log: %q, want %q", got, want)
			}
		})
	}
}

func TestMergeBringsNothingBack(t *testing.T) {
	const compact, plain = evidence.PolicyCompact, evidence.PolicyDelete
	for _, c := range []struct {
		name     string
		policy   evidence.Policy
		a        string
		harmsOfA []harm
		b, want  string
	}{
		{"cleaned in one replica", compact, ". b=1 . c=1 | d=1", nil, "a=1 b=1 a= c=1 | d=1", "1:b=1 3:c=1 4:d=1"},
		{"a stale replica", compact, ". b=1 . c=1 | d=1", nil, "a=1 b=1", "1:b=1 3:c=1 4:d=1"},
		{"an old value fills in", compact, "x=1! . b=1 . c=1 | d=1", nil, "x=1 a=1 b=1 a= c=1 | d=1", "0:x=1 1:a=1 2:b=1 3:a= 4:c=1 5:d=1"},
		{"one damaged batch", compact, "x=1! . b=1 . c=1 | d=1", []harm{wrongLastBytes}, "x=1 a=1 b=1 a= c=1 | d=1", "0:x=1 2:b=1 4:c=1 5:d=1"},
		{"aborted records fill in", compact, "x=1! . b=1 . c=1 | D=1 +", nil, "x=1 A=1 b=1 - c=1 | D=1 +", "0:x=1 2:b=1 4:c=1 5:d=1"},
		{"an abort that a stale replica never saw", compact, ". . . b=1 | D=1 +", nil, "A=1 C=1", "3:b=1 4:d=1"},
		{"and where it fills in", compact, "x=1! . b=1 . c=1 | D=1 +", nil, "x=1 A=1 b=1", "0:x=1 2:b=1 4:c=1 5:d=1"},
		{"cleaned between files", compact, "x=1 . | a=2 | d=1", nil, "x=1 a=1 a=2 | d=1", "0:x=1 2:a=2 3:d=1"},
		{"lost between files", compact, "x=1 . | a=2 | d=1", nil, "x=1 b=1 a=2 | d=1", "0:x=1 1:b=1 2:a=2 3:d=1"},
		{"the hole of an earlier salvage", compact, "x=1 . a=2 | d=1", nil, "x=1 b=1 a=2 | d=1", "0:x=1 1:b=1 2:a=2 3:d=1"},
		{"a hole of a plain topic", plain, "a=1 . a=3", nil, "a=1 a=2 a=3", "0:a=1 1:a=2 2:a=3"},
		{"the last offset is damaged", plain, "a=1 b=1 c=1!", []harm{wrongOffset}, "a=1 b=1 c=1", "0:a=1 1:b=1 2:c=1"},
		{"an offset after damage is", plain, "a=1 b=1! c=1!", []harm{zeroed, wrongOffset}, "a=1 b=1 c=1 d=1", "0:a=1 1:b=1 2:c=1 3:d=1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			a, b := harmedReplicaOf(t, c.a, c.harmsOfA), replicaOf(t, c.b)
			for _, paths := range [][]string{{a, b}, {b, a}} {
				merge := call{Paths: paths}
				merge.Store.TopicFlags.Policy = c.policy
				if got := consumed(t, salvage(t, merge).dir); got != c.want {
					t.Errorf("%q, want %q", got, c.want)
				}
			}
		})
	}
}

// No later batch contradicts the offset of the last one, but the other files do.
func TestLastOffsetOfTheOnlyCopy(t *testing.T) {
	for heal, want := range map[bool]string{false: "0:a=1", true: "0:a=1 1:b=1"} {
		r := salvage(t, call{Paths: []string{harmedReplicaOf(t, "a=1 b=1!", []harm{wrongOffset})}, Request: Request{Options: Options{Heal: heal}}})
		if got := consumed(t, r.dir); got != want || r.summaries[0].Outcome.ExitCode() != 3 {
			t.Errorf("heal %v: %q, %+v", heal, got, r.summaries[0])
		}
	}
}

// A .swap fills its own replica's gap: that gap is no work of a cleaner that is further.
func TestSwapAtEveryPlace(t *testing.T) {
	for base := range int64(3) {
		dir := replicaOf(t, "k=1 | k=2 | k=3 | k=4", "index")
		log := filepath.Join(dir, batchtest.FileName(base, ".log"))
		if err := os.Rename(log, log+".swap"); err != nil {
			t.Fatal(err)
		}
		if got := consumed(t, salvage(t, call{Paths: []string{dir}}).dir); got != "0:k=1 1:k=2 2:k=3 3:k=4" {
			t.Errorf("a swap at %d: %s", base, got)
		}
	}
}

func TestCompactionInAMergeKeepsOutcomesKnown(t *testing.T) {
	merge := call{Paths: []string{replicaOf(t, "A=1 . b=1 + | c=1"), replicaOf(t, "A=1 b=0 b=1 + | c=1")}}
	merge.Store.TopicFlags.Policy = evidence.PolicyCompact
	s := visitRecords(t, merge, true, func(*Found) error { return nil }).summaries[0]
	if s.Records != 3 || s.Undecided != 0 {
		t.Errorf("%d records, of which %d are undecided; want 3 and 0", s.Records, s.Undecided)
	}
}

func TestDeletedOffsetsAreNotMissing(t *testing.T) {
	for start, want := range []int64{3, 3, 3, 2, 1, 0, 0} {
		dir := harmedReplicaOf(t, "a b c! d! e! f g", []harm{wrongLastBytes, wrongLastBytes, wrongLastBytes})
		deleteBelow(t, dir, int64(start))
		s := salvage(t, call{Paths: []string{dir}}).summaries[0]
		if s.LostOffsets != want || s.DeletedOffsets != 3-want || s.LacksRecords() != (want > 0) || s.Outcome.ExitCode() != 3 {
			t.Errorf("log start %d: %+v, want %d lost offsets", start, s, want)
		}
	}
}

func TestOnlyADeletedTransactionIsAbortedUnasked(t *testing.T) {
	transaction := Transaction{FirstOffset: 3, LastOffset: 5}
	for _, c := range []struct {
		deletedBelow int64
		chosen, want Outcome
	}{{0, "", ""}, {5, "", ""}, {6, "", Abort}, {6, Commit, Commit}} {
		from := Sources{DeletedBelow: c.deletedBelow, Choose: func(Transaction) Outcome { return c.chosen }}
		if got := from.chooseUnlessDeleted(transaction); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

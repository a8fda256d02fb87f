package salvage

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
	"github.com/kafsck/kafsck/sanity"
)

func cutOf(first, last int64, paths ...string) call {
	return call{Paths: paths[:1], From: paths[1:], Request: Request{Options: Options{Range: &offsets.Span{First: first, Last: last}}}}
}

func TestCutRules(t *testing.T) {
	const none = -1
	for _, c := range []struct {
		name, log   string
		harms       []harm
		replica     string
		first, last int64
		want        string
		extendedTo  Offset
		lost        int64
	}{
		{"across segments", "a=1 b=1 | c=1 d=1", nil, "", 1, 2, "1:b=1 2:c=1", none, 0},
		{"beyond the end", "a=1 b=1", nil, "", 1, 9, "1:b=1", none, 0},
		{"a commit", "A=1 b=1 | + c=1", nil, "", 0, 0, "0:a=1 1:b=1", 2, 0},
		{"an abort", "A=1 B=1 c=1 - d=1", nil, "", 1, 2, "2:c=1", 3, 0},
		{"a transaction that begins in the extension", "A=1 B=1' + +'", nil, "", 0, 0, "0:a=1", 2, 0},
		{"a transaction that never ends", "a=1 B=1 c=1 d=1", nil, "", 0, 1, "0:a=1", none, 0},
		{"one that ends, beside one that doesn't", "A=1 B=1' + c=1", nil, "", 0, 1, "0:a=1", 2, 0},
		{"a range that ends in a gap", "A=1 . . + b=1", nil, "", 0, 1, "0:a=1", 3, 0},
		{"damage just outside", "a=1 b=1! c=1 d=1! e=1", []harm{wrongLastBytes, wrongLastBytes}, "", 2, 2, "2:c=1", none, 0},
		{"a damaged end of the log", "a=1 b=1 c=1!", []harm{wrongLastBytes}, "", 0, 1, "0:a=1 1:b=1", none, 0},
		{"damage across the start", "a=1 b=1! c=1! d=1", nil, "", 2, 3, "3:d=1", none, 1},
		{"damage across the end", "a=1 b=1! c=1! d=1", nil, "", 0, 1, "0:a=1", none, 1},
		{"only damage", "a=1 b=1! c=1", []harm{wrongLastBytes}, "", 1, 1, "", none, 1},
		{"a lost marker after the range", "A=1 b=1 -! C=1 +", nil, "", 0, 1, "1:b=1", 2, 1},
		{"damage that a replica lacks", "a=1! b=1 c=1! d=1 e=1", []harm{wrongLastBytes, wrongLastBytes}, "a=1 b=1 c=1 d=1 e=1", 1, 3, "1:b=1 2:c=1 3:d=1", none, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			paths := []string{harmedReplicaOf(t, c.log, c.harms)}
			if c.replica != "" {
				paths = append(paths, replicaOf(t, c.replica))
			}
			r := salvage(t, cutOf(c.first, c.last, paths...))
			s := r.summaries[0]
			if s.Cut.ExtendedTo != c.extendedTo || s.LostOffsets != c.lost || s.TailDamaged {
				t.Errorf("extended to %d, %d offsets lost, damaged end %v", s.Cut.ExtendedTo, s.LostOffsets, s.TailDamaged)
			}
			if damaged := c.lost > 0 || c.replica != ""; damaged != (s.Outcome.ExitCode() == 3) {
				t.Errorf("exit %d, left out %+v", s.Outcome.ExitCode(), s.Left)
			}
			if int64(s.LogEndOffset)-1 > max(c.last, int64(c.extendedTo)) {
				t.Errorf("the cut ends at %d", s.LogEndOffset)
			}
			if got := consumed(t, r.dir); got != c.want {
				t.Errorf("committed records: %q, want %q", got, c.want)
			}
		})
	}
}

func TestCutOutsideTheLogWritesNothing(t *testing.T) {
	dir := replicaOf(t, "a=1 . . b=1")
	for _, c := range []call{cutOf(1, 2, dir), cutOf(4, 9, dir)} {
		c.Request.OutDir = t.TempDir()
		err := c.run(t.Context(), nil, new(result).tell)
		if written, _ := os.ReadDir(c.Request.OutDir); !errors.Is(err, ErrNotInRange) || len(written) > 0 {
			t.Errorf("%v: wrote %v: %v", *c.Request.Range, written, err)
		}
	}
}

// expectedCut returns the batches of a range, and those up to the last marker of their transactions.
func expectedCut(p *batchtest.Partition, span offsets.Span) [][]byte {
	var candidates [][]byte
	needed := 0
	waiting := map[int64]bool{}
	for _, s := range p.Segments {
		for i, b := range s.Layout.Batches {
			if b.LastOffset < span.First {
				continue
			}
			candidates = append(candidates, s.Layout.Bytes(s.Data, i))
			inRange := b.BaseOffset <= span.Last
			endsWaiting := b.Control() && len(b.Records) > 0 && waiting[b.ProducerID]
			if inRange || endsWaiting {
				needed = len(candidates)
			}
			if endsWaiting {
				waiting[b.ProducerID] = false
			} else if inRange && b.Transactional() && !b.Control() {
				waiting[b.ProducerID] = true
			}
		}
	}
	return candidates[:needed]
}

// complaints returns the warnings and errors of sanity-check.
func complaints(t *testing.T, dir string) (all []string) {
	t.Helper()
	_, err := sanity.CheckPaths(t.Context(), []string{dir}, sanity.Options{}, func(f *finding.Finding) error {
		if f.Severity > finding.Info {
			all = append(all, fmt.Sprint(f.Code, ": ", f.Message))
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// A cut has exactly the batches that it needs, and is healthy, however the indexes of the source are damaged.
func TestCutsOfGeneratedLogs(t *testing.T) {
	profiles := []batchtest.Profile{batchtest.Transactional(), batchtest.Compacted(), batchtest.Compressed(), batchtest.Legacy()}
	damages := batchtest.IndexDamages()
	for seed := range fixture.Seeds(t, 60) {
		random := rand.New(rand.NewPCG(seed, 0))
		p := batchtest.GeneratePartition(seed, profiles[seed%4], 3)
		p.IndexInterval = 200
		s := p.Segments[random.IntN(3)]
		start := s.Layout.Batches[random.IntN(len(s.Layout.Batches))]
		span := offsets.Span{First: start.BaseOffset + random.Int64N(start.LastOffset-start.BaseOffset+1)}
		span.Last = span.First + random.Int64N(200)
		damage := damages[int(seed)%len(damages)]
		name := batchtest.FileName(s.Layout.BaseOffset, ".index")
		index, _ := damage.Apply(p.Build()[name], &s.Layout)
		p.Files = map[string][]byte{name: index}
		dir, err := p.Write(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}

		r := salvage(t, cutOf(span.First, span.Last, dir))
		what := fmt.Sprintf("seed %d, offsets %v, %s", seed, span, damage.Name)
		if got, want := batches(t, r.dir), expectedCut(p, span); !slices.EqualFunc(got, want, bytes.Equal) || r.summaries[0].Outcome.ExitCode() != 0 {
			t.Errorf("%s: %d batches, want %d; exit %d", what, len(got), len(want), r.summaries[0].Outcome.ExitCode())
		}
		if found := complaints(t, filepath.Dir(r.dir)); found != nil {
			t.Errorf("%s:\n%s", what, strings.Join(found, "\n"))
		}
	}
}

// Zeros are only harmless where a broker preallocates them, and if no other file shows that records were there.
func TestZerosAtTheEndOfACopy(t *testing.T) {
	const twoBatches = 140
	zeros := make([]byte, 1<<20-twoBatches)
	const older, newest = "00000000000000000000.log", "00000000000000000002.log"
	for _, c := range []struct {
		name, log string
		appended  []byte
		options   Options
		exit      int
	}{
		{"a cut", newest, zeros, Options{Range: &offsets.Span{First: 1, Last: everything.Last}}, 0},
		{"a redaction", newest, zeros, Options{Redact: true}, 0},
		{"no fixture", newest, zeros, Options{}, 0},
		{"no round size", newest, zeros[:4096], Options{}, 1},
		{"no round size in a fixture", newest, zeros[:4096], Options{Redact: true}, 1},
		{"an older segment", older, zeros, Options{Redact: true}, 3},
		{"the start of a header", newest, zeros[:5], Options{Redact: true}, 3},
		{"a torn batch before the zeros", newest, slices.Concat(batchtest.OneRecord(4)[:40], zeros), Options{Redact: true}, 3},
	} {
		dir := replicaOf(t, "a=1 b=1 | c=1 d=1")
		path := filepath.Join(dir, c.log)
		data, err := os.ReadFile(path)
		if err := errors.Join(err, os.WriteFile(path, append(data, c.appended...), 0o600)); err != nil {
			t.Fatal(err)
		}
		s := salvage(t, call{Paths: []string{dir}, Request: Request{Options: c.options}}).summaries[0]
		if s.Outcome.ExitCode() != c.exit || s.LogEndOffset != 4 || c.exit == 0 && s.TailDamaged {
			t.Errorf("%s: %+v", c.name, s)
		}
	}
}

func TestCutOnlyMissesRequestedOffsets(t *testing.T) {
	p := batchtest.GeneratePartition(1, batchtest.Compressed(), 3)
	p.IndexInterval = 200
	dir, err := p.Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	lost := p.Segments[2].Layout.BaseOffset
	if err := os.Remove(filepath.Join(dir, batchtest.FileName(lost, ".log"))); err != nil {
		t.Fatal(err)
	}
	for _, first := range []int64{lost - 2, lost, lost + 1} {
		s := salvage(t, cutOf(first, lost+2, dir)).summaries[0]
		if want := lost + 3 - max(first, lost); s.LostOffsets != want || s.Outcome.ExitCode() != 3 {
			t.Errorf("from offset %d: %d offsets are missing, want %d; exit %d", first, s.LostOffsets, want, s.Outcome.ExitCode())
		}
	}
}

func TestZerosOverIndexedBatchesAreDamage(t *testing.T) {
	p := batchtest.GeneratePartition(1, batchtest.Compressed(), 1)
	p.IndexInterval = 200
	s := p.Segments[0]
	zeroed := bytes.Clone(s.Data)
	clear(zeroed[len(s.Layout.Bytes(s.Data, 0)):])
	p.Files = map[string][]byte{batchtest.FileName(s.Layout.BaseOffset, ".log"): zeroed}
	dir, err := p.Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if got := salvage(t, cutOf(0, everything.Last, dir)).summaries[0]; got.Outcome.ExitCode() != 3 || !got.TailDamaged {
		t.Errorf("%+v", got)
	}
}

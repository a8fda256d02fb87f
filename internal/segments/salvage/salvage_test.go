package salvage

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/chaos"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// result is what a salvage wrote and reported.
type result struct {
	dir       string // of the partition
	summaries []*Summary
	left      []*Left
	kept      []*Salvaged
	decisions []*Decision
	gaps      []*Gap
	markers   []*Marked
	asked     *UndecidedError
}

// call is a command line.
type call struct {
	Paths, From []string
	Request     Request
	Store       store.Options
}

// failures collects what a run could not do.
type failures struct {
	err error
	// unknownOutcomes counts the records of an UnknownOutcomeError, which comes with a complete result.
	unknownOutcomes int64
}

func (*failures) Note(string, ...any) {}
func (*failures) NoteRunning(string)  {}
func (*failures) MoreToRead(int64)    {}

func (f *failures) ReportIfError(err error) {
	if unknown, ok := errors.AsType[UnknownOutcomeError](err); ok {
		f.unknownOutcomes += unknown.Records
		return
	}
	f.err = errors.Join(f.err, err)
}

// run saves into Request.OutDir or, with a query, visits records.
func (c call) run(ctx context.Context, q *Query, tell func(Event) error) error {
	s, err := store.Open(ctx, c.Paths, c.Store)
	if err != nil {
		return err
	}
	defer s.Close()
	var f failures
	c.Request.From, c.Request.Tell = c.From, tell
	if q != nil {
		err = Records(ctx, s, c.Request, *q, &f)
	} else {
		_, err = Save(ctx, s, c.Request, &f)
	}
	return errors.Join(err, f.err, errors.Join(s.PathErrors()...))
}

func (r *result) tell(e Event) error {
	switch v := e.(type) {
	case *Left:
		r.left = append(r.left, v)
	case *Salvaged:
		r.kept = append(r.kept, v)
	case *Decision:
		r.decisions = append(r.decisions, v)
	case *Gap:
		r.gaps = append(r.gaps, v)
	case *Marked:
		r.markers = append(r.markers, v)
	case *Summary:
		r.summaries, r.dir = append(r.summaries, v), v.Directory
	}
	return nil
}

// salvage saves into a new directory. If it is asked for an outcome, it repeats the command with --undecided abort.
func salvage(t testing.TB, c call) (r result) {
	t.Helper()
	c.Request.OutDir = filepath.Join(chaos.TempDir(t), "out")
	err := c.run(t.Context(), nil, r.tell)
	if undecided, ok := errors.AsType[*UndecidedError](err); ok {
		r = result{asked: undecided}
		c.Request.Undecided = Abort
		err = c.run(t.Context(), nil, r.tell)
	}
	if err != nil {
		t.Fatal(err)
	}
	isGuess := func(m *Marked) bool { return !m.Proved && !m.isDeleted(int64(r.summaries[0].LogStartOffset)) }
	if c.Request.Undecided == "" && slices.ContainsFunc(r.markers, isGuess) {
		t.Fatal("salvage has guessed an outcome")
	}
	return r
}

func visitRecords(t *testing.T, c call, committed bool, visit func(*Found) error) (r result) {
	t.Helper()
	if err := c.run(t.Context(), &Query{Last: math.MaxInt64, Committed: committed, Visit: visit}, r.tell); err != nil {
		t.Fatal(err)
	}
	return r
}

func planned(t *testing.T, c call) ([]*Job, error) {
	t.Helper()
	s, err := store.Open(t.Context(), c.Paths, c.Store)
	if err != nil {
		t.Fatal(err)
	}
	n, err := begin(s, &Request{From: c.From}, new(failures))
	if err != nil {
		return nil, err
	}
	return n.jobs, nil
}

// copied returns the batches of a result, without the markers that it reports as new.
func (r *result) copied(t *testing.T) [][]byte {
	t.Helper()
	return slices.DeleteFunc(batches(t, r.dir), func(b []byte) bool {
		return slices.ContainsFunc(r.markers, func(m *Marked) bool { return bytes.Equal(withoutEpoch(m.Batch), withoutEpoch(b)) })
	})
}

// batches splits the logs of a directory into batches, only by their lengths,
// and checks that offsets rise and file names fit.
func batches(t *testing.T, dir string) [][]byte {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*.log"))
	if err != nil {
		t.Fatal(err)
	}
	var all [][]byte
	next := int64(0)
	for _, file := range files {
		data, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		var base int64
		if _, err := fmt.Sscanf(filepath.Base(file), "%d.log", &base); err != nil || base < next {
			t.Errorf("%s after offset %d: %v", file, next, err)
		}
		for len(data) > 0 {
			size := 12 + int(int32(binary.BigEndian.Uint32(data[8:])))
			if size < 26 || size > len(data) {
				t.Fatalf("%s: a batch of %d bytes, %d are left", file, size, len(data))
			}
			first := int64(binary.BigEndian.Uint64(data))
			last := first
			if data[16] == 2 {
				last += int64(int32(binary.BigEndian.Uint32(data[23:])))
			}
			if first < max(base, next) && data[16] == 2 || last < next {
				t.Errorf("%s: offset %d after %d", file, first, next-1)
			}
			next = last + 1
			all = append(all, data[:size])
			data = data[size:]
		}
	}
	return all
}

// withoutEpoch clears the leader epoch, which no checksum covers.
func withoutEpoch(b []byte) []byte {
	b = bytes.Clone(b)
	if b[16] == 2 {
		copy(b[12:16], "\xff\xff\xff\xff")
	}
	return b
}

// After every kind of damage, the result has every batch that still exists,
// once and in order, and nothing else. Each byte of the sources is accounted
// for.
func TestEveryDamage(t *testing.T) {
	profiles := map[string]batchtest.Profile{
		"plain": batchtest.Plain(), "transactional": batchtest.Transactional(), "compressed": batchtest.Compressed(),
	}
	runs := 0
	for name, profile := range profiles {
		for i, d := range batchtest.LogDamages() {
			if name != "plain" && i%4 != len(name)%4 {
				continue
			}
			p := batchtest.GeneratePartition(uint64(len(d.Name)), profile, 3)
			segment := i % 3
			s := p.Segments[segment]
			if len(s.Layout.Batches) < 8 || name != "plain" && !applies(d, s) {
				continue
			}
			damaged, what := d.Apply(s.Data, &s.Layout)
			if what.ChecksumRight && !framing(d.Name) {
				continue // an illegal content written by the producer: intact according to the checksum
			}
			runs++
			t.Run(name+" "+d.Name, func(t *testing.T) {
				t.Parallel()
				p.Topic, p.TopicID = "t", [16]byte{1}
				p.Files = map[string][]byte{batchtest.FileName(s.Layout.BaseOffset, ".log"): damaged}
				dir, err := p.Write(t.TempDir())
				if err != nil {
					t.Fatal(err)
				}
				fixture.RequireUnchanged(t, dir)
				if strings.Contains(d.Name, "leader epoch") {
					what.Intact = allOf(s) // a damaged epoch leaves a batch intact
				}
				checkSalvage(t, dir, p, segment, what.Intact)
			})
		}
	}
	if runs < 60 {
		t.Errorf("only %d damages", runs)
	}
}

func allOf(s *batchtest.Segment) (all []batchtest.Intact) {
	for i := range s.Layout.Batches {
		all = append(all, batchtest.Intact{Batch: i})
	}
	return all
}

func checkSalvage(t *testing.T, dir string, p *batchtest.Partition, segment int, intact []batchtest.Intact) {
	t.Helper()
	var want [][]byte
	for i, s := range p.Segments {
		kept := allOf(s)
		if i == segment {
			kept = slices.Clone(intact)
			slices.SortFunc(kept, func(a, b batchtest.Intact) int { return cmp.Compare(a.Batch, b.Batch) })
			kept = slices.CompactFunc(kept, func(a, b batchtest.Intact) bool { return a.Batch == b.Batch })
		}
		for _, k := range kept {
			want = append(want, withoutEpoch(s.Layout.Bytes(s.Data, k.Batch)))
		}
	}
	r := salvage(t, call{Paths: []string{dir}})
	got := r.copied(t)
	for i := range got {
		got[i] = withoutEpoch(got[i])
	}
	if !slices.EqualFunc(got, want, bytes.Equal) {
		t.Errorf("segment %d: %d batches, want %d", segment, len(got), len(want))
		for _, l := range r.left {
			if l.MayHoldRecords() {
				t.Logf("left %+v", *l)
			}
		}
	}
	checkAccount(t, dir, &r)
}

// applies reports whether a damage is possible in a segment of any profile.
func applies(d batchtest.Damage, s *batchtest.Segment) (ok bool) {
	defer func() { ok = recover() == nil }()
	d.Apply(s.Data, &s.Layout)
	return true
}

// framing: the fields that no checksum covers.
func framing(name string) bool {
	return strings.HasPrefix(name, "base offset") || strings.HasPrefix(name, "leader epoch") || strings.HasPrefix(name, "magic")
}

// checkAccount checks that every byte of every file is either kept or left out.
func checkAccount(t *testing.T, dir string, r *result) {
	t.Helper()
	type extent struct{ from, to int64 }
	told := map[string][]extent{}
	for _, k := range r.kept {
		told[k.File] = append(told[k.File], extent{k.Position, k.EndPosition})
	}
	for _, l := range r.left {
		told[l.File] = append(told[l.File], extent{l.Position, l.EndPosition})
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		file := filepath.Join(dir, e.Name())
		info, err := e.Info()
		if err != nil {
			t.Fatal(err)
		}
		at := int64(0)
		slices.SortFunc(told[file], func(a, b extent) int { return cmp.Compare(a.from, b.from) })
		for _, x := range told[file] {
			if x.from != at || x.to < x.from {
				t.Errorf("%s: %v after position %d", file, x, at)
			}
			at = x.to
		}
		if at != info.Size() {
			t.Errorf("%s: %d bytes of %d are accounted for: %v", file, at, info.Size(), told[file])
		}
	}
}

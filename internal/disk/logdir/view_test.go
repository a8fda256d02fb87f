package logdir

import (
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/kafsck/kafsck/internal/base/stream/readonly"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
)

func partitionAt(t *testing.T, path string, o FSOptions) *Partition {
	t.Helper()
	p, err := NewFS(t.Context(), o).Partition(path)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// contents returns what the logs of a view hold, or their errors.
func contents(v *View) (all []string) {
	for _, e := range v.Logs() {
		file := Parse(&e, func(r io.ReaderAt, size int64) ([]byte, error) { return io.ReadAll(io.NewSectionReader(r, 0, size)) })
		if file.Absent() {
			file.Value = []byte("absent")
		}
		all = append(all, string(file.Value))
	}
	return all
}

func TestViewOpensEachFileOnce(t *testing.T) {
	p := partitionAt(t, written(t, log0, log5), FSOptions{})
	before := heldFiles.Load()
	err := p.View(t.Context(), func(outer *View) error {
		contents(outer)
		return outer.View(t.Context(), func(inner *View) error {
			if got := contents(inner); !slices.Equal(got, []string{log0, log5}) {
				t.Error(got)
			}
			return nil
		})
	})
	if opens := p.FS().Counts().Opens; err != nil || opens != 2 || heldFiles.Load() != before {
		t.Errorf("%d opens, %d files left open: %v", opens, heldFiles.Load()-before, err)
	}
}

// A goroutine outside a view may open a file while the view exists.
func TestAFileStaysOpenUntilItsLastHandleIsClosed(t *testing.T) {
	p := partitionAt(t, written(t, log0), FSOptions{})
	var first, second *File
	err := p.View(t.Context(), func(*View) (err error) {
		if first, _, err = p.Segments[0].Log.Open(); err == nil {
			second, _, err = p.Segments[0].Log.Open()
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, handle := range []*File{first, first, second} { // closing one twice must not close the other
		if _, err := second.ReadAt(make([]byte, 1), 0); err != nil {
			t.Error(err)
		}
		if err := handle.Close(); err != nil {
			t.Error(err)
		}
	}
	if _, err := second.ReadAt(make([]byte, 1), 0); err == nil {
		t.Error("the file is still open")
	}
}

// Only a running broker explains that a listed file is gone.
func TestViewOfStoppedBrokerKeepsTheListing(t *testing.T) {
	path := written(t, log0, log5)
	p := partitionAt(t, path, FSOptions{})
	remove(t, filepath.Join(path, log0))
	var got []string
	err := p.View(t.Context(), func(v *View) error {
		got = append(got, contents(v)...)
		return ErrChanged
	})
	if err != nil || !slices.Equal(got, []string{"absent", log5}) {
		t.Error(got, err)
	}
}

// If a file disappears before it is opened, the partition is listed again. Open files
// stay available, whatever happens to their names.
func TestViewOfRunningBrokerIsOneMoment(t *testing.T) {
	path := written(t, log0, log5)
	locktest.Hold(t, filepath.Dir(path))
	roll := sync.OnceFunc(func() {
		remove(t, filepath.Join(path, log0))
		put(t, filepath.Join(path, log9))
	})
	p := partitionAt(t, path, FSOptions{Open: func(path string) (Opened, int64, error) {
		roll()
		return readonly.Open(path)
	}})
	var got []string
	err := p.View(t.Context(), func(v *View) error {
		if got == nil {
			remove(t, filepath.Join(path, log5))
		}
		got = append(got, contents(v)...)
		return v.Confirm()
	})
	if err != nil || !slices.Equal(got, []string{log5, log9, log9}) {
		t.Error(got, err)
	}
	if err := os.RemoveAll(path); err != nil {
		t.Fatal(err)
	}
	if err := p.View(t.Context(), func(*View) error { return nil }); !errors.As(err, new(*GoneError)) {
		t.Error(err)
	}
}

// The outer reader may have printed, so it decides whether it is called again.
func TestOnlyTheOutermostReaderRepeats(t *testing.T) {
	path := written(t, log0)
	locktest.Hold(t, filepath.Dir(path))
	for asks, want := range map[bool]int{false: 1, true: 2} {
		calls := 0
		err := partitionAt(t, path, FSOptions{}).View(t.Context(), func(v *View) error {
			err := v.View(t.Context(), func(*View) error {
				if calls++; calls == 1 {
					return ErrChanged
				}
				return nil
			})
			if asks {
				return v.Again()
			}
			return err
		})
		if err != nil || calls != want {
			t.Errorf("asks %v: %d calls, %v", asks, calls, err)
		}
	}
}

// offsetsFrom returns the base offsets of the batches that reach the offset.
func offsetsFrom(t *testing.T, path string, o ScanOptions, offset int64) (offsets []int64) {
	t.Helper()
	err := partitionAt(t, path, FSOptions{}).View(t.Context(), func(v *View) error {
		for b, err := range v.Batches(o) {
			if err != nil {
				return err
			}
			if b.LastOffset() >= offset {
				offsets = append(offsets, b.BaseOffset())
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return offsets
}

// At each stage of an interrupted compaction, a view has what a real broker made of it.
func TestViewHasTheLogsOfTheNextStart(t *testing.T) {
	stages, _ := filepath.Glob(filepath.Join(fixture.State(t, "interrupted-cleaner"), "a", "*", "before", "c1-0"))
	if len(stages) < 6 {
		t.Fatalf("%d stages", len(stages))
	}
	for _, before := range stages {
		got, want := offsetsFrom(t, before, ScanOptions{}, 0), offsetsFrom(t, filepath.Join(before, "..", "..", "after", "c1-0"), ScanOptions{}, 0)
		if !slices.Equal(got, want) {
			t.Errorf("%s: %v, the broker has %v", before, got, want)
		}
	}
}

func TestNoIndexHidesABatch(t *testing.T) {
	path := fixture.Copy(t, "kafka-4.4.0/closed/many-0")
	index := partitionAt(t, path, FSOptions{}).Segments[0].Index.Path
	right, err := os.ReadFile(index)
	if err != nil || len(right) == 0 {
		t.Fatal(len(right), err)
	}
	random := rand.New(rand.NewPCG(1, 2))
	for round := range 60 {
		wrong := slices.Clone(right)
		for range round % 6 { // moved fields still look plausible
			copy(wrong[4*random.IntN(len(right)/4):], right[4*random.IntN(len(right)/4):][:4])
		}
		if err := os.WriteFile(index, wrong, 0o644); err != nil {
			t.Fatal(err)
		}
		from := random.Int64N(600)
		if got, want := offsetsFrom(t, path, ScanOptions{From: from}, from), offsetsFrom(t, path, ScanOptions{}, from); !slices.Equal(got, want) {
			t.Fatalf("index %x, from %d: %d of %d batches", wrong, from, len(got), len(want))
		}
	}
}

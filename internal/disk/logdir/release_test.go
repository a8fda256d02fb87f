package logdir

import (
	"errors"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
)

// heldNames returns the sorted names of the files that a view keeps open.
func heldNames(v *View) (names []string) {
	for path := range v.files.held {
		names = append(names, filepath.Base(path))
	}
	slices.Sort(names)
	return names
}

func TestWhichLogsAreReleased(t *testing.T) {
	const index5, deleted, swap = "00000000000000000005.index", log0 + ".deleted", log9 + ".swap"
	all := []string{log0, deleted, index5, log5, log9, swap}
	keepLog5 := func(v *View) error {
		v.ReleaseAllBut(func(log *Entry) bool { return log.Name == log5 })
		return nil
	}
	for name, c := range map[string]struct {
		read func(*View) error
		want []string
	}{
		"all but one": {keepLog5, []string{index5, log5, swap}},
		"nested":      {func(v *View) error { return v.View(t.Context(), keepLog5) }, all},
		"read again": {func(v *View) error {
			v.Release(v.Segments[0].Log)
			contents(v)
			return nil
		}, all[1:]},
		"an index needs its log": {func(v *View) error {
			finished := v.ReleaseAfter([]Entry{*v.Segments[1].Log, *v.Segments[0].Log, *v.Segments[1].Index})
			finished(0)
			finished(1)
			return nil
		}, all[1:]},
		"after its index": {func(v *View) error {
			v.ReleaseAfter([]Entry{*v.Segments[1].Index})(0)
			return nil
		}, []string{log0, deleted, index5, log9, swap}},
	} {
		path := written(t, all...)
		locktest.Hold(t, filepath.Dir(path))
		before := heldFiles.Load()
		var got []string
		err := partitionAt(t, path, FSOptions{}).View(t.Context(), func(v *View) error {
			err := c.read(v)
			got = heldNames(v)
			return err
		})
		if err != nil || !slices.Equal(got, c.want) || heldFiles.Load() != before {
			t.Errorf("%s: it keeps %q, and leaves %d files open: %v", name, got, heldFiles.Load()-before, err)
		}
	}
}

func TestAReaderThatNeedsAReleasedLogGetsOneMomentTheSecondTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := written(t, log0, log5, log9)
		locktest.Hold(t, filepath.Dir(path))
		var got []string
		err := partitionAt(t, path, FSOptions{}).View(t.Context(), func(v *View) error {
			oldest := v.Segments[0].Log
			v.Release(oldest)
			remove(t, oldest.Path)
			got = append(got, contents(v)...)
			return v.Again()
		})
		if want := []string{"absent", log5, log9, log5, log9}; err != nil || !slices.Equal(got, want) {
			t.Errorf("%q, %v", got, err)
		}
	})
}

func TestTheViewOfANamedLogKeepsOnlyItsSegment(t *testing.T) {
	const index5 = "00000000000000000005.index"
	path := written(t, log0, index5, log5, log9)
	locktest.Hold(t, filepath.Dir(path))
	target := targetAt(t, NewFS(t.Context(), FSOptions{}), filepath.Join(path, log5))
	var got []string
	read := func(now Viewed) error {
		got = append(got, heldNames(now.View)...)
		return nil
	}
	err := errors.Join(target.View(t.Context(), read), target.ViewWithIndexes(t.Context(), read, nothing))
	if err != nil || !slices.Equal(got, []string{log5, index5, log5}) {
		t.Errorf("%q, %v", got, err)
	}
}

// The outer reader stands for another worker, which keeps their common view alive.
func TestAViewOfNamedFilesLetsGoOfThoseWhoseReaderHasLeft(t *testing.T) {
	path := written(t, log0, log5, log9)
	locktest.Hold(t, filepath.Dir(path))
	fsys := NewFS(t.Context(), FSOptions{})
	var got []string
	err := targetAt(t, fsys, filepath.Join(path, log5)).View(t.Context(), func(outer Viewed) (err error) {
		for _, name := range []string{log0, log5, log9} {
			err = errors.Join(err, targetAt(t, fsys, filepath.Join(path, name)).View(t.Context(), func(Viewed) error { return nil }))
		}
		got = heldNames(outer.View)
		return err
	})
	if err != nil || !slices.Equal(got, []string{log5}) {
		t.Errorf("%q, %v", got, err)
	}
}

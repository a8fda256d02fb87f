package rebuild_test

import (
	"context"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/disk/place/placetest"
	"github.com/kafsck/kafsck/rebuild"
)

// requireSameFiles fails the test if t-0 has other files or other contents at its end.
func (b broker) requireSameFiles() {
	contents := func() map[string]string {
		entries, err := os.ReadDir(filepath.Join(b.root, "t-0"))
		b.must(err)
		files := map[string]string{}
		for _, e := range entries {
			files[e.Name()] = string(read(b, b.root, "t-0", e.Name()))
		}
		return files
	}
	before := contents()
	b.Cleanup(func() {
		if after := contents(); !maps.Equal(before, after) {
			b.Errorf("the files have changed: %q", slices.Sorted(maps.Keys(after)))
		}
	})
}

func TestInterruptedRunRemovesItsUncommittedFiles(t *testing.T) {
	b := draw(t, "A-|aa")
	b.remove("*.index")
	b.requireSameFiles()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	opened := 0
	o := rebuild.Options{InPlace: true, Reading: func(r io.ReaderAt) io.ReaderAt {
		if opened++; opened == 2 {
			cancel()
		}
		return r
	}}
	var failed error
	for _, err := range rebuild.Paths(ctx, []string{b.root}, o) {
		failed = errors.Join(failed, err)
	}
	if !errors.Is(failed, context.Canceled) {
		t.Error(failed)
	}
}

func TestNewIndexIsNoMorePublicThanTheLogs(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("files have no modes")
	}
	b := draw(t, "aa")
	b.remove("*.index")
	b.must(os.Chmod(b.file(0, ".log"), 0o640))
	b.mustRebuild(rebuild.Options{InPlace: true})
	info, err := os.Stat(b.file(0, ".index"))
	b.must(err)
	if info.Mode() != 0o640 {
		t.Errorf("got %v", info.Mode())
	}
}

// noRenames is a file system on which a commit fails.
type noRenames struct{ place.System }

func withoutRenames(dir place.System) place.System { return noRenames{dir} }

func (noRenames) Rename(string, string) error { return placetest.ErrInjected }

func TestFailedCommitIsReportedAndUndone(t *testing.T) {
	b := draw(t, "aa")
	b.spoil(b.file(0, ".index"))
	b.requireSameFiles()
	plans, err := b.rebuild(rebuild.Options{InPlace: true}.WithSystem(withoutRenames))
	if !errors.Is(err, placetest.ErrInjected) || filesThat(plans, areWritten) != "" {
		t.Errorf("wrote %q: %v", filesThat(plans, areWritten), err)
	}
}

func TestFailedCommitEndsThePartition(t *testing.T) {
	const moreThanOneGroup = 501
	b := draw(t, "a"+strings.Repeat("|a", moreThanOneGroup-1))
	b.spoil(b.file(0, ".index"))
	s := storetest.Open(t, filepath.Join(b.root, "t-0"))
	p := s.Targets()[0].Partition
	rebuilder := rebuild.In(s, rebuild.Options{InPlace: true, Interval: 1}.WithSystem(withoutRenames))
	var failure error
	for _, err := range rebuilder.Partition(t.Context(), p, p.Segments, 0) {
		if failure != nil {
			t.Fatalf("continued after %v", failure)
		}
		failure = err
	}
	if !errors.Is(failure, placetest.ErrInjected) {
		t.Errorf("got %v", failure)
	}
}

// A crash can stop the cleaner after it has renamed the log, and before it renames the index.
func TestIndexThatIsStillASwapFileIsReplacedUnderThatName(t *testing.T) {
	b := draw(t, "aa|a")
	b.remove("*00.index")
	b.spoil(b.file(0, ".index.swap"))
	if got := filesThat(b.mustRebuild(rebuild.Options{InPlace: true}), areWritten); got != "0.index.swap" {
		t.Errorf("wrote %q", got)
	}
}

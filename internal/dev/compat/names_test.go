package compat

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/rebuild"
	"github.com/kafsck/kafsck/sanity"
)

// apidiff sees that the names of the first release exist. These tests see that they work.

func TestOptionsOfACheck(t *testing.T) {
	var progress atomic.Int64
	var codes []sanity.Code
	var beside sanity.Beside
	o := sanity.Options{DecompressLimit: 10, ReadRate: 1 << 30, Progress: func(n int64) { progress.Add(n) }}
	summary, err := sanity.CheckPaths(t.Context(), []string{fixture.Copy(t, closed+"codec-gzip-0")}, o, func(f *sanity.Finding) error {
		if beside.Judge(f); f.Severity == sanity.Error {
			codes = append(codes, f.Code)
		}
		return nil
	})
	check(t, err)
	if !slices.Contains(codes, sanity.BatchDecompressLimit) || progress.Load() < summary.Bytes/2 {
		t.Errorf("%v, progress for %d of %d bytes", codes, progress.Load(), summary.Bytes)
	}
}

type failingRename struct{ rebuild.FS }

func (failingRename) Rename(_, _ string) error { return os.ErrDeadlineExceeded }

func TestOptionsOfARebuild(t *testing.T) {
	onlyLinux(t)
	dir, out := fixture.Copy(t, closed+"txn-0"), t.TempDir()
	index := dir + "/00000000000000000000.index"
	run := func(o rebuild.Options, want error) {
		t.Helper()
		target, err := logdir.NewFS(t.Context(), logdir.FSOptions{}).Open(dir)
		check(t, err)
		o.Interval, o.MaxIndexSize = 4096, 1<<20
		o.Version, err = sanity.ParseVersion("4.4")
		check(t, err)
		for plan, failed := range rebuild.New(o).Partition(t.Context(), target.Partition, target.Partition.Segments[:1], 0) {
			if err = errors.Join(err, failed); plan != nil {
				err = errors.Join(err, plan.Err)
			}
		}
		if !errors.Is(err, want) {
			t.Errorf("%v, want %v", err, want)
		}
	}
	write(t, index, []byte("garbage"))
	run(rebuild.Options{InPlace: true, FS: failingRename{rebuild.OS}}, os.ErrDeadlineExceeded)
	then := time.Date(2020, 1, 2, 3, 4, 5, 0, time.UTC)
	run(rebuild.Options{InPlace: true, FS: rebuild.OS, Now: func() time.Time { return then }}, nil)
	if backup := read(t, logdir.BackupName(index, then)); string(backup) != "garbage" {
		t.Errorf("the backup has %q", backup)
	}

	run(rebuild.Options{OutDir: out}, nil)
	elsewhere := filepath.Join(out, "txn-0", filepath.Base(index))
	write(t, elsewhere, []byte("garbage"))
	run(rebuild.Options{OutDir: out}, rebuild.ErrExists)
	check(t, os.Remove(index))
	check(t, os.Symlink(elsewhere, index))
	run(rebuild.Options{InPlace: true}, rebuild.ErrLink)
}

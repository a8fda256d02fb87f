package running

import (
	"bytes"
	"context"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/base/clock"
	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/disk/logdir/mounttable"
	"github.com/kafsck/kafsck/rebuild"
)

const (
	lockIsHidden  = "can't be seen from another machine"
	brokerIsFound = "a broker on another machine is using"
)

// share is the example's log dir on a mount that keeps locks local. Its broker holds no lock that kafsck can see.
type share struct {
	runningExample
	mount mounttable.Mount
	// live is what the broker does five seconds into each wait. It is nil for a broker that has crashed.
	live func()
}

func newShare(t *testing.T) *share {
	s := &share{t: t, logDir: killedExample(t)}
	top, err := filepath.EvalSymlinks(filepath.Dir(s.logDir))
	filetest.Must(t, err)
	s.mount = mounttable.Mount{Point: top, Kind: "cifs", Options: "rw,vers=3.1.1,nobrl,actimeo=30"}
	s.write(".lock", "")
	return s
}

func (s *share) replaceCheckpoint() {
	const name = "replication-offset-checkpoint"
	s.write(name+".tmp", s.read(name))
	s.rename(name+".tmp", name)
}

// touchNewest imitates an append to the newest log of a partition.
func (s *share) touchNewest(partition string) {
	logs, err := filepath.Glob(filepath.Join(s.logDir, partition, "*.log"))
	filetest.Must(s.t, err)
	info, err := os.Stat(logs[len(logs)-1])
	filetest.Must(s.t, err)
	filetest.Must(s.t, os.Chtimes(logs[len(logs)-1], time.Time{}, info.ModTime().Add(time.Second)))
}

// addDisk moves orders-1 to a second log dir of the broker.
func (s *share) addDisk() (path string) {
	filetest.Must(s.t, os.Mkdir(filepath.Join(s.logDir, "../disk2"), 0o755))
	s.rename("orders-1", "../disk2/orders-1")
	s.write("../disk2/.lock", "")
	isDirectoryID := func(line string) bool { return strings.HasPrefix(line, "directory.id") }
	s.write("../disk2/meta.properties", strings.Join(slices.DeleteFunc(strings.SplitAfter(s.read("meta.properties"), "\n"), isDirectoryID), ""))
	return filepath.Join(s.logDir, "../disk2")
}

func (s *share) damageIndex() { s.write("orders-1/00000000000000000132.index", "damaged!") }

func (s *share) context(ctx context.Context) context.Context {
	s.Slept = 0
	return clock.WithSleep(mounttable.With(ctx, mounttable.Table{{Point: "/", Kind: "ext4"}, s.mount}), func(d time.Duration) {
		if s.Slept += d; s.Slept%(5*time.Second) == 0 && s.live != nil {
			s.live()
		}
	})
}

// run returns the output with single spaces. KEEP stands for a directory that stays the same within a test.
func (s *share) run(ctx context.Context, line string, paths ...string) (exit int, said string) {
	args := strings.Fields(line)
	if i := slices.Index(args, "KEEP"); i >= 0 {
		args[i] = filepath.Join(s.logDir, "../kept")
	}
	var out bytes.Buffer
	exit = cmd.Run(s.context(ctx), append(args, paths...), cmd.Streams{Out: &out, Err: &out})
	return exit, strings.Join(strings.Fields(out.String()), " ")
}

// partitionFiles returns the content of the partitions on all disks.
func (s *share) partitionFiles() map[string]string {
	names, err := fs.Glob(os.DirFS(filepath.Dir(s.logDir)), "d*/*/*")
	filetest.Must(s.t, err)
	files := make(map[string]string)
	for _, name := range names {
		files[name] = s.read("../" + name)
	}
	return files
}

var writingCommands = []string{"repair --apply --keep-in KEEP", "rebuild-index --only-damaged --in-place"}

func TestASignOfLifeShowsABrokerWhoseLockIsHidden(t *testing.T) {
	const soon, late = 5 * time.Second, logdir.Patience
	for _, c := range []struct {
		name  string
		live  func(*share)
		slept time.Duration
	}{
		{"an idle broker", (*share).replaceCheckpoint, soon},
		{"a controller", func(s *share) { s.touchNewest("__cluster_metadata-0") }, soon},
		{"a broker that only appends", func(s *share) { s.touchNewest("orders-0") }, late},
		{"a broker that recovers a log", func(s *share) { s.write("orders-0/00000000000000000001.snapshot.tmp", "") }, late},
	} {
		for _, line := range slices.Concat(writingCommands, []string{"status -f json"}) {
			t.Run(c.name+"/"+line, func(t *testing.T) {
				t.Parallel()
				s := newShare(t)
				s.live = func() { c.live(s) }
				wantExit, want := outcome.Incomplete.ExitCode(), `"start":"no"`
				if slices.Contains(writingCommands, line) {
					s.damageIndex()
					wantExit, want = outcome.Failed.ExitCode(), "holds the .lock of the log directory on another machine"
				}
				before := s.partitionFiles()
				exit, said := s.run(t.Context(), line, s.logDir)
				if exit != wantExit || s.Slept != c.slept || !strings.Contains(said, want) || !strings.Contains(said, brokerIsFound) {
					t.Errorf("exit code %d after %v: %s", exit, s.Slept, said)
				}
				s.remove("*/*.tmp")
				if !maps.Equal(s.partitionFiles(), before) {
					t.Error("the files of a running broker have changed")
				}
			})
		}
	}
}

func TestACrashedBrokerStaysRepairableIfLocksAreHidden(t *testing.T) {
	for _, line := range writingCommands {
		t.Run(line, func(t *testing.T) {
			t.Parallel()
			s := newShare(t)
			s.live = func() { s.write("orders-0/.DS_Store", "a file manager is no broker") }
			s.damageIndex()
			for _, line := range []string{line + " --quiet", "status"} {
				exit, said := s.run(t.Context(), line, s.logDir)
				if exit != outcome.Fine.ExitCode() || s.Slept != logdir.Patience || strings.Count(said, lockIsHidden) != 1 {
					t.Errorf("%s exits with %d after %v: %s", line, exit, s.Slept, said)
				}
				if line == "status" && !strings.Contains(said, "start? yes") {
					t.Error(said)
				}
			}
		})
	}
}

func TestAnUndoLooksForSignsOfLife(t *testing.T) {
	s := newShare(t)
	s.damageIndex()
	if exit, said := s.run(t.Context(), "repair --apply --keep-in KEEP", s.logDir); exit != outcome.Fine.ExitCode() {
		t.Fatal(said)
	}
	repaired := s.partitionFiles()
	s.live = func() { s.touchNewest("__cluster_metadata-0") }
	if exit, said := s.run(t.Context(), "repair --undo KEEP"); !strings.Contains(said, brokerIsFound) || exit != outcome.Failed.ExitCode() || !maps.Equal(s.partitionFiles(), repaired) {
		t.Errorf("beside a broker, the undo exits with %d: %s", exit, said)
	}

	s = newShare(t)
	s.damageIndex()
	damaged := s.partitionFiles()
	s.run(t.Context(), "repair --apply --keep-in KEEP", s.logDir)
	if exit, said := s.run(t.Context(), "repair --undo KEEP"); exit != outcome.Fine.ExitCode() || s.Slept != logdir.Patience || !maps.Equal(s.partitionFiles(), damaged) {
		t.Errorf("after a crash, the undo exits with %d after %v: %s", exit, s.Slept, said)
	}
}

func TestEveryPathIntoALogDirLooksForSignsOfLife(t *testing.T) {
	s := newShare(t)
	s.live = s.replaceCheckpoint
	s.damageIndex()
	outside := t.TempDir()
	filetest.Must(t, os.Symlink(s.logDir, filepath.Join(outside, "data")))
	filetest.Must(t, os.Symlink(filepath.Join(s.logDir, "orders-1"), filepath.Join(outside, "orders-1")))
	before := s.partitionFiles()
	for _, path := range []string{
		filepath.Dir(s.logDir), s.logDir + "/orders-1", s.logDir + "/orders-1/00000000000000000132.index", outside + "/data", outside + "/orders-1",
	} {
		exit, said := s.run(t.Context(), "rebuild-index --only-damaged --in-place", path)
		if exit != outcome.Failed.ExitCode() || s.Slept != 5*time.Second || !maps.Equal(s.partitionFiles(), before) {
			t.Errorf("%s: exit code %d after %v: %s", path, exit, s.Slept, said)
		}
	}
	for range rebuild.Paths(s.context(t.Context()), []string{s.logDir}, rebuild.Options{InPlace: true}) {
	}
	if !maps.Equal(s.partitionFiles(), before) {
		t.Error("the Go API has changed the files of a running broker")
	}
}

func TestSeveralDisksShareOneWait(t *testing.T) {
	for _, line := range slices.Concat(writingCommands, []string{"status", "recovery", "sanity-check"}) {
		t.Run(line, func(t *testing.T) {
			t.Parallel()
			s := newShare(t)
			s.damageIndex()
			disk := s.addDisk()
			s.edit("orders 1 300", "orders 1 0")
			before := s.partitionFiles()
			s.live = func() { s.touchNewest("__cluster_metadata-0") } // it is starting, and hasn't got to the other disk
			_, said := s.run(t.Context(), line, s.logDir, disk)
			if strings.Count(said, "watching") != 1 || strings.Count(said, brokerIsFound) != 2 || !maps.Equal(s.partitionFiles(), before) {
				t.Errorf("beside a broker: %s", said)
			}
			s.live = nil
			if _, said := s.run(t.Context(), line, s.logDir, disk); s.Slept != logdir.Patience || strings.Count(said, lockIsHidden) != 1 {
				t.Errorf("after a crash, it has slept for %v: %s", s.Slept, said)
			}
		})
	}
}

func TestACopyDoesNotShareItsBrokersSignOfLife(t *testing.T) {
	s := newShare(t)
	s.live = s.replaceCheckpoint
	backup := filepath.Join(s.logDir, "../backup")
	filetest.Must(t, os.CopyFS(backup, os.DirFS(s.logDir)))
	if _, said := s.run(t.Context(), "sanity-check", s.logDir, backup); !strings.Contains(said, backup+" "+lockIsHidden) {
		t.Error(said)
	}
}

func TestWhatNeverWaitsForASignOfLife(t *testing.T) {
	for _, c := range []struct {
		name, line string
		prepare    func(*share)
	}{
		{"a mount that passes locks", "status", func(s *share) { s.mount.Options = "rw,vers=3.1.1" }},
		{"a log dir beside the share", "status", func(s *share) { s.mount.Point += "/dat" }},
		{"no .lock", "status", func(s *share) { s.remove(".lock") }},
		{"the writer's own .lock", writingCommands[0], func(s *share) { s.remove(".lock") }},
		{"the writer's own .lock", writingCommands[1], func(s *share) { s.remove(".lock") }},
		{"a broker on this machine", "status", func(s *share) { locktest.Hold(s.t, s.logDir) }},
		{"a reader", "dump", nil},
		{"a reader", "index", nil},
		{"a reader", "lookup --offset 7", nil},
		{"a reader", "cluster", nil},
		{"a dry run", "rebuild-index", nil},
		{"the rescue", "repair --rescue", nil},
	} {
		t.Run(c.name+"/"+c.line, func(t *testing.T) {
			t.Parallel()
			s := newShare(t)
			s.damageIndex()
			if c.prepare != nil {
				c.prepare(s)
			}
			if exit, said := s.run(t.Context(), c.line, s.logDir); exit == outcome.Misuse.ExitCode() || s.Slept > 0 || strings.Contains(said, lockIsHidden) {
				t.Errorf("exit code %d after %v: %s", exit, s.Slept, said)
			}
		})
	}
}

func TestAnInterruptEndsTheWaitForASignOfLife(t *testing.T) {
	for _, line := range slices.Concat(writingCommands, []string{"status"}) {
		s := newShare(t)
		s.damageIndex()
		before := s.partitionFiles()
		ctx, interrupt := context.WithCancel(t.Context())
		s.live = interrupt
		exit, said := s.run(ctx, line, s.logDir)
		if exit != outcome.Interrupted.ExitCode() || s.Slept != 5*time.Second || strings.Contains(said, lockIsHidden) || !maps.Equal(s.partitionFiles(), before) {
			t.Errorf("%s exits with %d after %v: %s", line, exit, s.Slept, said)
		}
	}
}

func TestABrokerWithAHiddenLockMayShutDownDuringTheWait(t *testing.T) {
	s := newShare(t)
	s.live = func() {
		s.replaceCheckpoint()
		s.remove(".lock")
	}
	if exit, said := s.run(t.Context(), "status", s.logDir); exit != outcome.Fine.ExitCode() || s.Slept != 5*time.Second || !strings.Contains(said, "start? yes") {
		t.Errorf("exit code %d after %v: %s", exit, s.Slept, said)
	}
}

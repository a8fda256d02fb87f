//go:build unix

package rebuild_test

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock"
	"github.com/kafsck/kafsck/internal/disk/place/placetest"
	"github.com/kafsck/kafsck/rebuild"
)

// A whole run in which the k-th operation fails, for every k: every index is
// the old or the new one, the failure is reported, and nothing else changed.
func TestRunFailsAtEveryOperation(t *testing.T) {
	dir := spoiled(t)
	keep := filepath.Join(t.TempDir(), "keep")
	if err := os.CopyFS(keep, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	want := recovered(t)
	for k := 1; ; k++ {
		if err := errors.Join(os.RemoveAll(dir), os.CopyFS(dir, os.DirFS(keep))); err != nil {
			t.Fatal(err)
		}
		o := defaults()
		faults := &placetest.Faults{At: k}
		o.InPlace = true
		o = o.WithSystem(faults.System)
		plans, err := run(t, dir, o)
		err = errorsOf(plans, err)
		if faults.Operations() < k {
			if err != nil || k < 40 {
				t.Errorf("%d operations, %v", k, err)
			}
			return
		}
		var wantErr error = syscall.ENOSPC
		if faults.Failed() == "link" {
			wantErr = nil // the backup is copied instead
		}
		if !errors.Is(err, wantErr) {
			t.Errorf("operation %d: the error is %v", k, err)
		}
		oldOrNew(t, fmt.Sprintf("operation %d", k), dir, keep, want, false)
	}
}

// oldOrNew checks the result of an interrupted run.
func oldOrNew(t *testing.T, when, dir, old string, want map[string][]byte, tempsAllowed bool) {
	t.Helper()
	before, err := os.ReadDir(old)
	if err != nil {
		t.Fatal(err)
	}
	known := map[string]bool{}
	for _, e := range before {
		known[e.Name()] = true
		was := read(t, old, e.Name())
		is, err := os.ReadFile(filepath.Join(dir, e.Name()))
		switch {
		case err != nil:
			t.Errorf("%s: %v", when, err)
		case !bytes.Equal(is, was) && (want[e.Name()] == nil || !bytes.Equal(is, want[e.Name()])):
			t.Errorf("%s: %s is neither old nor new", when, e.Name())
		}
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		name := logdir.ParseName(e.Name())
		switch {
		case known[e.Name()]:
		case name.Suffix == logdir.Backup:
			original, _, _ := strings.Cut(e.Name(), ".bak-")
			if !bytes.Equal(read(t, dir, e.Name()), read(t, old, original)) {
				t.Errorf("%s: %s is not the old file", when, e.Name())
			}
		case name.Suffix == logdir.Rebuilding && tempsAllowed:
		default:
			t.Errorf("%s: left %s", when, e.Name())
		}
	}
}

const (
	rebuildDir = "KAFSCK_TEST_REBUILD"
	stopBefore = "KAFSCK_TEST_STOP_BEFORE" // the number of the operation before which the rebuild waits to be killed
	holdFile   = "KAFSCK_TEST_HOLD_LOCK"
)

// TestMain is also the main function of the process that is killed, and of the
// broker that holds the lock.
func TestMain(m *testing.M) {
	if dir := os.Getenv(rebuildDir); dir != "" {
		p, err := logdir.Disk.Partition(dir)
		if err != nil {
			panic(err)
		}
		last, err := strconv.ParseInt(os.Getenv(stopBefore), 10, 64)
		if err != nil {
			panic(err)
		}
		var operations atomic.Int64
		faults := &placetest.Faults{Before: func(_, _ string) {
			if operations.Add(1) == last {
				os.Stdout.WriteString("ready\n")
				_, _ = io.Copy(io.Discard, os.Stdin)
			}
		}}
		o := defaults()
		o.InPlace = true
		o = o.WithSystem(faults.System)
		for plan, err := range rebuildSegments(context.Background(), p, p.Segments, o) {
			if err != nil || plan.Err != nil {
				panic(err)
			}
		}
		return
	}
	if path := os.Getenv(holdFile); path != "" {
		f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
		if err != nil {
			panic(err)
		}
		defer f.Close() // otherwise a garbage collection would close it, and release the lock
		lock := syscall.Flock_t{Type: syscall.F_WRLCK, Whence: io.SeekStart}
		if err := syscall.FcntlFlock(f.Fd(), syscall.F_SETLK, &lock); err != nil {
			os.Stdout.WriteString("refused\n")
			return
		}
		os.Stdout.WriteString("ready\n")
		_, _ = io.Copy(io.Discard, os.Stdin)
		return
	}
	os.Exit(fixture.RunOnDisk(m))
}

// process starts this test binary in another role and waits for its first line.
func process(t *testing.T, env ...string) (c *exec.Cmd, line string, stop func()) {
	t.Helper()
	c = exec.Command(os.Args[0])
	c.Env = append(os.Environ(), env...)
	in, err := c.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := c.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	line, err = bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	return c, line, func() { _ = in.Close(); _ = c.Wait() }
}

// The process is killed at points from its first to its last operation, then run again. After each kill,
// every index is old or new. In the end all are new, and no temporary file
// remains.
func TestKilled(t *testing.T) {
	dir := spoiled(t)
	keep := filepath.Join(t.TempDir(), "keep")
	if err := os.CopyFS(keep, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	want := recovered(t)
	counted := &placetest.Faults{}
	whole := defaults()
	whole.InPlace = true
	whole = whole.WithSystem(counted.System)
	mustRun(t, dir, whole)
	const kills = 24
	for kill := range kills {
		operation := 1 + kill*(counted.Operations()-1)/(kills-1)
		if err := errors.Join(os.RemoveAll(dir), os.CopyFS(dir, os.DirFS(keep))); err != nil {
			t.Fatal(err)
		}
		c, _, stop := process(t, rebuildDir+"="+dir, stopBefore+"="+strconv.Itoa(operation))
		_ = c.Process.Kill()
		stop()
		if c.ProcessState.Exited() {
			t.Fatalf("operation %d: the process wasn't killed, but ended with %v", operation, c.ProcessState)
		}
		oldOrNew(t, "killed", dir, keep, want, true)
		o := defaults()
		o.InPlace = true
		mustRun(t, dir, o)
		oldOrNew(t, "run again", dir, keep, want, false)
		for name, content := range want {
			if !bytes.Equal(read(t, dir, name), content) {
				t.Errorf("%s is not rebuilt by a second run", name)
			}
		}
	}
}

func TestLock(t *testing.T) {
	dir := spoiled(t)
	root := filepath.Dir(dir)
	lock := filepath.Join(root, brokerlock.Name)
	link := filepath.Join(t.TempDir(), "txn-0")
	if err := os.Symlink(dir, link); err != nil {
		t.Fatal(err)
	}
	o := defaults()
	o.InPlace = true

	_, line, stop := process(t, holdFile+"="+lock)
	if line != "ready\n" {
		t.Fatal(line)
	}
	before, err := fixture.HashTree(root)
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{dir, link} {
		if err := errorsOf(run(t, path, o)); !errors.Is(err, brokerlock.ErrHeld) || !strings.Contains(err.Error(), ".lock") {
			t.Errorf("%s: %v", path, err)
		}
	}
	if after, err := fixture.HashTree(root); err != nil || len(fixture.DiffTrees(before, after)) > 0 {
		t.Errorf("changed: %v %v", fixture.DiffTrees(before, after), err)
	}
	mustRun(t, dir, defaults()) // a dry run only reads
	stop()

	// While files are replaced, no broker can get the lock. This includes the
	// time after Verify, which checks whether a broker is running.
	o.Verify = true
	var lines []string
	o = o.WithSystem((&placetest.Faults{Before: func(operation, _ string) {
		if operation == "create" || operation == "rename" {
			_, line, stop := process(t, holdFile+"="+lock)
			stop()
			lines = append(lines, line)
		}
	}}).System)
	mustRun(t, dir, o)
	if len(lines) < 2 || slices.ContainsFunc(lines, func(line string) bool { return line != "refused\n" }) {
		t.Errorf("brokers that start meanwhile are %q", lines)
	}
	_, line, stop = process(t, holdFile+"="+lock)
	stop()
	if line != "ready\n" {
		t.Errorf("a broker that starts afterwards is %q", line)
	}
}

// A broker must not start between two partitions.
func TestALogDirStaysLockedUntilTheRunEnds(t *testing.T) {
	b := newBroker(t, true)
	lastPartition := filepath.Join(b.root, "t-1")
	var line string
	for plan, err := range rebuild.Paths(t.Context(), []string{b.root}, rebuild.Options{InPlace: true, OnlyDamaged: true}) {
		b.must(err)
		if filepath.Dir(plan.Log) == lastPartition { // both partitions have released their own locks
			var stop func()
			_, line, stop = process(t, holdFile+"="+filepath.Join(b.root, brokerlock.Name))
			stop()
			break
		}
	}
	if line != "refused\n" {
		t.Errorf("a broker that starts meanwhile is %q", line)
	}
}

// Two runs in one directory at the same time: the second one refuses.
func TestAnotherRun(t *testing.T) {
	dir := spoiled(t)
	o := defaults()
	o.InPlace = true
	var second error
	o = o.WithSystem(beforeFirst(func() {
		other := defaults()
		other.InPlace = true
		second = errorsOf(run(t, dir, other))
	}))
	mustRun(t, dir, o)
	if second == nil || !strings.Contains(second.Error(), "another kafsck") {
		t.Errorf("got %v", second)
	}
}

//go:build unix

package locktest

import (
	"bufio"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// fileToHold is the environment variable that turns the test binary into the lock holder: init then locks the named
// file, and waits until standard input is closed.
const fileToHold = "KAFSCK_LOCKTEST_HOLD"

func init() {
	path := os.Getenv(fileToHold)
	if path == "" {
		return
	}
	// An os.File would be closed by the first garbage collection after its last use, which releases the lock.
	descriptor, err := syscall.Open(path, syscall.O_RDWR|syscall.O_CREAT, 0o600)
	if err != nil {
		panic(err)
	}
	lock := syscall.Flock_t{Type: syscall.F_WRLCK, Whence: io.SeekStart}
	if err := syscall.FcntlFlock(uintptr(descriptor), syscall.F_SETLK, &lock); err != nil {
		panic(err)
	}
	for _, file := range os.Args[1:] {
		if err := useAsBroker(file); err != nil {
			panic(err)
		}
	}
	_, _ = os.Stdout.WriteString("held\n")
	_, _ = io.Copy(io.Discard, os.Stdin)
	os.Exit(0)
}

// useAsBroker maps an .index into memory, and keeps any other file open.
func useAsBroker(path string) error {
	if filepath.Ext(path) != ".index" {
		_, err := syscall.Open(path, syscall.O_RDONLY, 0)
		return err
	}
	index, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	_, err = syscall.Mmap(int(index.Fd()), 0, 1, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
	return errors.Join(err, index.Close())
}

// Hold starts a process that holds the .lock of a log directory until release is
// called or the test ends. It creates the file if there is none. The process also uses the given logs and indexes.
func Hold(t testing.TB, logDir string, files ...string) (pid int, release func()) {
	t.Helper()
	holder := exec.Command(os.Args[0])
	holder.Env = append(os.Environ(), fileToHold+"="+filepath.Join(logDir, brokerlock.Name))
	holder.Args = append(holder.Args, files...)
	stop, err := holder.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := holder.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := holder.Start(); err != nil {
		t.Fatal(err)
	}
	released := false
	release = func() {
		if !released {
			released = true
			_ = stop.Close()
			_ = holder.Wait()
		}
	}
	t.Cleanup(release)
	if line, err := bufio.NewReader(out).ReadString('\n'); line != "held\n" {
		t.Fatal(line, err)
	}
	return holder.Process.Pid, release
}

// Free reports whether a starting broker gets the lock of a log directory.
func Free(logDir string) bool {
	broker := exec.Command(os.Args[0])
	broker.Env = append(os.Environ(), fileToHold+"="+filepath.Join(logDir, brokerlock.Name))
	return broker.Run() == nil
}

// Partition writes files into a new partition directory t-0. held decides whether
// the log directory is locked.
func Partition(t testing.TB, held bool, files map[string][]byte) (path string) {
	t.Helper()
	dir := t.TempDir()
	if held {
		Hold(t, dir)
	}
	path = filepath.Join(dir, "t-0")
	if err := os.Mkdir(path, 0o755); err != nil {
		t.Fatal(err)
	}
	for name, data := range files {
		if err := os.WriteFile(filepath.Join(path, name), data, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return path
}

// Logs is Partition for logs, whose names have the base offsets 0, 1 and so on. It
// also returns the paths of the logs.
func Logs(t testing.TB, held bool, logs ...[]byte) (partition string, paths []string) {
	t.Helper()
	files := make(map[string][]byte)
	for i, log := range logs {
		files[batchtest.FileName(int64(i), ".log")] = log
	}
	partition = Partition(t, held, files)
	for i := range logs {
		paths = append(paths, filepath.Join(partition, batchtest.FileName(int64(i), ".log")))
	}
	return partition, paths
}

// Remove removes a file, if it exists.
func Remove(t testing.TB, path string) {
	t.Helper()
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
}

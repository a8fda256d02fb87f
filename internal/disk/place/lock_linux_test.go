package place_test

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/disk/place"
)

// People delete .lock when a second broker complains about it. The first one keeps running.
func TestNothingIsWrittenBesideABrokerWhoseLockWasDeleted(t *testing.T) {
	writers := []struct {
		name string
		open func(logDir string) (release func() error, err error)
	}{
		{"log dir", func(logDir string) (func() error, error) {
			locks, err := place.LockLogDirs(logdir.Disk, logDir)
			return locks.Release, err
		}},
		{"partition", func(logDir string) (func() error, error) {
			dir, err := place.OpenPartition(filepath.Join(logDir, "t-0"), place.Options{})
			return dir.Close, err
		}},
		{"editor", func(logDir string) (func() error, error) {
			editor, err := place.OpenEditor(logDir+".kept", []string{logDir}, place.EditorOptions{})
			return editor.Close, err
		}},
	}
	for _, writer := range writers {
		t.Run(writer.name, func(t *testing.T) {
			logDir := filepath.Join(t.TempDir(), "data")
			lock := filepath.Join(logDir, brokerlock.Name)
			log := filepath.Join(logDir, "t-0", "00000000000000000000.log")
			write(t, filepath.Join(logDir, "meta.properties"), "version=1\n")
			write(t, log, "records")
			_, stopBroker := locktest.Hold(t, logDir, log)
			wantRefusal := func(advice string) {
				t.Helper()
				if _, err := writer.open(logDir); !errors.Is(err, brokerlock.ErrHeld) || !strings.Contains(err.Error(), advice) {
					t.Errorf("got %v, want a refusal that says %q", err, advice)
				}
			}

			must(t, os.Remove(lock))
			wantRefusal("stop the broker, and try again")
			if exists(lock) {
				t.Error("a new .lock is left over")
			}
			write(t, lock, "")
			wantRefusal("stop the broker, and try again")
			must(t, os.Remove(log))
			wantRefusal("repair --rescue")

			stopBroker()
			release, err := writer.open(logDir)
			must(t, err)
			must(t, release())
		})
	}
}

// That is the state after "mv data data.old; cp -a data.old data", once the broker has rolled a segment.
func TestNothingIsWrittenWhereABrokerUsesIndexes(t *testing.T) {
	partition := filepath.Join(t.TempDir(), "data", "t-0")
	index := filepath.Join(partition, "00000000000000000000.index")
	write(t, index, "12345678")
	old := t.TempDir()
	oldIndex := filepath.Join(old, "t-0", "00000000000000000000.index")
	write(t, oldIndex, "12345678")
	locktest.Hold(t, old, oldIndex, index)
	_, err := place.OpenPartition(partition, place.Options{})
	if !errors.Is(err, brokerlock.ErrHeld) || !strings.Contains(err.Error(), "has indexes of this directory in use") {
		t.Errorf("got %v", err)
	}
}

// A child that is being started has copies of all descriptors, and a busy machine may keep it waiting for long.
func TestAClosedDirectoryIsFreeDespiteACopyOfItsDescriptor(t *testing.T) {
	path := t.TempDir()
	dir, err := place.Open(path, place.Options{})
	must(t, err)
	files, err := brokerlock.Self.OpenFiles()
	must(t, err)
	for _, file := range files {
		if brokerlock.Self.SeesAt(file.Path, path) {
			descriptor, err := strconv.Atoi(filepath.Base(file.Descriptor))
			must(t, err)
			inherited, err := syscall.Dup(descriptor)
			must(t, err)
			defer syscall.Close(inherited)
		}
	}
	must(t, dir.Close())
	dir, err = place.Open(path, place.Options{})
	must(t, err)
	must(t, dir.Close())
}

package brokerlock_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// realTempDir has no symbolic link in its path, because Linux names open files by their real paths.
func realTempDir(t *testing.T) string {
	t.Helper()
	dir, err := filepath.EvalSymlinks(t.TempDir())
	must(t, err)
	return dir
}

// newPartition creates a partition directory in dir, and returns its index.
func newPartition(t *testing.T, dir string) (index string) {
	t.Helper()
	index = filepath.Join(dir, "t-0", "00000000000000000000.index")
	must(t, os.MkdirAll(filepath.Dir(index), 0o755))
	must(t, os.WriteFile(index, make([]byte, 8), 0o600))
	return index
}

func newLogDir(t *testing.T) (logDir, index string) {
	t.Helper()
	logDir = filepath.Join(realTempDir(t), "my data")
	index = newPartition(t, logDir)
	must(t, os.WriteFile(filepath.Join(logDir, "meta.properties"), []byte("version=1\n"), 0o600))
	return logDir, index
}

// displace deletes a lock, or moves it to a random name in one of the directories. It returns the new path, or "".
func displace(t *testing.T, random *rand.Rand, lock string, dirs ...string) (moved string) {
	t.Helper()
	names := []string{".lock", ".lock.bak", ".lock~", "lock.bak", "old", fmt.Sprintf(".nfs%024x", random.Uint64())}
	moved = filepath.Join(dirs[random.IntN(len(dirs))], names[random.IntN(len(names))])
	if mayStayInPlace := moved == filepath.Join(dirs[0], brokerlock.Name); mayStayInPlace || random.IntN(4) == 0 {
		must(t, os.Remove(lock))
		return ""
	}
	must(t, os.Rename(lock, moved))
	return moved
}

// Whatever happens to .lock, the broker runs until it exits, and has the same log dirs. Another broker, which merely has
// that file open, never counts, and a search from before the changes gives the same answers as a new one.
func TestABrokerRunsWhateverHappensToItsLock(t *testing.T) {
	for seed := range uint64(32) {
		random := rand.New(rand.NewPCG(seed, 0))
		logDir, index := newLogDir(t)
		stopped, _ := newLogDir(t)
		other, indexOfOther := newLogDir(t)
		indexBehindLink := newPartition(t, realTempDir(t))
		lock := filepath.Join(logDir, brokerlock.Name)
		pid, stop := locktest.Hold(t, logDir, index, indexBehindLink)
		otherPID, stopOther := locktest.Hold(t, other, lock, indexOfOther)
		brokerlock.CompleteLockTable(t, brokerlock.Process{PID: pid}, brokerlock.Process{PID: otherPID})
		var earlier brokerlock.Search
		want := func(dir string, holder brokerlock.Holder) {
			t.Helper()
			for _, of := range []func(string) (brokerlock.Holder, error){brokerlock.Of, new(brokerlock.Search).Of, earlier.Of} {
				if got, err := of(dir); got != holder || err != nil {
					t.Fatalf("seed %d: got %+v (%v), want %+v", seed, got, err, holder)
				}
			}
		}
		want(stopped, brokerlock.Holder{})
		want(logDir, brokerlock.Holder{Held: true, PID: pid})

		displaced := brokerlock.Holder{Held: true, PID: pid, IsDisplaced: true}
		for range 3 {
			lock = displace(t, random, lock, logDir, filepath.Dir(logDir), filepath.Dir(index), realTempDir(t))
			want(logDir, displaced)
			want(stopped, brokerlock.Holder{})
			wantLogDirs(t, pid, logDir)
			must(t, os.WriteFile(filepath.Join(logDir, brokerlock.Name), nil, 0o600))
			want(logDir, displaced)
			if lock == "" {
				lock = filepath.Join(logDir, brokerlock.Name) // the new one is displaced next
			}
		}
		stop()
		want(logDir, brokerlock.Holder{})
		stopOther()
	}
}

func TestAWriterFindsALockThatTheTableSkips(t *testing.T) {
	logDir, _ := newLogDir(t)
	pid, _ := locktest.Hold(t, logDir)
	must(t, os.Remove(filepath.Join(logDir, brokerlock.Name)))
	brokerlock.HideLockTable(t)
	wantHolder(t, logDir, brokerlock.Holder{Held: true, PID: pid, IsDisplaced: true})
	if holder, err := new(brokerlock.Search).Of(logDir); holder.Held || err != nil {
		t.Errorf("a reader has looked into every process, and got %+v (%v)", holder, err)
	}
}

// The broker goes by the paths of its files, so it also uses a copy that has taken the place of its log dir.
func TestAWriterFindsABrokerByItsIndexes(t *testing.T) {
	for _, isTableHidden := range []bool{false, true} {
		locked, oldIndex := newLogDir(t)
		replacement, newIndex := newLogDir(t)
		unused, _ := newLogDir(t)
		pid, stop := locktest.Hold(t, locked, oldIndex, newIndex)
		if isTableHidden {
			brokerlock.HideLockTable(t)
		}
		wantHolder(t, locked, brokerlock.Holder{Held: true, PID: pid})
		wantHolder(t, replacement, brokerlock.Holder{Held: true, PID: pid, HasOtherLock: true})
		wantHolder(t, unused, brokerlock.Holder{})
		stop()
		wantHolder(t, replacement, brokerlock.Holder{})
	}
}

func TestTheHoldersOfAFlockAreFoundWithoutTheTable(t *testing.T) {
	locked, err := os.Open(t.TempDir())
	must(t, err)
	defer locked.Close()
	must(t, syscall.Flock(int(locked.Fd()), syscall.LOCK_EX))
	brokerlock.HideLockTable(t)
	self := brokerlock.Process{PID: os.Getpid()}
	if !slices.Contains(brokerlock.FlockHolders(locked.Name()), self) || slices.Contains(brokerlock.FlockHolders(t.TempDir()), self) {
		t.Error("this process doesn't hold the lock, or holds another directory's lock")
	}
}

func wantHolder(t *testing.T, logDir string, want brokerlock.Holder) {
	t.Helper()
	if got, err := brokerlock.Of(logDir); got != want || err != nil {
		t.Errorf("got %+v (%v), want %+v", got, err, want)
	}
}

// The lock then looks as if it were in its place, in a log dir that the broker doesn't use.
func TestABrokerRunsAfterItsLockWasMovedIntoABackup(t *testing.T) {
	logDir, index := newLogDir(t)
	backup, _ := newLogDir(t)
	pid, _ := locktest.Hold(t, logDir, index)
	must(t, os.Rename(filepath.Join(logDir, brokerlock.Name), filepath.Join(backup, brokerlock.Name)))
	wantHolder(t, logDir, brokerlock.Holder{Held: true, PID: pid, IsDisplaced: true})
}

func TestABrokerIsFoundAlthoughTheNewLockIsUnreadable(t *testing.T) {
	logDir, _ := newLogDir(t)
	lock := filepath.Join(logDir, brokerlock.Name)
	pid, _ := locktest.Hold(t, logDir)
	must(t, os.Remove(lock))
	must(t, os.Symlink(brokerlock.Name, lock))
	wantHolder(t, logDir, brokerlock.Holder{Held: true, PID: pid, IsDisplaced: true})
}

func TestADiskWithoutPartitionsIsALogDir(t *testing.T) {
	emptyDisk, unused := newLogDir(t)
	must(t, os.RemoveAll(filepath.Dir(unused)))
	otherDisk, index := newLogDir(t)
	pid, _ := locktest.Hold(t, emptyDisk, index)
	wantLogDirs(t, pid, emptyDisk, otherDisk)
}

// The broker still has its indexes mapped, also one behind a link, so the lock's name alone isn't enough.
func TestAWipedLogDirIsStillTheBrokers(t *testing.T) {
	logDir, index := newLogDir(t)
	pid, _ := locktest.Hold(t, logDir, index, newPartition(t, realTempDir(t)))
	must(t, os.RemoveAll(logDir))
	wantLogDirs(t, pid, logDir)
}

func wantLogDirs(t *testing.T, pid int, want ...string) {
	t.Helper()
	broker := brokerlock.Process{PID: pid}
	files, err := broker.OpenFiles()
	must(t, err)
	if got := broker.LogDirs(files); !slices.Equal(got, want) {
		t.Fatalf("the log dirs are %q, want %q", got, want)
	}
}

// Without an index in use, only the lock's name shows that its directory is a log dir.
func TestOnlyTheNameOfALockCountsWithoutIndexes(t *testing.T) {
	for name, isBroker := range map[string]bool{".lock.bak": true, ".nfs0001": true, ".lockfile": false, "backup.lock": false} {
		formatted, _ := newLogDir(t)
		for _, logDir := range []string{formatted, t.TempDir()} {
			_, stop := locktest.Hold(t, logDir)
			must(t, os.Rename(filepath.Join(logDir, brokerlock.Name), filepath.Join(logDir, name)))
			if holder, err := brokerlock.Of(logDir); holder.Held != isBroker || err != nil {
				t.Errorf("%s in %s: got %+v (%v)", name, logDir, holder, err)
			}
			stop()
		}
	}
}

// A broker's lock is empty, so a program that locks its database and edits an index isn't taken for one.
func TestALockedFileWithContentIsNoMovedLock(t *testing.T) {
	logDir, index := newLogDir(t)
	home := t.TempDir()
	backedUp := filepath.Join(t.TempDir(), brokerlock.Name) // a .lock that it only has open doesn't count either
	must(t, os.WriteFile(backedUp, nil, 0o600))
	locktest.Hold(t, home, index, backedUp)
	database := filepath.Join(home, "database")
	must(t, os.Rename(filepath.Join(home, brokerlock.Name), database))
	must(t, os.WriteFile(database, []byte("rows"), 0o600))
	wantHolder(t, logDir, brokerlock.Holder{})
}

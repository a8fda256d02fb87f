package brokerlock

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"testing"
)

func TestOnlyLocksLikeABrokersAreListed(t *testing.T) {
	const table = `1: POSIX  ADVISORY  WRITE 4711 103:0a:1234 0 EOF
1: -> POSIX  ADVISORY  WRITE 4712 103:0a:1234 0 EOF
2: POSIX  ADVISORY  READ 4713 fd:01:1 0 EOF
3: POSIX  ADVISORY  WRITE 4714 fd:01:2 1073741824 1073742335
4: FLOCK  ADVISORY  WRITE 4715 fd:01:3 0 EOF
5: OFDLCK ADVISORY  WRITE -1 fd:01:4 0 EOF
6: POSIX  ADVISORY  WRITE 0 fd:01:5 0 EOF
`
	want := []listedLock{{pid: 4711, device: device{major: 259, minor: 10}, inode: 1234}}
	if got := parseLocks(table, recordLock); !slices.Equal(got, want) {
		t.Errorf("got %+v", got)
	}
}

// This process opens many files named .lock, so that the result shows how many of them the search has read.
func TestTheSearchEndsOnceItHasSeenTheLocksOfAProcess(t *testing.T) {
	for _, c := range []struct {
		name             string
		locked, mostRead int
	}{{"first", 0, 20}, {"middle", 50, 75}, {"last", 99, 20}} {
		t.Run(c.name, func(t *testing.T) {
			if descriptors, err := os.Stat(Self.path("fd")); err != nil || descriptors.Size() == 0 {
				t.Skip("this kernel doesn't report the number of descriptors")
			}
			var files []*os.File
			for range 100 {
				f, err := os.Create(filepath.Join(t.TempDir(), Name))
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(func() { f.Close() })
				files = append(files, f)
			}
			if err := syscall.FcntlFlock(files[c.locked].Fd(), syscall.F_SETLK, wholeFile()); err != nil {
				t.Fatal(err)
			}
			self := lockingSelf(t)
			read := self.lockFiles()
			if locked := slices.IndexFunc(read, self.hasLocked); locked < 0 || len(read) > c.mostRead {
				t.Errorf("the search has read %d files, and the lock is number %d", len(read), locked)
			}
		})
	}
}

func TestMappingsAreOnlyReadUntilALockIsSeenToBeInPlace(t *testing.T) {
	logDir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	mapFile(t, filepath.Join(logDir, "t-0", "00000000000000000000.index"))
	mapFile(t, filepath.Join(t.TempDir(), "cache", "table.db"))
	finder := &logDirFinder{process: Self}
	for _, c := range []struct {
		lock     string
		readsAll bool
	}{{Name, false}, {Name + ".bak", true}} {
		got := finder.logDirsOf(OpenFile{Process: Self, Path: filepath.Join(logDir, c.lock)})
		if !slices.Equal(got, []string{logDir}) || finder.isComplete != c.readsAll {
			t.Errorf("%s: got %q, and has read all mappings: %t", c.lock, got, finder.isComplete)
		}
	}
	if !slices.Equal(finder.inUse, []string{logDir}) {
		t.Errorf("the dirs in use are %q", finder.inUse)
	}
}

func TestALockInPlaceIsNotDisplacedAndOneOtherLockIsKept(t *testing.T) {
	logDir := t.TempDir()
	for _, name := range []string{"unlocked", Name, "shard-1", "shard-2"} {
		f, err := os.Create(filepath.Join(logDir, name))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { f.Close() })
		if name == "unlocked" {
			continue
		}
		if err := syscall.FcntlFlock(f.Fd(), syscall.F_SETLK, wholeFile()); err != nil {
			t.Fatal(err)
		}
	}
	self := lockingSelf(t)
	files := self.lockFiles()
	isUnlocked := func(file OpenFile) bool { return !self.hasLocked(file) }
	if len(files) != 2 || slices.ContainsFunc(files, isUnlocked) || self.holdsDisplacedLock(logDir) {
		t.Errorf("the search has kept %+v, or takes one of them for displaced", files)
	}
}

func TestOnlyProcessesWithALockOnTheDiskAreSearched(t *testing.T) {
	process := processesWith([]listedLock{{pid: 1, device: device{8, 1}}, {pid: 1, device: device{8, 2}}})[0]
	for disk, want := range map[device]bool{{8, 2}: true, {8, 3}: false, {}: true} {
		if got := process.mayHaveLockOn(disk); got != want {
			t.Errorf("disk %v: got %t", disk, got)
		}
	}
}

// Old kernels don't show the locks of a descriptor, and the table may have skipped a lock.
func TestEitherTheTableOrTheDescriptorShowsALock(t *testing.T) {
	f, err := os.Create(filepath.Join(t.TempDir(), Name))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	file, err := Self.OpenFile(strconv.Itoa(int(f.Fd())))
	listed := &lockingProcess{locks: []listedLock{{inode: inodeOf(f.Name())}}}
	unlisted := &lockingProcess{locks: []listedLock{{inode: inodeOf(f.Name()) + 1}}}
	if err != nil || !listed.hasLocked(file) || unlisted.hasLocked(file) {
		t.Errorf("the table doesn't decide (%v)", err)
	}
	if err := syscall.FcntlFlock(f.Fd(), syscall.F_SETLK, wholeFile()); err != nil || !unlisted.hasLocked(file) {
		t.Errorf("the descriptor doesn't show its lock (%v)", err)
	}
}

// lockingSelf returns this process with its locks.
func lockingSelf(t *testing.T) *lockingProcess {
	t.Helper()
	processes := processesWith(Self.locksOfOpenFiles(recordLock))
	if len(processes) != 1 {
		t.Fatalf("the locks of this process belong to %d processes", len(processes))
	}
	return processes[0]
}

func mapFile(t *testing.T, path string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	mapped, err := syscall.Mmap(int(f.Fd()), 0, 1, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = syscall.Munmap(mapped) })
}

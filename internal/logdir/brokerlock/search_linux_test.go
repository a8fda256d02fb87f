package brokerlock

import (
	"os"
	"path/filepath"
	"slices"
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

// This process has three files named .lock open, and locks the second.
func TestTheSearchEndsAtTheLastLockOfAProcess(t *testing.T) {
	var files []*os.File
	for range 3 {
		f, err := os.Create(filepath.Join(t.TempDir(), Name))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { f.Close() })
		files = append(files, f)
	}
	if err := syscall.FcntlFlock(files[1].Fd(), syscall.F_SETLK, wholeFile()); err != nil {
		t.Fatal(err)
	}
	processes := lockingProcesses()
	i := slices.IndexFunc(processes, func(p *lockingProcess) bool { return p.PID == os.Getpid() })
	if i < 0 {
		t.Fatal("the lock isn't listed")
	}
	found := processes[i].lockFiles()
	if len(found) != 2 || processes[i].hasLocked(found[0]) || !processes[i].hasLocked(found[1]) {
		t.Errorf("the search has seen %+v, and only the second should be locked", found)
	}
}

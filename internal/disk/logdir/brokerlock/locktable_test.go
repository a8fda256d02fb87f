package brokerlock

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
)

func TestOnlyAShortTableInOnePieceIsCertain(t *testing.T) {
	const line = "1: POSIX  ADVISORY  WRITE 4711 fd:01:1234 0 EOF\n"
	mostOfAPage := strings.Repeat(line, os.Getpagesize()/len(line))
	for name, c := range map[string]struct {
		pieces     []string
		isOnePiece bool
	}{
		"empty":      {nil, true},
		"short":      {[]string{line + line}, true},
		"two pieces": {[]string{line, line}, false},
		"a full page, whose successors were released": {[]string{mostOfAPage}, false},
	} {
		var reads []io.Reader
		for _, piece := range c.pieces {
			reads = append(reads, strings.NewReader(piece))
		}
		if table, isOnePiece := readTable(io.MultiReader(reads...)); table != strings.Join(c.pieces, "") || isOnePiece != c.isOnePiece {
			t.Errorf("%s: got %d bytes, in one piece: %t", name, len(table), isOnePiece)
		}
	}
	if _, isOnePiece := readTable(iotest.ErrReader(os.ErrPermission)); isOnePiece {
		t.Error("an unreadable table counts as empty")
	}
}

// Each look is written as the digits of the processes that it lists. An exclamation mark means that it came in one piece.
func TestALongTableIsReadUntilItStaysTheSame(t *testing.T) {
	for _, c := range []struct {
		looks, want string
		isComplete  bool
	}{
		{"12!", "12", true},
		{"12 12 12", "12", false},
		{"1 1 12 2 2 2", "12", false},
		{"13 12!", "12", true},
		{"1 2 1 2 1 2 1 3", "123", false},
	} {
		looks := strings.Fields(c.looks)
		replaceLockTable(t, func() (table string, isOnePiece bool) {
			if len(looks) == 0 {
				t.Fatalf("%s: the table is read too often", c.looks)
			}
			pids, isOnePiece := strings.CutSuffix(looks[0], "!")
			looks = looks[1:]
			for _, pid := range pids {
				table += fmt.Sprintf("1: POSIX  ADVISORY  WRITE %c fd:01:1234 0 EOF\n", pid)
			}
			return table, isOnePiece
		})
		locks, isComplete := listedLocks(recordLock)
		var pids []string
		for _, process := range processesWith(locks) {
			pids = append(pids, fmt.Sprint(process.PID))
		}
		slices.Sort(pids)
		if got := strings.Join(pids, ""); got != c.want || isComplete != c.isComplete || len(looks) > 0 {
			t.Errorf("%s: got %s, complete: %t, and %q weren't read", c.looks, got, isComplete, looks)
		}
	}
}

func TestTheProcessesAreOnlyAskedIfTheTableIsUncertain(t *testing.T) {
	for isOnePiece, want := range map[bool]int{true: 1, false: 2} {
		replaceLockTable(t, func() (string, bool) { return "", isOnePiece })
		if lists := slices.Collect(allLocks(recordLock)); len(lists) != want {
			t.Errorf("the table is in one piece: %t, and there are %d lists of locks", isOnePiece, len(lists))
		}
	}
}

func replaceLockTable(t *testing.T, read func() (table string, isOnePiece bool)) {
	original := readLockTable
	readLockTable = read
	t.Cleanup(func() { readLockTable = original })
}

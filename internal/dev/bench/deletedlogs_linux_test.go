//go:build cost

package main

import (
	"bytes"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
)

// allocatedBesideABroker returns the bytes that a command allocates after an accident to all partitions but one.
func allocatedBesideABroker(t *testing.T, command string, partitions int, showsLogs bool, accident func(log string) error) uint64 {
	root := filepath.Join(t.TempDir(), "data")
	if err := (broker{segments: rolled(4, 4, single(8)), partitions: partitions, killed: true}).write(root); err != nil {
		t.Fatal(err)
	}
	logs, err := filepath.Glob(filepath.Join(root, "t-*", "*.log"))
	if err != nil {
		t.Fatal(err)
	}
	if showsLogs {
		locktest.Hold(t, root, logs...)
	} else {
		locktest.Hold(t, root)
	}
	for _, log := range logs[1:] {
		if err := accident(log); err != nil {
			t.Fatal(err)
		}
	}
	ctx := (&locktest.Checkpoints{LogDirs: []string{root}}).Context(t.Context(), t)
	var said bytes.Buffer
	var before, after runtime.MemStats
	emptyPools()
	runtime.ReadMemStats(&before)
	code := cmd.Run(ctx, []string{command, root}, cmd.Streams{Out: &said, Err: &said})
	runtime.ReadMemStats(&after)
	namesLoss := strings.Contains(said.String(), "records-missing") || strings.Contains(said.String(), "missing data")
	if code != 3 || !namesLoss {
		t.Errorf("%s: exit %d\n%.500s", command, code, &said)
	}
	return after.TotalAlloc - before.TotalAlloc
}

func TestTenTimesTheDeletedLogsCostTenTimesTheWork(t *testing.T) {
	for name, accident := range map[string]func(log string) error{
		"deleted logs":        os.Remove,
		"deleted directories": func(log string) error { return os.RemoveAll(filepath.Dir(log)) },
		"emptied logs":        func(log string) error { return os.Truncate(log, 0) },
	} {
		for _, command := range []string{"status", "repair"} {
			for _, showsLogs := range []bool{true, false} {
				tenth := allocatedBesideABroker(t, command, 15, showsLogs, accident)
				whole := allocatedBesideABroker(t, command, 150, showsLogs, accident)
				if whole > mostRatio*tenth {
					t.Errorf("%s of %s (visible: %t): %d bytes, and %d for ten times the partitions", command, name, showsLogs, tenth, whole)
				}
			}
		}
	}
}

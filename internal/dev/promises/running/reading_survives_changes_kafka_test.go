//go:build kafka && unix

package running

import (
	"bytes"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// fresh stands for the path of a new file or directory.
const fresh = "FRESH"

// waitForLog returns once a partition directory has a log.
func waitForLog(t *testing.T, partition string) {
	t.Helper()
	oracle.Wait(t, partition+" has a log", func() bool {
		logs, _ := filepath.Glob(filepath.Join(partition, "*.log"))
		return logs != nil
	})
}

// runReadingCommands runs the commands that only read on the log dir of a busy broker. They must find no damage and not
// fail, whatever state a file is in.
func runReadingCommands(t *testing.T, root string) {
	at := func(name string) string { return filepath.Join(root, name) }
	// The broker creates its own topics only when the first group and transaction need them.
	waitForLog(t, at("__consumer_offsets-0"))
	waitForLog(t, at("__transaction_state-0"))
	commands := [][]string{
		{"dump", at("plain-0")}, {"dump", "--print-data-log", "--format", "json", at("preallocated-0")},
		{"dump", "--deep-iteration", at("transactions-1")}, {"dump", at("compacted-0")}, {"dump", at("__cluster_metadata-0")},
		{"index", at("plain-1")}, {"index", at("preallocated-0")}, {"index", at("transactions-0")},
		{"lookup", at("plain-1"), "--offset", "20", "--verify"}, {"lookup", at("preallocated-0"), "--offset", "7", "--verify"},
		{"lookup", at("transactions-0"), "--timestamp", "5"}, {"rebuild-index", at("plain-2")},
		{"transactions", root}, {"transactions", "-f", "json", at("transactions-0")}, {"cluster", root},
		{"dump", at("short-0")}, {"dump", root}, {"index", at("compacted-1")}, {"index", at("short-1")},
		{"index", "--simulate", "4096", at("short-0")}, {"rebuild-index", at("preallocated-0")}, {"rebuild-index", "--all", root},
		{"lookup", at("compacted-0"), "--offset", "30", "--verify"}, {"lookup", at("short-0"), "--timestamp", "5", "--verify"},
		{"groups", root}, {"transactions", "--coordinator", root}, {"recovery", at("plain-0")},
		{"salvage", at("preallocated-0"), "--records", "0-20"}, {"salvage", at("short-0"), "--out-dir", fresh},
		{"salvage", at("__consumer_offsets-0"), "--out-dir", fresh}, {"report", root, "--out", fresh},
		{"compare", at("plain-1"), at("plain-1")}, {"compare", at("preallocated-0"), at("preallocated-0")},
		{"dump", "--from-offset", "30", "--limit", "9", at("compacted-0")}, {"index", "--html", fresh, at("plain-0")},
		{"usage", root}, {"scrub", "--state", fresh, "--bytes", "1GB", root}, {"compare", "--workers", "2", root, at("plain-1"), at("short-0")},
		{"lookup", "--html", fresh, "--offset", "40", at("preallocated-0")}, {"recovery", root},
	}
	others := t.TempDir()
	ran, done := 0, map[int]int{}
	for enough := time.Now().Add(20 * time.Second); ran < len(commands) || time.Now().Before(enough); ran++ {
		args := slices.Clone(commands[ran%len(commands)])
		if i := slices.Index(args, fresh); i >= 0 {
			args[i] = filepath.Join(others, strconv.Itoa(ran))
		}
		stdout, stderr, code := cmdtest.Run(t, args...)
		done[code]++
		switch {
		case code == cmdtest.ExitOK, code == cmdtest.ExitNotFound && args[0] == "lookup":
		case code == cmdtest.ExitDamage && args[0] == "compare" && !bytes.Contains(stdout, []byte("different: ")) && !bytes.Contains(stdout, []byte("damaged")):
			// One of the two was opened later.
		case code == cmdtest.ExitDamage && args[0] == "recovery":
			// A crash right now would lose a half-written batch.
		default:
			t.Errorf("%s: exit %d", strings.Join(args, " "), code)
			for line := range bytes.Lines(stderr) {
				if !bytes.HasPrefix(line, []byte("kafsck: note: ")) {
					t.Logf("%s", line)
				}
			}
			for line := range bytes.Lines(stdout) {
				if bytes.Contains(line, []byte(`"finding"`)) || args[0] != "dump" && len(line) < 400 {
					t.Logf("%s", line)
				}
			}
		}
	}
	t.Log(ran, "commands, by exit code:", done)
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() && logdir.ParseName(d.Name()).Kind == logdir.KindUnknown {
			t.Errorf("%s is no broker's", path)
		}
		return nil // the broker deletes files meanwhile
	})
	if err != nil {
		t.Error(err)
	}
}

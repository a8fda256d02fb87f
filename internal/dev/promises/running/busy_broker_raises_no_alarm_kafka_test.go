//go:build kafka && unix

package running

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/sanity"

	"github.com/kafsck/kafsck/internal/dev/oracle"
)

// A real broker writes, rolls, cleans and deletes segments and moves log starts. The commands that read must work
// meanwhile. A check must have no finding above info, nor after the broker was stopped. After it was killed, only the
// ends of the logs may be unfinished.
func TestBesideABrokerThatWrites(t *testing.T) {
	k := oracle.Open(t)
	root := t.TempDir()
	opts := oracle.BusyOpts()
	broker := k.BrokerUp(root, opts)
	stop := broker.Busy()
	defer stop()
	runReadingCommands(t, root)
	var total sanity.Summary
	rounds := 0
	for enough := time.Now().Add(20 * time.Second); (rounds < 3 || total.Records < 1000 || time.Now().Before(enough)) && !t.Failed(); rounds++ {
		total.Add(soundDir(t, root, fmt.Sprintf("round %d", rounds), noException))
	}
	broker.Kill()
	stop()
	killed := soundDir(t, root, "killed", leftByKill)
	opts.Format, opts.Create = false, nil
	again := k.BrokerUp(root, opts)
	soundDir(t, root, "recovered", noException)
	if exit := again.Stop(); exit != 143 {
		t.Errorf("the broker stopped with exit status %d", exit)
	}
	soundDir(t, root, "stopped", noException)
	t.Logf("%d rounds, %d bytes and %d records checked; %d records at last", rounds, total.Bytes, total.Records, killed.Records)
}

func noException(*finding.Finding) bool { return false }

// leftByKill reports whether a finding is the right warning about a log whose broker was killed. Nobody has trimmed
// the preallocated zeros then. The kill may also have interrupted a write, which the kernel only does between pages.
func leftByKill(f *finding.Finding) bool {
	untrimmed := f.Code == finding.LogZeroTail && strings.Contains(f.File, "preallocated-0")
	interruptedWrite := f.Code == finding.LogTornTail && f.EndPosition%int64(os.Getpagesize()) == 0
	return f.Severity == finding.Warning && (untrimmed || interruptedWrite)
}

// soundDir checks a log directory. It accepts no finding above info except
// the expected ones. A finding that a second
// check doesn't repeat was caused by a running write, on a machine too busy for
// the patience of the first check.
func soundDir(t *testing.T, root, when string, expected func(*finding.Finding) bool) sanity.Summary {
	t.Helper()
	s, first := alarmsOf(t, root, expected)
	if len(first) == 0 {
		return s
	}
	s, again := alarmsOf(t, root, expected)
	for id, finding := range first {
		if again[id] != "" {
			t.Errorf("%s: %s", when, finding)
		} else {
			t.Logf("%s: gone in a second check: %s", when, finding)
		}
	}
	return s
}

// alarmsOf returns the findings above info, by code and file.
func alarmsOf(t *testing.T, root string, expected func(*finding.Finding) bool) (sanity.Summary, map[string]string) {
	t.Helper()
	alarms := map[string]string{}
	s, err := sanity.CheckPaths(t.Context(), []string{root}, sanity.Options{Workers: 2}, func(f *finding.Finding) error {
		if f.Severity > finding.Info && !expected(f) {
			alarms[string(f.Code)+" "+f.File] = string(f.AppendJSON(nil))
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return s, alarms
}

//go:build kafka && unix

package sanity

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/finding"

	"github.com/kafsck/kafsck/internal/dev/oracle"
)

// A real broker writes, rolls, cleans and deletes segments and moves log
// starts, while its log directory is checked repeatedly. There must be no
// finding above info, nor after the broker was stopped, nor after it was
// killed.
func TestBrokerThatWritesIsSound(t *testing.T) {
	k := oracle.Open(t)
	root := t.TempDir()
	opts := oracle.BusyOpts()
	broker := k.BrokerUp(root, opts)
	stop := broker.Busy()
	defer stop()
	var total Summary
	rounds := 0
	for enough := time.Now().Add(20 * time.Second); (rounds < 3 || total.Records < 1000 || time.Now().Before(enough)) && !t.Failed(); rounds++ {
		total.Add(soundDir(t, root, fmt.Sprintf("round %d", rounds), ""))
	}
	broker.Kill()
	stop()
	// Nobody has trimmed the zeros yet; recovery will.
	killed := soundDir(t, root, "killed", finding.LogZeroTail)
	opts.Format, opts.Create = false, nil
	again := k.BrokerUp(root, opts)
	soundDir(t, root, "recovered", "")
	if exit := again.Stop(); exit != 143 {
		t.Errorf("the broker stopped with exit status %d", exit)
	}
	soundDir(t, root, "stopped", "")
	t.Logf("%d rounds, %d bytes and %d records checked; %d records at last", rounds, total.Bytes, total.Records, killed.Records)
}

// soundDir checks a log directory. It accepts no finding above info except
// warnings with one code on preallocated segments. A finding that a second
// check doesn't repeat was caused by a running write, on a machine too busy for
// the patience of the first check.
func soundDir(t *testing.T, root, when string, but finding.Code) Summary {
	t.Helper()
	s, first := alarmsOf(t, root, but)
	if len(first) == 0 {
		return s
	}
	s, again := alarmsOf(t, root, but)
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
func alarmsOf(t *testing.T, root string, but finding.Code) (Summary, map[string]string) {
	t.Helper()
	alarms := map[string]string{}
	s, err := Check(t.Context(), resolve(t, root), Options{Workers: 2}, func(f *finding.Finding) error {
		if f.Severity > finding.Info && (f.Severity != finding.Warning || f.Code != but || !strings.Contains(f.File, "preallocated-0")) {
			alarms[string(f.Code)+" "+f.File] = string(f.AppendJSON(nil))
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return s, alarms
}

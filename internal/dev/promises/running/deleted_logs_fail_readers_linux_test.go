package running

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
)

// The remaining files look as they do after retention, so only the broker's open files show the loss.
func TestADeletedLogFailsTheReadersThatNeedIt(t *testing.T) {
	e := exampleWithOpenLogs(t)
	e.remove("orders-1/00000000000000000000.*", "orders-1/leader-epoch-checkpoint")
	for line, fails := range map[string]bool{
		"dump -q":                                    true,
		"dump -q --topic orders --offset 3":          true,
		"dump -q --partition 0":                      false,
		"dump -q --from-offset 140":                  false,
		"dump -q --topic orders --tail 5":            false,
		"index -q":                                   true,
		"lookup --topic orders --offset 3":           true,
		"lookup --timestamp earliest":                true,
		"lookup --topic orders --offset 140":         false,
		"rebuild-index -q":                           true,
		"transactions":                               true,
		"salvage --out-dir " + cmdtest.NewPath:       true,
		"scrub --bytes 1 --state " + cmdtest.NewPath: true,
		"compare " + e.logDir:                        true,
		"cluster":                                    false,
	} {
		want := outcome.Damage.If(fails).ExitCode()
		if exit, said := cmdtest.ExitAndOutput(t, line, e.logDir); exit != want || fails && !strings.Contains(said, "records-missing") {
			t.Errorf("%s exits with %d instead of %d:\n%s", line, exit, want, said[max(0, len(said)-1500):])
		}
	}
}

// kafsck knows the other log dir from server.properties. A reader either has all of the partition, or fails.
func TestAMoveToALogDirThatIsNotGivenFailsTheReader(t *testing.T) {
	for line, count := range map[string]string{
		`dump -q --topic orders --partition 1 -f %o;`:           ";",
		"lookup -q --topic orders --timestamp latest -f json":   `"type":"lookup"`,
		"index -q --topic orders --partition 1 -f json":         `"type":"index-summary"`,
		"rebuild-index -q --topic orders --partition 1 -f json": `"type":"rebuilt"`,
		"sanity-check --topic orders --partition 1":             "300 records",
		"scrub -f json --bytes 1GB --state " + cmdtest.NewPath:  `"type":"scrubbed"`,
	} {
		synctest.Test(t, func(t *testing.T) {
			b := newChangingBroker(t, filetest.OrdersPartition, brokerChange{prepare: (*changingBroker).prepareMove})
			config := filepath.Join(b.root, "server.properties")
			filetest.Must(t, os.WriteFile(config, []byte("process.roles=broker,controller\nnode.id=1\nlog.dirs="+strings.Join(b.logDirs, ",")+"\n"), 0o644))
			args := slices.Concat(strings.Fields(line), []string{"--workers", "1", "--config", config, b.logDirs[0]})
			before := runBeside(b, args, -1)
			failures := 0
			// A move during the listing of the log dir is one that has preceded the run.
			isInPartition := func(path string) bool { return filepath.Dir(path) == b.partition }
			for i := slices.IndexFunc(before.accesses, isInPartition) - 1; i < len(before.accesses); i++ {
				if !b.affects(before.accesses[i]) {
					continue
				}
				r := runBeside(b, args, i)
				if r.exit == outcome.Incomplete.ExitCode() && strings.Contains(r.stderr, "and add that log dir") {
					failures++
				} else if r.exit != before.exit || strings.Count(r.data, count) != strings.Count(before.data, count) {
					t.Errorf("%s, before access %d to %s: exit %d\n%.500s\n%s", line, i, before.accesses[i], r.exit, r.data, r.stderr)
					break
				}
			}
			if failures == 0 {
				t.Errorf("%s never fails", line)
			}
		})
	}
}

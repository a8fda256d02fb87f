package running

import (
	"bytes"
	"context"
	"encoding/binary"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/finding"
)

// runningExample is the example's log dir beside a running broker. orders-1 ends at its high watermark of 300.
type runningExample struct {
	t      *testing.T
	logDir string
	stop   func()
	locktest.Checkpoints
}

const newestOfOrders = "orders-1/00000000000000000264"

// killedExample returns a copy of the example without damage, in which orders-1 is as a kill would leave it: only the
// high watermark shows where its log ends.
func killedExample(t *testing.T) (logDir string) {
	logDir = filepath.Join(t.TempDir(), "data")
	filetest.Must(t, fixture.CopyTree(logDir, filepath.Join(fixture.Root(), "example")))
	var out bytes.Buffer
	if cmd.Run(t.Context(), []string{"rebuild-index", "--only-damaged", "--in-place", logDir}, cmd.Streams{Out: &out, Err: &out}) != 0 {
		t.Fatal(&out)
	}
	filetest.Must(t, os.Remove(filepath.Join(logDir, ".kafka_cleanshutdown")))
	filetest.Must(t, os.Remove(filepath.Join(logDir, "orders-1/00000000000000000300.snapshot")))
	const preallocated = 2400
	filetest.Must(t, os.Truncate(filepath.Join(logDir, newestOfOrders+".index"), preallocated))
	filetest.Must(t, os.Truncate(filepath.Join(logDir, newestOfOrders+".timeindex"), preallocated))
	return logDir
}

func newRunningExample(t *testing.T) *runningExample {
	e := &runningExample{t: t, logDir: killedExample(t)}
	e.LogDirs = []string{e.logDir}
	_, e.stop = locktest.Hold(t, e.logDir)
	return e
}

func (e *runningExample) read(name string) string {
	content, err := os.ReadFile(filepath.Join(e.logDir, name))
	filetest.Must(e.t, err)
	return string(content)
}

func (e *runningExample) write(name, content string) {
	filetest.Must(e.t, os.WriteFile(filepath.Join(e.logDir, name), []byte(content), 0o644))
}

func (e *runningExample) remove(patterns ...string) {
	for _, pattern := range patterns {
		paths, err := filepath.Glob(filepath.Join(e.logDir, pattern))
		filetest.Must(e.t, err)
		for _, path := range paths {
			filetest.Must(e.t, os.RemoveAll(path))
		}
	}
}

func (e *runningExample) rename(from, to string) {
	filetest.Must(e.t, os.Rename(filepath.Join(e.logDir, from), filepath.Join(e.logDir, to)))
}

// edit replaces a line of the high watermarks.
func (e *runningExample) edit(from, to string) {
	const name = "replication-offset-checkpoint"
	before := e.read(name)
	if !strings.Contains(before, from+"\n") {
		e.t.Fatalf("no line %q in %q", from, before)
	}
	e.write(name, strings.Replace(before, from+"\n", to+"\n", 1))
}

// at lets the broker make a change just before its nth checkpoint.
func (e *runningExample) at(n int, change func()) {
	e.Before = func(next int) {
		if next == n {
			change()
		}
	}
}

// claimNewEpoch adds a leader epoch past the end of orders-1, as a follower does before it appends a fetch.
func (e *runningExample) claimNewEpoch() {
	e.write("orders-1/leader-epoch-checkpoint", "0\n2\n0 0\n9 350\n")
}

// loseAbort adds a partition whose .txnindex lacks its entry, and returns a function that writes the entry.
func (e *runningExample) loseAbort() (restore func()) {
	p := zoo.TransactionalPartition("A-", zoo.Aborted(1, 0, 1, 2))
	dir, err := p.Write(e.logDir)
	filetest.Must(e.t, err)
	index := filepath.Join(filepath.Base(dir), "00000000000000000000.txnindex")
	entry := e.read(index)
	e.write(index, "")
	return func() { e.write(index, entry) }
}

func TestSuspicionsBesideARunningBroker(t *testing.T) {
	const (
		log       = newestOfOrders + ".log"
		unique    = ".6d49ddf612364f4f83b8b57166637647"
		one, both = 5 * time.Second, 10 * time.Second
		timeout   = 15 * time.Second
	)
	for _, c := range []struct {
		name    string
		prepare func(*runningExample)
		want    finding.Code // the error, if any
		also    finding.Code // a second error about the same fault
		slept   time.Duration
		doubts  bool // the run says that it couldn't confirm something
		inDepth bool // a quick check doesn't read enough to see it
	}{
		{name: "healthy", prepare: func(*runningExample) {}},
		{name: "a log ahead of its watermark", prepare: func(e *runningExample) { e.edit("orders 1 300", "orders 1 7") }},
		{name: "an emptied log", want: finding.RecordsMissing, slept: both, prepare: func(e *runningExample) { e.write(log, "") }},
		{name: "a watermark that goes on rising", want: finding.RecordsMissing, slept: both, prepare: func(e *runningExample) {
			e.edit("orders 1 300", "orders 1 310")
			e.at(1, func() { e.edit("orders 1 310", "orders 1 320") })
		}},
		{name: "several faults", want: finding.RecordsMissing, slept: both, prepare: func(e *runningExample) {
			e.write(log, "")
			e.remove("orders-0")
		}},
		{name: "an old watermark that survives one checkpoint", slept: both, prepare: func(e *runningExample) {
			e.edit("orders 1 300", "orders 1 9000")
			e.at(2, func() { e.edit("orders 1 9000", "orders 1 300") })
		}},
		{name: "a broker that hangs", slept: timeout, doubts: true, prepare: func(e *runningExample) {
			e.write(log, "")
			e.Limit = 1
		}},
		{name: "an append after the truncation", want: finding.LogZeroHole, slept: one, prepare: func(e *runningExample) {
			whole := e.read(log)
			size := 12 + int(binary.BigEndian.Uint32([]byte(whole[8:]))) // of the first batch
			e.write(log, "")
			e.at(1, func() { e.write(log, string(make([]byte, size))+whole[size:]) })
		}},
		{name: "a deleted directory", want: finding.RecordsMissing, slept: both, prepare: func(e *runningExample) { e.remove("orders-1") }},
		{name: "a deleted directory without records", want: finding.RecordsMissing, slept: both, prepare: func(e *runningExample) {
			e.remove("orders-1", "recovery-point-*")
			e.edit("orders 1 300", "orders 1 0")
		}},
		{name: "a deleted topic", slept: one, prepare: func(e *runningExample) {
			e.remove("orders-1")
			e.at(1, func() { e.write("replication-offset-checkpoint", "0\n1\norders 0 300\n") })
		}},
		{name: "a directory that the broker is deleting", prepare: func(e *runningExample) {
			e.rename("orders-1", "orders-1"+unique+"-delete")
			e.remove("recovery-point-*")
		}},
		{name: "a move between log dirs", prepare: func(e *runningExample) { e.rename("orders-1", "orders-1"+unique+"-future") }},
		{name: "a move whose append has failed", prepare: func(e *runningExample) {
			e.claimNewEpoch()
			e.rename("orders-1", "orders-1"+unique+"-future")
		}},
		{name: "a follower in the middle of a fetch", slept: one, prepare: func(e *runningExample) {
			epochs := e.read("orders-1/leader-epoch-checkpoint")
			e.claimNewEpoch()
			e.at(1, func() { e.write("orders-1/leader-epoch-checkpoint", epochs) })
		}},
		{name: "a follower that stops after its fetch", slept: one, prepare: func(e *runningExample) {
			epochs := e.read("orders-1/leader-epoch-checkpoint")
			e.claimNewEpoch()
			e.LogDirs = nil // it writes no checkpoint
			e.at(1, func() {
				e.write("orders-1/leader-epoch-checkpoint", epochs)
				e.stop()
			})
		}},
		{name: "a missing abort", inDepth: true, want: finding.TxnIndexEntryMissing, slept: both, prepare: func(e *runningExample) { e.loseAbort() }},
		{name: "an abort that is indexed late", inDepth: true, slept: one, prepare: func(e *runningExample) { e.at(1, e.loseAbort()) }},
		{name: "an error that a timeout leaves", want: finding.RecordsMissing, slept: timeout, prepare: func(e *runningExample) {
			e.claimNewEpoch()
			e.Limit = 1
		}},
		{name: "a deleted metadata log", want: finding.RecordsMissing, also: finding.MetadataLogMissing, prepare: func(e *runningExample) {
			e.remove("__cluster_metadata-0/*.log")
		}},
		{name: "an emptied metadata directory", want: finding.MetadataLogMissing, prepare: func(e *runningExample) { e.remove("__cluster_metadata-0/*") }},
	} {
		for _, command := range []string{"sanity-check", "status", "status --quick"} {
			if c.inDepth && command == "status --quick" {
				continue
			}
			t.Run(c.name+"/"+command, func(t *testing.T) {
				t.Parallel()
				e := newRunningExample(t)
				c.prepare(e)
				got := verdictWithin(e.Context(t.Context(), t), t, command, e.logDir)
				if c.doubts {
					requireDoubt(t, got)
				}
				if command == "sanity-check" {
					requireOnlyError(t, got, c.want, c.also)
				}
				refusesSecondStart := command != "sanity-check" && !strings.Contains(got.notes, "the broker has stopped")
				if want := max(outcome.Damage.If(c.want != ""), outcome.Incomplete.If(c.doubts || refusesSecondStart)); got.exit != want.ExitCode() {
					t.Errorf("exit code %d, want the error %q: %s", got.exit, c.want, got.notes)
				}
				if e.Slept != c.slept || strings.Count(got.notes, "waiting up to 15") != min(1, int(c.slept)) {
					t.Errorf("slept for %v, want %v: %s", e.Slept, c.slept, got.notes)
				}
				if strings.Contains(got.notes, "couldn't confirm") != c.doubts {
					t.Errorf("want a doubt: %v, got: %s", c.doubts, got.notes)
				}
			})
		}
	}
}

// requireDoubt removes the warning about an unconfirmed loss from a verdict, which must have it.
func requireDoubt(t *testing.T, got verdict) {
	before := len(got.faults)
	maps.DeleteFunc(got.faults, func(fault faultInFile, severity string) bool {
		return fault.code == finding.RecordsUncertain && severity == "warning"
	})
	if len(got.faults) == before {
		t.Errorf("no warning about uncertain records in %v", got.faults)
	}
}

func TestABrokerThatStopsDuringTheWait(t *testing.T) {
	for name, damage := range map[string]func(*runningExample){
		"an emptied log":      func(e *runningExample) { e.write(newestOfOrders+".log", "") },
		"a deleted directory": func(e *runningExample) { e.remove("orders-1") },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			during := func(command string) (got verdict, logDir string) {
				e := newRunningExample(t)
				damage(e)
				e.at(1, e.stop)
				return verdictWithin(e.Context(t.Context(), t), t, command, e.logDir), e.logDir
			}
			got, logDir := during("status")
			want := verdictWithin(t.Context(), t, "status", logDir)
			if got.exit != 3 || got.start != want.start || !maps.Equal(got.faults, want.faults) {
				t.Errorf("got %+v, but afterwards %+v", got, want)
			}

			got, _ = during("sanity-check")
			requireDoubt(t, got)

			// A run with --leaders doesn't start over.
			leaders := filepath.Join(t.TempDir(), "leaders")
			filetest.Must(t, os.WriteFile(leaders, []byte("\tTopic: orders\tPartition: 1\tLeader: 1\tReplicas: 1\tIsr: 1\n"), 0o644))
			got, _ = during("status --leaders " + leaders)
			requireDoubt(t, got)
			if got.start != `"no"` {
				t.Errorf("start is %s: %s", got.start, got.notes)
			}
		})
	}
}

func requireOnlyError(t *testing.T, got verdict, want finding.Code, also ...finding.Code) {
	found := want == ""
	for fault, severity := range got.faults {
		isWanted := fault.code == want && severity == "error"
		found = found || isWanted
		isAlarm := severity == "error" || want == "" && fault.code != finding.PartitionDelete
		if isAlarm && !isWanted && !slices.Contains(also, fault.code) {
			t.Errorf("unexpected %s %+v", severity, fault)
		}
	}
	if !found {
		t.Errorf("no error %s in %v", want, got.faults)
	}
}

func TestOnlyChecksWaitForTheBroker(t *testing.T) {
	for _, command := range []string{"dump", "index", "lookup --offset 299", "rebuild-index"} {
		e := newRunningExample(t)
		e.write(newestOfOrders+".log", "")
		var out bytes.Buffer
		args := append(strings.Fields(command), filepath.Join(e.logDir, "orders-1"))
		if exit := cmd.Run(e.Context(t.Context(), t), args, cmd.Streams{Out: &out, Err: &out}); exit == 2 || e.Slept > 0 {
			t.Errorf("%s has slept for %v, and exits with %d", command, e.Slept, exit)
		}
	}
}

func TestAnInterruptEndsTheWait(t *testing.T) {
	for _, command := range []string{"sanity-check", "status"} {
		e := newRunningExample(t)
		e.write(newestOfOrders+".log", "")
		ctx, interrupt := context.WithCancel(t.Context())
		e.at(1, interrupt)
		if got := verdictWithin(e.Context(ctx, t), t, command, e.logDir); got.exit != 130 || e.Slept != 5*time.Second {
			t.Errorf("%s exits with %d after %v", command, got.exit, e.Slept)
		}
	}
}

func TestARunningNodeNeedsItsMetadataDirectory(t *testing.T) {
	for _, c := range []struct {
		name, roles string
		deleted     bool
		configured  bool
		want        finding.Code
	}{
		{name: "a controller", roles: "broker,controller", deleted: true, configured: true, want: finding.MetadataLogMissing},
		{name: "a broker", roles: "broker", deleted: true, configured: true, want: finding.MetadataLogMissing},
		{name: "intact", roles: "broker,controller", configured: true},
		{name: "it may be on another disk", deleted: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			e := newRunningExample(t)
			if c.deleted {
				e.remove("__cluster_metadata-0")
			}
			command := "sanity-check"
			if c.configured {
				config := filepath.Join(t.TempDir(), "server.properties")
				filetest.Must(t, os.WriteFile(config, []byte("node.id=1\nprocess.roles="+c.roles+"\nlog.dirs="+e.logDir+"\n"), 0o644))
				command += " --config " + config
			}
			requireOnlyError(t, verdictWithin(e.Context(t.Context(), t), t, command, e.logDir), c.want)
			if e.Slept > 0 {
				t.Errorf("slept for %v", e.Slept)
			}
		})
	}
}

func TestTheEndOfAMoveBetweenLogDirsIsNoDuplicate(t *testing.T) {
	for _, command := range []string{"sanity-check", "status"} {
		for _, isMove := range []bool{true, false} {
			e := newRunningExample(t)
			second := t.TempDir()
			meta := regexp.MustCompile(`directory.id=.*`).ReplaceAllString(e.read("meta.properties"), "directory.id=c2Vjb25kLWRpc2stMDAwMQ")
			filetest.Must(t, os.WriteFile(filepath.Join(second, "meta.properties"), []byte(meta), 0o644))
			filetest.Must(t, os.WriteFile(filepath.Join(second, "replication-offset-checkpoint"), []byte("0\n0\n"), 0o644))
			filetest.Must(t, fixture.CopyTree(filepath.Join(second, "orders-1"), filepath.Join(e.logDir, "orders-1")))
			e.LogDirs = append(e.LogDirs, second)
			locktest.Hold(t, second)
			if isMove {
				e.at(1, func() { e.rename("orders-1", "orders-1.6d49ddf612364f4f83b8b57166637647-delete") })
			}
			if got := verdictWithin(e.Context(t.Context(), t), t, command, e.logDir, second); (got.exit == 3) == isMove {
				t.Errorf("%s exits with %d, and the move is %v: %s", command, got.exit, isMove, got.notes)
			}
		}
	}
}

package running

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/base/clock"
	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/ui"
)

const rescueIsNext = "next: kafsck repair --rescue --apply --keep-in OUT "

// The example also has a corrupt index, for which the advice would be to stop the broker.
func TestADeletedLogIsCopiedBackBeforeTheBrokerStops(t *testing.T) {
	for _, command := range []string{"status", "sanity-check", "repair"} {
		t.Run(command, func(t *testing.T) {
			t.Parallel()
			logDir := filepath.Join(t.TempDir(), "my data")
			filetest.Must(t, fixture.CopyTree(logDir, filepath.Join(fixture.Root(), "example")))
			stopBroker := holdWithLogs(t, logDir)
			log := filepath.Join(logDir, "orders-1", "00000000000000000132.log")
			want, err := os.ReadFile(log)
			filetest.Must(t, err)
			filetest.Must(t, os.Remove(log))

			var out bytes.Buffer
			cmd.Run(cmdtest.BesideIdleBroker(t, logDir), []string{command, logDir}, cmd.Streams{Out: &out, Err: &out})
			if !strings.Contains(out.String(), rescueIsNext+"'"+logDir+"'\n") || strings.Contains(out.String(), "stop the broker cleanly, and check again") {
				t.Fatalf("the advice doesn't save the log:\n%s", &out)
			}
			var screen strings.Builder
			terminal := ui.Screen{Writer: &screen, Columns: 80, Rows: 24}
			cmd.Run(cmdtest.BesideIdleBroker(t, logDir), []string{command, "--progress=never", logDir}, cmd.Streams{Out: terminal, Err: terminal})
			if strings.Count(screen.String(), "next: ") != 1 {
				t.Errorf("the command doesn't fit the screen:\n%s", &screen)
			}

			out.Reset()
			operator := clock.WithSleep(t.Context(), func(time.Duration) {
				if !strings.Contains(out.String(), "now stop the broker") || !strings.Contains(out.String(), "kafsck status '"+logDir) {
					t.Errorf("the rescue waits without an instruction:\n%s", &out)
				}
				stopBroker()
			})
			args := []string{"repair", "--rescue", "--apply", "--keep-in", filepath.Join(t.TempDir(), "out"), logDir}
			exit := cmd.Run(operator, args, cmd.Streams{Out: &out, Err: &out})
			if got, _ := os.ReadFile(log); exit != 0 || !bytes.Equal(got, want) {
				t.Errorf("the rescue has restored %d of %d bytes, and exits with %d:\n%s", len(got), len(want), exit, &out)
			}
		})
	}
}

func TestTheRescueInJSON(t *testing.T) {
	logDir := killedExample(t)
	stopBroker := holdWithLogs(t, logDir)
	log := filepath.Join(logDir, newestOfOrders+".log")
	content, err := os.ReadFile(log)
	filetest.Must(t, err)
	filetest.Must(t, os.Truncate(log, 0)) // logrotate's copytruncate, whose copy is then moved back
	filetest.Must(t, os.Remove(log))
	filetest.Must(t, os.WriteFile(log, content, 0o644))
	output := filepath.Join(t.TempDir(), "out")
	type object struct {
		Type, File, Copy, Reason, Command string
		Elsewhere, Exit                   int
	}
	run := func(flags ...string) (objects []object) {
		var out, stderr bytes.Buffer
		ctx := clock.WithSleep(t.Context(), func(time.Duration) { stopBroker() })
		exit := cmd.Run(ctx, slices.Concat([]string{"repair", "--rescue", "-f", "json", logDir}, flags), cmd.Streams{Out: &out, Err: &stderr})
		if exit != outcome.Damage.ExitCode() {
			t.Errorf("%q: exit code %d:\n%s", flags, exit, &stderr)
		}
		for line := range bytes.Lines(out.Bytes()) {
			var o object
			filetest.Must(t, json.Unmarshal(line, &o))
			objects = append(objects, o)
		}
		return objects
	}
	plan := []object{
		{Type: "rescue-log", File: log, Reason: "place-taken"},
		{Type: "rescue-summary", Elsewhere: 1, Exit: 3, Command: "kafsck repair --rescue --apply --keep-in OUT " + logDir},
	}
	if got := run(); !slices.Equal(got, plan) {
		t.Errorf("the plan is %+v", got)
	}
	repair := "kafsck repair --from " + output + " " + logDir
	applied := []object{
		{Type: "rescue-log", File: log, Reason: "place-taken", Copy: filepath.Join(output, newestOfOrders+".log")},
		{Type: "rescue-ready", Elsewhere: 1, Command: repair},
		{Type: "rescue-summary", Elsewhere: 1, Exit: 3, Command: repair},
	}
	if got := run("--apply", "--keep-in", output); !slices.Equal(got, applied) {
		t.Errorf("the rescue prints %+v", got)
	}
}

// A fault elsewhere would lead to a shutdown, also if no finding shows that a log was deleted.
func TestNoCommandStopsABrokerThatHasALastCopy(t *testing.T) {
	for name, deleted := range map[string][]string{
		"the oldest segment": {"orders-1/00000000000000000000.*"},
		"a log and the lock": {"orders-1/00000000000000000132.log", ".lock", ".kafka_cleanshutdown"},
		"all but the lock":   {"[^.]*", ".kafka_cleanshutdown"},
		"the log dir":        {"."},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			logDir := filepath.Join(t.TempDir(), "data")
			filetest.Must(t, fixture.CopyTree(logDir, filepath.Join(fixture.Root(), "example")))
			holdWithLogs(t, logDir)
			removeMatches(t, logDir, deleted)
			lines := [][]string{{"status"}, {"sanity-check"}}
			if name == "the oldest segment" {
				lines = append(lines, []string{"status", "--partition", "0"}, []string{"rebuild-index", "--in-place", "--only-damaged"},
					[]string{"repair", "--apply", "--keep-in", filepath.Join(t.TempDir(), "out")})
			}
			for _, line := range lines {
				var out bytes.Buffer
				cmd.Run(cmdtest.BesideIdleBroker(t, logDir), append(line, logDir), cmd.Streams{Out: &out, Err: &out})
				if said := strings.Join(strings.Fields(out.String()), " "); !strings.Contains(said, "kafsck repair --rescue") {
					t.Errorf("%q:\n%s", line, &out)
				}
			}
		})
	}
}

// The broker's open files decide, whatever is left of its log dir, and however the user names that.
func TestEveryWayToNameALogDirLeadsToTheRescue(t *testing.T) {
	const log = "orders-1/00000000000000000132.log"
	for _, c := range []struct {
		name       string
		deleted    []string
		hasNewLock bool
		lockGoesTo string
	}{
		{name: "a log", deleted: []string{log}},
		{name: "a log and the lock", deleted: []string{log, ".lock"}},
		{name: "a log and a lock that is created again", deleted: []string{log, ".lock"}, hasNewLock: true},
		{name: "a log and a renamed lock", deleted: []string{log}, lockGoesTo: "data/lock.bak"},
		{name: "a log and a lock that is moved away", deleted: []string{log}, lockGoesTo: ".lock"},
		{name: "all but the lock", deleted: []string{"[^.]*", ".kafka_cleanshutdown"}},
		{name: "the log dir", deleted: []string{"."}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			top := t.TempDir()
			logDir := filepath.Join(top, "data")
			link := filepath.Join(top, "link")
			config := filepath.Join(top, "server.properties")
			filetest.Must(t, fixture.CopyTree(logDir, filepath.Join(fixture.Root(), "example")))
			filetest.Must(t, os.Symlink(logDir, link))
			filetest.Must(t, os.WriteFile(config, []byte("process.roles=broker,controller\nnode.id=1\nlog.dirs="+logDir+"\n"), 0o644))
			holdWithLogs(t, logDir)
			removeMatches(t, logDir, c.deleted)
			if c.lockGoesTo != "" {
				filetest.Must(t, os.Rename(filepath.Join(logDir, ".lock"), filepath.Join(top, c.lockGoesTo)))
			}
			if c.hasNewLock {
				filetest.Must(t, os.WriteFile(filepath.Join(logDir, ".lock"), nil, 0o644))
			}
			for _, naming := range [][]string{{logDir}, {link}, {"--config", config}} {
				for _, command := range [][]string{{"status"}, {"sanity-check"}, {"repair", "--rescue"}} {
					var out bytes.Buffer
					line := slices.Concat(command, naming)
					cmd.Run(cmdtest.BesideIdleBroker(t, logDir), line, cmd.Streams{Out: &out, Err: &out})
					if !strings.Contains(out.String(), rescueIsNext) {
						t.Errorf("%q:\n%s", line, &out)
					}
				}
			}
		})
	}
}

// A second broker would find no lock, and recover the logs that the first one is writing.
func TestADeletedLockChangesNoAnswer(t *testing.T) {
	e := exampleWithOpenLogs(t)
	log := e.read(newestOfOrders + ".log")
	e.write(newestOfOrders+".log", log+log[:10]) // an unfinished write
	check := func(when string) {
		for _, c := range []struct {
			line           []string
			exit           int
			want, unwanted string
		}{
			{[]string{"status", "-f", "json"}, 1, `"live":true`, `"start":"yes"`},
			{[]string{"sanity-check"}, 0, "healthy: 0 errors", "unclean"},
			{[]string{"rebuild-index", "--in-place", "--all"}, 1, "a broker holds", ".bak"},
		} {
			var out bytes.Buffer
			exit := cmd.Run(e.Context(t.Context(), t), append(c.line, e.logDir), cmd.Streams{Out: &out, Err: &out})
			if said := out.String(); exit != c.exit || !strings.Contains(said, c.want) || strings.Contains(said, c.unwanted) {
				t.Errorf("%s, %q exits with %d:\n%s", when, c.line, exit, said)
			}
		}
	}
	check("with .lock")
	const onNFS = ".nfs00000000000a41c700000001"
	e.rename(".lock", "../.lock")
	check("with .lock moved away")
	e.rename("../.lock", onNFS)
	check("on NFS")
	e.remove(onNFS)
	check("without .lock")
	e.write(".lock", "")
	check("with a new .lock")
}

func TestAdviceForAHardLinkedCopyLeavesTheBrokersFilesAlone(t *testing.T) {
	e := exampleWithOpenLogs(t)
	linked := filepath.Join(t.TempDir(), "copy")
	filetest.Must(t, exec.Command("cp", "-al", e.logDir, linked).Run())
	filetest.Must(t, os.Remove(filepath.Join(linked, "orders-1", "00000000000000000132.log")))
	wantAdvice := func(want string) {
		t.Helper()
		var out bytes.Buffer
		cmd.Run(e.Context(t.Context(), t), []string{"status", linked}, cmd.Streams{Out: &out, Err: &out})
		if !strings.Contains(out.String(), want) {
			t.Errorf("want %q:\n%s", want, &out)
		}
	}
	wantAdvice("next: keep the broker running, and make a new copy")
	e.remove(newestOfOrders + ".log")
	own, err := filepath.EvalSymlinks(e.logDir)
	filetest.Must(t, err)
	wantAdvice(rescueIsNext + own)
}

// A random log is deleted, together with any other files. No checkpoint is awaited, because the rescue is urgent.
func TestALogDirWithADeletedOpenLogIsDamaged(t *testing.T) {
	for seed := range uint64(30) {
		random := rand.New(rand.NewPCG(seed, 0))
		e := exampleWithOpenLogs(t)
		logs, err := fs.Glob(os.DirFS(e.logDir), "*/*.log")
		filetest.Must(t, err)
		log := logs[random.IntN(len(logs))]
		withLog := []string{log, strings.TrimSuffix(log, "log") + "*", filepath.Dir(log) + "/*", filepath.Dir(log), "*-[0-9]"}
		deleted := []string{withLog[random.IntN(len(withLog))]}
		for _, other := range []string{".lock", "meta.properties", "recovery-point-*", "replication-*", "*/*.snapshot"} {
			if random.IntN(2) == 0 {
				deleted = append(deleted, other)
			}
		}
		removeMatches(t, e.logDir, deleted)
		for _, command := range []string{"status", "sanity-check"} {
			var out bytes.Buffer
			exit := cmd.Run(e.Context(t.Context(), t), []string{command, e.logDir}, cmd.Streams{Out: &out, Err: &out})
			if exit != outcome.Damage.ExitCode() || e.Slept > 0 || !strings.Contains(out.String(), rescueIsNext) {
				t.Errorf("without %q, %s exits with %d after %v:\n%s", deleted, command, exit, e.Slept, &out)
			}
		}
	}
}

func TestADeletedTargetOfAMoveIsDamage(t *testing.T) {
	const future = "orders-1.6d49ddf612364f4f83b8b57166637647-future"
	e := exampleWithOpenLogs(t)
	e.rename("orders-1", future)
	filetest.Must(t, fixture.CopyTree(filepath.Join(e.logDir, "orders-1"), filepath.Join(e.logDir, future)))
	e.remove(future)
	for _, command := range []string{"status", "sanity-check"} {
		var out bytes.Buffer
		exit := cmd.Run(e.Context(t.Context(), t), []string{command, e.logDir}, cmd.Streams{Out: &out, Err: &out})
		if exit != outcome.Damage.ExitCode() || !strings.Contains(out.String(), future) || !strings.Contains(out.String(), rescueIsNext) {
			t.Errorf("%s exits with %d:\n%s", command, exit, &out)
		}
	}
}

func TestRecoveryAdvisesNoShutdownBeforeTheRescue(t *testing.T) {
	e := exampleWithOpenLogs(t)
	e.remove("orders-1/00000000000000000132.log")
	var out bytes.Buffer
	cmd.Run(e.Context(t.Context(), t), []string{"recovery", e.logDir}, cmd.Streams{Out: &out, Err: &out})
	if !strings.Contains(out.String(), rescueIsNext) || strings.Contains(out.String(), "shut the broker down") {
		t.Errorf("the advice doesn't save the log:\n%s", &out)
	}
}

func removeMatches(t *testing.T, logDir string, patterns []string) {
	for _, pattern := range patterns {
		paths, err := filepath.Glob(filepath.Join(logDir, pattern))
		filetest.Must(t, err)
		for _, path := range paths {
			filetest.Must(t, os.RemoveAll(path))
		}
	}
}

func TestWhatIsDeletedBesideARunningBroker(t *testing.T) {
	const newest = "orders-1/00000000000000000264"
	for _, c := range []struct {
		name    string
		deleted []string // patterns
		renamed string   // the new name of orders-1, whose files are then deleted
		want    string   // "" if nothing is wrong with orders-1
	}{
		{name: "all files", deleted: []string{"orders-1/*"}, want: "orders-1 missing data"},
		{name: "the directory", deleted: []string{"orders-1"}, want: "orders-1 missing data"},
		{name: "a directory without a recovery point", deleted: []string{"orders-1", "recovery-point-*"}, want: "orders-1 missing data"},
		{name: "a directory without a high watermark", deleted: []string{"orders-1", "replication-*"}, want: "last copy of 3 deleted logs"},
		{name: "a directory that the broker has renamed", deleted: []string{"recovery-point-*"}, renamed: "orders-1.6d49ddf612364f4f83b8b57166637647-delete"},
		{name: "the metadata log", deleted: []string{"__cluster_metadata-0/*"}, want: "metadata-log-missing"},
		{name: "a log whose offsets no file names", want: "orders-1 2 faults maybe some",
			deleted: []string{newest + ".log", newest + ".timeindex", "orders-1/*300.snapshot", "re*-checkpoint"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			logDir := filepath.Join(t.TempDir(), "data")
			filetest.Must(t, fixture.CopyTree(logDir, filepath.Join(fixture.Root(), "example")))
			filetest.Must(t, os.Truncate(filepath.Join(logDir, newest+".index"), 0))
			holdWithLogs(t, logDir)
			removeMatches(t, logDir, c.deleted)
			if c.renamed != "" {
				filetest.Must(t, os.Rename(filepath.Join(logDir, "orders-1"), filepath.Join(logDir, c.renamed)))
				removeMatches(t, logDir, []string{c.renamed + "/*"})
			}

			var out bytes.Buffer
			cmd.Run(cmdtest.BesideIdleBroker(t, logDir), []string{"status", logDir}, cmd.Streams{Out: &out, Err: &out})
			said := strings.Join(strings.Fields(out.String()), " ")
			advisesCopy := strings.Contains(said, rescueIsNext)
			if !strings.Contains(said, c.want) || advisesCopy != (c.want != "") {
				t.Errorf("want %q:\n%s", c.want, &out)
			}
		})
	}
}

// Only a copy can hide that the broker writes to a deleted file. If the log itself was shortened, there is none.
func TestAShortLogIsOnlyRescuedIfTheBrokerMayHaveAnother(t *testing.T) {
	for _, isCopy := range []bool{false, true} {
		logDir := filepath.Join(t.TempDir(), "data")
		filetest.Must(t, fixture.CopyTree(logDir, filepath.Join(fixture.Root(), "example")))
		log := filepath.Join(logDir, "orders-1", "00000000000000000132.log")
		holdWithLogs(t, logDir)
		content, err := os.ReadFile(log)
		filetest.Must(t, err)
		if isCopy {
			filetest.Must(t, os.Remove(log))
		}
		const lengthField, beforeRecords = 8, 12
		firstBatch := content[:beforeRecords+binary.BigEndian.Uint32(content[lengthField:])]
		filetest.Must(t, os.WriteFile(log, firstBatch, 0o644))

		var out bytes.Buffer
		cmd.Run(cmdtest.BesideIdleBroker(t, logDir), []string{"status", logDir}, cmd.Streams{Out: &out, Err: &out})
		if !strings.Contains(out.String(), "records-missing") || strings.Contains(out.String(), rescueIsNext) != isCopy {
			t.Errorf("a copy: %t\n%s", isCopy, &out)
		}
	}
}

func TestAdviceFitsWhatTheBrokerHasOpen(t *testing.T) {
	const (
		newest  = newestOfOrders + ".log"
		closed  = "orders-1/00000000000000000132.log"
		rescue  = rescueIsNext
		stop    = "next: stop the broker cleanly, and check again"
		healthy = "state healthy"
	)
	replace := func(e *runningExample, name string) {
		e.write("copy", e.read(name))
		e.rename("copy", name)
	}
	for _, c := range []struct {
		name    string
		prepare func(*runningExample)
		exit    int
		slept   time.Duration
		want    []string
	}{
		{"a full copy of the newest log", func(e *runningExample) { replace(e, newest) }, 3, 10 * time.Second,
			[]string{"orders-1 missing data", "the newest log was replaced", rescue}},
		{"a full copy beside a broker that hangs", func(e *runningExample) {
			replace(e, newest)
			e.Limit = 1
		}, 1, 15 * time.Second, []string{"no damage in what was read", "orders-1 records uncertain maybe", rescue}},
		{"an emptied log beside a broker that hangs", func(e *runningExample) {
			e.write(newest, "")
			e.Limit = 1
		}, 1, 15 * time.Second, []string{"no damage in what was read", "orders-1 records uncertain maybe", "once the broker responds"}},
		{"a full copy of a closed log", func(e *runningExample) { replace(e, closed) }, 1, 0, []string{healthy}},
		{"a log that was put back from a hard link", func(e *runningExample) {
			filetest.Must(e.t, os.Link(filepath.Join(e.logDir, newest), filepath.Join(e.logDir, "link")))
			e.remove(newest)
			e.rename("link", newest)
		}, 1, 0, []string{healthy}},
		{"a segment that the broker has created again", func(e *runningExample) {
			e.rename(newest, newest+".deleted")
			e.write(newest, e.read(newest+".deleted"))
			e.remove(newest + ".deleted")
		}, 1, 0, []string{healthy}},
		{"a partition that the broker has created again", func(e *runningExample) {
			const old = "orders-1.6d49ddf612364f4f83b8b57166637647-delete"
			e.rename("orders-1", old)
			filetest.Must(e.t, fixture.CopyTree(filepath.Join(e.logDir, "orders-1"), filepath.Join(e.logDir, old)))
			e.remove(old)
		}, 1, 0, []string{healthy}},
		{"an emptied closed log", func(e *runningExample) { e.write(closed, "") }, 3, 0, []string{stop}},
		{"a moved log", func(e *runningExample) { e.rename(closed, "../"+filepath.Base(closed)) }, 3, 0, []string{"move the files back"}},
		{"a renamed log", func(e *runningExample) { e.rename(closed, closed+".bak") }, 3, 0, []string{"move the files back"}},
		{"a moved directory", func(e *runningExample) { e.rename("orders-1", "../orders-1") }, 3, 10 * time.Second, []string{"move the files back"}},
		{"a deleted directory", func(e *runningExample) { e.remove("orders-1") }, 3, 0, []string{"This is urgent", "keeps writing", rescue}},
		{"a log that logrotate has compressed", func(e *runningExample) {
			e.rename(newest, newest+".1")
			e.remove(newest + ".1")
			e.write(newest, "")
		}, 3, 0, []string{rescue}},
		{"the oldest segment", func(e *runningExample) { removeMatches(e.t, e.logDir, []string{"orders-1/00000000000000000000.*"}) }, 3, 0,
			[]string{"orders-1 missing data", rescue, "on purpose"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			e := exampleWithOpenLogs(t)
			c.prepare(e)
			var out bytes.Buffer
			exit := cmd.Run(e.Context(t.Context(), t), []string{"status", e.logDir}, cmd.Streams{Out: &out, Err: &out})
			said := strings.Join(strings.Fields(out.String()), " ")
			isMissing := func(want string) bool { return !strings.Contains(said, want) }
			if exit != c.exit || e.Slept != c.slept || slices.ContainsFunc(c.want, isMissing) {
				t.Errorf("exit code %d after %v, want %d after %v and %q:\n%s", exit, e.Slept, c.exit, c.slept, c.want, &out)
			}
		})
	}
}

func TestSanityCheckDoesNotSpeakOfStartingARunningBroker(t *testing.T) {
	e := exampleWithOpenLogs(t)
	e.write(newestOfOrders+".log", "")
	var out bytes.Buffer
	cmd.Run(e.Context(t.Context(), t), []string{"sanity-check", e.logDir}, cmd.Streams{Out: &out, Err: &out})
	if said := out.String(); !strings.Contains(said, "next: kafsck status") || strings.Contains(said, "Before you start") {
		t.Error(said)
	}
}

func exampleWithOpenLogs(t *testing.T) *runningExample {
	e := &runningExample{t: t, logDir: killedExample(t)}
	e.LogDirs = []string{e.logDir}
	holdWithLogs(t, e.logDir)
	return e
}

// holdWithLogs locks a log dir by a process that has all its logs open and its indexes mapped, as a broker does.
func holdWithLogs(t *testing.T, logDir string) (stop func()) {
	logs, err := filepath.Glob(filepath.Join(logDir, "*", "*.log"))
	filetest.Must(t, err)
	indexes, err := filepath.Glob(filepath.Join(logDir, "*", "*.index"))
	filetest.Must(t, err)
	_, stop = locktest.Hold(t, logDir, slices.Concat(logs, indexes)...)
	return stop
}

func TestSalvageAdvisesNoShutdownBeforeTheRescue(t *testing.T) {
	e := exampleWithOpenLogs(t)
	e.remove("orders-1/00000000000000000132.log")
	var out bytes.Buffer
	args := []string{"salvage", e.logDir + "/orders-1", "--for", e.logDir, "--out-dir", t.TempDir()}
	cmd.Run(e.Context(t.Context(), t), args, cmd.Streams{Out: &out, Err: &out})
	if !strings.Contains(out.String(), rescueIsNext) || strings.Contains(out.String(), "Stop all brokers") {
		t.Errorf("the advice doesn't save the log:\n%s", &out)
	}
}

package facts_test

import (
	"bufio"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

// completed is what a broker logged after it loaded a partition.
type completed struct{ segments, start, end int64 }

var completedLine = regexp.MustCompile(`Completed load of Log\(dir=\$HOME_OF_NODE/(\S+), topicId=.*\) with (\d+) segments, local-log-start-offset (\d+) and log-end-offset (\d+) in`)

func completedLoads(t *testing.T, file string) map[string]completed {
	t.Helper()
	f, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	loads := map[string]completed{}
	lines := bufio.NewScanner(f)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		m := completedLine.FindStringSubmatch(lines.Text())
		if m == nil {
			continue
		}
		var n [3]int64
		for i := range n {
			if n[i], err = strconv.ParseInt(m[i+2], 10, 64); err != nil {
				t.Fatal(err)
			}
		}
		name := m[1]
		if strings.HasSuffix(name, "-stray") { // renamed before it was logged
			name = name[:strings.LastIndexByte(name, '.')]
		}
		loads[name] = completed{n[0], n[1], n[2]}
	}
	return loads
}

// dirPlans returns the plans of a log dir, with the options that the store finds for them.
func dirPlans(t *testing.T, path string, o facts.Options) (*facts.LogDir, map[string]*startup.Prediction) {
	t.Helper()
	s, err := store.Open(t.Context(), []string{path}, store.Options{Workers: 2})
	if err != nil {
		t.Fatal(err)
	}
	o.Depth, o.Forecast = facts.Quick, true
	report, err := facts.Read(t.Context(), s, o)
	if err != nil || len(report.Unread) > 0 {
		t.Fatal(err, report)
	}
	plans := map[string]*startup.Prediction{}
	for _, fate := range report.Forecast(t.Context()).ByLogDir[report.Dirs[0]] {
		if fate.Replica.Partition != nil {
			plans[filepath.Base(fate.Path)] = fate.Prediction
		}
		for _, d := range fate.Decisions {
			if d.Reason == "snapshot-above-log-end" && d.BaseOffset <= fate.LogEnd {
				t.Errorf("%s: removed as above the log end %d", d.File, fate.LogEnd)
			}
		}
	}
	return report.Dirs[0], plans
}

// Whole log directories that were killed, torn, trimmed or interrupted, before
// and after the start of a real broker: the offsets and segments that it
// logged, and the files that it left.
func TestForecastsOfLogDirs(t *testing.T) {
	for _, c := range []struct{ state, before, after, log string }{
		{"killed", "*/killed", "killed-recovered", "killed-recovered.broker.log"},
		{"killed", "*/torn", "torn-recovered", "torn-recovered.broker.log"},
		{"interrupted-cleaner", "*/*/before", "after", "after.broker.log"},
		{"deleterecords", "*/stopped", "restarted", "restarted.broker.log"},
		{"jbod", "*/stray-before", "stray-after", "stray.broker.log"},
	} {
		t.Run(c.state+" "+filepath.Base(c.before), func(t *testing.T) {
			t.Parallel()
			dirs, err := filepath.Glob(filepath.Join(fixture.State(t, c.state), c.before))
			if err != nil || len(dirs) == 0 {
				t.Fatalf("no directories: %v", err)
			}
			for _, dir := range dirs {
				compareStart(t, dir, filepath.Join(filepath.Dir(dir), c.after), completedLoads(t, filepath.Join(filepath.Dir(dir), c.log)))
			}
		})
	}
}

func compareStart(t *testing.T, before, after string, loads map[string]completed) {
	t.Helper()
	seen := 0
	for _, dir := range fixture.LogDirs(t, before) {
		base := filepath.Base(dir)
		if dir == before {
			base = "d1"
		}
		fixture.RequireUnchanged(t, dir)
		_, plans := dirPlans(t, dir, facts.Options{})
		for name, plan := range plans {
			if plan.Metadata {
				continue
			}
			want, logged := loads[base+"/"+name]
			if !logged {
				t.Errorf("%s: no line about %s/%s", before, base, name)
				continue
			}
			seen++
			got := completed{int64(len(plan.Segments)), plan.LogStart, plan.LogEnd}
			if !plan.Loads || got != want {
				t.Errorf("%s/%s: %+v (%v), the broker %+v", dir, name, got, plan.Failure, want)
			}
			left := filepath.Join(after, strings.TrimPrefix(dir, before), name)
			if _, err := os.Stat(left); err == nil && plan.Marker != logdir.Future { // a move continued
				compareFiles(t, plan, left)
			}
		}
	}
	if seen == 0 || seen != len(loads) {
		t.Errorf("%s: %d of %d loads compared", before, seen, len(loads))
	}
}

// compareFiles compares the files. A coordinator may have appended a marker or
// a commit to the last segment after the start.
func compareFiles(t *testing.T, plan *startup.Prediction, dir string) {
	t.Helper()
	after, err := logdir.Disk.Partition(dir)
	if err != nil {
		t.Fatal(err)
	}
	var want []startup.Segment
	for _, s := range after.Segments {
		if s.Log != nil {
			want = append(want, startup.Segment{BaseOffset: s.BaseOffset, Size: s.Log.Size})
		}
	}
	got := slices.Clone(plan.Segments)
	if n := len(got); n > 0 && n == len(want) && want[n-1].Size > got[n-1].Size {
		if more := want[n-1].Size - got[n-1].Size; more > 200 {
			t.Errorf("%s: %d bytes more in the last segment", dir, more)
		}
		got[n-1].Size = want[n-1].Size
	}
	if !slices.Equal(got, want) {
		t.Errorf("%s: segments %v, the broker %v", dir, got, want)
	}
	// The producer snapshots: the predicted ones, and no older ones.
	for _, s := range after.Snapshots {
		if slices.Contains(plan.Removed, s.Name) {
			t.Errorf("%s: %s was to go", dir, s.Name)
		}
	}
	for _, name := range plan.Added {
		if strings.HasSuffix(name, ".snapshot") && !slices.ContainsFunc(after.Snapshots, func(e logdir.Entry) bool { return e.Name == name }) {
			t.Errorf("%s: %s was to come", dir, name)
		}
	}
}

// A directory that is being moved uses the checkpoint of its partition. One
// that is being deleted becomes an empty log.
func TestForecastOfMovedAndDeleted(t *testing.T) {
	for _, dir := range fixture.LogDirs(t, fixture.State(t, "jbod", "a/moving-deleted-stopped")) {
		start, plans := dirPlans(t, dir, facts.Options{})
		if !start.Clean {
			t.Errorf("%s: not clean", dir)
		}
		moving, deleted := 0, 0
		for name, plan := range plans {
			if !plan.Loads || plan.Lost.Any() {
				t.Errorf("%s: loads %v, loses %+v", name, plan.Loads, plan.Lost)
			}
			switch plan.Marker {
			case logdir.Future:
				moving++
				if plan.LogEnd == 0 || plan.Options.RecoveryPoint != plan.LogEnd {
					t.Errorf("%s: end %d, recovery point %d", name, plan.LogEnd, plan.Options.RecoveryPoint)
				}
			case logdir.Delete:
				deleted++
				if plan.LogEnd != 0 || len(plan.Segments) == 0 {
					t.Errorf("%s: end %d, %d segments", name, plan.LogEnd, len(plan.Segments))
				}
			}
		}
		if moving != 1 || deleted == 0 {
			t.Errorf("%s: %d moving, %d deleted", dir, moving, deleted)
		}
	}
}

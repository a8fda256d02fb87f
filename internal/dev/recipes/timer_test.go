package recipes

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

const (
	simulatedDays = 60
	defaultPeriod = 28 * day
)

var retentions = []time.Duration{3 * day, 7 * day, 90 * day}

// unitCommand returns the arguments in the systemd unit. settings are lines of /etc/default/kafsck.
func unitCommand(t *testing.T, stateRoot, logDir string, settings ...string) []string {
	unit := read(t, recipe("kafsck-scrub.service"))
	variables := map[string]string{}
	for _, m := range regexp.MustCompile(`(?m)^Environment=(\w+)=(\S+)`).FindAllStringSubmatch(unit, -1) {
		variables[m[1]] = m[2]
	}
	for _, setting := range append(settings, "LOG_DIRS="+logDir) {
		name, value, _ := strings.Cut(setting, "=")
		if !strings.Contains(read(t, recipe("kafsck.default")), "\n#"+name+"=") {
			t.Fatalf("kafsck.default doesn't offer %s", name)
		}
		variables[name] = value
	}
	args := strings.Fields(regexp.MustCompile(`(?m)^ExecStart=\S+(.*)$`).FindStringSubmatch(unit)[1])
	for i, arg := range args {
		args[i] = os.Expand(strings.ReplaceAll(arg, "%S", stateRoot), func(name string) string { return variables[name] })
	}
	return args
}

// timer runs the unit's command beside a simulated broker. It needs the clock of package synctest.
type timer struct {
	*simulatedBroker
	args        []string
	metricsFile string
	random      *rand.Rand
	runs        []timerRun
}

type timerRun struct {
	began    time.Time
	written  int64 // since the run before
	exit     int
	summary  scrubObject
	verified []string // the paths of the logs
	damaged  []string // the paths of the files with errors
	metrics  string
}

// scrubObject has the fields of scrub's JSON that the tests need.
type scrubObject struct {
	Type, File, Severity string
	Bytes, BytesTotal    int64
}

func newTimer(t *testing.T, retention time.Duration, settings ...string) *timer {
	b, stateRoot := newSimulatedBroker(t, retention), t.TempDir()
	return &timer{
		simulatedBroker: b,
		args:            append(unitCommand(t, stateRoot, b.dir, settings...), "--format", "json"),
		metricsFile:     filepath.Join(stateRoot, "kafsck", "kafsck.prom"),
		random:          rand.New(rand.NewPCG(uint64(retention), 0)),
	}
}

// wait lets the broker work until the timer fires, which is in the first six hours of the next day.
func (m *timer) wait() (written int64) {
	time.Sleep(time.Until(time.Now().Truncate(day).Add(day + time.Duration(m.random.Int64N(int64(6*time.Hour))))))
	return m.catchUp()
}

// run waits for the timer, calls before unless it is nil, and runs the command.
func (m *timer) run(before func()) timerRun {
	r := timerRun{written: m.wait(), began: time.Now()}
	if before != nil {
		before()
	}
	stdout, stderr, exit := runKafsck(m.t, m.args)
	if exit != 0 && exit != 3 {
		m.t.Fatalf("exit %d\n%s%s", exit, stdout, stderr)
	}
	r.exit, r.metrics = exit, read(m.t, m.metricsFile)
	for line := range strings.Lines(stdout) {
		var o scrubObject
		must(m.t, json.Unmarshal([]byte(line), &o))
		switch {
		case o.Type == "scrub-summary":
			r.summary = o
		case o.Type == "scrubbed":
			r.verified = append(r.verified, o.File)
		case o.Severity == "error":
			r.damaged = append(r.damaged, o.File)
		}
	}
	m.runs = append(m.runs, r)
	return r
}

// forEachRetention runs a test with a simulated clock.
func forEachRetention(t *testing.T, test func(*timer)) {
	for _, retention := range retentions {
		t.Run(fmt.Sprint(retention.Hours()/24, " days"), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { test(newTimer(t, retention)) })
		})
	}
}

// Without damage, no run fails or reads more than it needs, and no segment waits longer than a period. -v prints the figures.
func TestTimerOnAHealthyBroker(t *testing.T) {
	forEachRetention(t, func(m *timer) {
		const largestSegment = 5 * (batchSize + 100) // by which a run may exceed its share
		first := m.run(nil)
		if most := first.summary.BytesTotal/28 + largestSegment; first.exit != 0 || first.summary.Bytes > most {
			m.t.Errorf("the first run: exit %d, %+v", first.exit, first.summary)
		}
		lastVerified := map[string]time.Time{}
		for _, s := range m.closedSegments(time.Time{}, first.began) {
			lastVerified[s.stem+".log"] = first.began
		}
		var read, written, allowed, stored int64
		var longestWait time.Duration
		var fullestRun float64
		for last := first; len(m.runs) < simulatedDays; {
			r := m.run(nil)
			most := r.written + int64(float64(r.summary.BytesTotal)*float64(r.began.Sub(last.began))/float64(defaultPeriod))
			for _, s := range m.closedSegments(last.began, r.began) {
				if wasActive := !s.opened.After(last.began); wasActive {
					most += s.size
				}
			}
			if r.exit != 0 || r.summary.Bytes > most+largestSegment {
				m.t.Errorf("run %d: exit %d, %+v, want at most %d bytes", len(m.runs), r.exit, r.summary, most)
			}
			for _, s := range m.closedSegments(time.Time{}, last.began) {
				longestWait = max(longestWait, r.began.Sub(lastVerified[s.stem+".log"]))
			}
			for _, log := range r.verified {
				lastVerified[log] = r.began
			}
			read, written, allowed, stored = read+r.summary.Bytes, written+r.written, allowed+most, r.summary.BytesTotal
			fullestRun = max(fullestRun, float64(r.summary.Bytes)/float64(most))
			last = r
		}
		if longestWait > defaultPeriod {
			m.t.Errorf("a segment has waited for %v", longestWait)
		}
		m.t.Logf("the runs read %.2f times the writes, and %.1f%% of the data a day; that is %.0f%% of the bound, and %.0f%% in the fullest run; the longest wait was %.1f days",
			float64(read)/float64(written), 100*float64(read)/float64(stored)/(simulatedDays-1), 100*float64(read)/float64(allowed), 100*fullestRun, longestWait.Hours()/24)
	})
}

// fault is a flipped bit that no run has reported yet.
type fault struct {
	path    string
	planted time.Time
	isNew   bool // its segment has closed since the run before
}

// Every day, a bit flips in a segment that has just closed, and in an old one. Each is repaired as soon as a run reports it.
func TestTimerFindsDamage(t *testing.T) {
	forEachRetention(t, func(m *timer) {
		faults := map[*simulatedSegment]fault{}
		plant := func(among []*simulatedSegment, isNew bool) {
			s := among[m.random.IntN(len(among))]
			if _, isDamaged := faults[s]; !isDamaged {
				faults[s] = fault{s.stem + segmentFiles[m.random.IntN(len(segmentFiles))], time.Now(), isNew}
				flipBit(m.t, faults[s].path)
			}
		}
		var foundNew, foundOld, expired int
		var slowest time.Duration
		for last := m.run(nil); len(m.runs) < simulatedDays; {
			r := m.run(func() {
				plant(m.closedSegments(last.began, time.Now()), true)
				plant(m.closedSegments(time.Time{}, last.began), false)
			})
			if hasErrors := len(r.damaged) > 0; hasErrors != (r.exit == 3) || hasErrors == strings.Contains(r.metrics, `{severity="error"} 0`) {
				m.t.Errorf("run %d: exit %d for %q\n%s", len(m.runs), r.exit, r.damaged, r.metrics)
			}
			for s, f := range faults {
				_, err := os.Stat(f.path)
				switch waited := r.began.Sub(f.planted); {
				case err != nil:
					expired++
				case !slices.Contains(r.damaged, f.path):
					if f.isNew || waited >= defaultPeriod {
						m.t.Fatalf("run %d has missed %+v", len(m.runs), f)
					}
					continue
				case f.isNew:
					foundNew++
					flipBit(m.t, f.path)
				default:
					foundOld++
					slowest = max(slowest, waited)
					flipBit(m.t, f.path)
				}
				delete(faults, s)
			}
			last = r
		}
		if foundNew != simulatedDays-1 || m.retention > defaultPeriod && foundOld == 0 {
			m.t.Errorf("only %d new and %d old faults were found", foundNew, foundOld)
		}
		m.t.Logf("%d faults in new segments were found by the next run; of those in old ones, %d were found within %.1f days, %d expired, and %d are within their period",
			foundNew, foundOld, slowest.Hours()/24, expired, len(faults))
	})
}

func TestTimerTakesThePeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if s := newTimer(t, 3*day, "EVERY=1d").run(nil).summary; s.Bytes != s.BytesTotal {
			t.Errorf("%+v", s)
		}
	})
}

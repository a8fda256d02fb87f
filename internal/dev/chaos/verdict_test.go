package chaos_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/chaos"
)

// lines decodes the JSON lines of one type.
func lines[T any](o *operator, out []byte, kind string) (all []T) {
	o.Helper()
	for line := range bytes.Lines(out) {
		if bytes.HasPrefix(line, []byte(`{"type":"`+kind+`"`)) {
			var one T
			o.check(json.Unmarshal(line, &one))
			all = append(all, one)
		}
	}
	return all
}

type problem struct{ Partition, Severity, Code, Message string }

// alarms returns an error of status --full for each partition that has one.
func (o *operator) alarms() map[string]problem {
	out, _ := o.run(append([]string{"status", "--full"}, o.Dirs()...)...)
	alarms := map[string]problem{}
	for _, p := range lines[problem](o, out, "problem") {
		if p.Severity == "error" {
			alarms[p.Partition] = p
		}
	}
	return alarms
}

// verdicts returns what compare says of each partition.
func (o *operator) verdicts() map[string]string {
	out, _ := o.run(append([]string{"compare"}, o.Dirs()...)...)
	verdicts := map[string]string{}
	for _, p := range lines[struct{ Partition, Verdict string }](o, out, "compare-partition") {
		if isQuiet(verdicts[p.Partition]) { // a namesake has its own line
			verdicts[p.Partition] = p.Verdict
		}
	}
	return verdicts
}

func isQuiet(verdict string) bool {
	return slices.Contains([]string{"", "equal", "single", "compacted"}, verdict)
}

// salvage returns what salvage makes of all replicas of a partition, or nil if it can't run.
func (o *operator) salvage(p *chaos.Partition) (merged *chaos.Log, exit int) {
	out := filepath.Join(o.work, "salvaged-"+p.Topic)
	args := []string{"salvage", "--heal", "--undecided", "abort", "--out-dir", out}
	flags := len(args)
	for _, r := range p.Replicas {
		if logs, _ := filepath.Glob(filepath.Join(r.Path, "*.log")); logs == nil {
			continue
		} else if len(args) > flags {
			args = append(args, "--from")
		}
		args = append(args, r.Path)
	}
	// salvage refuses to guess which records were deleted.
	startIsUnknown := strings.Contains(fmt.Sprint(o.Faults), "log-start-offset-checkpoint")
	if len(args) == flags || startIsUnknown {
		return nil, 0
	}
	_, exit = o.run(args...)
	return p.Load(filepath.Join(out, p.Name())), exit
}

// values returns the latest value of each key that isn't deleted.
func values(p *chaos.Partition, l *chaos.Log) map[string]string {
	latest := map[string]string{}
	for _, r := range l.Committed {
		if latest[string(r.Key)] = string(r.Value); r.Value == nil || r.Offset < p.LogStart {
			delete(latest, string(r.Key))
		}
	}
	return latest
}

// checkDump compares dump --committed with the judge, for each replica that is there.
func (o *operator) checkDump(p *chaos.Partition) {
	for _, r := range p.Replicas {
		if _, err := os.Stat(r.Path); err != nil {
			continue
		}
		var got, want []int64
		out, _ := o.run("dump", "--committed", "--deep-iteration", r.Path)
		for _, record := range lines[struct{ Offset int64 }](o, out, "record") {
			got = append(got, record.Offset)
		}
		l := p.Load(r.Path)
		for _, record := range l.Committed {
			if record.Offset < l.Stable {
				want = append(want, record.Offset)
			}
		}
		if !slices.Equal(got, want) {
			o.Errorf("dump --committed %s: offsets %v, want %v", r.Path, got, want)
		}
	}
}

// On a day without a fault, no command raises an alarm, even if a former leader has yet to truncate its log.
func TestHealthyClusterIsQuiet(t *testing.T) {
	eachDay(t, 2, func(o *operator, _ kind) {
		alarms, verdicts := o.alarms(), o.verdicts()
		for _, p := range o.Partitions {
			if alarm, raised := alarms[p.Name()]; raised {
				o.Errorf("status: %v", alarm)
			}
			if verdict := verdicts[p.Name()]; !isQuiet(verdict) && (verdict != "diverged" || !o.Diverged) {
				o.Errorf("compare: %s is %s", p.Name(), verdict)
			}
			merged, exit := o.salvage(p)
			if exit != 0 && !o.Diverged {
				o.Errorf("salvage of %s: exit %d", p.Name(), exit)
			}
			if !maps.Equal(values(p, merged), values(p, p.Load(p.Replicas[0].Path))) {
				o.Errorf("salvage of %s: the keys have other values than in the leader", p.Name())
			}
			o.checkDump(p)
		}
	})
}

// status and compare see the same holes. A repair that asks nothing gives each key the value
// that salvage gives it.
func oneVerdict(o *operator, _ kind) {
	o.Hurt()
	alarms, verdicts := o.alarms(), o.verdicts()
	merged := map[*chaos.Partition]*chaos.Log{}
	for _, p := range o.Partitions {
		alarm, raised := alarms[p.Name()]
		verdict := verdicts[p.Name()]
		if raised && p.HasHole() && isQuiet(verdict) {
			o.Errorf("compare says %s, but status: %v", verdict, alarm)
		}
		if !raised && (verdict == "missing" || verdict == "differs") {
			o.Errorf("status is quiet, but compare says of %s: %s", p.Name(), verdict)
		}
		merged[p], _ = o.salvage(p)
	}
	if o.apply(o.Dirs()...) != nil {
		return
	}
	for _, p := range o.Partitions {
		o.checkDump(p)
		// A replica that was moved away, or ends early, fetches from the longest one.
		var longest *chaos.Log
		for _, r := range p.Replicas {
			if l := p.Load(r.Path); r.InSync && (longest == nil || l.End() > longest.End()) {
				longest = l
			}
		}
		if merged[p] != nil && !maps.Equal(values(p, merged[p]), values(p, longest)) {
			o.Errorf("%s: the keys have other values after repair than after salvage", p.Name())
		}
	}
}

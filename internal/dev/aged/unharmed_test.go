package aged_test

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// laws hold for every cluster that nobody has harmed. The last one may change files.
var laws = []struct {
	name  string
	check func(operator)
}{
	{"sanity-check", operator.sanityCheckIsQuiet},
	{"dump", operator.dumpReportsNoLoss},
	{"status", operator.statusIsQuiet},
	{"quick", operator.quickStatusIsQuiet},
	{"compare", operator.compareIsQuiet},
	{"plan", operator.planIsEmpty},
	{"subsets", operator.subsetsAreQuiet},
	{"apply", operator.repairChangesNoRecord},
}

func checkLaws(t *testing.T, c *aged.Cluster) {
	for _, law := range laws {
		t.Run(law.name, func(t *testing.T) { law.check(operator{t, c}) })
	}
}

// isStuck reports whether a line is about a partition whose replicas Kafka itself let diverge.
func (o operator) isStuck(l line) bool {
	return slices.ContainsFunc(o.Stuck, func(name string) bool {
		return l.Partition == name || filepath.Base(l.Path) == name || filepath.Base(filepath.Dir(l.File)) == name
	})
}

func (o operator) requireNoError(dirs []string, args ...string) {
	o.Helper()
	a := o.on(dirs, args...)
	errors := slices.DeleteFunc(a.of("finding", "problem"), func(l line) bool { return l.Severity != "error" })
	waits := slices.ContainsFunc(a.of("status"), func(l line) bool { return l.Start == "later" })
	if len(errors) == 0 && !waits && a.exit != 0 {
		o.Errorf("%s: exit %d without an error", o.short(fmt.Sprint(dirs)), a.exit)
	}
	o.complain(dirs, slices.DeleteFunc(errors, func(l line) bool { return isLegal(l) || o.isStuck(l) }))
}

func (o operator) sanityCheckIsQuiet() {
	for _, node := range o.NodeIDs() {
		o.requireNoError(o.Dirs(node), "sanity-check")
	}
}

// dumpReportsNoLoss tries the gaps that compaction, retention and lag leave between segments.
func (o operator) dumpReportsNoLoss() {
	findings := o.run(append([]string{"dump", "--only-damaged", "--from-offset", "0"}, o.Dirs()...)...).of("finding")
	o.complain(o.Dirs(), slices.DeleteFunc(findings, func(l line) bool { return l.Code != "records-missing" || o.isStuck(l) }))
}

func (o operator) statusIsQuiet()      { o.requireNoError(o.Dirs(), "status", "--full") }
func (o operator) quickStatusIsQuiet() { o.requireNoError(o.Dirs(), "status", "--quick") }

// compareIsQuiet allows what is true: a replica that hasn't yet followed its new leader, and
// keys that differ because a follower was away for longer than delete.retention.ms.
func (o operator) compareIsQuiet() {
	for _, l := range o.run(append([]string{"compare"}, o.Dirs()...)...).of("compare-partition") {
		name := l.Partition
		isCleaned := func(r *aged.Replica) bool { return *l.LastOffset < r.Load().CleanedTo }
		switch {
		case l.Verdict == "equal", l.Verdict == "single", l.Verdict == "compacted", o.isStuck(l):
		case l.Verdict == "missing" && l.LastOffset != nil:
			if !slices.ContainsFunc(o.Replicas[name], isCleaned) {
				o.Errorf("%s: offsets %d to %d are missing", name, l.FirstOffset, *l.LastOffset)
			}
		case l.Verdict == "differs" || o.Settled():
			o.Errorf("%s: %s from offset %d", name, l.Verdict, l.FirstOffset)
		}
	}
}

func (o operator) planIsEmpty() {
	plan := o.on(o.Dirs(), "repair")
	o.requireNoStep(o.Dirs(), plan)
	o.complain(o.Dirs(), slices.DeleteFunc(plan.of("repair-decision", "repair-loss"), func(l line) bool { return isLegal(l) || o.isStuck(l) }))
}

// requireNoStep allows two kinds of file: a .txnindex in which a follower has hidden an abort,
// which is Kafka's own fault, and after a crash what the start would mend too.
func (o operator) requireNoStep(dirs []string, plan answer) {
	o.Helper()
	steps := slices.DeleteFunc(plan.of("repair-step"), o.isStuck)
	o.complain(dirs, slices.DeleteFunc(steps, func(s line) bool {
		needless := func(name string) bool {
			file := filepath.Join(s.Path, filepath.Base(name))
			return !aged.HidesAnAbort(file) && !o.LeftUnfinished(file)
		}
		return s.RestoredOffsets == 0 && len(s.Files) > 0 && !slices.ContainsFunc(s.Files, needless)
	}))
}

// subsetsAreQuiet gives only some of the log dirs: what wasn't given is unknown, not lost.
func (o operator) subsetsAreQuiet() {
	all := o.Dirs()
	subsets := rand.New(rand.NewPCG(uint64(len(o.Replicas)), 40)).Perm(1<<len(all) - 2)
	switch {
	case o.Life == aged.Quiet1 || o.Life == aged.Quiet2:
	case fixture.SeedsAreSet():
		subsets = subsets[:min(len(subsets), 14)]
	default:
		subsets = subsets[:1]
	}
	for _, subset := range subsets {
		var dirs []string
		for i, dir := range all {
			if (subset+1)>>i&1 == 1 {
				dirs = append(dirs, dir)
			}
		}
		o.subsetIsQuiet(dirs)
	}
}

// subsetIsQuiet allows a decision only if all its choices just read.
func (o operator) subsetIsQuiet(dirs []string) {
	o.Helper()
	o.requireNoError(dirs, "status", "--full")
	plan := o.on(dirs, "repair")
	o.requireNoStep(dirs, plan)
	writes := func(c choice) bool { return c.Command != "" && !strings.HasPrefix(c.Command, "kafsck status ") }
	o.complain(dirs, slices.DeleteFunc(plan.of("repair-decision"), func(l line) bool {
		return isLegal(l) || o.isStuck(l) || !slices.ContainsFunc(l.Choices, writes)
	}))
}

// Broker 1 has two disks, and its metadata log on the first.
func TestOneDiskOfSeveralIsQuiet(t *testing.T) {
	o := operator{t, aged.Copy{Life: aged.BusyKRaft, Name: "01-all-killed"}.Lay(t)}
	second := o.Dirs(1)[1:]
	o.subsetIsQuiet(second)
	o.subsetIsQuiet(append(second, o.Dirs(2)...))
}

// repairChangesNoRecord applies the automatic steps. Each replica then serves what it served before.
func (o operator) repairChangesNoRecord() {
	before := map[*aged.Replica][]int64{}
	for _, replicas := range o.Replicas {
		for _, r := range replicas {
			before[r] = r.Load().Served(false, 0)
		}
	}
	o.on(o.Dirs(), "repair", "--apply", "--keep-in", filepath.Join(filepath.Dir(o.Root), "kept"))
	for r, want := range before {
		if got := r.Load().Served(false, 0); !slices.Equal(got, want) && !slices.Contains(o.Stuck, r.Partition) {
			o.Errorf("%s: a consumer gets %d records instead of %d", o.short(r.Path), len(got), len(want))
		}
	}
}

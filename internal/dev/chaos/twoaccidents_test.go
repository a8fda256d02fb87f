package chaos_test

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/chaos"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/pasted"
)

func TestTwoAccidents(t *testing.T) { eachPairOfAccidents(t, 0, 3) }

// eachPairOfAccidents tries so many seeds from first on, in each shape of a cluster.
func eachPairOfAccidents(t *testing.T, first, seeds uint64) {
	for i, k := range []kind{
		{name: "replicated"},
		{name: "purged", Purged: true, ZooKeeper: true},
		{name: "only-replica", OneReplica: true},
		{name: "only-replica-purged", OneReplica: true, Purged: true},
		{name: "only-replica-zookeeper", OneReplica: true, ZooKeeper: true},
	} {
		for seed := range fixture.Seeds(t, seeds) {
			seed += first
			t.Run(fmt.Sprint(k.name, "/", seed), func(t *testing.T) { twoAccidents(newOperator(t, uint64(i)<<32|seed, k.Shape), seed) })
		}
	}
}

// A harmless accident leaves traces that a later one must not take for evidence. Neither the recommended commands nor the first
// choice about a lost log start lose a live record that a plain start would have kept, whichever brokers kafsck is given.
func twoAccidents(o *operator, seed uint64) {
	replica := o.Partitions[seed%2].Replicas[0]
	o.StopAll(seed%7 != 0)
	o.LoseMinorFile(replica)
	if start, _ := o.askStatus(o.Dirs()); start != "yes" {
		o.Fatalf("the first accident gets the answer %s", start)
	}
	o.Operate()
	if seed%3 == 0 { // one more startup removes the producer snapshot that shows where the epochs have begun anew
		o.Operate()
	}
	o.StopAll(seed%11 != 0)
	hasOtherFaults := seed%5 == 4 // they may leave another decision without a recommendation
	if hasOtherFaults {
		o.Hurt()
	}
	o.LoseLogStarts(replica)

	plainStart, logStarts := o.liveRecords(), o.logStarts()
	if !hasOtherFaults {
		for _, n := range o.Nodes {
			o.runRecommended(n.Dirs())
		}
		if now := o.logStarts(); !maps.Equal(now, logStarts) {
			o.Errorf("without a second copy, the advice changes the log start offsets from %v to %v", logStarts, now)
		}
	}
	o.runRecommended(o.Dirs())
	o.keepAllRecords()
	if start := o.runRecommended(o.Dirs()); !hasOtherFaults && start != "yes" {
		o.Errorf("the advice ends with the answer %s", start)
	}
	afterwards := o.liveRecords()
	for _, p := range o.Partitions {
		if missing := slices.DeleteFunc(plainStart[p], func(offset int64) bool { return slices.Contains(afterwards[p], offset) }); len(missing) > 0 {
			o.Errorf("%s lacks the offsets %v, which a plain start keeps", p.Name(), missing)
		}
	}
}

// logStarts returns the offset at which startup begins the log of each replica, by its path.
func (o *operator) logStarts() map[string]int64 {
	starts := map[string]int64{}
	for _, p := range o.Partitions {
		for _, r := range p.Replicas {
			starts[r.Path], _ = p.Load(r.Path).Bounds()
		}
	}
	return starts
}

// keepAllRecords takes the first choice if the plan asks about lost log start offsets.
func (o *operator) keepAllRecords() {
	plan, _ := o.run(append([]string{"repair"}, o.Dirs()...)...)
	for _, d := range lines[decision](o, plan, "repair-decision") {
		if d.Kind == "lost-log-start" {
			o.runAdvised(pasted.Words(d.Choices[0].Command))
		}
	}
}

// liveRecords returns the offsets of the intact records that startup leaves in some replica. The highest log start offset
// applies to all replicas, because they adopt it once that replica leads.
func (o *operator) liveRecords() map[*chaos.Partition][]int64 {
	live := map[*chaos.Partition][]int64{}
	for _, p := range o.Partitions {
		var logStart int64
		for _, r := range p.Replicas {
			log := p.Load(r.Path)
			start, _ := log.Bounds()
			logStart = max(logStart, start)
			live[p] = append(live[p], p.Intact(log)...)
		}
		slices.Sort(live[p])
		live[p] = slices.DeleteFunc(slices.Compact(live[p]), func(offset int64) bool { return offset < logStart })
	}
	return live
}

func (o *operator) askStatus(dirs []string) (start string, command []string) {
	out, _ := o.run(append([]string{"status"}, dirs...)...)
	status := lines[struct{ Start, Reason, Command string }](o, out, "status")[0]
	o.Logf("start? %s: %s\nnext: %s", status.Start, status.Reason, status.Command)
	return status.Start, pasted.Words(status.Command)
}

// runRecommended runs each repair that status recommends, without a thought. It returns the last answer of status.
func (o *operator) runRecommended(dirs []string) (start string) {
	const mostRounds = 6
	for range mostRounds {
		start, command := o.askStatus(dirs)
		if !slices.Contains(command, "--apply") && !slices.Contains(command, "rebuild-index") {
			return start
		}
		o.runAdvised(command)
	}
	o.Fatal("the advice doesn't end")
	return ""
}

// runAdvised runs a command as it was printed, with a new directory for OUT.
func (o *operator) runAdvised(command []string) {
	if i := slices.Index(command, "OUT"); i >= 0 {
		command[i] = filepath.Join(o.work, fmt.Sprint("kept", len(o.kept)))
		o.kept = append(o.kept, command[i])
	}
	o.run(command[1:]...)
}

package chaos_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/chaos"
)

// These laws are cheap, so they run on one day of a few kinds without the tag long.
func TestUnnoticedLossesOnOneDay(t *testing.T) {
	some := slices.DeleteFunc(slices.Clone(kinds), func(k kind) bool { return k.name != "plain" && k.name != "zookeeper" })
	t.Run("beginning", func(t *testing.T) { eachDayOf(t, some, 1, deletedBeginningComesBack) })
	t.Run("end", func(t *testing.T) { eachDayOf(t, some, 1, tornEndComesBack) })
}

// mayStart reports whether status says yes.
func (o *operator) mayStart(args ...string) bool {
	o.Helper()
	out, _ := o.run(append([]string{"status"}, args...)...)
	return lines[struct{ Start string }](o, out, "status")[0].Start == "yes"
}

// besideRunningPeers returns the arguments for the stopped broker of a replica, whose peers are running.
func (o *operator) besideRunningPeers(r *chaos.Replica) []string {
	leaders := filepath.Join(o.work, "topics.txt")
	o.check(os.WriteFile(leaders, []byte(o.DescribeWithout(r.Node())), 0o600))
	return append([]string{"--leaders", leaders}, o.Nodes[r.Node()-1].Dirs()...)
}

// requireRefill requires that status holds back the brokers until a repair has refilled a replica.
func (o *operator) requireRefill(r *chaos.Replica, k kind) {
	o.Helper()
	if r.LacksRecords() && o.mayStart(o.Dirs()...) {
		o.Errorf("all brokers may start, but %s may lead without records that the others have", r.Path)
	}
	o.requireRepair(k)
}

// Replication never brings back a beginning, so not even a follower may start without it.
func deletedBeginningComesBack(o *operator, k kind) {
	r := o.DeleteBeginning()
	if r == nil {
		o.Skip("no replica fits")
	}
	for _, args := range [][]string{o.besideRunningPeers(r), o.Nodes[r.Node()-1].Dirs()} {
		if r.LacksRecords() && o.mayStart(args...) {
			o.Errorf("%s may start without its beginning: status %v", r.Path, args)
		}
	}
	o.requireRefill(r, k)
}

// A crash by itself is no damage, and a running leader refills a torn end. But if all brokers are down, any may be elected.
func tornEndComesBack(o *operator, k kind) {
	o.CrashAll()
	hasLaggingReplica := func(p *chaos.Partition) bool {
		return slices.ContainsFunc(p.Replicas, func(r *chaos.Replica) bool { return !r.InSync })
	}
	mayElectLagging := k.ZooKeeper && slices.ContainsFunc(o.Partitions, hasLaggingReplica) // no file shows the ISR
	if !mayElectLagging && !o.mayStart(o.Dirs()...) {
		o.Error("a crash without damage keeps the brokers from starting")
	}
	r := o.TearEnd()
	if r == nil {
		o.Skip("no replica fits")
	}
	if o.mayStart(o.Nodes[r.Node()-1].Dirs()...) {
		o.Errorf("%s may start alone, although its end is torn", r.Path)
	}
	if !o.mayStart(o.besideRunningPeers(r)...) {
		o.Errorf("%s may not start, although its leader is running", r.Path)
	}
	o.requireRefill(r, k)
}

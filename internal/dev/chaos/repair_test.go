package chaos_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/chaos"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
)

// kind is a kind of bad day.
type kind struct {
	name string
	chaos.Shape
	apart bool // the brokers are on separate machines
}

var kinds = []kind{
	{name: "plain"},
	{name: "compacted", Compacted: true},
	{name: "diverged", Diverged: true},
	{name: "zookeeper", ZooKeeper: true},
	{name: "disks", TwoDisks: true},
	{name: "quorum", Quorum: true},
	{name: "apart", apart: true},
	{name: "all-kraft", Compacted: true, Diverged: true, TwoDisks: true, Quorum: true, apart: true},
	{name: "all-zookeeper", Compacted: true, Diverged: true, TwoDisks: true, ZooKeeper: true, apart: true},
	{name: "lived", Lived: true},
	{name: "lived-zookeeper", Lived: true, Compacted: true, ZooKeeper: true},
	{name: "lived-compacted", Lived: true, Compacted: true, TwoDisks: true},
	{name: "purged", Purged: true},
	{name: "purged-zookeeper", Purged: true, ZooKeeper: true, apart: true},
}

func eachDay(t *testing.T, days uint64, test func(*operator, kind)) {
	eachDayOf(t, kinds, days, test)
}

func eachDayOf(t *testing.T, some []kind, days uint64, test func(*operator, kind)) {
	for _, k := range some {
		i := slices.Index(kinds, k)
		for seed := range fixture.Seeds(t, days) {
			t.Run(fmt.Sprint(k.name, "/", seed), func(t *testing.T) { test(newOperator(t, uint64(i)<<32|seed, k.Shape), k) })
		}
	}
}

func (o *operator) repair(k kind) []decision {
	if k.apart {
		return o.repairApart()
	}
	return o.repairTogether()
}

// judge returns how the cluster breaks the laws, apart from partitions that wait for a decision.
func (o *operator) judge(left []decision) error {
	var err error
	if !slices.ContainsFunc(left, func(d decision) bool { return strings.Contains(d.Path, "__cluster_metadata") }) {
		err = o.JudgeNodes()
	}
	for _, p := range o.Partitions {
		if !slices.ContainsFunc(left, func(d decision) bool { return d.about(p) }) {
			err = errors.Join(err, o.JudgeReplicas(p))
		}
	}
	return err
}

// Lag, a diverged follower and different cleanings are no damage. Only with ZooKeeper may
// such a replica lead.
func healthyClusterStays(o *operator, k kind) {
	before := o.state()
	left := o.repair(k)
	if o.check(o.judge(left)); !k.ZooKeeper {
		o.requireState(before, "a repair without faults")
		if o.asked != nil {
			o.Error(o.asked)
		}
	}
}

// A repair ends after one run unless records are lost, loses nothing that is intact, brings
// back nothing that was removed, and can be undone exactly.
func repairLaws(o *operator, k kind) {
	o.Hurt()
	o.requireRepair(k)
}

// requireRepair applies these laws to the faults so far.
func (o *operator) requireRepair(k kind) {
	before := o.state()
	left := o.repair(k)
	o.check(o.judge(left))
	for _, d := range o.asked {
		if !o.mayAsk(d, k.apart, slices.ContainsFunc(left, func(l decision) bool { return l.String() == d.String() })) {
			o.Fatal("needless decision: ", d)
		}
	}
	repaired := o.state()
	o.decided = nil
	if again := o.apply(o.Dirs()...); left == nil {
		o.requireState(repaired, "a second run")
		if out, _ := o.run(append([]string{"status", "--full"}, o.Dirs()...)...); again != nil || !bytes.Contains(out, []byte(`"start":"yes"`)) {
			o.Fatalf("no start after the repair: %v\n%s", again, out)
		}
	}
	o.undo()
	o.requireState(before, "after the undo")
}

// mayAsk reports whether the faults justify a decision. stays means that the operator's
// answers did not settle it.
func (o *operator) mayAsk(d decision, apart, stays bool) bool {
	if d.Kind == "other-broker" || d.Kind == "fetch" && !stays {
		return true // that broker's own run is judged
	}
	i := slices.IndexFunc(o.Partitions, d.about)
	if i < 0 {
		// On its own machine, a node without a metadata log can't know whether it votes.
		return apart && strings.Contains(d.Path, "__cluster_metadata")
	}
	p := o.Partitions[i]
	if p.Compacted && !slices.ContainsFunc(p.Replicas, func(r *chaos.Replica) bool { return r.InSync && !r.Hurt }) {
		return !stays || d.Kind == "compaction" // nothing tells a loss from the cleaner's work
	}
	// With ZooKeeper, no file shows that there is no further replica, which would have the records after a torn end.
	isTorn := func(fault string) bool {
		return strings.HasPrefix(fault, "a torn tail") && strings.Contains(fault, p.Name())
	}
	if o.ZooKeeper && d.Kind == "unseen-replica" && slices.ContainsFunc(o.Faults, isTorn) {
		return !stays
	}
	return !stays && (!p.Whole() || p.Compacted && d.Kind == "compaction")
}

// applyUntil repairs while one write fails, and after a kill all later ones too.
func (o *operator) applyUntil(failing int, killed bool) (writes int, err error) {
	s, err := store.Open(o.Context(), o.Dirs(), store.Options{})
	o.check(err)
	defer s.Close()
	o.kept = []string{filepath.Join(o.work, fmt.Sprint("interrupted", failing))}
	_, err = repair.Apply(o.Context(), s, repair.Options{}, o.kept[0], journal.Options{Fault: func(_, _ string) error {
		if writes++; writes == failing || killed && writes > failing {
			return syscall.ENOSPC
		}
		return nil
	}})
	return writes, err
}

// served returns the intact offsets that each replica has after a start.
func (o *operator) served() map[string][]int64 {
	all := map[string][]int64{}
	for _, p := range o.Partitions {
		for _, r := range p.Replicas {
			_, err := os.Stat(r.Path)
			fetchesAll := err != nil && !r.InSync // it was moved away
			if o.Nodes[r.Node()-1].Stops() == nil && !fetchesAll {
				all[r.Path] = p.Intact(p.Load(r.Path))
			}
		}
	}
	return all
}

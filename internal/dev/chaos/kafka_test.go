//go:build kafka

package chaos_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/chaos"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/oracle"
)

// Real brokers start on a repaired cluster, all replicas get in sync, and a consumer gets what
// the judge has predicted. The two kinds of the usual run have every trait between them.
func TestBrokersAgree(t *testing.T) {
	eachDay(t, 1, func(o *operator, k kind) {
		if !fixture.SeedsAreSet() && !strings.HasPrefix(k.name, "all-") {
			o.Skip("only with KAFSCK_SEEDS")
		}
		o.Hurt()
		if left := o.repair(k); left != nil {
			o.Fatal("the brokers may not start: ", left)
		}
		o.check(o.judge(nil))
		o.askBrokers()
	})
}

// Real brokers start among the temporary files of a killed repair, and serve what the
// judge of TestRepairSurvivesFaults predicts.
func TestBrokersStartOnAHalfDoneRepair(t *testing.T) {
	o := newOperator(t, 1, chaos.Shape{})
	for i, p := range o.Partitions {
		if r := p.Replicas[0]; len(p.Replicas) > 1 && i%2 == 0 {
			o.check(os.RemoveAll(r.Path))
		} else {
			indexes, _ := filepath.Glob(filepath.Join(r.Path, "*.timeindex")) // no start rebuilds it
			o.check(os.Remove(indexes[0]))
		}
	}
	writes, err := o.applyUntil(0, false)
	o.check(err)
	for failing := writes * 9 / 10; failing > 0; failing-- {
		o.undo()
		if _, err := o.applyUntil(failing, true); err != nil && strings.Contains(err.Error(), "the repair is incomplete") {
			t.Logf("stopped at write %d of %d", failing, writes)
			o.askBrokers()
			return
		}
	}
	t.Fatal("the repair wasn't stopped between its steps")
}

func (o *operator) askBrokers() {
	want := map[string][]string{} // any replica in sync may lead
	for _, p := range o.Partitions {
		for _, r := range p.Replicas {
			if r.InSync {
				want[p.Name()] = append(want[p.Name()], chaos.Digest(p.Load(r.Path).Committed))
			}
		}
	}
	up := o.start()
	served := up.Read()
	up.Kill()
	for _, p := range o.Partitions {
		if got := served[p.Name()]; !slices.Contains(want[p.Name()], got.Digest) {
			o.Errorf("%s: a consumer gets other records: %+v", p.Name(), got)
		}
	}
}

func (o *operator) start() *oracle.Cluster {
	var roots []string
	for _, n := range o.Nodes {
		roots = append(roots, strings.Join(n.Dirs(), ","))
	}
	opts := oracle.BrokerOpts{Quorum: o.Quorum, Properties: map[string]string{"log.cleaner.enable": "false"}}
	if o.ZooKeeper {
		return oracle.Open(o.T).ZooKeeperUp(opts, o.Znodes(), roots...)
	}
	return oracle.Open(o.T).ClusterUp(opts, roots...)
}

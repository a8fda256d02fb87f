package replay

import (
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

func copyAt(path string) Copy {
	p, err := logdir.Disk.Partition(path)
	if err != nil {
		return Copy{Path: path}
	}
	return CopyOf(p)
}

// kindOf returns the kind of a refusal, and 0 for a result that passes.
func kindOf(t *testing.T, err error) Kind {
	t.Helper()
	why, refused := errors.AsType[*Refusal](err)
	if refused {
		return why.Kind
	} else if err != nil {
		t.Fatal(err)
	}
	return 0
}

// loadedPartition has the replicas of a partition, so that several repairs can share one reading of them.
type loadedPartition struct {
	cluster  *aged.Cluster
	replicas []loadedReplica
}

type loadedReplica struct {
	*aged.Replica
	files Copy
	log   *aged.Log
}

func loadPartition(c *aged.Cluster, name string) loadedPartition {
	p := loadedPartition{cluster: c}
	for _, r := range c.Replicas[name] {
		p.replicas = append(p.replicas, loadedReplica{Replica: r, files: copyAt(r.Path), log: r.Load()})
	}
	return p
}

// unchanged returns a repair that leaves a replica as it is.
func (p loadedPartition) unchanged(r *aged.Replica) (repair Repair) {
	for _, o := range p.replicas {
		if o.TopicID() != r.TopicID() && p.cluster.Life != aged.Elections {
			continue
		}
		input := o.files
		if a, known := p.cluster.Partitions[r.Partition]; known && !p.cluster.ZooKeeper() {
			if input.Standing = Behind; slices.Contains(a.MayLead, o.Node) {
				input.Standing = InSync
			}
		}
		if o.Replica == r {
			repair.Before = input
			repair.Result = o.files
		} else {
			repair.Others = append(repair.Others, input)
		}
		repair.Compacted = repair.Compacted || o.log.Gaps()
		repair.LogStart = max(repair.LogStart, o.log.Start)
	}
	return repair
}

// With faults in all other replicas, the copy of an intact leader passes. Without one of its
// batches, it is refused whenever a consumer would notice.
func TestGeneratedResults(t *testing.T) {
	states := []string{"killed", "diverged", "unclean", "one", "zk-clean", "zk-diverged"}
	noticed := 0
	for seed := range fixture.Seeds(t, 6) {
		c, dice := aged.Copy{Life: aged.Elections, Name: states[seed%6]}.Lay(t), rand.New(rand.NewPCG(seed, 41))
		for _, name := range c.Names() {
			judge := c.NewJudge(name)
			leader, target := c.Replica(judge.Leader, name), c.Replicas[name][dice.IntN(len(c.Replicas[name]))]
			if target == leader {
				continue
			}
			c.Faults = nil
			for _, r := range c.Replicas[name] {
				if r != leader {
					r.Hurt(dice, true)
				}
			}
			repair := loadPartition(c, name).unchanged(target)
			leaderLog := leader.Load()
			repair.Result, repair.Compacted, repair.Reach = copyAt(leader.Path), judge.Compacted(), leaderLog.End
			repair.LogStart = leaderLog.Start
			if err := checkBothWays(t, repair); err != nil {
				t.Errorf("%s %v: a copy of the leader for broker %d: %v", c.Copy, c.Faults, target.Node, err)
			}

			result := *leader
			result.Path = filepath.Join(t.TempDir(), name)
			copyLogs(t, result.Path, leader.Path)
			result.RemoveBatch(dice)
			if slices.Equal(result.Load().Served(repair.Compacted, repair.LogStart), leaderLog.Served(repair.Compacted, repair.LogStart)) {
				continue
			}
			noticed++
			repair.Result = copyAt(result.Path)
			if kindOf(t, checkBothWays(t, repair)) == 0 {
				t.Errorf("%s %v: passes", c.Copy, c.Faults)
			}
		}
	}
	if noticed == 0 {
		t.Error("no result was wrong")
	}
}

// copyLogs copies the files that a replay reads.
func copyLogs(t *testing.T, to, from string) {
	entries, err := os.ReadDir(from)
	err = errors.Join(err, os.Mkdir(to, 0o755))
	for _, e := range entries {
		if extension := filepath.Ext(e.Name()); extension != ".index" && extension != ".timeindex" {
			data, unread := os.ReadFile(filepath.Join(from, e.Name()))
			err = errors.Join(err, unread, os.WriteFile(filepath.Join(to, e.Name()), data, 0o644))
		}
	}
	if err != nil {
		t.Fatal(err)
	}
}

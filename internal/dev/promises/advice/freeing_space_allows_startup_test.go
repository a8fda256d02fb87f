//go:build unix

package advice

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/inspect/usage"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// proposals returns what kafsck usage --free proposes for the scene.
func (s *brokerScene) proposals(flags ...string) (list []usage.Proposal) {
	_, said := s.kafsck(slices.Concat([]string{"usage", "--free", "1GB", "--format", "json"}, flags, []string{s.At("data")})...)
	for line := range bytes.Lines(said) {
		if bytes.HasPrefix(line, []byte(`{"type":"usage-free"`)) {
			var p usage.Proposal
			s.Must(json.Unmarshal(line, &p))
			list = append(list, p)
		}
	}
	return list
}

// The only replica has nothing that has expired. Whichever of the commands the operator runs from the top, the broker
// may start afterwards, and no group loses a record of which the command didn't warn.
func TestTheBrokerMayStartAfterGivingUpOldSegments(t *testing.T) {
	for seed := range uint64(12) {
		random := rand.New(rand.NewPCG(seed, 0))
		profile := []batchtest.Profile{batchtest.Plain(), batchtest.Transactional()}[seed%2]
		profile.Batches = 8
		orders := batchtest.GeneratePartition(seed, profile, 5)
		orders.Topic, orders.Number, orders.TopicID = "orders", 0, scenes.OrdersID
		s := &brokerScene{scenes.New(t)}
		s.Remove("data/orders-0")
		dir := batchtest.LogDir{NodeID: 1, ClusterID: "MkU3OEVBNTcwNTJENDM2Qk", DirectoryID: [16]byte{9, 9}, Clean: seed%3 > 0, Partitions: []*batchtest.Partition{orders}}
		s.Must(dir.Write(s.At("data")))
		all := s.proposals("--all", "--retention", "forever")
		if len(all) != 1 || len(s.proposals("--retention", "forever")) > 0 {
			t.Fatalf("seed %d: the closed segments must be proposed with --all, and only then: %+v", seed, all)
		}
		first, closedEnd := int64(all[0].FirstOffset), int64(all[0].LastOffset)+1
		commits := []int64{first + random.Int64N(closedEnd-first+1), closedEnd}
		s.Commit([]int32{1}, commits...)
		epochs := s.Read("data/orders-0/leader-epoch-checkpoint")
		s.Must(os.Link(s.At("data/orders-0/leader-epoch-checkpoint"), s.At("backup")))

		list := s.proposals("--all", "--retention", "forever")
		for _, p := range list[:1+random.IntN(len(list))] {
			unread := max(0, int64(p.LastOffset)+1-max(commits[0], int64(p.FirstOffset)))
			if want := []usage.Reader{{Group: "a", Unread: unread}, {Group: "b"}}; !p.Loses || !slices.Equal(p.Readers, want) {
				t.Errorf("seed %d: %+v, want the readers %v", seed, p, want)
			}
			if out, err := exec.Command("sh", "-c", p.Command).CombinedOutput(); err != nil {
				t.Fatalf("seed %d: %s: %v: %s", seed, p.Command, err, out)
			}
		}
		if _, said := s.kafsck("status", "--format", "json", s.At("data")); !bytes.Contains(said, []byte(`"start":"yes"`)) {
			t.Errorf("seed %d: %s", seed, said)
		}
		if _, said := s.kafsck("sanity-check", "--notes", s.At("data")); bytes.Contains(said, []byte(" records-")) {
			t.Errorf("seed %d: %s", seed, said)
		}
		if s.Read("backup") != epochs {
			t.Errorf("seed %d: the command has changed a backup", seed)
		}
	}
}

// orders-0 has the segments 0 and 2, and its cleanup.policy is unknown.
func TestDeletedSegmentsPastTheEndAreKept(t *testing.T) {
	for base, isUnused := range map[int64]bool{0: true, 1: true, 2: false, 4: false, 900: false} {
		for _, replicas := range [][]int32{{1}, {1, 2}} {
			s := &brokerScene{scenes.New(t)}
			s.Commit(replicas, 0)
			name := fmt.Sprintf("%020d.log.deleted", base)
			s.Write("data/orders-0/"+name, string(batchtest.NewBatch(base, scenes.Written.UnixMilli(), batchtest.KV("a", "1")).Encode()))
			proposed := slices.ContainsFunc(s.proposals("--all"), func(p usage.Proposal) bool { return strings.Contains(p.Command, name) })
			if hasCopy := len(replicas) > 1; proposed != (isUnused || hasCopy) {
				t.Errorf("%s with the replicas %v: proposed is %t", name, replicas, proposed)
			}
		}
	}
}

//go:build long

package aged_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/raw"
)

// forget takes the directory of a replica, or its leader epochs and its records from a random place on.
func forget(r *aged.Replica, dice *rand.Rand) {
	if dice.IntN(4) == 0 {
		r.Remove("")
		return
	}
	logs := raw.Files(r.Path, ".log")
	segment := dice.IntN(len(logs))
	forgetFrom(r, segment, dice.IntN(len(raw.Read(logs[segment]))+1))
}

// amnesiaDay lets the replicas in sync forget the end of a partition that has one out of sync.
func amnesiaDay(t *testing.T, each aged.Copy, seed uint64) (d *day, name string) {
	c := each.Lay(t)
	dice := rand.New(rand.NewPCG(seed, 43))
	names := slices.DeleteFunc(c.Names(), func(name string) bool {
		assignment := c.Partitions[name]
		allInSync := len(assignment.ISR) == len(assignment.Replicas)
		// The deposed leader has the longest log, and only the epochs showed that it was deposed.
		beyondProof := each.Name == "zk-diverged" && name == "quiet-0"
		return allInSync || beyondProof || slices.Contains(c.Stuck, name)
	})
	name = names[dice.IntN(len(names))]
	d = newDay(t, c, name)
	d.only = []string{"--topic", name[:strings.LastIndex(name, "-")]}
	d.whim = &whim{dice: dice, givesUp: true}
	for _, node := range c.Partitions[name].ISR {
		forget(c.Replica(node, name), dice)
	}
	return d, name
}

// Offsets that the operator gives up stay empty: no replica has a record there when the advice has
// ended, so none can bring one back by a later plan or by an election.
func TestGivenUpOffsetsStayEmpty(t *testing.T) {
	states := []string{"unclean", "diverged", "zk-diverged", "one"}
	for seed := range fixture.Seeds(t, 32) {
		each := aged.Copy{Life: aged.Elections, Name: states[seed%uint64(len(states))]}
		t.Run(fmt.Sprint(each.Name, "/", seed), func(t *testing.T) {
			d, name := amnesiaDay(t, each, seed)
			d.mend()
			j := d.judges[name]
			if j.Compacted() {
				return // each replica may keep its own compacted part
			}
			if err := j.StayEmpty(d.told[name]); err != nil {
				t.Error(err)
			}
		})
	}
}

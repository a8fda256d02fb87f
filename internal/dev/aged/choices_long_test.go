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
)

// hardDay hurts most replicas of one partition, so that the plan has to ask.
func hardDay(t *testing.T, each aged.Copy, seed uint64) *day {
	c, dice := each.Lay(t), rand.New(rand.NewPCG(seed, 42))
	names := slices.DeleteFunc(c.Names(), func(name string) bool { return slices.Contains(c.Stuck, name) })
	name := names[dice.IntN(len(names))]
	d := newDay(t, c, name)
	d.only = []string{"--topic", name[:strings.LastIndex(name, "-")]}
	replicas := c.Replicas[name]
	for _, r := range replicas {
		for range []int{0, 1, 1, 1, 2, 2, 3}[dice.IntN(7)] {
			r.HurtAsADisk(dice, len(d.judges[name].ISR) > 1)
		}
	}
	d.whim = &whim{dice: dice}
	if c.Life == aged.Elections {
		node := replicas[dice.IntN(len(replicas))].Node
		d.whim.backup = each.Backup().LayNode(t, node).Replica(node, name).Path
	}
	return d
}

// Whichever choices the operator takes, the advice ends, no damage stays, no loss is invented,
// and consumers get what the operator chose.
func TestAnyChoice(t *testing.T) {
	for seed := range fixture.Seeds(t, 32) {
		each := aged.Copy{Life: aged.Elections, Name: electionStates[seed%uint64(len(electionStates))]}
		t.Run(fmt.Sprint(each.Name, "/", seed), func(t *testing.T) { hardDay(t, each, seed).mend() })
	}
}

func TestAnyChoiceInBusyLives(t *testing.T) {
	for seed := range fixture.Seeds(t, 2) {
		each := settledLives[seed%2]
		t.Run(fmt.Sprint(each.Life, "/", seed), func(t *testing.T) { hardDay(t, each, seed).mend() })
	}
}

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

// loseEnd cuts the last segments of a replica at a random place, or overwrites them from there on.
func loseEnd(r *aged.Replica, dice *rand.Rand) {
	const rest = 1 << 30
	logs := raw.Files(r.Path, ".log")
	logs = logs[max(0, len(logs)-1-dice.IntN(5)):]
	position := dice.IntN(len(raw.Read(logs[0])) + 1)
	destroy := []func(string, int, int){r.Cut, r.Zero, r.Garble}[dice.IntN(3)]
	for _, log := range logs {
		destroy(fmt.Sprint(raw.BaseOf(log), ".log"), position, rest)
		position = 0
	}
}

// powerCutDay lets most replicas of one partition lose their ends, and some their leader epochs too.
// On every other day, the partition is compacted, and all replicas in sync lose their ends.
func powerCutDay(t *testing.T, each aged.Copy, seed uint64) *day {
	c, dice := each.Lay(t), rand.New(rand.NewPCG(seed, 44))
	names := slices.DeleteFunc(c.Names(), func(name string) bool { return slices.Contains(c.Stuck, name) })
	worst := seed/uint64(len(electionStates))%2 == 1
	if worst {
		names = []string{"kv-0", "kvtx-0", "__consumer_offsets-0", "__transaction_state-0"}
	}
	name := names[dice.IntN(len(names))]
	d := newDay(t, c, name)
	d.only = []string{"--topic", name[:strings.LastIndex(name, "-")]}
	d.whim = &whim{dice: dice}
	for _, r := range c.Replicas[name] {
		if worst && !slices.Contains(c.Partitions[name].ISR, r.Node) {
			continue
		}
		if worst || dice.IntN(3) > 0 {
			loseEnd(r, dice)
		}
		if dice.IntN(3) == 0 {
			r.Remove(raw.Epochs)
		}
		if dice.IntN(3) == 0 {
			r.HurtAsADisk(dice, len(d.judges[name].ISR) > 1)
		}
	}
	return d
}

// Whichever choices the operator takes, each repair --apply does all that it can, and the advice
// ends. The method do checks that after every command, so the other generated tests check it too.
func TestOneApplyIsEnough(t *testing.T) {
	for seed := range fixture.Seeds(t, 32) {
		each := aged.Copy{Life: aged.Elections, Name: electionStates[seed%uint64(len(electionStates))]}
		t.Run(fmt.Sprint(each.Name, "/", seed), func(t *testing.T) { powerCutDay(t, each, seed).follow() })
	}
}

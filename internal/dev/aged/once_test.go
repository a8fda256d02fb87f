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

// requireNothingLeft plans again after a repair --apply with these arguments. The new plan must
// have no step, and name no loss. It leaves out the answers to decisions, which were about the old files.
func (d *day) requireNothingLeft(applied []string) {
	again := []string{"repair"}
	for i := 1; i < len(applied); i++ {
		switch applied[i] {
		case "--apply":
		case "--keep-in", "--prefer", "--accept-loss", "--abort", "--commit", "--catch-up", "--ignore-log-start", "--from", "--fill":
			i++
		default:
			again = append(again, applied[i])
		}
	}
	if left := d.run(again...).of("repair-step", "repair-loss"); len(left) > 0 {
		d.Errorf("%s", d.short(fmt.Sprintf("after %s\nthe next plan has %v", strings.Join(applied, " "), left)))
	}
}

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
	fixture.SkipIfShort(t)
	for seed := range fixture.Seeds(t, 32) {
		each := aged.Copy{Life: aged.Elections, Name: electionStates[seed%uint64(len(electionStates))]}
		t.Run(fmt.Sprint(each.Name, "/", seed), func(t *testing.T) { powerCutDay(t, each, seed).follow() })
	}
}

// The cleaner of broker 1 has removed values whose successors are lost now. The other brokers
// still have these values, so giving up the lost end must be the only decision.
func TestAcceptingALostEndIsEnoughInACompactedTopic(t *testing.T) {
	const partition, firstLost = "kvtx-0", 517
	d := newDay(t, aged.Copy{Life: aged.Elections, Name: "one"}.Lay(t), partition)
	d.only = []string{"--topic", "kvtx"}
	for node := int32(1); node <= 2; node++ {
		r := d.Replica(node, partition)
		for _, log := range raw.Files(r.Path, ".log") {
			if base := raw.BaseOf(log); base >= firstLost {
				r.Remove(fmt.Sprint(base, ".log"))
			}
		}
	}
	d.judges[partition].TakeStock()
	d.do(fmt.Sprint(applyWords, " --topic kvtx --accept-loss ", partition, " ", strings.Join(d.Dirs(), " ")))
	if len(d.typed) > 1 || len(d.left) > 0 {
		t.Fatalf("the repair asks again: %v", d.left)
	}
	d.follow()
	d.judge()
}

// Once brokers 2 and 3 are repaired, they can fill broker 1, which was left to fetch its end.
func TestOneApplyAlsoTakesTheStepsThatItsOwnStepsAllow(t *testing.T) {
	const partition, rest = "txn-0", 1 << 30
	d := newDay(t, aged.Copy{Life: aged.Elections, Name: "diverged"}.Lay(t), partition)
	d.only = []string{"--topic", "txn"}
	d.Replica(1, partition).Cut("644.log", 2600, rest)
	d.Replica(2, partition).Cut("772.log", 229, rest)
	d.Replica(3, partition).Garble("772.log", 0, rest)
	d.mend()
}

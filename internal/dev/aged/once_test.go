package aged_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
	"github.com/kafsck/kafsck/internal/dev/raw"
)

// requireNothingLeft plans again after a repair --apply with these arguments. The new plan must
// have no step, and name no loss. It leaves out the answers to decisions, which were about the old files.
func (d *day) requireNothingLeft(applied []string) {
	again := []string{"repair"}
	for i := 1; i < len(applied); i++ {
		switch applied[i] {
		case "--apply":
		case "--keep-in", "--prefer", "--accept-loss", "--abort", "--commit", "--catch-up", "--ignore-log-start", "--accept-log-start", "--from", "--fill":
			i++
		default:
			again = append(again, applied[i])
		}
	}
	if left := d.run(again...).of("repair-step", "repair-loss"); len(left) > 0 {
		d.Errorf("%s", d.short(fmt.Sprintf("after %s\nthe next plan has %v", strings.Join(applied, " "), left)))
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

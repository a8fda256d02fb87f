package aged_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/internal/offsets"
)

// The judge passes every partition without faults, and fails most after a fault in their leader.
func TestJudge(t *testing.T) {
	fixture.SkipIfShort(t)
	hurt, failed := 0, 0
	for i, each := range []aged.Copy{{Life: aged.Elections, Name: "diverged"}, {Life: aged.Elections, Name: "unclean"}, {Life: aged.BusyZooKeeper, Name: "09-stopped"}} {
		c, dice := each.Lay(t), rand.New(rand.NewPCG(uint64(i), 1))
		for _, name := range c.Names() {
			j := c.NewJudge(name)
			if err := j.Verdict(nil); err != nil {
				t.Errorf("%s: %v", each, err)
			}
			if each.Life != aged.Elections {
				continue
			}
			c.Replica(j.Leader, name).Hurt(dice, true)
			j.TakeStock()
			if hurt++; j.Verdict(nil) != nil {
				failed++
			}
		}
	}
	if 2*failed < hurt {
		t.Errorf("only %d of %d faults are noticed", failed, hurt)
	}
}

// A key may lack its latest value only if that very offset was named as lost.
func TestJudgeExcusesOnlyNamedKeys(t *testing.T) {
	c := aged.Copy{Life: aged.Elections, Name: "clean"}.Lay(t)
	j, r := c.NewJudge("kvsolo-0"), c.Replica(2, "kvsolo-0")
	logs := raw.Files(r.Path, ".log")
	lost := offsets.Between(raw.BaseOf(logs[len(logs)-1]), r.Load().End)
	r.Remove(fmt.Sprint(lost[0].First, ".*"))
	j.TakeStock()
	if err := j.Verdict(lost); err != nil {
		t.Error(err)
	}
	if j.Verdict(offsets.Between(0, lost[0].First)) == nil {
		t.Error("the loss of other offsets excuses the keys")
	}
}

// Broker 1 has records that the later leader has replaced. Without a repair, consumers get the leader's.
func TestJudgeHoldsTheResultAgainstThePreferredCopy(t *testing.T) {
	c := aged.Copy{Life: aged.Elections, Name: "diverged"}.Lay(t)
	for _, name := range []string{"plain-0", "kv-0"} {
		j := c.NewJudge(name)
		j.Prefer(c.Replica(j.Leader, name).Path)
		if err := j.VerdictOnChoice(nil); err != nil {
			t.Error(err)
		}
		j.Prefer(c.Replica(1, name).Path)
		if j.VerdictOnChoice(nil) == nil {
			t.Errorf("%s passes without the records of broker 1", name)
		}
	}
}

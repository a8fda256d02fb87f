//go:build long

package aged_test

import (
	"math/rand/v2"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
)

// The judge passes every partition without faults, and fails most after a fault in their leader.
func TestJudge(t *testing.T) {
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

//go:build long

package chaos_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// The judge passes every healthy cluster, and fails most after their faults.
func TestJudge(t *testing.T) {
	days, failed := 0, 0
	eachDay(t, 4, func(o *operator, _ kind) {
		o.check(o.judge(nil))
		o.Hurt()
		if days++; o.judge(nil) != nil {
			failed++
		}
	})
	if 3*failed < 2*days {
		t.Errorf("only %d of %d days need a repair", failed, days)
	}
}

// After a kill or a full disk at any write, a broker would lose nothing more than before,
// and the next run goes on to the same result, or back.
func TestRepairSurvivesFaults(t *testing.T) {
	eachDayOf(t, kinds, 1, func(o *operator, _ kind) {
		o.Hurt()
		before, served := o.state(), o.served()
		writes, err := o.applyUntil(0, false)
		o.check(err)
		repaired := o.state()
		o.undo()
		step := max(1, writes/4)
		if fixture.SeedsAreSet() {
			step = 1
		}
		for n, at := 0, 1+len(o.Faults)%step; at <= writes; n, at = n+1, at+step {
			when := fmt.Sprintf("a fault at write %d of %d", at, writes)
			_, _ = o.applyUntil(at, n%2 == 0) // some writes have a way around
			for path, offsets := range o.served() {
				if i := slices.IndexFunc(served[path], func(offset int64) bool { return !slices.Contains(offsets, offset) }); i >= 0 {
					o.Fatalf("%s: %s has lost offset %d", when, path, served[path][i])
				}
			}
			if n%4 < 2 {
				o.run(append([]string{"repair", "--apply", "--keep-in", o.kept[0]}, o.Dirs()...)...)
				o.requireState(repaired, "going on after "+when)
			}
			o.undo()
			o.requireState(before, "the undo after "+when)
		}
	})
}

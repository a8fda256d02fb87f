//go:build long

package aged_test

import (
	"os"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
)

func TestEveryFlippedLastOffsetIsFoundAndHealed(t *testing.T) {
	o := operator{t, longAway.Lay(t)}
	hurt := o.hurtAll(func(r *aged.Replica) bool { return r.FlipLastOffset(20) })
	findings := o.on(o.Dirs(1), "sanity-check").of("finding")
	o.requireNamed(hurt, slices.DeleteFunc(findings, func(l line) bool { return l.Code != "offset-not-increasing" }))
	plan := o.on(o.Dirs(), "repair")
	o.requireNamed(hurt, plan.of("repair-step"))
	o.complain(o.Dirs(), plan.of("repair-loss"))
}

// After a truncation, Kafka 4 can write a producer snapshot without the last markers, and from it
// wrong entries. A .txnindex that is rebuilt from that snapshot would be wrong again.
func TestAStaleSnapshotIsRebuiltBeforeTheTxnIndex(t *testing.T) {
	for name, damage := range map[string]func(*aged.Replica){
		"the log is intact": func(r *aged.Replica) { r.Zero("127.txnindex", 0, 1<<20) },
		"damage hides it":   func(r *aged.Replica) { r.Zero("127.log", 0, 512) },
	} {
		t.Run(name, func(t *testing.T) {
			d := newDay(t, aged.Copy{Life: aged.Elections, Name: "clean"}.Lay(t), "txn-0")
			d.only = []string{"--topic", "txn"}
			r := d.Replica(1, "txn-0")
			stale, err := os.ReadFile(r.File("63.snapshot"))
			if err == nil {
				err = os.WriteFile(r.File("127.snapshot"), stale, 0o644)
			}
			if err != nil {
				t.Fatal(err)
			}
			damage(r)
			d.mend()
		})
	}
}

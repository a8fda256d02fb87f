//go:build long

package chaos_test

import (
	"fmt"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/chaos"
	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// cutPower only damages what the brokers haven't flushed. Status would leave the outcome of a lost marker that was flushed to the plan.
func cutPower(d *chaos.Day) {
	d.StopAll(false)
	d.CutPower()
}

func TestWithheldCopies(t *testing.T) {
	loseCommit := (*chaos.Day).LoseLastCommit
	for _, day := range []badDay{
		hurtWithZooKeeper,
		lostOnlyCommit,
		{"hurt", chaos.Shape{Quorum: true}, hurtLeaders},
		{"hurt-disks", chaos.Shape{Quorum: true, TwoDisks: true}, hurtLeaders},
		{"power", chaos.Shape{Quorum: true}, cutPower},
		{"power-zookeeper", chaos.Shape{ZooKeeper: true}, cutPower},
		{"commit", chaos.Shape{Quorum: true, Coordinated: true}, loseCommit},
		{"commit-zookeeper-disks", chaos.Shape{ZooKeeper: true, TwoDisks: true, OneReplica: true, Coordinated: true}, loseCommit},
	} {
		seeds := uint64(2)
		if day.TwoDisks { // it has nine times as many subsets
			seeds = 1
		}
		for seed := range fixture.Seeds(t, seeds) {
			t.Run(fmt.Sprint(day.name, "/", seed), func(t *testing.T) { day.withholdCopies(t, seed) })
		}
	}
}

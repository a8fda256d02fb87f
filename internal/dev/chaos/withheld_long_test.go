//go:build long

package chaos_test

import (
	"fmt"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/chaos"
	"github.com/kafsck/kafsck/internal/dev/fixture"
)

func TestWithheldCopies(t *testing.T) {
	cutPower, loseCommit := (*chaos.Day).CutPower, (*chaos.Day).LoseLastCommit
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

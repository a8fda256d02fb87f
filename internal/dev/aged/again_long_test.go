//go:build long

package aged_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
	"github.com/kafsck/kafsck/internal/dev/raw"
)

// What a broker has given up alone, it gets back once the other replicas are at hand.
func TestALossOfOneBrokerEndsBesideTheOthers(t *testing.T) {
	for _, c := range []struct {
		name, partition string
		harm            func(*aged.Replica)
		flags           []string
	}{
		{"a marker that was guessed wrong", "txn-0", func(r *aged.Replica) { r.ZeroBatch(108); r.Remove("63.txnindex") }, []string{"--commit", "txn-0:100"}},
		{"past the compacted part", "kv-0", func(r *aged.Replica) { r.ZeroBatch(850) }, nil},
		{"in the compacted part", "kv-0", func(r *aged.Replica) { r.ZeroBatch(300) }, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			d := newDay(t, aged.Copy{Life: aged.Elections, Name: "clean"}.Lay(t), c.partition)
			c.harm(d.Replica(2, c.partition))
			d.judges[c.partition].TakeStock()
			d.apply(d.Dirs(2), append(c.flags, "--accept-loss", c.partition)...)
			if len(d.ask("status").of("status")[0].GivenUp) == 0 {
				t.Fatal("status names no loss")
			}

			plan := d.ask("repair")
			command := plan.of("repair-summary")[0].Command
			if decisions := plan.of("repair-decision"); len(decisions) > 0 {
				command = decisions[0].Recommended
			}
			d.do(command)
			if status := d.ask("status").of("status")[0]; len(status.GivenUp) > 0 || status.Start != "yes" {
				t.Errorf("start? %s, and %v are given up", status.Start, status.GivenUp)
			}
			d.judge()
		})
	}
}

// Without the cleaners' lines, a tombstone that two equal replicas lack may have expired.
func TestACopyOfACompactedPartRaisesNoAlarm(t *testing.T) {
	d := newDay(t, aged.Copy{Life: aged.Elections, Name: "clean"}.Lay(t), "kvtx-0")
	for _, r := range d.Replicas["kvtx-0"] {
		r.Remove(filepath.Join("..", raw.CleanerOffsets))
	}
	d.Replica(2, "kvtx-0").Zero("229.log", 512, 1024)
	d.apply(d.Dirs())
	d.complain(d.Dirs(), d.ask("status", "--full").of("problem"))
}

// Only the copy of broker 3 loads. Its damage doesn't hide that.
func TestTheRecommendedCopyIsOneThatLoads(t *testing.T) {
	const partition = "__consumer_offsets-0"
	d := newDay(t, settledLives[0].Lay(t))
	d.only = []string{"--topic", "__consumer_offsets", "--partition", "0"}
	d.Replica(2, partition).ZeroBatch(1195)
	d.Replica(3, partition).ZeroBatch(2359)
	d.follow()
	prefersLoadable := func(command string) bool { return strings.Contains(command, "--prefer "+d.Replica(3, partition).Path) }
	if !slices.ContainsFunc(d.typed, prefersLoadable) {
		t.Error("broker 3 wasn't preferred")
	}
}

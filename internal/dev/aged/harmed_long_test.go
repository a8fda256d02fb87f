//go:build long

package aged_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// The copies on which faults are laid.
var (
	electionStates = []string{"killed", "diverged", "zk-diverged", "unclean", "one", "zk-killed", "clean", "zk-clean"}
	settledLives   = []aged.Copy{{Life: aged.BusyKRaft, Name: "22-stopped"}, {Life: aged.BusyZooKeeper, Name: "09-stopped"}}
)

// Whatever the faults, the advice ends, no choice leads back to its question, and afterwards
// each partition is right, whichever replica leads.
func TestRandomFaults(t *testing.T) {
	for seed := range fixture.Seeds(t, 8) {
		each := aged.Copy{Life: aged.Elections, Name: electionStates[seed%uint64(len(electionStates))]}
		t.Run(fmt.Sprint(each.Name, "/", seed), func(t *testing.T) { randomDay(t, each, seed, 5).mend() })
	}
}

func TestRandomFaultsInBusyLives(t *testing.T) {
	for seed := range fixture.Seeds(t, 2) {
		each := settledLives[seed%2]
		t.Run(fmt.Sprint(each.Life, "/", seed), func(t *testing.T) { randomDay(t, each, seed, 6).mend() })
	}
}

// These faults once led to a wrong partition, or to advice without an end.
func TestKnownFaults(t *testing.T) {
	const epochs, all = "leader-epoch-checkpoint", 1 << 30
	type on = func(node int32) *aged.Replica
	for _, c := range []struct {
		name, state, partition string
		harm                   func(on)
	}{
		{"first page", "killed", "kvtx-0", func(r on) { r(1).Zero("0.log", 0, 4096) }},
		{"first sector", "killed", "__consumer_offsets-0", func(r on) { r(2).Zero("0.log", 0, 512) }},
		{"zeros up to a base offset", "clean", "__consumer_offsets-0", func(r on) { r(1).Zero("0.log", 0, 1140) }},
		{"old directory", "killed", "kv-0", func(r on) { r(2).Restore() }},
		{"old directory below the cleaner's offset", "zk-diverged", "kv-0", func(r on) { r(1).Restore() }},
		{"two damaged and one intact", "killed", "kv-0", func(r on) { r(2).Zero("0.log", 0, 4096); r(1).Zero("359.log", 1024, 512) }},
		{"commit marker in the lost end", "killed", "kvtx-0", func(r on) {
			for node := range int32(3) {
				r(node+1).Zero("664.log", 512, 512)
			}
		}},
		{"deposed leader's tail", "diverged", "quiet-0", func(r on) { r(3).Remove(epochs) }},
		{"first log and epochs gone", "killed", "solo-0", func(r on) { r(2).Remove("0.log"); r(2).Zero(epochs, 0, all) }},
		{"segment gone above the cleaner's offset", "killed", "kvsolo-0", func(r on) { r(2).Remove("470.*") }},
		{"segment gone with ZooKeeper", "zk-clean", "solo-0", func(r on) { r(2).Remove("158.*") }},
		{"source without a txnindex", "diverged", "kvtx-0", func(r on) { r(1).Remove("590.txnindex"); r(2).Remove("") }},
		{"a batch cut out, a lost end and one intact copy", "zk-clean", "__consumer_offsets-0", func(r on) {
			r(1).Cut("0.log", 600, all)
			r(1).Cut("0.log", 107, 109)
			r(2).Zero("214.log", 1024, 512)
		}},
		{"first segment of the groups with ZooKeeper", "zk-killed", "__consumer_offsets-0", func(r on) { r(3).Remove("0.*") }},
		{"a segment gone where the other copy is damaged", "clean", "kvtx-0", func(r on) {
			r(1).Zero("517.log", 1024, 512)
			r(2).Remove("517.*")
			r(3).Remove("")
		}},
		{"a follower's end is zeros", "one", "quiet-0", func(r on) { r(3).Cut("318.log", 371, all); r(3).Zero("318.log", 0, 512) }},
		{"the leader is gone, and the other one lags", "diverged", "unclean-0", func(r on) { r(3).Remove("") }},
		{"all in sync are gone, and the other one has more", "diverged", "quiet-0", func(r on) { r(2).Remove(""); r(3).Remove("") }},
		{"a deposed leader has lost its newest log", "unclean", "unclean-0", func(r on) { r(1).Remove("737.log") }},
		{"the base has a flipped bit between gaps", "killed", "__consumer_offsets-0", func(r on) {
			r(1).Flip("0.log", 174, 7)
			r(2).Zero("41.log", 1024, 512)
			r(3).Remove("")
		}},
		{"a compacted log is gone, and its time index proves nothing", "unclean", "__consumer_offsets-0", func(r on) {
			r(1).Garble("146.timeindex", 0, 4096)
			r(1).Remove("146.log")
		}},
		{"the first copy for a join lacks a marker", "zk-diverged", "kvtx-0", func(r on) {
			r(1).Cut("227.log", 4498, all)
			r(1).Cut("227.log", 1078, 78)
			r(2).Remove("655.*")
			r(3).Garble("227.log", 3851, 40)
		}},
		{"a fill lowers the cleaner's offset to where a segment begins", "one", "__transaction_state-0", func(r on) {
			r(1).Zero("413.log", 0, 512)
			r(1).Zero("446.log", 0, 512)
		}},
		{"a flipped epoch after the first batch of its epoch", "zk-clean", "unclean-0", func(r on) {
			r(1).Flip("0.log", 1563, 6)
			r(3).Flip("645.log", 2171, 0)
		}},
		{"only a deposed leader is left, and it lacks the end", "zk-diverged", "plain-0", func(r on) { r(2).Restore(); r(3).Restore() }},
		{"a follower's end lies in a gap of the base", "one", "__transaction_state-0", func(r on) {
			r(2).Garble("171.log", 231, 40)
			r(3).Remove("")
		}},
		{"two holes and a directory gone", "one", "__consumer_offsets-0", func(r on) {
			r(1).Remove("167.*")
			r(1).Zero("208.log", 0, 4096)
			r(2).Remove("")
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			d := newDay(t, aged.Copy{Life: aged.Elections, Name: c.state}.Lay(t), c.partition)
			d.only = []string{"--topic", strings.TrimSuffix(c.partition, "-0")}
			c.harm(func(node int32) *aged.Replica { return d.Replica(node, c.partition) })
			d.mend()
		})
	}
}

// The same for replicas that Kafka itself has let drift apart, and with strays beside them.
func TestKnownFaultsInABusyLife(t *testing.T) {
	type on = func(node int32) *aged.Replica
	for _, c := range []struct {
		name, partition string
		harm            func(on)
	}{
		{"a join beside a stray of that name", "stamped-0", func(r on) { r(2).Zero("1991.log", 512, 512); r(3).Zero("1126.log", 5632, 512) }},
		{"a damaged end behind a missed marker", "flip-0", func(r on) { r(1).Flip("4455.log", 1119, 4); r(2).Garble("4371.log", 1025, 40) }},
		{"a flipped bit behind a missed tombstone", "table-0", func(r on) { r(1).Flip("3414.log", 2099, 0) }},
		{"the last offset of a coordinator's log", "__share_group_state-0", func(r on) { r(1).Flip("1747.log", 338, 4) }},
		{"a directory gone beside a stray of that name", "plain-0", func(r on) { r(1).Remove("") }},
		{"a join with copies that keep deleted keys", "odd.table-0", func(r on) {
			r(1).Zero("4960.log", 1024, 512)
			r(2).Zero("4960.log", 0, 4096)
			r(3).Garble("4626.log", 784, 40)
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			d := newDay(t, longAway.Lay(t), c.partition)
			d.only = []string{"--topic", strings.TrimSuffix(c.partition, "-0")}
			c.harm(func(node int32) *aged.Replica { return d.Replica(node, c.partition) })
			d.mend()
		})
	}
}

//go:build long

package aged_test

import (
	"os"
	"strings"
	"testing"
)

func TestAReplicaThatMissedDeletionsIsNotSpread(t *testing.T) {
	for _, damaged := range [][]int32{{1, 3}, {2, 3}} {
		o := operator{t, longAway.Lay(t)}
		for _, node := range damaged {
			o.Replica(node, "__consumer_offsets-1").Zero("0.log", 512, 512)
		}
		plan := o.on(o.Dirs(), "repair", "--topic", "__consumer_offsets", "--partition", "1")
		o.complain(o.Dirs(), plan.of("repair-step"))
		if decisions := plan.of("repair-decision"); len(decisions) == 0 || decisions[0].Kind != "compaction" {
			t.Errorf("damage on brokers %v: %v", damaged, decisions)
		}
	}
}

func TestSnapshotsFollowACopiedLog(t *testing.T) {
	o := operator{t, longAway.Lay(t)}
	r := o.Replica(1, "__consumer_offsets-0")
	r.Zero("0.log", 512, 512)
	o.on(o.Dirs(), "repair", "--topic", "__consumer_offsets", "--partition", "0", "--apply", "--keep-in", t.TempDir())
	if summary := o.run("transactions", r.Path).of("transactions-summary")[0]; summary.Ghosts != 0 {
		t.Errorf("the snapshot has %d transactions that the log doesn't", summary.Ghosts)
	}
}

// Brokers 1 and 2 can't load __consumer_offsets, and only broker 1 may be elected. Whichever
// log dirs are given, status and repair name one remedy, and after it the brokers may start.
func TestAdviceAboutUnloadableReplicasEnds(t *testing.T) {
	const leaders = "Topic: __consumer_offsets PartitionCount: 2 ReplicationFactor: 3 Configs: \n" +
		"Topic: __consumer_offsets Partition: 0 Leader: 3 Replicas: 3,1,2 Isr: 3 Elr: LastKnownElr:\n" +
		"Topic: __consumer_offsets Partition: 1 Leader: 3 Replicas: 1,2,3 Isr: 3 Elr: LastKnownElr:\n"
	for _, nodes := range [][]int32{{1, 2, 3}, {1}} {
		o := operator{t, longAway.Lay(t)}
		dirs := o.Dirs(nodes...)
		verdict := o.on(dirs, "status", "--topic", "__consumer_offsets").of("status")[0]
		plan := o.on(dirs, "repair", "--topic", "__consumer_offsets").of("repair-summary")[0]
		if verdict.Start != "later" || plan.Unloadable == nil {
			t.Fatalf("brokers %v: start %s, unloadable %v", nodes, verdict.Start, plan.Unloadable)
		}
		command := verdict.Command
		if verdict.AskLeaders != nil {
			command = verdict.AskLeaders.Then
		}
		if command == "" || !strings.HasSuffix(plan.Unloadable.Command, command) {
			t.Fatalf("brokers %v: status says %q, repair %q", nodes, command, plan.Unloadable.Command)
		}
		t.Chdir(t.TempDir())
		if err := os.WriteFile("topics.txt", []byte(leaders), 0o644); err != nil {
			t.Fatal(err)
		}
		flags, _, _ := strings.Cut(strings.TrimPrefix(command, "kafsck "), " "+strings.Join(dirs, " "))
		o.run(append(strings.Fields(flags), dirs...)...)
		if after := o.on(dirs, "status", "--quick").of("status")[0]; after.Start != "yes" {
			t.Errorf("brokers %v, after %s: %s", nodes, o.short(command), after.Reason)
		}
	}
}

//go:build long

package aged_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
	"github.com/kafsck/kafsck/internal/dev/chaos"
)

// Whether the last replica in sync is damaged or on a new disk, the advice is a copy of another one.
func TestAnOfflinePartitionTakesItsRecordsFromARunningReplica(t *testing.T) {
	for _, state := range []string{"zk-killed", "killed"} {
		for name, harm := range map[string]func(alone){
			"a bad sector": func(a alone) { a.hitSector() },
			"a new disk":   func(a alone) { a.replaceDisk(a.logDir) },
		} {
			t.Run(state+"/"+name, func(t *testing.T) {
				a := newAlone(t, state, plainIsOffline+quietIsLed)
				harm(a)
				if status := a.requireStart(map[string]string{"a bad sector": "later", "a new disk": "no"}[name]); status.Command != "" {
					t.Errorf("status advises %s", status.Command)
				}
				decisions := a.ask("repair").of("repair-decision")
				if len(decisions) != 1 || decisions[0].Recommended != "" {
					t.Fatal(decisions)
				}
				a.takeFromRunning(decisions[0])
				if name == "a new disk" { // the copy has no checkpoint, so only its leader epochs show the deleted records
					if status := a.requireStart("later"); status.Command != "" {
						t.Errorf("status guesses, and advises %s", status.Command)
					}
					a.ask("repair", "--apply", "--keep-in", t.TempDir(), "--accept-log-start", "plain-0")
				}
				if left := a.ask("status").of("problem"); len(left) > 0 {
					t.Error(left)
				}
				a.Relist()
				got, want := a.Replica(1, "plain-0"), a.Replica(2, "plain-0")
				start := want.Load().Start
				records := slices.DeleteFunc(got.Load().Committed(), func(r aged.Record) bool { return r.Offset < start })
				if chaos.Digest(records) != chaos.Digest(want.Load().Committed()) || got.TopicID() != want.TopicID() {
					t.Errorf("it has %d records, and the id %q", len(records), got.TopicID())
				}
			})
		}
	}
}

// The old replica is nobody's loss, and the advice ends although a checkpoint still names it.
func TestATopicThatWasCreatedAgainEndsInAYes(t *testing.T) {
	summary := func(topic, id string) string {
		return "Topic: " + topic + " TopicId: " + id + " PartitionCount: 1 ReplicationFactor: 3 Configs: \n"
	}
	const successor = "Topic: plain Partition: 0 Leader: 3 Replicas: 3,2 Isr: 3,2 Elr:  LastKnownElr: \n"
	for name, harm := range map[string]func(alone){
		"a bad sector":     func(a alone) { a.hitSector() },
		"a lost directory": func(a alone) { a.ok(os.RemoveAll(a.Replica(1, "plain-0").Path)) },
	} {
		t.Run(name, func(t *testing.T) {
			a := newAlone(t, "killed", "")
			answer := summary("plain", "ZmllbGQtY2FzZXMtaWQtMQ") + successor
			harm(a)
			afterRepair := func(answer string) line {
				a.ok(os.WriteFile(a.leaders, []byte(answer), 0o644))
				a.on(a.Dirs(1), "repair", "--leaders", a.leaders, "--apply", "--keep-in", t.TempDir())
				return a.on(a.Dirs(1), "status", "--leaders", a.leaders).of("status")[0]
			}

			// Without a topic that has kept its id, the cluster may have lost its metadata.
			if afterRepair(answer).Start == "yes" {
				t.Fatal("another id alone gives the records up")
			}

			_, id, _ := strings.Cut(a.Replica(1, "quiet-0").TopicID(), "topic_id: ")
			answer += summary("quiet", strings.TrimSpace(id)) + strings.TrimSpace(quietIsLed) + " Elr:  LastKnownElr: \n"
			if status := afterRepair(answer); status.Start != "yes" {
				t.Error(status.Reason)
			}
		})
	}
}

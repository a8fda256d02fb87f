package described

import (
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/text/encoding/unicode"

	"github.com/kafsck/kafsck/internal/base/stream/limit"
)

// The texts follow the print statements of TopicCommand in each release.
const current = "Topic: orders\tTopicId: 3D5kdb0cQlOLVzmVvQ9zMw\tPartitionCount: 2\tReplicationFactor: 3\tConfigs: cleanup.policy=compact,delete,leader.replication.throttled.replicas=0:1,1:2,min.insync.replicas=2\n" +
	"\tTopic: orders\tPartition: 0\tLeader: 12\tReplicas: 1,12,3\tIsr: 12,3\tAdding Replicas: 3\tRemoving Replicas: \tElr: \tLastKnownElr: \n" +
	"\tTopic: orders\tPartition: 1\tLeader: none\tReplicas: 1,12,3\tIsr: \tElr: 1\tLastKnownElr: 3\n"

func mustRead(t *testing.T, output string) *Cluster {
	t.Helper()
	c, err := Read(strings.NewReader(output))
	if err != nil {
		t.Fatal(err)
	}
	if !Is([]byte(output)) {
		t.Error("Is denies what Read accepts")
	}
	return c
}

func TestCurrentRelease(t *testing.T) {
	c := mustRead(t, current)
	got := c.Topics["orders"]
	want := &Topic{
		Name: "orders", ID: got.ID, PartitionCount: 2, ReplicationFactor: 3,
		Configs: map[string]string{"cleanup.policy": "compact,delete", "leader.replication.throttled.replicas": "0:1,1:2", "min.insync.replicas": "2"},
		Partitions: map[int32]*Partition{
			0: {Topic: "orders", Leader: 12, Lists: &Lists{Replicas: []int32{1, 12, 3}, ISR: []int32{12, 3}, Adding: []int32{3}}},
			1: {Topic: "orders", Number: 1, Leader: NoLeader, Lists: &Lists{Replicas: []int32{1, 12, 3}, ELR: []int32{1}, LastKnownELR: []int32{3}}},
		},
	}
	if diff := cmp.Diff(want, got); diff != "" || got.ID.String() != "3D5kdb0cQlOLVzmVvQ9zMw" {
		t.Errorf("id %s\n%s", got.ID, diff)
	}
	led := c.Partition("orders", 0)
	if led.InSync(1) || !led.InSync(3) {
		t.Error("wrong ISR")
	}
	if c.Partition("orders", 2) != nil || c.Partition("other", 0) != nil {
		t.Error("an absent partition is described")
	}
}

func TestOtherReleases(t *testing.T) {
	for name, output := range map[string]string{
		"0.8.0":     "topic: a\tpartition: 7\tleader: -1\treplicas: 1,2\tisr: 2\n",
		"0.10":      "Topic:a\tPartitionCount:8\tReplicationFactor:2\tConfigs:\tMarkedForDeletion:true\n\tTopic: a\tPartition: 7\tLeader: -1\tReplicas: 1,2\tIsr: 2\n",
		"2.2":       "\tTopic: a\tPartition: 7\tLeader: none\tReplicas: 1,2\tIsr: 2\tConfigs: retention.ms=1\tMarkedForDeletion: true\n",
		"3.8":       "\tTopic: a\tPartition: 7\tLeader: none\tReplicas: 1,2\tIsr: 2\tElr: N/A\tLastKnownElr: N/A\n",
		"Confluent": "\tTopic: a\tPartition: 7\tLeader: none\tReplicas: 1,2\tIsr: 2\tOffline: \tObservers: \tLiveObservers: \n",
		"future":    "\tTopic: a\tPartition: 7\tLeader: none\tEpoch: 4\tReplicas: 1,2\tIsr: 2\tRacks: x,y\n",
	} {
		t.Run(name, func(t *testing.T) {
			c := mustRead(t, output)
			want := &Partition{Topic: "a", Number: 7, Leader: NoLeader, Lists: &Lists{Replicas: []int32{1, 2}, ISR: []int32{2}}, ELRUnknown: true}
			if diff := cmp.Diff(want, c.Partition("a", 7)); diff != "" {
				t.Error(diff)
			}
			if got := c.Topics["a"].MarkedForDeletion; got != strings.Contains(output, "Marked") {
				t.Errorf("marked for deletion: %v", got)
			}
		})
	}
}

func TestTheWayOfSavingChangesNothing(t *testing.T) {
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(strings.ReplaceAll(current, "\n", "\r\n"))
	if err != nil {
		t.Fatal(err)
	}
	const warning = "[2025-03-01 10:00:00,000] WARN [AdminClient clientId=adminclient-1] No leader for topic: orders partition: 1\n"
	for name, output := range map[string]string{
		"spaces":          strings.ReplaceAll(current, "\t", "    "),
		"one space":       strings.ReplaceAll(current, "\t", " "),
		"no-break spaces": strings.ReplaceAll(current, "\t", "\u00a0"),
		"no line breaks":  strings.ReplaceAll(current, "\n", " "),
		"byte order mark": "\ufeff" + current,
		"PowerShell":      utf16,
		"colours":         strings.ReplaceAll(current, "Leader", "\x1b[01;31m\x1b[KLeader\x1b[m\x1b[K"),
		"quoted":          "> " + strings.ReplaceAll(current, "\n", "\n> "),
		"terminal":        "me@host:~$ kafka-topics.sh --describe\n" + strings.ReplaceAll(current, "\n", "\n"+warning) + "me@host:~$ ",
		"twice":           current + current,
	} {
		t.Run(name, func(t *testing.T) {
			if diff := cmp.Diff(mustRead(t, current), mustRead(t, output)); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestRefusals(t *testing.T) {
	for want, output := range map[string]string{
		"no partition is described": "",
		`only that tool's error "Error while executing topic command : Timed out`: "Error while executing topic command : Timed out waiting for a node assignment.\n",
		"line 1: a-0: the line is cut short":                                      "Topic: a Partition: 0 Leader: 1",
		`line 1: a-0: isr: "x" isn't a number`:                                    "Topic: a Partition: 0 Leader: 1 Replicas: 1 Isr: 1,x",
		"the leader 2 isn't one of the replicas":                                  "Topic: a Partition: 0 Leader: 2 Replicas: 1 Isr: 1",
		`"../a" isn't the name of a topic`:                                        "Topic: ../a Partition: 0 Leader: 1 Replicas: 1 Isr: 1",
		"line 5: orders-0 is described twice":                                     current + strings.Replace(current, "Leader: 12", "Leader: 3", 1),
		"line 4: topic orders has two ids":                                        current + strings.Replace(current, "3D5k", "4D5k", 1),
		"4 MiB for a line":                                                        strings.Repeat("x", int(limit.AnswerLine.Bytes())+1),
	} {
		if _, err := Read(strings.NewReader(output + "\n")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

type endlessLines struct{}

func (endlessLines) Read(p []byte) (int, error) {
	clear(p)
	p[len(p)-1] = '\n'
	return len(p), nil
}

func TestEndlessInput(t *testing.T) {
	if _, err := Read(io.MultiReader(strings.NewReader(current), endlessLines{})); !errors.Is(err, limit.Error{Limit: limit.Leaders}) {
		t.Errorf("got %v", err)
	}
}

func TestIsNot(t *testing.T) {
	for _, head := range []string{"", "log.dirs=/data\n", "version: 0\ntopic_id: 3D5kdb0cQlOLVzmVvQ9zMw", "\x00\x00\x00\x00" + current} {
		if Is([]byte(head)) {
			t.Errorf("%q is taken for the output", head)
		}
	}
}

// A lost line break, or a lost line, joins parts of two rows.
func TestOnlyTheRowOfAPartitionMayHaveAnISR(t *testing.T) {
	for _, joined := range []string{
		"Topic: a Leader: 1 Replicas: 1 Isr: 1",
		"Topic: a PartitionCount: 1 ReplicationFactor: 1 Replicas: 1 Isr: 1",
		"Topic: a PartitionCount: 1 ReplicationFactor: 1 Partition: 0 Leader: 1 Replicas: 1 Isr: 1",
	} {
		if _, err := Read(strings.NewReader(current + joined + "\n")); !errors.Is(err, errCutShort) {
			t.Errorf("%s: got %v", joined, err)
		}
	}
}

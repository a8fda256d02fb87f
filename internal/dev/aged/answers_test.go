//go:build long

package aged_test

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/internal/dev/terminal"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/statefile/described"
)

// boldness returns what status and repair dare: a start, and each move.
func (o operator) boldness(dirs []string, flags ...string) (dared []string) {
	if o.on(dirs, append([]string{"status"}, flags...)...).of("status")[0].Start == "yes" {
		dared = append(dared, "start")
	}
	for _, step := range o.on(dirs, append([]string{"repair"}, flags...)...).of("repair-step") {
		if step.Kind == "move-away" {
			dared = append(dared, "move "+step.Path)
		}
	}
	return dared
}

// requireNoBolderPart gives a flag every part of an answer that read accepts. Parts that read
// takes for the same are tried once.
func requireNoBolderPart[T any](o operator, dirs, others []string, flag, whole string, read func(string) (T, error)) {
	o.Helper()
	file := filepath.Join(o.TempDir(), "answer.txt")
	with := func(answer string) []string {
		if err := os.WriteFile(file, []byte(answer), 0o644); err != nil {
			o.Fatal(err)
		}
		return o.boldness(dirs, slices.Concat(others, []string{flag, file})...)
	}
	allowed := slices.Concat(o.boldness(dirs, others...), with(whole))
	var tried []T
	for how, part := range terminal.Parts(whole) {
		value, err := read(part)
		if err != nil || slices.ContainsFunc(tried, func(t T) bool { return reflect.DeepEqual(t, value) }) {
			continue
		}
		tried = append(tried, value)
		for _, dared := range with(part) {
			if !slices.Contains(allowed, dared) {
				o.Errorf("%s, %s: kafsck dares to %s\n%s", flag, how, dared, part)
			}
		}
	}
	if len(tried) < 3 {
		o.Errorf("only %d parts were read", len(tried))
	}
}

func TestNoPartOfTheLeadersIsBolder(t *testing.T) {
	const quiet = "Topic: quiet\tPartitionCount: 1\tReplicationFactor: 3\tConfigs: \n" +
		"\tTopic: quiet\tPartition: 0\tLeader: 3\tReplicas: 1,3,2\tIsr: 3,2\tElr: \tLastKnownElr: \n"
	read := func(s string) (*described.Cluster, error) { return described.Read(strings.NewReader(s)) }
	a := newAlone(t, "killed", "")
	a.hitSector()
	for name, plain := range map[string]struct{ configs, state string }{
		"in sync":    {"", "Leader: 3\tReplicas: 1,3,2\tIsr: 3,2,1\tElr: \tLastKnownElr: "},
		"last known": {"", "Leader: none\tReplicas: 1,3,2\tIsr: \tElr: 2\tLastKnownElr: 3,1"},
		"unclean":    {"retention.ms=-1,unclean.leader.election.enable=true", "Leader: 3\tReplicas: 1,3,2\tIsr: 3,2\tElr: \tLastKnownElr: "},
	} {
		t.Run(name, func(t *testing.T) {
			only := fmt.Sprintf("Topic: plain\tPartitionCount: 1\tReplicationFactor: 3\tConfigs: %s\n\tTopic: plain\tPartition: 0\t%s\n", plain.configs, plain.state)
			for _, whole := range []string{only, quiet + only} {
				requireNoBolderPart(operator{t, a.Cluster}, []string{a.logDir}, nil, "--leaders", whole, read)
			}
		})
	}
}

// A partition of the replaced disk waits for the broker. The other disk shows what a cut has removed.
func TestNoPartOfTheLeadersIsBolderForANewDisk(t *testing.T) {
	const waits = "Topic: %s Partition: 0 Leader: none Replicas: 1,2,3 Isr:  Elr: 1 LastKnownElr: 1\n"
	const led = "Topic: %s Partition: 0 Leader: 2 Replicas: 1,2,3 Isr: 2,3 Elr:  LastKnownElr: \n"
	o := operator{t, aged.Copy{Life: aged.Elections, Name: "clean"}.LayNode(t, 1)}
	dirs := o.Dirs(1)
	var first, last string
	for _, name := range o.Names() {
		topic := strings.TrimSuffix(name, "-0")
		if last == "" && raw.Exists(filepath.Join(dirs[1], name)) {
			last = terminal.WithSummaries(fmt.Sprintf(waits, topic))
		} else if !strings.Contains(topic, "solo") {
			first += terminal.WithSummaries(fmt.Sprintf(led, topic))
		}
	}
	o.replaceDisk(dirs[1])
	read := func(s string) (*described.Cluster, error) { return described.Read(strings.NewReader(s)) }
	requireNoBolderPart(o, dirs, nil, "--leaders", first+last, read)
}

// Of three voters, only the leader has caught up. The node may not know who votes.
func TestNoPartOfTheQuorumIsBolder(t *testing.T) {
	read := func(s string) (*described.Quorum, error) { return described.ReadQuorum(strings.NewReader(s)) }
	for _, lost := range []string{"nothing", "quorum-state", "."} {
		t.Run("without "+lost, func(t *testing.T) {
			o := operator{t, aged.Copy{Life: aged.BusyKRaft, Name: "15-rolling"}.LayNode(t, 1)}
			dirs := o.Dirs(1)
			log := filepath.Join(dirs[0], evidence.MetadataDir)
			o.spoilNewestSegment(log)
			if err := os.RemoveAll(filepath.Join(log, lost)); err != nil {
				t.Fatal(err)
			}
			const whole = "NodeId LogEndOffset Lag LastFetchTimestamp LastCaughtUpTimestamp Status\n" +
				"2 1000000 0 4000000000000 4000000000000 Leader\n1 -1 1000001 -1 -1 Follower\n3 5 999995 4000000000000 -1 Follower\n"
			requireNoBolderPart(o, dirs, []string{"--leaders", o.othersLead(1)}, "--quorum", whole, read)
		})
	}
}

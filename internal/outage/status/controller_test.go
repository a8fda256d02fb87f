package status_test

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/disk/statefile/described"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/status"
)

const (
	dynamicController = "process.roles=controller node.id=1 controller.quorum.bootstrap.servers=h:1 "
	staticController  = "process.roles=controller node.id=1 controller.quorum.voters=1@h:1,2@h:2,3@h:3 "
	zeroID            = "AAAAAAAAAAAAAAAAAAAAAA"
	oldID             = "-FXgvDFKNxe1Awdyyok6qg"
)

// withQuorum returns the output of a quorum in which nodes 2 and 3 run. It lists node 1 with a
// directory id, unless that is "".
func (s *scene) withQuorum(id string) (o repair.Options) {
	othersID := "ekocv8UwPC65VC4FjCxpcg"
	if id == zeroID {
		othersID = zeroID
	}
	output := "NodeId DirectoryId LogEndOffset Lag LastFetchTimestamp LastCaughtUpTimestamp Status\n" +
		"2 " + othersID + " 9 0 1798363086640 1798363086640 Leader\n" +
		"3 " + othersID + " 9 0 1798363086640 1798363086640 Follower\n"
	if id != "" {
		output += "1 " + id + " -1 10 -1 -1 Follower\n"
	}
	var err error
	o.Quorum, err = described.ReadQuorum(strings.NewReader(output))
	s.Must(err)
	return o
}

func onNewDisk(t *testing.T, settings string) *scene {
	s := newScene(t)
	s.NewDisk()
	s.Given = []string{"new"}
	if settings != "" {
		s.Configure(settings, "new")
	}
	return s
}

// commandsOf returns all commands that a report advises, in order.
func commandsOf(r *status.Report) string {
	commands := r.Next.Line()
	for _, step := range r.Next.More {
		commands += "\n" + step.Line()
	}
	return commands
}

func TestAControllerOnANewDiskIsAskedAboutTheQuorum(t *testing.T) {
	r := onNewDisk(t, dynamicController).ask(unasked)
	if commands := commandsOf(r); r.Start != facts.Later || !strings.Contains(commands, "describe --replication") || strings.Contains(commands, "kafka-topics") {
		t.Errorf("start? %s; next: %s", r.Start, commands)
	}

	s := onNewDisk(t, "")
	if r := s.ask(s.withQuorum(oldID)); r.Start != facts.Later || !strings.Contains(commandsOf(r), "--config") {
		t.Errorf("a voter of unknown roles: start? %s; next: %s", r.Start, commandsOf(r))
	}
}

func TestTheAdviceForAControllerEndsWithItsVote(t *testing.T) {
	for name, c := range map[string]struct {
		settings, listedID string
		removes, adds      bool
	}{
		"a dynamic quorum has its old id": {dynamicController, oldID, true, true},
		"it was removed already":          {dynamicController, "", false, true},
		"it was formatted with its id":    {dynamicController, scenes.OtherID, false, false},
		"a static quorum":                 {staticController, zeroID, false, false},
	} {
		s := onNewDisk(t, c.settings)
		r := s.ask(s.withQuorum(c.listedID))
		commands := commandsOf(r)
		removes := strings.Contains(commands, "remove-controller --controller-id 1 --controller-directory-id="+oldID)
		if r.Start != facts.Yes || removes != c.removes || strings.HasSuffix(commands, " add-controller") != c.adds {
			t.Errorf("%s: start? %s %s; next: %s", name, r.Start, r.Reason, commands)
		}
	}
}

func TestABrokerThatIsAControllerTooGetsItsVoteBack(t *testing.T) {
	s := onNewDisk(t, strings.Replace(dynamicController, "=controller", "=broker,controller", 1))
	r := s.ask(s.withLeaders("Topic: t PartitionCount: 1 ReplicationFactor: 2 Configs: \nTopic: t Partition: 0 Leader: 2 Replicas: 1,2 Isr: 2 Elr:  LastKnownElr: \n"))
	if commands := commandsOf(r); r.Start != facts.Yes || !strings.Contains(commands, "OLD-DIRECTORY-ID") || !strings.HasSuffix(commands, " add-controller") {
		t.Errorf("start? %s %s; next: %s", r.Start, r.Reason, commands)
	}
}

package survey

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/disk/statefile/described"
)

var saved = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

func TestIsSamePartition(t *testing.T) {
	unknown, a, b := statefile.ZeroUUID, statefile.UUID{1}, statefile.UUID{2}
	for name, c := range map[string]struct {
		own, described statefile.UUID
		nodes          []int32
		want           bool
	}{
		"reassigned, with the same id":     {a, a, nodes(9), true},
		"created again on the same broker": {a, b, nodes(1), false},
		"the output has no id":             {a, unknown, nodes(9, 1), true},
		"the replica has lost its id":      {unknown, a, nodes(1), true},
		"no ids, and other brokers":        {unknown, unknown, nodes(0), false},
		"no ids, and an unknown broker":    {unknown, unknown, nodes(-1), true},
	} {
		if got := isSamePartition(c.own, c.described, c.nodes, nodes(1, 2)); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestHasStoppedInSync(t *testing.T) {
	for name, c := range map[string]struct {
		leader int32
		isr    []int32
		want   bool
	}{
		"saved before the cluster noticed": {2, nodes(2, 1), true},
		"saved afterwards":                 {2, nodes(2), false},
		"the last member stays in the ISR": {described.NoLeader, nodes(1), false},
	} {
		line := &described.Partition{Leader: c.leader, Lists: &described.Lists{ISR: c.isr}}
		if got := hasStoppedInSync(line, oneOf(1)); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestIsLongAfter(t *testing.T) {
	for name, c := range map[string]struct {
		written, saved time.Time
		want           bool
	}{
		"the clocks may differ by ten minutes": {saved.Add(10 * time.Minute), saved, false},
		"but not by more":                      {saved.Add(10*time.Minute + time.Second), saved, true},
		"a pipe has no time":                   {saved, time.Time{}, false},
	} {
		if got := isLongAfter(c.written, c.saved); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func leadersState(c *Cluster) string {
	p := drawnPartition(c)
	return flags{"current": p.InCurrentLeadersFile, "outdated": p.LeadersFileOutdated, "omitted": p.OmittedFromLeadersFile, "superseded": p.Superseded, "all": c.Report.LeadersKnown}.String()
}

// secondTopic adds u-0 to broker 0, and to the --leaders file.
var secondTopic = together(copyDir("0/t-0", "0/u-0"), withID("0/u-0", otherID), describe("u", otherID, 1, 1))

func TestWhenTheLeadersFileCounts(t *testing.T) {
	later := tomorrow.Add(time.Hour)
	checkExamples(t, leadersState, []example{
		{"no file", "a", nil, ""},
		{"saved after the shutdown", "a", after(kraft(0, 0), leaders(1, 1), savedAt(tomorrow)), "all current"},
		{"the broker is still in sync", "a", after(leaders(1, 0, 1), secondTopic), "outdated"},
		{"a broker with a digest is still in sync", "a a", after(leaders(1, 1), digested("1")), "outdated"},
		{"a later record", "a", after(leaders(1, 1), savedAt(tomorrow), touch("0/t-0/*.log", later)), "outdated"},
		{"a later epoch", "a", after(leaders(1, 1), savedAt(tomorrow), touch("0"+epochsFile, later)), "outdated"},
		{"it only has another topic", "a", after(secondTopic), "omitted"},
	})
}

func TestWhenATopicWasCreatedAgain(t *testing.T) {
	newID := statefile.UUID{9}
	recreated := describe("t", newID, 1, 1)
	withoutID := describe("u", statefile.ZeroUUID, 1, 1)
	checkExamples(t, leadersState, []example{
		{"another topic has kept its id", "a", after(recreated, secondTopic), "omitted superseded"},
		{"both have kept their ids", "a", after(leaders(1, 1), secondTopic), "all current"},
		{"all topics have new ids", "a", after(recreated), ""},
		{"the file has no id for the other topic", "a", after(recreated, secondTopic, withoutID), "omitted"},
		{"nobody has one", "a", after(recreated, secondTopic, withoutID, remove("0/u-0/partition.metadata")), "omitted"},
		{"rows may be missing", "a", after(recreated, secondTopic, noSummary, assigned(1)), "omitted"},
		{"the broker may lead the new topic", "a", after(recreated, secondTopic, uncleanOn), "omitted"},
		{"it has no replica of the new topic", "a", after(recreated, secondTopic, uncleanOn, assigned(1)), "omitted superseded"},
		{"another row is outdated", "a", after(recreated, secondTopic, copyDir("0/u-0", "0/v-0"), describe("v", otherID, 1, 0, 1)), "omitted"},
	})
	checkExamples(t, problems, []example{
		{"nobody misses the old directory", "a", after(secondTopic, kraft(0, 0), recreated, remove("0/t-0")), "0:partition-stray"},
	})
}

// Broker 0 was down while the topic was created again, so only broker 2 can have more of the new records.
func TestABrokerWithTheDeletedTopicHasNothingOfTheNewOne(t *testing.T) {
	newID := statefile.UUID{9}
	s := newSite(t, "a b", describe("t", newID, 2, 2), secondTopic, describe("u", otherID, 2, 2), withID("1/t-0", newID))
	c := s.survey()
	i := slices.IndexFunc(c.Partitions, func(p *Partition) bool { return p.TopicID == newID })
	if unseen := c.Partitions[i].UnreadReplicas().Brokers; !slices.Equal(unseen, nodes(2)) {
		t.Errorf("the unseen brokers are %v", unseen)
	}
}

func TestWhenAPartitionWaitsForAnEmptyReplica(t *testing.T) {
	waits := func(p *Partition, _ *Replica) bool { return p.WaitsForEmpty() }
	checkVariants(t, newSite(t, "a", replaceDisk(0), leaders(-1, 0)).partition, waits, []variant{
		{"its disk was replaced", unchanged, true},
		{"nothing shows that it is offline", func(p *Partition, _ *Replica) { p.InCurrentLeadersFile = false }, false},
		{"it has a leader", func(p *Partition, _ *Replica) { p.RunningLeader = 0 }, false},
		{"there is no other replica", func(p *Partition, _ *Replica) { p.Assigned = nodes(0) }, false},
		{"a copy shows what is missing", func(p *Partition, _ *Replica) { p.Verdict.End = 1 }, false},
		{"the directory exists", func(_ *Partition, r *Replica) { r.CheckResult.Partition = r.Listing }, false},
	})
}

func TestAReassignedReplicaIsStillLoaded(t *testing.T) {
	moved := together(leaders(2, 2), assigned(2))
	checkExamples(t, func(c *Cluster) string { return fmt.Sprint(drawnPartition(c).Assigned) }, []example{
		{"it is still assigned", "a", after(leaders(2, 2)), "[0 1 2]"},
		{"with ZooKeeper", "a", after(moved), "[2 0]"},
		{"with KRaft", "a", after(kraft(0, 0), moved), "[2 0]"},
		{"the broker knows of the move", "a", after(kraft(0, 0), record(reassignment(2)), moved), "[2]"},
	})
}

package survey

import (
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

// roles has a letter for each copy: F for a follower, C for a candidate, and S for one that is in sync.
func roles(p *Partition) string {
	letters := map[verdict.Role]byte{verdict.Follower: 'F', verdict.Candidate: 'C', verdict.InSync: 'S'}
	var all []byte
	for _, r := range p.Replicas {
		all = append(all, letters[r.Role])
	}
	return string(all)
}

func topicRoles(c *Cluster) string { return roles(drawnPartition(c)) }

// reassignment gives t-0 to some brokers. The first is its new leader, and the only one in sync.
func reassignment(replicas ...int32) cluster.Record {
	return cluster.PartitionRecord(topicID, 0, &cluster.Partition{Replicas: replicas, ISR: replicas[:1], Leader: replicas[0], LeaderEpoch: 1})
}

func TestRolesByTheMetadata(t *testing.T) {
	checkExamples(t, topicRoles, []example{
		{"ZooKeeper", "a a", nil, "CC"},
		{"all brokers were given", "a a", after(kraft(1, 1)), "FS"},
		{"it may have joined the ISR later", "a a", after(kraft(1, 1), only("0")), "C"},
		{"unclean elections", "a a", after(kraft(1, 1), uncleanTopic), "CS"},
		{"a short leader may have been elected uncleanly", "a ab", after(kraft(1, 1), uncleanTopic, record(reassignment(0, 1))), "CC"},
		{"not without that setting", "a ab", after(kraft(1, 1), record(reassignment(0, 1))), "SF"},
		{"a backup and a move", "a", after(copyDir("0/t-0", marked("0", "future")), copyDir("0/t-0", "b/t-0"), from("b/t-0")), "CFF"},
	})
}

func TestTheNewestMetadataCounts(t *testing.T) {
	inSync := kraft(1, 0, 1)
	checkExamples(t, topicRoles, []example{
		{"a digest has newer metadata", "a a", after(inSync, recordOn(1, reassignment(1, 0)), digested("1")), "CS"},
		{"a digest has older metadata", "a a", after(inSync, recordOn(0, reassignment(0, 1)), digested("1")), "SF"},
		{"a digest has the same metadata", "a a", after(kraft(0, 0), digested("1")), "SF"},
		{"the furthest replica is in a digest", "a ab", after(inSync, digested("1")), "SS"},
		{"the furthest replica has no metadata", "a ab", after(inSync, remove("1"+metadataDir)), "CC"},
		{"an equal replica has no metadata", "a a", after(inSync, remove("1"+metadataDir)), "SS"},
		{"the only controller's metadata is current", "a ab", after(inSync, voters(0), remove("1"+metadataDir)), "SS"},
		{"that controller wasn't given", "a ab", after(inSync, voters(9), remove("1"+metadataDir)), "CC"},
		{"only a backup is further", "a ab", after(inSync, only("0"), from("1/t-0")), "SF"},
		{"the metadata is damaged", "a", after(kraft(0, 0), compactedTopic, damageMetadata(0), compactedTopic), "C"},
	})
}

func TestRolesByLeaders(t *testing.T) {
	hiddenELR := func(s *site) { s.Leaders.Partition("t", 0).ELRUnknown = true }
	checkExamples(t, topicRoles, []example{
		{"eligible after a clean shutdown", "a", after(leaders(1, 1), inELR, clean(0)), "C"},
		{"a crash takes it out of the ELR", "a", after(leaders(1, 1), inELR), "F"},
		{"unless all brokers have died at once", "a", after(leaders(-1), inELR), "S"},
		{"a digest doesn't show the crash", "a a", after(leaders(2, 2), inELR, digested("0")), "FC"},
		{"an unknown broker", "a", after(leaders(1, 1), remove("0/meta.properties")), "C"},
		{"KRaft may hide the ELR", "a", after(kraft(0, 0), leaders(1, 1), hiddenELR, clean(0)), "C"},
		{"ZooKeeper has none", "a", after(leaders(1, 1), hiddenELR, clean(0)), "F"},
		{"an empty ISR doesn't come from ZooKeeper", "a", after(leaders(-1), hiddenELR), "C"},
	})
}

func TestRolesInTheQuorum(t *testing.T) {
	checkExamples(t, func(c *Cluster) string { return roles(c.Partitions[0]) }, []example{
		{"a majority protects intact voters", "a a", after(kraft(0, 0), voters(0, 1, 2)), "FF"},
		{"the only voter", "a a", after(kraft(0, 0), voters(0)), "SF"},
		{"the only voter is in a digest", "a a", after(kraft(0, 0), voters(1), digested("1")), "FS"},
		{"a damaged node that may vote", "a a", after(kraft(0, 0), damageMetadata(0)), "SF"},
	})
}

func TestWhoLedLast(t *testing.T) {
	s := newSite(t, "a a a", kraft(0, 0, 1), remove("1"+metadataDir))
	checkVariants(t, s.partition, (*Partition).ledLast, []variant{
		{"the leader in the metadata", unchanged, true},
		{"a backup", func(_ *Partition, r *Replica) { r.Backup = true }, false},
		{"the target of a move", func(_ *Partition, r *Replica) { r.Listing.ParsedName.Marker = logdir.Future }, false},
		{"a running broker leads now", func(p *Partition, _ *Replica) { p.RunningLeader = 0 }, false},
		{"a broker without metadata went further", func(p *Partition, _ *Replica) { p.OnBroker(1).HighWatermark = 9 }, false},
		{"the leader's own metadata is unknown", func(p *Partition, _ *Replica) { p.ClusterID = "another" }, false},
	})
}

func TestWhenARunningBrokerCountsAsTheLeader(t *testing.T) {
	leads := func(p *Partition, r *Replica) bool {
		brokerRuns(p, r)
		p.learnLeader()
		return p.RunningLeader == r.Node && !p.cluster.Stopped(r.Node)
	}
	checkVariants(t, newSite(t, "a", kraft(0, 0)).partition, leads, []variant{
		{"it is in sync", unchanged, true},
		{"it isn't", func(p *Partition, _ *Replica) { p.Eligible = nodes(1) }, false},
		{"it is damaged", func(p *Partition, r *Replica) { p.cluster.Report.Add(r.newProblem(finding.LogGarbage, nil, "")) }, false},
	})
}

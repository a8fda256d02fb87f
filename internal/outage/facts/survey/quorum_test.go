package survey

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/disk/statefile/described"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

const outputTime = 1_000_000

func running(node int32) described.Member {
	return described.Member{Node: node, LogEnd: 100, LastFetch: outputTime, LastCaughtUp: outputTime}
}

func down(node int32) described.Member {
	return described.Member{Node: node, LogEnd: -1, LastFetch: -1, LastCaughtUp: -1}
}

func quorumOf(voters ...described.Member) *described.Quorum {
	return &described.Quorum{Leader: voters[0], Voters: voters}
}

func ownLog(lastTimestamp, intactOffset int64) *evidence.Cluster {
	return &evidence.Cluster{Result: &cluster.Result{LastTimestamp: lastTimestamp, IntactOffset: intactOffset, Image: new(cluster.Image)}}
}

func TestWhatKeepsANodeFromFetchingTheMetadataLog(t *testing.T) {
	for _, c := range []row[refetch, string]{
		{"two of three run without it", nil, ""},
		{"its files name no voter", func(r *refetch) { r.own, r.voters = nil, nil }, ""},
		{"the output of another cluster", func(r *refetch) { r.voters = nodes(1, 8, 9) }, "another cluster"},
		{"saved while it ran", func(r *refetch) { r.quorum = quorumOf(running(2), running(3), running(1)) }, "running"},
		{"saved before its last record", func(r *refetch) { r.own = ownLog(outputTime+1, 99) }, "older"},
		{"the leader lacks its last record", func(r *refetch) { r.own = ownLog(outputTime, 100) }, "shorter"},
		{"the output is cut after the leader", func(r *refetch) { r.quorum = quorumOf(running(2)) }, "only 1 of 3 voters:"},
		{"a cut that leaves a majority", func(r *refetch) { r.quorum = quorumOf(running(2), running(3)) }, ""},
		{"another voter is down", func(r *refetch) { r.quorum = quorumOf(running(2), down(3), down(1)) }, "caught up"},
		{"another voter has stopped since", func(r *refetch) { r.stopped = oneOf(1, 3) }, "stopped now"},
		{"nobody has asked for the topics", func(r *refetch) { r.topicsConfirmed = false }, "add the list of topics"},
		{"the cluster has none of its topics", func(r *refetch) { r.topicsConfirmed, r.leadersGiven = false, true }, "lists no partition of node 1"},
	} {
		r := refetch{
			node: 1, own: ownLog(outputTime, 99), voters: nodes(1, 2, 3), stopped: oneOf(1), topicsConfirmed: true,
			quorum: quorumOf(running(2), running(3), down(1)),
		}
		if c.change != nil {
			c.change(&r)
		}
		if got := r.obstacle(); (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q", c.name, got)
		}
	}
}

func TestAllVoters(t *testing.T) {
	cut := quorumOf(running(2))
	whole := quorumOf(running(2))
	whole.Observers = []described.Member{running(5)}
	registered := ownLog(0, 0)
	registered.Controllers = map[int32]*cluster.Controller{3: nil}
	for name, c := range map[string]struct {
		quorum      *described.Quorum
		known, want []int32
		own         *evidence.Cluster
	}{
		"the files name the voters":              {quorum: cut, known: nodes(4, 2), own: registered, want: nodes(2, 4)},
		"a cut may have removed this node":       {quorum: cut, want: nodes(1, 2)},
		"an observer shows that there is no cut": {quorum: whole, want: nodes(2)},
		"a registered controller may vote":       {quorum: whole, own: registered, want: nodes(2, 3)},
	} {
		if got := allVoters(c.quorum, 1, c.known, c.own); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestVoterListing(t *testing.T) {
	type voters = map[int32]statefile.UUID
	own, old, other := statefile.UUID{1}, statefile.UUID{2}, statefile.UUID{3}
	replaced := controllerDisk{node: 1, directoryID: own, newController: true, voters: voters{1: old, 2: other}}
	checkRule(t, controllerDisk.listing, replaced, []row[controllerDisk, facts.VoterListing]{
		{"a replaced disk", nil, facts.ListedWithOldID},
		{"it has run as an observer since", func(d *controllerDisk) { d.newController = false }, facts.ListedWithOldID},
		{"formatted with its old id", func(d *controllerDisk) { d.directoryID = old }, facts.ListedAsIs},
		{"a voter of a static quorum", func(d *controllerDisk) { d.voters = voters{1: {}, 2: {}} }, facts.ListedAsIs},
		{"no voter of a static quorum", func(d *controllerDisk) { d.voters = voters{2: {}} }, facts.ListedAsIs},
		{"removed already", func(d *controllerDisk) { d.voters = voters{2: other} }, facts.NotListed},
		{"a broker", func(d *controllerDisk) { d.voters, d.newController = voters{2: other}, false }, facts.ListedAsIs},
		{"no source has the voters", func(d *controllerDisk) { d.voters = nil }, facts.ListingUnknown},
		{"the configuration has them", func(d *controllerDisk) { d.voters, d.staticConfig = nil, true }, facts.ListedAsIs},
	})
}

func TestWhichControllersMayBeRunning(t *testing.T) {
	others := func(c *Cluster) string {
		d := c.Report.Dirs[0]
		return flags{"some": c.VotersUnseen(d), "majority": c.MajorityMayRun(d)}.String()
	}
	checkExamples(t, others, []example{
		{"the voters are unknown", "a", after(kraft(0, 0)), "majority some"},
		{"one of three is stopped", "a", after(kraft(0, 0), voters(0, 1, 2)), "majority some"},
		{"two of three are stopped", "a a", after(kraft(0, 0), voters(0, 1, 2)), "some"},
		{"the only one is stopped", "a", after(kraft(0, 0), voters(0)), ""},
		{"only another node knows them", "a a", after(kraft(0, 0), voters(0), register(0, 0), replaceDisk(0), format("0", 0, 1)), ""},
		{"that node is in another cluster", "a a", after(kraft(0, 0), voters(0), replaceDisk(0), inCluster(0, "b")), "majority some"},
	})
}

func TestARunningQuorumReplacesALostMetadataLog(t *testing.T) {
	lost := together(kraft(0, 0), remove("0"+metadataDir), configure(asBoth))
	objects := func(c *Cluster) string {
		return fmt.Sprint(strings.Contains(censusOf(c), string(finding.MetadataLogMissing)))
	}
	checkExamples(t, objects, []example{
		{"no --quorum", "a", after(lost, leaders(1, 1)), "true"},
		{"the controllers may have lost the topics", "a", after(lost, quorumRuns), "true"},
		{"they know the topics", "a", after(lost, quorumRuns, leaders(1, 1)), "false"},
	})
}

func TestWhichNodeMayHaveLostItsVote(t *testing.T) {
	const dynamic = "process.roles=controller controller.quorum.bootstrap.servers=h:1 "
	replaced := together(kraft(0, 0), replaceDisk(0))
	checkExamples(t, func(c *Cluster) string { return text.Int(len(c.Report.NonVoters)) }, []example{
		{"a new disk in a dynamic quorum", "a", after(replaced, configure(dynamic)), "1"},
		{"only the disk for the metadata log counts", "a", after(replaced, format("new", 0, 1), only("0", "new"), configure(dynamic+"log.dirs=~/0,~/new")), "1"},
		{"a static quorum", "a", after(replaced, configure(asController)), "0"},
		{"a broker", "a", after(replaced, configure(dynamic+"process.roles=broker")), "0"},
		{"a used disk", "a", after(kraft(0, 0), configure(dynamic)), "0"},
	})
}

func TestOnlyANodesOwnTopicsNeedConfirming(t *testing.T) {
	confirmed := func(p *Partition, r *Replica) bool { return p.cluster.TopicsConfirmed(r.LogDir) }
	checkVariants(t, newSite(t, "a", kraft(0, 0)).partition, confirmed, []variant{
		{"it has a partition", unchanged, false},
		{"only another node has one", func(_ *Partition, r *Replica) { r.Node = 1 }, true},
		{"it only has a stray", func(p *Partition, _ *Replica) { p.Name.Marker = logdir.Stray }, true},
	})
}

func TestALeaderElsewhereSettlesALostQuorumState(t *testing.T) {
	for _, c := range []row[refetch, bool]{
		{"two of three run without it", nil, true},
		{"saved while it ran", func(r *refetch) { r.quorum = quorumOf(running(1), running(2), running(3)) }, false},
		{"another voter is down", func(r *refetch) { r.quorum = quorumOf(running(2), down(3), down(1)) }, false},
	} {
		r := refetch{node: 1, own: ownLog(outputTime, 99), voters: nodes(1, 2, 3), stopped: oneOf(1), quorum: quorumOf(running(2), running(3), down(1))}
		if c.change != nil {
			c.change(&r)
		}
		if why := r.againstMajority(); (why == "") != c.want {
			t.Errorf("%s: got %q", c.name, why)
		}
	}
}

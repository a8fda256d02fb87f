package survey

import (
	"cmp"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/broker/election"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

// row is a case of a rule. It makes one change to the base case of its table.
type row[In any, Out comparable] struct {
	name   string
	change func(*In)
	want   Out
}

func checkRule[In any, Out comparable](t *testing.T, rule func(In) Out, base In, rows []row[In, Out]) {
	t.Helper()
	for _, r := range rows {
		in := base
		if r.change != nil {
			r.change(&in)
		}
		if got := rule(in); got != r.want {
			t.Errorf("%s: got %v, want %v", r.name, got, r.want)
		}
	}
}

func nodes(ids ...int32) []int32 { return ids }

func oneOf(ids ...int32) func(int32) bool {
	return func(node int32) bool { return slices.Contains(ids, node) }
}

func TestIsCurrentCopyOf(t *testing.T) {
	for name, c := range map[string]struct {
		clusterID  *string
		nodeID     *int32
		whole      bool
		askedAbout int32
		want       bool
	}{
		"the node's intact copy":    {new("a"), new(int32(0)), true, 0, true},
		"a damaged copy":            {new("a"), new(int32(1)), false, 1, false},
		"another node":              {new("a"), new(int32(2)), true, 1, false},
		"another cluster":           {new("b"), new(int32(1)), true, 1, false},
		"an unknown cluster":        {nil, new(int32(1)), true, 1, false},
		"an unknown node":           {new("a"), nil, true, 1, false},
		"no leader, and no node id": {new("a"), new(int32(-1)), true, -1, false},
	} {
		copied := &evidence.Cluster{Result: &cluster.Result{ClusterID: c.clusterID, NodeID: c.nodeID}, Undamaged: c.whole}
		if got := isCurrentCopyOf(copied, "a", c.askedAbout); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestLeadsOnlyByEpoch(t *testing.T) {
	for name, c := range map[string]struct {
		state *election.State
		want  bool
	}{
		"in the ELR beside a leader":  {&election.State{Leader: 2, ISR: nodes(2), ELR: nodes(1)}, true},
		"in the ELR without a leader": {&election.State{Leader: election.NoLeader, ELR: nodes(1)}, false},
		"in the ISR":                  {&election.State{Leader: 2, ISR: nodes(2, 1)}, false},
		"with unclean elections":      {&election.State{Leader: 2, ISR: nodes(2), ELR: nodes(1), Unclean: true}, false},
		"the state is unknown":        {nil, false},
	} {
		if got := leadsOnlyByEpoch(c.state, 1); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestMayHaveBrokerEpoch(t *testing.T) {
	for name, c := range map[string]struct{ marker, readable, epoch, want bool }{
		"a clean shutdown":     {true, true, true, true},
		"an emptied marker":    {true, true, false, false},
		"an unreadable marker": {true, false, false, true},
		"a crash":              {false, false, false, false},
	} {
		if got := mayHaveBrokerEpoch(c.marker, c.readable, c.epoch); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestRole(t *testing.T) {
	lastInSync := candidacy{mayLead: true, offline: true, eligible: true, current: true}
	checkRule(t, candidacy.role, lastInSync, []row[candidacy, verdict.Role]{
		{"the last replica in sync", nil, verdict.InSync},
		{"a backup", func(c *candidacy) { c.neverElected = true }, verdict.Follower},
		{"it can't be elected", func(c *candidacy) { c.mayLead = false }, verdict.Follower},
		{"a running leader has gone on without it", func(c *candidacy) { c.offline = false }, verdict.Candidate},
		{"it was out of sync", func(c *candidacy) { c.eligible = false }, verdict.Candidate},
		{"the metadata is stale", func(c *candidacy) { c.current = false }, verdict.Candidate},
		{"it was elected uncleanly", func(c *candidacy) { c.uncleanElected = true }, verdict.Candidate},
	})
}

func TestMayBeUncleanLeader(t *testing.T) {
	elected := logEnd{end: 1, highWatermark: 1, latestEpoch: 3, leaderEpoch: 4, eligibleReplicas: 1, furthest: 2}
	checkRule(t, logEnd.mayBeUncleanLeader, elected, []row[logEnd, bool]{
		{"elected, and stopped before it led", nil, true},
		{"an unclean election leaves only one in sync", func(e *logEnd) { e.eligibleReplicas = 2 }, false},
		{"it has begun the epoch", func(e *logEnd) { e.latestEpoch = 4 }, false},
		{"its files show a lost end", func(e *logEnd) { e.endLost = true }, false},
		{"an empty log may have lost everything", func(e *logEnd) { e.end, e.highWatermark = 0, 0 }, false},
		{"the high watermark is elsewhere", func(e *logEnd) { e.highWatermark = 0 }, false},
		{"no replica has more", func(e *logEnd) { e.furthest = 1 }, false},
	})
}

func TestMetadataOutlastsAStoppedBroker(t *testing.T) {
	onlyItsOwn := metadataSources{runningLeader: -1, replicas: nodes(1, 2, 3), voters: nodes(6, 7, 8, 9), available: oneOf(1)}
	checkRule(t, func(m metadataSources) bool { return m.coverShutdownOf(1) }, onlyItsOwn, []row[metadataSources, bool]{
		{"only its own copy", nil, false},
		{"that of the running leader", func(m *metadataSources) { m.runningLeader, m.available = 2, oneOf(2) }, true},
		{"that of one other replica", func(m *metadataSources) { m.available = oneOf(1, 2) }, false},
		{"those of all other replicas", func(m *metadataSources) { m.available = oneOf(2, 3) }, true},
		{"half of the controllers", func(m *metadataSources) { m.available = oneOf(6, 7) }, false},
		{"a majority of the controllers", func(m *metadataSources) { m.available = oneOf(6, 7, 8) }, true},
	})
}

func TestBrokersForMajority(t *testing.T) {
	for name, c := range map[string]struct {
		voters, brokers, mayStart, want []int32
		ok                              bool
	}{
		"separate controllers":        {nodes(7, 8, 9), nil, nil, nil, true},
		"three combined nodes":        {nodes(3, 2, 1), nodes(1, 2, 3), nodes(1, 2, 3), nodes(1, 2), true},
		"one of them lags":            {nodes(1, 2, 3), nodes(1, 2, 3), nodes(2, 3), nodes(2, 3), true},
		"two of them lag":             {nodes(1, 2, 3), nodes(1, 2, 3), nodes(3), nil, false},
		"a separate controller helps": {nodes(1, 2, 9), nodes(1, 2), nodes(2), nodes(2), true},
		"half is no majority":         {nodes(1, 2, 8, 9), nodes(1, 2), nil, nil, false},
	} {
		got, ok := brokersForMajority(c.voters, oneOf(c.brokers...), oneOf(c.mayStart...))
		if !slices.Equal(got, c.want) || ok != c.ok {
			t.Errorf("%s: got %v, %v", name, got, ok)
		}
	}
}

func TestWhichPartitionNeedsTheBrokerEpoch(t *testing.T) {
	needing := func(c *Cluster) string {
		return cmp.Or(c.NeedingEpoch(c.Report.Dirs[0]), new(logdir.PartitionDir)).Topic
	}
	other := describe("u", otherID, 1, 1)
	checkExamples(t, needing, []example{
		{"other brokers lead everything", "a", after(kraft(0, 0), leaders(1, 1)), ""},
		{"a directory isn't in the file", "a", after(other), "t"},
		{"a deleted directory isn't", "a", after(other, copyDir("0/t-0", marked("0", "delete")), remove("0/t-0")), ""},
		{"a partition on another disk isn't", "a", after(onOtherDisk, other), "t"},
		{"only the file shows that one waits", "a", after(remove("0/t-0"), leaders(-1), inELR), "t"},
	})
}

func TestWhichReplicaLeadsOnlyByItsBrokerEpoch(t *testing.T) {
	s := newSite(t, "a", kraft(0, 0), leaders(1, 1), inELR, clean(0))
	checkVariants(t, s.partition, (*Partition).LeadsOnlyByEpoch, []variant{
		{"it is in the ELR", unchanged, true},
		{"it is in the ISR", func(p *Partition, _ *Replica) { p.electionState.ISR = nodes(0, 1) }, false},
		{"it can't lead at all", func(_ *Partition, r *Replica) { r.Role = verdict.Follower }, false},
		{"it is on another machine", func(_ *Partition, r *Replica) { r.LogDir = nil }, false},
	})
}

package status

import (
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
)

const ownMessage = "the message of the finding"

type remedies = []*repair.Remedy

// problemWith returns an error of a replica that exists, with five records at stake.
func problemWith(code finding.Code, changes ...func(*repair.Remedy)) *repair.Remedy {
	p := repair.NoRemedy(&facts.Problem{
		Partition: "orders-0", Code: code, Severity: finding.Error, Records: 5,
		Replica: &facts.Replica{LogDir: &facts.LogDir{Evidence: new(evidence.Dir)}, Partition: new(logdir.Partition)},
		Finding: &finding.Finding{Code: code, File: "the-file", Message: ownMessage},
	})
	for _, change := range changes {
		change(p)
	}
	return p
}

func stops(p *repair.Remedy)        { p.FailsStartup = true }
func lost(p *repair.Remedy)         { p.Lost = true }
func held(p *repair.Remedy)         { p.Holder = 0 }
func absent(p *repair.Remedy)       { p.Replica.Partition = nil }
func uncounted(p *repair.Remedy)    { p.Records = -1 }
func allSeen(p *repair.Remedy)      { p.AllSeen = true }
func compacted(p *repair.Remedy)    { p.Bounds.MayBeFewer = true }
func tiered(p *repair.Remedy)       { p.Tiered = true }
func onlyAWarning(p *repair.Remedy) { p.Severity = finding.Warning }
func ofLogDir(p *repair.Remedy)     { p.Replica, p.Partition = nil, "" }
func cutAtStartup(p *repair.Remedy) { p.TruncatedAtStartup = true }

func counts(records int64) func(*repair.Remedy) {
	return func(p *repair.Remedy) { p.Records = records }
}

func waitsFor(d decision.Decision) func(*repair.Remedy) {
	return func(p *repair.Remedy) { p.WaitsFor = &d }
}

func endUnknown(p *repair.Remedy) {
	p.Bounds.MayBeMore = true
}

// The answer is "no" only if startup fails, or loses records that no available copy has.
func TestWhatAProblemMeansForStartup(t *testing.T) {
	const damage = finding.BatchCRCMismatch
	cutsNoRecord := func(p *repair.Remedy) {
		p.Records = 0
		p.TruncatedAtStartup = true
	}
	expires := func(p *repair.Remedy) { p.Replica.ExpiresEarly = &facts.EarlyExpiry{Cause: p.Finding} }
	for name, c := range map[string]struct {
		problem *repair.Remedy
		// says is a part of the reason, or "" if the problem doesn't speak against startup.
		says    string
		refutes bool
	}{
		"another node's log dir":             {problemWith(finding.NodeIDMismatch, ofLogDir), ownMessage, true},
		"log dirs of two brokers":            {problemWith(finding.MetaPropertiesConflict), ownMessage, true},
		"unreachable remote storage":         {problemWith(finding.RemoteUnreachable), ownMessage, true},
		"an owner that stops the broker":     {problemWith(finding.OwnerMismatch, stops), ownMessage, true},
		"an owner that may not":              {problemWith(finding.OwnerMismatch), ownMessage, false},
		"a lagging replica":                  {problemWith(finding.ReplicaBehind, lost), ownMessage, false},
		"a file name that stops the broker":  {problemWith(finding.FileName, stops), "would fail at the-file", true},
		"a file name that doesn't":           {problemWith(finding.FileName), "orders-0", false},
		"a log that doesn't load":            {problemWith(damage, stops), "would fail at orders-0", true},
		"harmless damage":                    {problemWith(damage, func(p *repair.Remedy) { p.Harmless = true }), "", false},
		"the broker fetches it again":        {problemWith(damage, lost, func(p *repair.Remedy) { p.Action = advice.ToStart }), "", false},
		"an offline partition is gone":       {problemWith(finding.RecordsMissing, absent, uncounted, lost), ownMessage, true},
		"a partition may be gone":            {problemWith(finding.RecordsMissing, absent, uncounted), ownMessage, false},
		"a lost directory with known size":   {problemWith(finding.RecordsMissing, absent), "lacks 5 records that another broker", false},
		"a gap of unknown size":              {problemWith(finding.RecordsMissing, uncounted), "lacks records", false},
		"a gap that a known broker may fill": {problemWith(finding.RecordsMissing, func(p *repair.Remedy) { p.Unseen = []int32{2} }), "broker 2 may have", false},
		"a gap in every replica":             {problemWith(finding.RecordsMissing, allSeen), "has lost 5 records", false},
		"a gap in a compacted log":           {problemWith(finding.RecordsMissing, compacted), "up to 5 records", false},
		"a gap whose end is unknown":         {problemWith(finding.RecordsMissing, endUnknown), "at least 5 records", false},
		"such a gap in a compacted log":      {problemWith(finding.RecordsMissing, endUnknown, compacted), "about 5 records", false},
		"a gap that a given copy fills":      {problemWith(finding.RecordsMissing, allSeen, held), "orders-0 lacks 5 records that broker 0 has", false},
		"startup truncates the only copy":    {problemWith(damage, lost), "would lose 5 records", true},
		"startup truncates one of two":       {problemWith(damage, lost, held), "in orders-0, ", false},
		"an empty end that is lost":          {problemWith(damage, cutsNoRecord, lost), "reuse its last offsets", true},
		"an empty end that isn't":            {problemWith(damage, cutsNoRecord), "in orders-0, ", false},
		"an empty end that a copy has":       {problemWith(damage, cutsNoRecord, lost, held), "in orders-0, ", false},
		"an index expires the only copy":     {problemWith(finding.TimeIndexPreallocated, expires, lost), "look expired", true},
		"it expires one of two":              {problemWith(finding.TimeIndexPreallocated, expires, lost, held), "in orders-0, ", false},
		"it expires nothing that counts":     {problemWith(finding.TimeIndexPreallocated, expires), "in orders-0, ", false},
		"an absent replica's other fault":    {problemWith(damage, absent, uncounted), "in orders-0, ", false},
		"a stray with the only copy":         {problemWith(finding.PartitionStray, lost), "its 5 records aside as -stray", true},
		"a stray that other brokers have":    {problemWith(finding.PartitionStray), "in orders-0, ", false},
		"a deleted partition":                {problemWith(finding.PartitionDelete), "the deleted partition orders-0, which startup removes", false},
		"records in a -stray directory":      {problemWith(finding.StrayRecords), "-stray", false},
	} {
		reason, refutes := reasonOf(c.problem)
		if (reason == "") != (c.says == "") || !strings.Contains(reason, c.says) || refutes != c.refutes {
			t.Errorf("%s: got %q, refutes: %v", name, reason, refutes)
		}
	}
}

func TestWhichClaimsAProblemSpeaksAgainst(t *testing.T) {
	type claims = []finding.Precondition
	for name, c := range map[string]struct {
		problem *repair.Remedy
		want    claims
	}{
		"a damaged log":           {problemWith(finding.BatchCRCMismatch), claims{finding.NeedsCompleteLogs, finding.NeedsNoShortLeader}},
		"one that doesn't load":   {problemWith(finding.BatchCRCMismatch, stops), claims{finding.NeedsLoadableFiles, finding.NeedsNoShortLeader}},
		"startup repairs it":      {problemWith(finding.LogTornTail, leftToStartup), nil},
		"a missing directory":     {problemWith(finding.RecordsMissing, absent), claims{finding.NeedsAllPartitions, finding.NeedsNoShortLeader}},
		"another node's log dir":  {problemWith(finding.NodeIDMismatch, ofLogDir, stops), claims{finding.NeedsOwnLogDir}},
		"startup truncates a log": {problemWith(finding.OwnerMismatch, stops, cutAtStartup), claims{finding.NeedsLoadableFiles, finding.NeedsNoShortLeader}},
	} {
		var got claims
		for _, o := range objectionsOf(c.problem) {
			got = append(got, o.Precondition)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestWeigh(t *testing.T) {
	const name = finding.NeedsLoadableFiles
	first, second := leavesOpen(name, "first"), leavesOpen(name, "second")
	refutes := &objection{Precondition: name, Refutes: true, Reason: "refutes"}
	for _, c := range []struct {
		objections []*objection
		standing   Standing
		reason     string
	}{
		{[]*objection{leavesOpen(finding.NeedsCompleteLogs, "another claim")}, Shown, "grounds"},
		{[]*objection{first, second}, Open, "first"},
		{[]*objection{first, refutes}, Refuted, "refutes"},
		{[]*objection{refutes, first}, Refuted, "refutes"},
	} {
		if got := weigh(name, shownBy("grounds"), c.objections); got.Standing != c.standing || got.Reason != c.reason {
			t.Errorf("want %s by %q, got %+v", c.standing, c.reason, got)
		}
	}
}

func TestVerdictOf(t *testing.T) {
	for _, c := range []struct {
		standings []Standing
		want      facts.When
	}{
		{[]Standing{Shown, Shown, Shown, Shown, Shown}, facts.Yes},
		{[]Standing{Shown, Shown, Shown, Shown}, facts.Later},
		{[]Standing{Shown, Shown, Open, Shown, Shown}, facts.Later},
		{[]Standing{Open, Shown, Shown, Shown, Refuted}, facts.No},
	} {
		var weighed []Precondition
		for _, standing := range c.standings {
			weighed = append(weighed, Precondition{Standing: standing})
		}
		if got := verdictOf(weighed); got != c.want {
			t.Errorf("%v: got %s", c.standings, got)
		}
	}
}

func TestWhatShowsThatALogDirIsTheBrokers(t *testing.T) {
	withMode := func(mode evidence.Mode) *evidence.Dir { return &evidence.Dir{Broker: evidence.Broker{Mode: mode}} }
	formatted := &evidence.Dir{MetaProperties: new(statefile.MetaProperties)}
	for name, c := range map[string]struct {
		dir  facts.LogDir
		want bool
	}{
		"meta.properties":                  {facts.LogDir{FullyChecked: true, Evidence: formatted}, true},
		"a partition outside of a log dir": {facts.LogDir{OutsideLogDir: true, Evidence: formatted}, false},
		"a running broker":                 {facts.LogDir{FullyChecked: true, Evidence: &evidence.Dir{BrokerRunning: true}}, true},
		"ZooKeeper":                        {facts.LogDir{FullyChecked: true, Evidence: withMode(evidence.ZooKeeper)}, true},
		"Graylog":                          {facts.LogDir{FullyChecked: true, Evidence: withMode(evidence.Graylog)}, true},
		"KRaft without meta.properties":    {facts.LogDir{FullyChecked: true, Evidence: withMode(evidence.KRaft)}, false},
		"only some partitions were chosen": {facts.LogDir{Evidence: withMode(evidence.KRaft)}, true},
	} {
		r := &Report{Dirs: []*facts.LogDir{&c.dir}}
		if got := r.showOwnLogDir(); got.enough != c.want {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestWhatShowsThatNoLeaderLacksRecords(t *testing.T) {
	replica := &facts.Replica{LogDir: &facts.LogDir{Evidence: new(evidence.Dir)}}
	unproven := func(all ...facts.EndEvidence) facts.Compared {
		compared := facts.Compared{Complete: true}
		for _, evidence := range all {
			compared.Unproven = append(compared.Unproven, facts.UnprovenReplica{Replica: replica, Evidence: evidence})
		}
		return compared
	}
	for name, c := range map[string]struct {
		facts.Compared
		want bool
	}{
		"the replicas were not compared":     {facts.Compared{}, false},
		"nothing waits for a crashed broker": {unproven(), true},
		"each partition has its evidence":    {unproven(facts.ByOtherCopy, facts.ByRepair, facts.ByOperator), true},
		"one has none":                       {unproven(facts.ByOtherCopy, facts.NoEvidence), false},
	} {
		r := &Report{Compared: c.Compared}
		if got := r.showNoShortLeader(); got.enough != c.want {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

// These are the cases of exit code 3 in docs/reference/exit-codes.md.
func TestFailing(t *testing.T) {
	dependsOnGroup := finding.Finding{Code: finding.OwnerMismatch}
	dependsOnGroup.Detail.Group = new(uint32(5))
	for name, c := range map[string]struct {
		problem *repair.Remedy
		doubt   finding.Finding
		want    bool
	}{
		"an error":                        {problem: problemWith(finding.BatchCRCMismatch), want: true},
		"a warning":                       {problem: problemWith(finding.ReplicaBehind, onlyAWarning)},
		"replicas whose keys differ":      {problem: problemWith(finding.ReplicaIncomplete, onlyAWarning), want: true},
		"a replica that no group can use": {problem: problemWith(finding.OwnerMismatch, onlyAWarning), want: true},
		"a log dir that no group can use": {doubt: finding.Finding{Code: finding.OwnerMismatch}, want: true},
		"a group may give access":         {doubt: dependsOnGroup},
	} {
		r := &Report{Unverified: []finding.Finding{c.doubt}}
		if c.problem != nil {
			r.Problems = []*repair.Remedy{c.problem}
		}
		r.State = r.state()
		if got := r.Failing(); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestWhichProblemMayExplainTheOthers(t *testing.T) {
	for name, c := range map[string]struct {
		problem *repair.Remedy
		want    bool
	}{
		"damage in one replica":       {problemWith(finding.BatchCRCMismatch), false},
		"the wrong owner":             {problemWith(finding.OwnerMismatch, func(p *repair.Remedy) { p.Action = advice.ToChown }), true},
		"a partition in two log dirs": {problemWith(finding.PartitionDuplicate), true},
		"a fault of the log dir":      {problemWith(finding.NodeIDMismatch, ofLogDir), true},
		"one that the plan repairs":   {problemWith(finding.FileName, ofLogDir, func(p *repair.Remedy) { p.Planned = true }), false},
	} {
		if got := explainsOthers(c.problem); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestWhenARunningBrokerIsTheOnlyObjection(t *testing.T) {
	stopped := []*facts.LogDir{{Evidence: new(evidence.Dir)}}
	for name, c := range map[string]struct {
		Report
		want bool
	}{
		"it runs":                   {Report{BrokerRunning: true}, true},
		"it has damage too":         {Report{BrokerRunning: true, State: Damaged}, false},
		"another broker is stopped": {Report{BrokerRunning: true, Dirs: stopped}, false},
		"no log dir was read":       {Report{}, false},
	} {
		if c.onlyRunning() != c.want || c.runsOrMayStart() != c.want {
			t.Errorf("%s: got %v and %v", name, c.onlyRunning(), c.runsOrMayStart())
		}
	}
}

func TestAnAssumptionIsNamedInTheEvidence(t *testing.T) {
	for _, kind := range []facts.EndEvidence{facts.ByOperator, facts.ByOtherCopy} {
		r := new(Report)
		r.Compared = facts.Compared{Complete: true, Unproven: []facts.UnprovenReplica{{Evidence: kind}}}
		if got := r.showNoShortLeader().text; strings.Contains(got, "--assume-complete") != (kind == facts.ByOperator) {
			t.Error(got)
		}
	}
}

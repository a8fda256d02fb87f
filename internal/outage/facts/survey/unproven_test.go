package survey

import (
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

func TestNeedsEvidence(t *testing.T) {
	crashed := nextLeader{offline: true, mayLead: true, otherReplicas: 1}
	checkRule(t, nextLeader.needsEvidence, crashed, []row[nextLeader, bool]{
		{"the last replica in sync has crashed", nil, true},
		{"another broker leads", func(n *nextLeader) { n.offline = false }, false},
		{"the partition waits for another broker", func(n *nextLeader) { n.mayLead = false }, false},
		{"it has shut down cleanly", func(n *nextLeader) { n.lastRun = facts.ShutDownCleanly }, false},
		{"it has run since that shutdown", func(n *nextLeader) { n.lastRun = facts.RanSince }, true},
		{"it is the only replica", func(n *nextLeader) { n.otherReplicas = 0 }, false},
	})
	restored := nextLeader{offline: true, mayLead: true, tiered: true, lastRun: facts.RanSince}
	checkRule(t, nextLeader.needsEvidence, restored, []row[nextLeader, bool]{
		{"the only replica of a tiered partition is an old copy", nil, true},
		{"the topic isn't tiered", func(n *nextLeader) { n.tiered = false }, false},
		{"it has only crashed", func(n *nextLeader) { n.lastRun = facts.Crashed }, false},
	})
}

func TestRestsOnMarker(t *testing.T) {
	stopped := nextLeader{offline: true, mayLead: true, otherReplicas: 1, lastRun: facts.ShutDownCleanly}
	checkRule(t, nextLeader.restsOnMarker, stopped, []row[nextLeader, bool]{
		{"the last replica in sync was shut down cleanly", nil, true},
		{"another broker leads", func(n *nextLeader) { n.offline = false }, false},
		{"it has crashed", func(n *nextLeader) { n.lastRun = facts.Crashed }, false},
		{"it is the only replica", func(n *nextLeader) { n.otherReplicas = 0 }, false},
	})
}

func TestTheStrongestEvidenceCounts(t *testing.T) {
	for _, c := range []struct {
		compared, repaired, assumed bool
		want                        facts.EndEvidence
	}{
		{want: facts.NoEvidence},
		{assumed: true, want: facts.ByOperator},
		{assumed: true, repaired: true, want: facts.ByRepair},
		{repaired: true, compared: true, want: facts.ByOtherCopy},
	} {
		if got := endEvidence(c.compared, c.repaired, c.assumed); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestIsOtherCopy(t *testing.T) {
	copyAt := func(path string, node int32, segments int) *Replica {
		return &Replica{Node: node, Backup: node < 0, Replica: &inventory.Replica{Path: path, Segments: make([]inventory.Segment, segments)}}
	}
	p := &Partition{Spares: []string{"data/t-0.bak"}}
	for name, c := range map[string]struct {
		other *Replica
		want  bool
	}{
		"another broker's":           {copyAt("b2/t-0", 2, 1), true},
		"a copy in --from":           {copyAt("fetched/t-0", -1, 1), true},
		"another broker has lost it": {copyAt("b2/t-0", 2, 0), false},
		"the target of a move":       {copyAt("data2/t-0.future", 1, 1), false},
		"a backup in the log dir":    {copyAt("data/t-0.bak", -1, 1), false},
	} {
		if got := p.isOtherCopy(c.other, copyAt("data/t-0", 1, 1)); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestRepairedSince(t *testing.T) {
	output := saved.Add(time.Second)
	byBroker := &logdir.Entry{ModTime: saved.Add(-2 * time.Second)}
	byRepair := &logdir.Entry{ModTime: saved} // within the same two seconds as the output
	byHand := &logdir.Entry{ModTime: saved.Add(time.Minute + time.Millisecond)}
	for name, c := range map[string]struct {
		saved   time.Time
		replica logdir.Partition
		want    bool
	}{
		"untouched":                         {output, logdir.Partition{Segments: []logdir.Segment{{Log: byBroker}}}, false},
		"one log was written again":         {output, logdir.Partition{Metadata: byBroker, Segments: []logdir.Segment{{Log: byRepair}, {Log: byBroker}}}, true},
		"a log was truncated by hand":       {output, logdir.Partition{Segments: []logdir.Segment{{Log: byHand}}}, false},
		"only derived files were written":   {output, logdir.Partition{Metadata: byRepair, Segments: []logdir.Segment{{Log: byBroker, Index: byRepair}}}, false},
		"the output came through a pipe":    {time.Time{}, logdir.Partition{Segments: []logdir.Segment{{Log: byRepair}}}, false},
		"made again after an accepted loss": {output, logdir.Partition{Metadata: byRepair}, true},
		"a directory without files":         {output, logdir.Partition{}, false},
	} {
		if got := repairedSince(c.saved, &c.replica); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

// unproven names the evidence for each replica that needs some, followed by the offsets of its gap.
func unproven(c *Cluster) string {
	names := map[facts.EndEvidence]string{facts.NoEvidence: "none", facts.ByOtherCopy: "copy", facts.ByRepair: "repair", facts.ByOperator: "operator"}
	var all []string
	for _, a := range c.Report.Unproven {
		all = append(all, names[a.Evidence]+digits(a.Gap))
	}
	return strings.Join(all, " ")
}

var (
	// tomorrow is a rounded time that is later than all files of a test.
	tomorrow = time.Now().Add(24 * time.Hour).Truncate(time.Hour)
	repaired = together(savedAt(tomorrow), touch("0/t-0/*.log", tomorrow.Add(time.Minute)))
)

// runsAgain adds a later startup of a broker to the metadata.
func runsAgain(node int64) step {
	r := message.Named(message.Metadata(), "RegisterBrokerRecord").New(0)
	r.Get("brokerId").Int = node
	r.Get("brokerEpoch").Int = 1000
	r.Get("fenced").Int = 0
	return record(r)
}

func assumeComplete(s *site) { s.AssumeComplete = []string{"t-*"} }

func TestEvidenceForACrashedLeader(t *testing.T) {
	offline := leaders(-1, 0)
	checkExamples(t, unproven, []example{
		{"only its own files", "ab", after(offline), "none"},
		{"the partition waits for another broker", "ab", after(leaders(-1, 1)), ""},
		{"a lost directory is a problem of its own", "ab", after(offline, remove("0/t-0")), ""},
		{"the digest of another broker", "ab ab", after(offline, digested("1")), "copy"},
		{"that broker has run since", "ab ab", after(kraft(0, 0), offline, digested("1"), runsAgain(1)), "none"},
		{"the only other replica is gone", "ab ab", after(offline, assigned(0, 1), remove("1/t-0")), "copy"},
		{"no repair since the file was saved", "ab", after(offline, savedAt(tomorrow)), "none"},
		{"a repair", "ab", after(offline, repaired), "repair"},
		{"the whole log dir was copied", "ab", after(offline, repaired, touch("0/meta.properties", tomorrow.Add(time.Minute))), "none"},
		{"a repair onto a new disk", "ab", after(offline, repaired, remove("0/*-checkpoint"), touch("0/meta.properties", tomorrow.Add(time.Minute))), "repair"},
		{"a repair without meta.properties", "ab", after(offline, repaired, remove("0/meta.properties")), "repair"},
	})
}

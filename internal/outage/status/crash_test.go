package status

import (
	"testing"

	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
)

// lostEnd returns the problem of a log that a crash has cut at offset 4.
func lostEnd(changes ...func(*repair.Remedy)) *repair.Remedy {
	p := problemWith(finding.RecordsMissing, changes...)
	p.Replica.LostEnd = true
	p.FirstOffset = 4
	return p
}

func TestLostEndsShareOneReason(t *testing.T) {
	const own = "its own reason"
	const reuses = "a plain restart would reuse lost offsets in "
	s := scenes.New(t)
	s.Commit([]int32{1}, 4, 5, 6)
	r := adviserOn(s, facts.Options{}).report
	consumed := func(p *repair.Remedy) { p.Replica.Name.Topic = "orders" }
	another := func(p *repair.Remedy) { p.Partition = "orders-1" }
	inTransaction := func(p *repair.Remedy) {
		p.Replica.Prediction = &startup.Prediction{Loads: true, LogEnd: 4, Open: make([]statefile.ProducerEntry, 1)}
	}
	gone := lostEnd(allSeen, lost)
	for name, c := range map[string]struct {
		problems remedies
		want     string
	}{
		"two replicas of a partition": {problems: remedies{gone, gone}, want: reuses + "orders-0"},
		"two partitions":              {problems: remedies{gone, lostEnd(allSeen, lost, another)}, want: reuses + "2 partitions"},
		"groups have read the end":    {problems: remedies{lostEnd(allSeen, lost, consumed)}, want: reuses + "orders-0, and may make 2 groups skip or repeat records"},
		"a marker is lost":            {problems: remedies{lostEnd(allSeen, lost, inTransaction)}, want: reuses + "orders-0, and may leave a transaction open in orders-0"},
		"broker 0 has the end":        {problems: remedies{lostEnd(held)}, want: "in orders-0, a replica lacks records that another one still has"},
		"it may be a follower":        {problems: remedies{lostEnd(waitsFor(decision.Decision{OnlyNeedsLeader: true}))}, want: "another broker may have the newest records of orders-0"},
		"a replica wasn't seen":       {problems: remedies{lostEnd(lost, waitsFor(decision.Decision{}))}, want: own},
		"no record is lost":           {problems: remedies{lostEnd(allSeen)}, want: own},
		"remote storage may have it":  {problems: remedies{lostEnd(allSeen, lost, tiered)}, want: own},
		"no crash explains the loss":  {problems: remedies{problemWith(finding.RecordsMissing, allSeen, lost)}, want: own},
		"no problem causes it":        {problems: remedies{nil}, want: own},
	} {
		var all []*objection
		for _, p := range c.problems {
			all = append(all, &objection{Reason: own, problem: p})
		}
		r.explainLostEnds(all)
		for _, o := range all {
			if o.Reason != c.want {
				t.Errorf("%s: got %q", name, o.Reason)
			}
		}
	}
}

func TestWhenStartupIsAdvisedToRebuildAnIndex(t *testing.T) {
	const flushed = "00000000000000000000.index"
	const newest = "00000000000000000002.index"
	s := scenes.New(t)
	s.Remove("data/.kafka_cleanshutdown")
	s.Write("data/recovery-point-offset-checkpoint", "0\n1\norders 0 2\n")
	s.Given = []string{"data/orders-0"}
	a := adviserOn(s, facts.Options{})
	a.report.Unchosen = 0
	for name, c := range map[string]struct {
		code  finding.Code
		file  string
		start facts.When
		want  string
	}{
		"the newest index is wrong":    {code: finding.IndexSize, file: newest, start: facts.Yes, want: "rebuilds the newest indexes"},
		"the broker may not start":     {code: finding.IndexSize, file: newest, start: facts.Later},
		"recovery skips the segment":   {code: finding.IndexSize, file: flushed, start: facts.Yes},
		"an index is preallocated":     {code: finding.IndexPreallocated, file: newest, start: facts.Yes},
		"a time index is preallocated": {code: finding.TimeIndexPreallocated, file: newest, start: facts.Yes},
		"the finding is about the log": {code: finding.LogZeroTail, file: newest, start: facts.Yes},
	} {
		a.report.Start = c.start
		a.report.Dirs[0].Replicas[0].Findings = []*finding.Finding{{Code: c.code, File: c.file}}
		checkStep(t, name, a.next(), c.want)
	}
}

package status

import (
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
)

// reportOn returns the report of a broker that has one replica, and may start.
func reportOn(replica facts.Replica) *Report {
	r := &Report{Start: facts.Yes}
	r.Dirs = []*facts.LogDir{{Replicas: []*facts.Replica{&replica}}}
	return r
}

func TestAPromiseCoversOnlyWhatWasChecked(t *testing.T) {
	truncated := facts.Replica{Findings: []*finding.Finding{{Code: finding.SegmentsTruncated}}}
	for name, c := range map[string]struct {
		replica  facts.Replica
		unchosen int
		problem  *repair.Remedy
		want     string
	}{
		"everything is intact": {want: "nothing would be lost"},
		"one partition was left out": {
			unchosen: 1,
			want:     "nothing would be lost, for the selected partitions (not checked: 1 other partition)",
		},
		"a follower may have truncated its log": {
			replica: truncated,
			want:    "nothing would be lost, unless you need the .deleted segments of 1 partition (see kafsck explain segments-truncated)",
		},
		"the truncated segments are the last copy": {
			replica: truncated,
			problem: problemWith(finding.SegmentsTruncated),
			want:    "startup would remove .deleted segments of 1 partition",
		},
		"retention empties a log": {
			replica: facts.Replica{Expires: new(finding.Finding)},
			want:    "loading the logs would lose no records",
		},
		"the broker may not start": {
			problem: problemWith(finding.ReplicaBehind),
			want:    "loading the logs would lose no records",
		},
	} {
		r := reportOn(c.replica)
		r.Unchosen = c.unchosen
		if c.problem != nil {
			r.Start = facts.Later
			r.Problems = remedies{c.problem}
		}
		if got := r.NothingLost(); got != c.want {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestWhenStartupLosesNoFurtherRecords(t *testing.T) {
	const limit = ", for the selected partitions (not checked: 2 other partitions)"
	const certain = "Startup would lose no further records" + limit
	const conditional = "If there are no other brokers, startup would lose no further records" + limit
	gone := problemWith(finding.RecordsMissing, waitsFor(decision.Decision{Kind: decision.Lost, StartupLosesNoMore: true}))
	unseen := problemWith(finding.RecordsMissing, waitsFor(decision.Decision{Kind: decision.Unseen, StartupLosesNoMore: true}))
	for name, c := range map[string]struct {
		causes remedies
		want   string
	}{
		"no objection":                           {},
		"the records are already gone":           {causes: remedies{gone}, want: certain},
		"another broker may have the first loss": {causes: remedies{unseen, gone}, want: conditional},
		"another broker may have the last loss":  {causes: remedies{gone, unseen}, want: conditional},
		"something else is unverified":           {causes: remedies{gone, nil}},
		"another log needs a repair":             {causes: remedies{gone, problemWith(finding.LogGarbage)}},
		"another log would be truncated":         {causes: remedies{gone, problemWith(finding.LogGarbage, waitsFor(decision.Decision{}))}},
	} {
		r := new(Report)
		r.Unchosen = 2
		for _, p := range c.causes {
			r.allObjections = append(r.allObjections, &objection{problem: p})
		}
		if got := (adviser{report: r}).aboutPlainRestart(); got != c.want {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

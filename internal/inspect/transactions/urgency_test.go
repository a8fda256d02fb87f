package transactions

import (
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
)

func TestTheMostUrgentPartitionGetsTheAdvice(t *testing.T) {
	openSince := func(began int64, decided *State) *Report {
		return &Report{OpenList: []*Transaction{{Began: began, AgeMs: new(int64(0)), Decided: decided}}}
	}
	mostUrgentFirst := []struct {
		name   string
		report *Report
	}{
		{"a recent transaction that lacks its marker", openSince(900, new(Committed))},
		{"a ghost", &Report{GhostList: []Ghost{{}}}},
		{"an old open transaction", openSince(100, nil)},
		{"a recent open transaction", openSince(900, nil)},
		{"an open transaction without a timestamp", &Report{OpenList: []*Transaction{{}}}},
	}
	for i, a := range mostUrgentFirst {
		for j, b := range mostUrgentFirst {
			if got := a.report.Urgency().Exceeds(b.report.Urgency()); got != (i < j) {
				t.Errorf("%s is more urgent than %s: %t", a.name, b.name, got)
			}
		}
	}
}

func TestEveryProvenFaultRanksAboveAnOpenTransaction(t *testing.T) {
	open := &Report{OpenList: []*Transaction{{Began: 100, AgeMs: new(int64(0))}}}
	for name, r := range map[string]*Report{
		"a forgotten transaction": {Summary: Summary{Forgotten: 1}},
		"a wrong .txnindex":       {Findings: []finding.Finding{{Code: finding.TxnIndexMismatch, Severity: finding.Error}}},
	} {
		if !r.Urgency().Exceeds(open.Urgency()) {
			t.Errorf("%s isn't more urgent than an open transaction", name)
		}
	}
}

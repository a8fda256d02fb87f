package evidence

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
)

// Confirming a lost end only reads the ends of the logs again, so it must leave what the full check has found before them.
func TestAConfirmedEndKeepsOlderLosses(t *testing.T) {
	const endOffset = 100
	upTo := func(code finding.Code, last int64) finding.Finding {
		return finding.Finding{Code: code, LastOffset: last}
	}
	older := []finding.Finding{
		upTo(finding.RecordsMissing, 19), upTo(finding.RecordsUncertain, endOffset-1), upTo(finding.TxnIndexEntryMissing, endOffset+5),
	}
	checked := &PartitionState{
		EndOffset: endOffset,
		Missing:   []Missing{{First: 10, Last: 19}},
		Uncertain: []Missing{{First: 90, Last: endOffset - 1}, {First: endOffset, Last: endOffset}},
		Findings:  append(slices.Clone(older), upTo(finding.RecordsUncertain, endOffset)),
	}
	lostEnd := upTo(finding.RecordsMissing, 120)
	later := &PartitionState{
		EndOffset: endOffset,
		Missing:   []Missing{{First: endOffset, Last: 120}},
		Findings:  []finding.Finding{upTo(finding.RecordsUncertain, 19), lostEnd},
	}

	got := checked.WithEndOf(later)
	isSame := func(a, b finding.Finding) bool { return a.Code == b.Code && a.LastOffset == b.LastOffset }
	if !slices.EqualFunc(got.Findings, append(older, lostEnd), isSame) {
		t.Errorf("the findings are %v", got.Findings)
	}
	endsAt := func(m Missing, last int64) bool { return m.Last == last }
	if !slices.EqualFunc(got.Missing, []int64{19, 120}, endsAt) || !slices.EqualFunc(got.Uncertain, []int64{endOffset - 1}, endsAt) {
		t.Errorf("missing: %v, uncertain: %v", got.Missing, got.Uncertain)
	}
}

package draft

import (
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

func TestWhichSnapshotsFitANewLog(t *testing.T) {
	log := rewrittenLog{validTo: 10, fetchedGaps: offsets.Span{First: 3, Last: 5}}
	repairtest.Rows[int64, planned.StepKind]{
		"in its own compacted part": {4, ""},
		"at the end":                {10, ""},
		"past the end":              {11, planned.Rebuild},
	}.Check(t, log.snapshotRemedy)

	log.otherBase = true
	repairtest.Rows[int64, planned.StepKind]{
		"among the gaps that the other copy fetched": {4, planned.MoveAway},
		"after those gaps":                           {6, planned.Rebuild},
	}.Check(t, log.snapshotRemedy)
}

func TestWhichErrorsANewLogMayKeep(t *testing.T) {
	_, p := repairtest.Survey(drawn.New(t, "ab|c", "ab|c"))
	p.Replicas[1].Findings = []*finding.Finding{new(finding.At(finding.RecordUndecodable, "x")), new(finding.At(finding.IndexOffsetMismatch, "x"))}
	r := planned.Unchanged(p).Replicas[0]
	r.Rewritten = true
	expects := func(code finding.Code) bool { return (&draft{p: p, r: r}).expects(new(finding.At(code, "x"))) }
	repairtest.Rows[finding.Code, bool]{
		"records that a producer wrote malformed":    {finding.RecordUndecodable, true},
		"a wrong index, although a copy has one too": {finding.IndexOffsetMismatch, false},
		"a hole without a placeholder":               {finding.RecordsMissing, false},
	}.Check(t, expects)
	r.Log.Terms.Epochs = nil
	repairtest.Equal(t, "a hole in a format without placeholders", expects(finding.RecordsMissing), true)
}

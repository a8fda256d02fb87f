package status

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/repair"
	"github.com/kafsck/kafsck/internal/repair/decision"
	"github.com/kafsck/kafsck/internal/repair/planned"
)

func TestLossesCoverWhatACommandGivesUpAndCountEachRecordOnce(t *testing.T) {
	crashed := func(partition string, records int64, action advice.Action) *repair.Remedy {
		return lostEnd(func(p *repair.Remedy) {
			p.Partition = partition
			p.Records = records
			p.Action = action
		})
	}
	hole := offsets.Spans{{First: 10, Last: 12}}
	damaged := func(partition string) *repair.Remedy {
		p := &repair.Remedy{WaitsFor: &decision.Decision{Missing: hole}}
		p.Partition = partition
		p.Records = 5000 // startup would truncate the intact ones too
		return p
	}
	r := &Report{Problems: []*repair.Remedy{
		crashed("two-replicas-0", 28, advice.ToRestore),
		crashed("two-replicas-0", 30, advice.ToRestore),
		crashed("fetched-0", 9, advice.ToStart),
		crashed("given-up-0", 4, advice.ToSave),
		damaged("-accepted-0"), // a dash changes how the flag is written
		damaged("undecided-0"),
	}}
	r.Costs.Losses = []*planned.Loss{
		{Partition: "given-up-0", Span: offsets.Span{First: 6, Last: 9}},
		{Partition: "given-up-0", Span: offsets.Span{First: 10, Last: -1}},
	}
	r.Question = &advice.Question{OnlyBroker: advice.Do("accept", advice.Kafsck("repair").Flag("--accept-loss", "-accepted-0"))}
	lost, missing := r.Losses()
	wantLost := Losses{{Partition: "given-up-0", Records: 4, MayBeMore: true, Offsets: offsets.Spans{{First: 6, Last: 9}}, UnknownFrom: new(int64(10))}}
	wantMissing := Losses{
		{Partition: "two-replicas-0", Records: 30, MayBeMore: true, AtEnd: true},
		{Partition: "-accepted-0", Records: 3, Offsets: hole},
	}
	if diff := cmp.Diff([]Losses{wantLost, wantMissing}, []Losses{lost, missing}); diff != "" {
		t.Error(diff)
	}
}

func TestRecordsThatWaitForADecisionAreMissing(t *testing.T) {
	hole := offsets.Spans{{First: 4, Last: 6}}
	r := &Report{openDecisions: []*decision.Decision{
		{Path: "1/t-0", Missing: hole},
		{Path: "2/t-0", Missing: hole}, // the same records
		{Path: "1/u-0"},
	}}
	lost, missing := r.Losses()
	if len(lost) != 0 || len(missing) != 1 || missing[0].Partition != "t-0" || !slices.Equal(missing[0].Offsets, hole) {
		t.Errorf("lost %+v, missing %+v", lost, missing)
	}
}

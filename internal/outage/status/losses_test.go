package status

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
)

func exactly(records int64) facts.RecordCount { return facts.RecordCount{Records: records} }

func upTo(records int64) facts.RecordCount {
	return facts.RecordCount{Records: records, MayBeFewer: true}
}

var unknownCount = facts.RecordCount{MayBeMore: true}

func TestLossesCoverWhatACommandGivesUpAndCountEachRecordOnce(t *testing.T) {
	crashed := func(partition string, records int64, action advice.Action) *repair.Remedy {
		return lostEnd(func(p *repair.Remedy) {
			p.Partition = partition
			p.Records = records
			p.Action = action
		})
	}
	damaged := func(partition string) *repair.Remedy {
		p := &repair.Remedy{WaitsFor: &decision.Decision{RecordsAtStake: decision.UnknownCount}}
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
		{Partition: "given-up-0", First: 6, Last: 9},
		{Partition: "given-up-0", First: 10, Last: -1},
	}
	r.Question = &advice.Question{OnlyBroker: advice.Do("accept", advice.Kafsck("repair").With(advice.AcceptLoss("-accepted-0")...))}
	lost, missing := r.Losses()
	wantLost := Losses{{Partition: "given-up-0", RecordCount: upTo(4).Plus(unknownCount), Offsets: offsets.Spans{{First: 6, Last: 9}}, UnknownFrom: new(int64(10))}}
	wantMissing := Losses{
		{Partition: "two-replicas-0", RecordCount: exactly(30), AtEnd: true},
		{Partition: "-accepted-0", RecordCount: unknownCount},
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

func TestALossIsOnlyAtTheEndIfACrashExplainsIt(t *testing.T) {
	crashed := &survey.Replica{LogDir: new(facts.LogDir), CheckResult: &facts.Replica{LostEnd: true}}
	crashed.Replica = new(inventory.Replica)
	with := func(replicas ...*survey.Replica) *planned.Partition {
		return &planned.Partition{Seen: &survey.Partition{Replicas: replicas}}
	}
	for name, c := range map[string]struct {
		of   *planned.Partition
		want bool
	}{
		"a crash has taken the end":        {of: with(crashed), want: true},
		"no replica has a lost end":        {of: with()},
		"an interrupted repair gave it up": {},
	} {
		if got := LossesOf([]*planned.Loss{{Partition: "orders-0", Of: c.of}}); got[0].AtEnd != c.want {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestWhichRecordsOfAPartitionCountAsMissing(t *testing.T) {
	const partition = "orders-0"
	hole := offsets.Spans{{First: 10, Last: 12}}
	unknown := waitsFor(decision.Decision{RecordsAtStake: -1})
	atEnd := func(records int64) Losses {
		return Losses{{Partition: partition, RecordCount: exactly(records), AtEnd: true}}
	}
	for name, c := range map[string]struct {
		problems remedies
		accepted bool
		open     []*decision.Decision
		want     Losses
	}{
		"the replica that lacks most counts": {
			problems: remedies{lostEnd(counts(30)), lostEnd(counts(28))},
			want:     atEnd(30),
		},
		"a lost end of one record": {
			problems: remedies{lostEnd(counts(1))},
			want:     atEnd(1),
		},
		"a lost end without records": {problems: remedies{lostEnd(counts(0))}},
		"a decision has the number of the plan": {
			problems: remedies{lostEnd()},
			open:     []*decision.Decision{{Path: partition, Missing: hole}},
			want:     Losses{{Partition: partition, RecordCount: upTo(3), Offsets: hole}},
		},
		"an accepted loss of unknown size": {
			problems: remedies{problemWith(finding.LogGarbage, unknown)},
			accepted: true,
			want:     Losses{{Partition: partition, RecordCount: unknownCount}},
		},
		"such a loss that isn't accepted": {problems: remedies{problemWith(finding.LogGarbage, unknown)}},
		"an accepted decision with nothing at stake": {
			problems: remedies{problemWith(finding.LogGarbage, waitsFor(decision.Decision{}))},
			accepted: true,
		},
		"an accepted partition without a decision": {
			problems: remedies{problemWith(finding.LogGarbage)},
			accepted: true,
		},
	} {
		r := &Report{Problems: c.problems, openDecisions: c.open}
		if c.accepted {
			r.Next = advice.Do("accept", advice.Kafsck("repair").With(advice.AcceptLoss(partition)...))
		}
		_, missing := r.Losses()
		if diff := cmp.Diff(c.want, missing); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
}

func TestOnlyASpanWithoutAnEndMakesALossOpenEnded(t *testing.T) {
	if first := survey.LossOfOffsets("", offsets.Spans{{First: 0, Last: 0}}); first.MayBeMore || first.Records != 1 {
		t.Errorf("offset 0: got %+v", first)
	}
	open := survey.LossOfOffsets("", offsets.Spans{{First: 7, Last: -1}})
	if diff := cmp.Diff(survey.Loss{RecordCount: unknownCount, UnknownFrom: new(int64(7))}, open); diff != "" {
		t.Error(diff)
	}
}

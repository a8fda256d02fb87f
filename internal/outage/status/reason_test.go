package status

import (
	"testing"

	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
)

func TestTheNextStepGetsAReasonIfTheHeadlineIsAboutSomethingElse(t *testing.T) {
	a := adviserOn(scenes.New(t), facts.Options{})
	quorum := &advice.Question{Quorum: new(advice.QuorumQuestion)}
	reworded := a.NextFor(problemWith(finding.LogGarbage, withStep(advice.Do("be patient"))))
	forAnotherFault := a.NextFor(problemWith(finding.DiskFull, withStep(advice.Do("wait"))))
	asksQuorum := waitsFor(decision.Decision{QuorumOf: new(facts.LogDir)})
	for name, c := range map[string]struct {
		other    func(*repair.Remedy) // makes the problem that the headline doesn't name
		reason   string
		next     advice.Step
		question *advice.Question
		want     string
	}{
		"it resolves both":              {other: withStep(run("main")), reason: "other", next: run("main")},
		"it resolves the other":         {other: withStep(run("fix")), reason: "other", next: run("fix"), want: "other"},
		"both have one reason":          {other: withStep(run("fix")), reason: "main", next: run("fix")},
		"it is the other's instruction": {other: withStep(advice.Do("wait")), reason: "other", next: reworded, want: "other"},
		"only the words are the same":   {other: withStep(advice.Do("wait")), reason: "other", next: forAnotherFault},
		"there is no next step":         {other: asksQuorum, reason: "other", question: quorum},
		"it resolves neither":           {other: withStep(advice.Do("wait")), reason: "other", next: advice.Do("think")},
		"the other has no step":         {other: withStep(advice.Step{}), reason: "other", next: advice.Do("", advice.Run("fix"))},
		"the other needs the quorum":    {other: asksQuorum, reason: "other", next: run("ask"), question: quorum, want: "other"},
		"the question isn't about that": {other: asksQuorum, reason: "other", next: run("ask"), question: new(advice.Question)},
		"the other needs no answer":     {other: waitsFor(decision.Decision{}), reason: "other", next: run("ask"), question: quorum},
	} {
		main := &objection{problem: problemWith(finding.LogGarbage, withStep(run("main")))}
		other := &objection{Reason: c.reason, problem: problemWith(finding.LogGarbage, c.other)}
		a.report = &Report{Reason: "main", mainObjection: main, allObjections: []*objection{other, main}}
		a.report.First = repair.First{Next: c.next, Question: c.question}
		a.report.nextObjection = a.objectionForNext()
		if got := a.report.NextReason(); got != c.want {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestTheAdviceFixesTheReasonOnlyIfItRepairsItWithoutADecision(t *testing.T) {
	repairs := advice.Repair([]string{"data"})
	for name, c := range map[string]struct {
		main *objection
		next advice.Step
		want bool
	}{
		"a planned problem":   {&objection{problem: problemWith(finding.LogGarbage, inPlan)}, repairs, true},
		"another command":     {&objection{problem: problemWith(finding.LogGarbage, inPlan)}, run("other"), false},
		"it has no step":      {&objection{problem: problemWith(finding.LogGarbage)}, repairs, false},
		"it needs a decision": {&objection{problem: problemWith(finding.LogGarbage, inPlan, waitsFor(decision.Decision{}))}, repairs, false},
		"it is no problem":    {new(objection), repairs, false},
		"there is no reason":  {nil, repairs, false},
	} {
		r := &Report{mainObjection: c.main, Next: c.next}
		if r.AdviceFixesReason() != c.want {
			t.Errorf("%s: want %v", name, c.want)
		}
	}
}

package statusview

import (
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/repair"
	"github.com/kafsck/kafsck/internal/ui"
)

// statusAdvice is the advice with which the screen of status ends.
type statusAdvice struct {
	reason   string // what makes the advice necessary, unless the "start?" line already says so
	costs    repair.Costs
	step     advice.Step
	question *advice.Question // replaces the step, unless it is nil
}

// addAdvice says why the advice is needed, what the suggested repair gives up or brings back, and what the operator can do.
func (v statusView) addAdvice(l *layout) {
	var costs []string
	if v.next.reason != "" {
		costs = v.p.Paragraph("", "Reason for the next step: "+v.next.reason+".")
	}
	l.costs = required(append(costs, v.p.CostLines(v.costs())...))
	if v.next.question == nil {
		l.explanation = required(nil)
		l.choices = v.p.LayOutStep(v.next.step)
		l.hint = optional(v.aboutAborts(v.next.step))
		return
	}
	question := new(*v.next.question)
	l.explanation = optional(v.p.Paragraph("", question.Unknown))
	question.Unknown = ""
	if v.isBrief() {
		question, l.omitsChoices = ui.WithoutProcedures(*question)
	}
	l.choices = v.p.LayOutQuestion(question)
	l.hint = optional(v.aboutAborts(question.OnlyBroker))
}

// costs returns the side effects of the suggested repair. The "lost" line has the amounts already.
func (v statusView) costs() []string {
	costs := v.next.costs
	switch {
	case v.All:
		return costs.Sentences()
	case len(costs.Losses) > 0:
		return append([]string{"gives up the lost records. To use a backup, add --from DIR"}, costs.Others...)
	}
	return costs.Others
}

// aboutAborts says how to overrule the outcomes that a step gives to transactions at lost ends.
func (v statusView) aboutAborts(step advice.Step) []string {
	aborts := func(c advice.Command) bool { return c.ValuesOf("--abort") != nil }
	if !slices.ContainsFunc(step.Commands, aborts) {
		return nil
	}
	return v.p.Paragraph("", "If you know that a transaction was committed, change its --abort to --commit.")
}

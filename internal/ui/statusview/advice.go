package statusview

import (
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/repair"
	"github.com/kafsck/kafsck/internal/repair/decision"
	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/internal/ui"
)

// statusAdvice is the advice with which the screen of status ends.
type statusAdvice struct {
	reason   string // what makes the advice necessary, unless the "start?" line already says so
	costs    repair.Costs
	step     advice.Step
	question *advice.Question // replaces the step, unless it is nil
	// lastResorts are for when the answer to the question doesn't help.
	lastResorts []decision.Group
}

// addAdvice says why the advice is needed, what the suggested repair gives up or brings back, and what the operator can do.
func (v statusView) addAdvice(l *layout) {
	var costs []string
	if v.next.reason != "" {
		costs = v.p.Paragraph("", "Reason for the next step: "+v.next.reason+".")
	}
	costs = append(costs, v.p.Paragraph("", lossComparison(v.lostAtStartup, v.lost))...)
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
		question, l.omitsChoices = v.p.BriefQuestion(*question, "--all")
	}
	l.choices = v.p.LayOutQuestion(question)
	l.hint = optional(v.aboutAborts(question.OnlyBroker))
	if v.All {
		l.choices.After = append(l.choices.After, LastResortLines(v.p, v.next.lastResorts)...)
	}
}

// LastResortLines lays out the choices that remain if asking the running cluster doesn't resolve some decisions.
func LastResortLines(p *ui.Printer, groups []decision.Group) []string {
	return p.Collect(func() {
		for _, group := range groups {
			subject := group[0].Path + "."
			if len(group) > 1 {
				subject = group[0].Path + " and " + text.Count(len(group)-1, "more partition") + ". Check the condition of a choice for each partition."
			}
			p.Line("")
			p.Wrap("", "  ", "Last resorts for "+subject+" Only change files while the broker is stopped:")
			for _, choice := range group.Combined().ChoicesBesideQuestion() {
				choice.StopBrokerFirst = false // the heading says so
				p.Step("  - ", choice)
				p.Lines(p.PlaceholderLines("    ", choice)...)
			}
		}
	})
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

package statusview

import (
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/repair"
	"github.com/kafsck/kafsck/internal/repair/decision"
	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/internal/ui"
)

// statusAdvice is the advice with which the screen of status ends.
type statusAdvice struct {
	reason string // what makes the advice necessary, unless the "start?" line already says so
	// fixesAnswer means that the advice also fixes the problem on the "start?" line.
	fixesAnswer bool
	costs       repair.Costs
	step        advice.Step
	question    *advice.Question // replaces the step, unless it is nil
	// lastResorts are for when the answer to the question doesn't help.
	lastResorts []decision.Group
}

// addAdvice says why the advice is needed, what the suggested repair gives up or brings back, and what the operator can do.
func (v statusView) addAdvice(l *layout) {
	var costs []string
	switch {
	case v.next.reason == "":
	case v.Live: // the answer only says that the broker is running
		l.cause = required(ui.Labelled("problem", v.next.reason, v.p.Width()))
	case v.next.fixesAnswer:
		costs = v.p.Paragraph("", "The repair below fixes what prevents startup, and also another problem: "+v.next.reason+".")
	default:
		costs = v.p.Paragraph("", "Begin with a different problem: "+v.next.reason+".")
	}
	l.costs = required(append(costs, v.costLines()...))
	if v.next.question == nil {
		l.explanation = required(nil)
		l.choices = v.p.LayOutStep(v.next.step)
		l.hint = v.hintAboutAborts(v.next.step)
		return
	}
	question := new(*v.next.question)
	l.explanation = optional(v.p.Paragraph("", question.Unknown))
	question.Unknown = ""
	if v.isBrief() && len(v.next.lastResorts) > 0 {
		l.omittedChoices = "the last resorts"
	}
	if v.shortensQuestion {
		brief, omitsCases := v.p.BriefQuestion(*question, "--all")
		if omitsCases {
			l.omittedChoices = ui.OmittedCases(question)
		}
		question = brief
	}
	l.choices = v.p.LayOutQuestion(question)
	l.hint = v.hintAboutAborts(question.OnlyBroker)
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

// costLines says in one paragraph what the suggested repair saves, gives up and leaves open, and then its other side effects.
// It names the partitions, because the words "lost" and "missing" alone are easy to confuse.
func (v statusView) costLines() []string {
	var sentences []string
	subject := "The repair below "
	add := func(predicate string) {
		sentences = append(sentences, subject+predicate+".")
		subject = "It "
	}
	if saved := savedRecords(v.lostAtStartup, v.lost); saved > 0 {
		add("saves " + text.Count(saved, "record") + " that startup would delete")
	}
	others := v.next.costs.Others
	switch {
	case v.All:
		others = v.next.costs.Sentences()
	case len(v.lost) > 0:
		add("gives up the lost records of " + somePartitions(v.lost) + ". To use a backup, add --from DIR")
	}
	if v.leavesMissingRecords() {
		add("doesn't deal with what is missing from " + somePartitions(v.missing) + ", so check again before you start the broker")
	}
	return append(v.p.Paragraph("", strings.Join(sentences, " ")), v.p.CostLines(others)...)
}

// leavesMissingRecords reports whether the next step is a repair that doesn't deal with those on the "missing" line.
func (v statusView) leavesMissingRecords() bool {
	answers := func(c advice.Command) bool {
		return slices.Concat(c.ValuesOf("--accept-loss"), c.ValuesOf("--from")) != nil
	}
	isPlainRepair := v.next.question == nil && v.next.step.Repairs() && !slices.ContainsFunc(v.next.step.Commands, answers)
	return isPlainRepair && len(v.missing) > 0
}

// hintAboutAborts is AboutAborts, and also says what an abort means if there is room.
func (v statusView) hintAboutAborts(step advice.Step) *part {
	short := AboutAborts(v.p, step)
	hint := optional(short)
	if short != nil {
		meaning := v.p.Paragraph("", "An abort hides records from read_committed consumers; kafsck repair lists them.")
		hint.forms = append(hint.forms, slices.Concat(meaning, short))
	}
	return hint
}

// AboutAborts says how to overrule the outcomes that a step gives to transactions at lost ends.
func AboutAborts(p *ui.Printer, step advice.Step) []string {
	aborts := func(c advice.Command) bool { return c.ValuesOf("--abort") != nil }
	if !slices.ContainsFunc(step.Commands, aborts) {
		return nil
	}
	return p.Paragraph("", "If you know that a transaction was committed, change its --abort to --commit.")
}

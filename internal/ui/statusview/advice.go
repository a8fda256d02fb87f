package statusview

import (
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/status"
	"github.com/kafsck/kafsck/internal/ui"
)

// addAdvice says why the advice is needed, what the suggested repair gives up or brings back, and what the operator can do.
func (v statusView) addAdvice(l *layout) {
	var costs []string
	switch {
	case v.next.MetadataIsAnswer:
		costs = v.p.Paragraph("", "The metadata must be rebuilt from the other logs, so repair those first.")
	case v.next.Reason == "":
	case v.Live: // the answer only says that the broker is running
		l.cause = required(ui.Labelled("problem", v.next.Reason, v.p.Width()))
	case !v.next.FixesAnswer:
		costs = v.p.Paragraph("", "Begin with a different problem: "+v.next.Reason+".")
	default:
		costs = v.p.Paragraph("", "The repair below also deals with another problem: "+v.next.Reason+".")
	}
	l.costs = required(append(costs, CostLines(v.p, v.next)...))
	if v.next.Question == nil {
		l.explanation = required(LogStartLines(v.p, "", v.next.LogStarts))
		l.choices = v.p.LayOutStep(v.next.Step)
		l.hint = v.hintAboutAborts(v.next.Step)
		return
	}
	question := new(*v.next.Question)
	l.explanation = optional(v.p.Paragraph("", question.Unknown))
	question.Unknown = ""
	if !v.All && len(v.next.LastResorts) > 0 {
		l.omittedChoices = "riskier choices"
	}
	question, omitsCases := v.p.BriefQuestion(*question, v.questionForm, "--all")
	if omitsCases {
		l.omittedChoices = ui.OmittedCases(question)
	}
	l.choices = v.p.LayOutQuestion(question)
	l.hint = v.hintAboutAborts(question.OnlyBroker)
	if v.All {
		l.choices.After = append(l.choices.After, LastResortLines(v.p, v.next.LastResorts)...)
	}
}

// LogStartLines names the records that an answer about lost log starts may hide.
func LogStartLines(p *ui.Printer, indent string, starts []decision.SuggestedStart) []string {
	return p.Collect(func() {
		if len(starts) > 0 {
			p.Line(indent + "The leader epochs suggest that these records were deleted:")
		}
		for _, s := range starts {
			p.Wrap(indent+"  ", indent+"    ", s.String())
		}
	})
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
			p.Wrap("", "  ", "If that doesn't help, there are riskier choices for "+subject+" Only change files while the broker is stopped:")
			for _, choice := range group.Combined().ChoicesBesideQuestion() {
				choice.StopBrokerFirst = false // the heading says so
				p.Step("  - ", choice)
				p.Lines(p.PlaceholderLines("    ", choice)...)
			}
		}
	})
}

// CostLines says what the suggested repair means beyond the table.
func CostLines(p *ui.Printer, next status.Advice) []string {
	var sentences []string
	if offersBackup := len(next.Step.Safer) > 0; len(next.GivesUp) > 0 && !offersBackup {
		sentences = append(sentences, "If a backup has the lost records, add --from DIR to the repair below.")
	}
	if partitions := leftUnfixed(next); partitions != nil {
		sentences = append(sentences, "The repair below doesn't fix "+text.FirstFew(partitions)+", so run status again after it.")
	}
	return append(p.Paragraph("", strings.Join(sentences, " ")), p.CostLines(next.Costs.BesideLosses())...)
}

// leftUnfixed returns the partitions that still lack records after the suggested repair.
func leftUnfixed(next status.Advice) (partitions []string) {
	for _, l := range next.LeavesMissing {
		partitions = append(partitions, l.Partition)
	}
	return partitions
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
	if !step.GivesUpAny(advice.ByAbort) {
		return nil
	}
	return p.Paragraph("", "If you know that a transaction was committed, change its --abort to --commit.")
}

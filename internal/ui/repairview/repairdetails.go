package repairview

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/paint"
	"github.com/kafsck/kafsck/internal/ui/statusview"
)

// This file prints the details of a plan: its steps, its decisions, and what it leaves to the brokers.

func (v planView) details(steps []*planned.Step) {
	p := v.p
	stepTable(p, v.Plan, steps)
	if v.result.LeavesDecisions {
		p.Lines("", "The plan doesn't cover the following, which you must deal with after it:")
	}
	v.decisions()
	for _, step := range v.Together() {
		if !p.FromArchive {
			p.Line("")
			printChoice(p, "all at once: ", step)
		}
	}
	if skipped := statusview.SkippedText(v.Facts().Skipped); skipped != "" {
		printHeading(p, paint.Yellow, "note", skipped)
	}
	if step := v.CatchUp(); !step.IsZero() && !p.FromArchive {
		printHeading(p, paint.Yellow, "caution", "some replicas lack committed records, and Kafka may elect one of them as the leader")
		printChoice(p, "  - ", step)
	}
	if unloadable := v.Unloadable(); unloadable != nil {
		p.Line("")
		p.Wrap(p.Paint(paint.Yellow, "caution")+": ", "  ", unloadable.Message())
		if !p.FromArchive {
			printChoice(p, "  - ", unloadable.Remedy)
		}
	}
	repairFetch(p, v.Plan)
	repairRemainder(p, v.Plan) // the Refetches: partitions that the broker fetches from their leaders after startup
	p.Line("")
	v.repairRemarks()
}

// decisions prints the decisions. It skips the ones about fetching files and about expiring records, which
// repairFetch and repairRemarks print. If the question offers any choice of a decision, only the situation is printed
// here, and the choices follow with the question.
func (v planView) decisions() {
	p := v.p
	var seeminglyStray []string
	transactions := tabledTransactions(v.Plan, v.result.Question)
	for _, group := range decision.Groups(v.Decisions) {
		d := group[0]
		isInTable := d.Transaction != nil && transactions != nil
		if isInTable || d.Kind == decision.Fetch || d.Expiring != nil {
			continue
		}
		if d.AwaitsMetadata { // the partition may only look stray because the metadata log is damaged
			seeminglyStray = append(seeminglyStray, d.Path)
			continue
		}
		if d.Kind == decision.Running && d.Recommended.Instruction == v.result.Next.Instruction {
			continue // the table has the fault, and the screen ends with this advice
		}
		if d == v.result.Advised && len(group) == 1 {
			advisedDecision(p, d, v.result.Next)
			continue
		}
		isPlainLoss := d.Kind == decision.Lost && d.AnswerFlags != nil
		isInChoice := !d.Warning && (v.result.MakesDecisions || v.result.BeginsWithLoss && isPlainLoss)
		isAsked := d.IsAskedBy(v.result.Question) || d.IsAskedBy(v.result.Postponed) || isInChoice || v.result.PutsOff(d)
		showsNoChoice := isAsked || len(d.Choices) < 2
		title := asChoice // the label is "decide", or "problem" with asProblem
		if showsNoChoice {
			title = asProblem
		}
		if len(group) == 1 {
			decisionSituation(p, d, title)
		} else {
			groupSituation(p, v.Plan, group, title)
		}
		if !isAsked {
			decisionChoices(p, group.Combined())
		}
	}
	v.transactionTable(transactions)
	// The screen ends with the question then, and not with the command that answers for these transactions.
	if answer := v.AnswerAtLostEnds(); v.result.Question != nil && transactions != nil && !answer.IsZero() {
		printChoice(p, "  - ", answer)
		p.Lines(statusview.AboutAborts(p, answer)...)
	}
	printSeeminglyStray(p, seeminglyStray)
}

// repairRemarks says what the plan doesn't cover, and what is normal but may be unwanted.
func (v planView) repairRemarks() {
	p, plan, question := v.p, v.Plan, v.result.Question
	open := plan.OpenDecisions()
	isStalled := len(plan.Steps) == 0 && len(open) > 0
	hasResult := !isStalled && question == nil
	// Warn of the replicas that retention empties after startup (Expiring) only if the operator may not run kafsck
	// again: if nothing is left to do, or after a fix by hand. Steps are followed by kafsck status, which warns too.
	byHand := slices.ContainsFunc(open, func(d *decision.Decision) bool { return d.Kind == decision.Manual })
	nothingLeft := hasResult && len(plan.Steps) == 0
	mayBeLastRun := nothingLeft || byHand && !v.result.IsPrerequisite // that advice says to check again
	for _, d := range plan.Decisions {
		if d.Expiring != nil && mayBeLastRun {
			p.Wrap("note: ", "  ", ui.RetentionNote(plan.Facts().RetentionGuess().Expired, d.Expiring[0], len(d.Expiring)-1))
		}
	}
	if plan.CatchesUpAfterPowerCut() {
		p.Wrap("", "", "No broker was shut down cleanly, so each replica gets the newest records that any replica has kept.")
	}
	if note := ui.UnevenEndsNote(plan.UnevenEnds()); note != "" {
		p.Wrap("note: ", "  ", note)
	}
	if note := quickNote(plan); note != "" {
		p.Wrap("", "", note)
	}
	if paths := plan.KeysUnchecked(); paths != nil {
		p.Wrap("", "", fmt.Sprintf("The keys of %s don't fit into memory, so they aren't checked yet. With --apply, kafsck checks them in a file in OUT before it changes anything, and may then choose another copy or ask for a decision.", text.Count(len(paths), "replica")))
	}
	// Scope says what the plan doesn't cover: replicas that weren't compared, or errors outside the selected partitions.
	// The replicas only matter once the plan has a result, and no decision is left.
	if isFinal := hasResult && len(open) == 0; isFinal || plan.SkipsLogDirErrors {
		if scope := plan.Scope(); scope != "" {
			p.Wrap("", "", scope)
		}
	}
}

// quickNote says what a quick repair has read, or returns "" if that is everything.
func quickNote(plan *repair.Plan) string {
	inFull, all := plan.Coverage()
	switch atEnds := plan.ReadAtEnds(); {
	case inFull == all:
		return ""
	case atEnds == 0:
		return fmt.Sprintf("Quick check: only the partitions with signs of damage (%d of %d) were read in full. "+
			"To find damage inside the closed segments of the others, run it without --quick.", inFull, all)
	default:
		return fmt.Sprintf("Quick check: in %s that a crash has affected, kafsck read only the newest segments. It read %d of %s in full. "+
			"To find damage inside older segments, run it without --quick.", text.Count(atEnds, "partition"), inFull, text.Count(all, "partition"))
	}
}

// printHeading begins a section of a plan with a coloured label.
func printHeading(p *ui.Printer, how paint.Style, label, sentence string) {
	p.Line("")
	p.Fit("%s: %s", p.Paint(how, label), sentence)
}

// repairFetch lists all that has to come from other machines, with one command to apply it.
func repairFetch(p *ui.Printer, plan *repair.Plan) {
	all := plan.FetchAll()
	if all.IsZero() {
		return
	}
	p.Line("\n%s the missing files from other machines:", p.Paint(paint.Yellow, string(decision.Fetch)))
	for _, d := range plan.Decisions {
		if d.Kind == decision.Fetch {
			p.Wrap("  ", "    ", d.Path+": "+d.Situation)
		}
	}
	if !p.FromArchive {
		printChoice(p, "  - ", all)
	}
}

package repair

// This file combines the questions about transactions, so that one command answers them all.

import (
	"context"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/suggest"
	"github.com/kafsck/kafsck/internal/segments/salvage"
)

// openTransactions are transactions whose outcomes the operator has to give.
type openTransactions []*decision.OpenTransaction

func transactionsIn(decisions []*decision.Decision) (all openTransactions) {
	for _, d := range decisions {
		if d.Transaction != nil {
			all = append(all, d.Transaction)
		}
	}
	return all
}

// toAnswer returns the transactions for which a suggested command may have answers.
func (plan *Plan) toAnswer() openTransactions {
	if plan.hasOutdatedAnswers {
		return nil
	}
	return transactionsIn(plan.Decisions)
}

// recommended returns the only transactions whose answers may become a next step.
func (all openTransactions) recommended() openTransactions {
	return slices.DeleteFunc(slices.Clone(all), func(t *decision.OpenTransaction) bool { return !t.IsRecommended })
}

func (all openTransactions) unread() (logs survey.UnreadCopies) {
	for _, t := range all {
		logs = logs.With(t.Unread)
	}
	return logs
}

func (all openTransactions) answerFlags() (flags advice.Command) {
	for _, t := range all {
		if t.CommittedElsewhere {
			flags = append(flags, t.Commit()...)
		} else {
			flags = append(flags, t.Abort()...)
		}
	}
	return flags
}

// split separates the transactions for which a command may have an answer from those for which that would be a guess.
func (all openTransactions) split() (answered, undecided openTransactions) {
	for _, t := range all {
		if t.NeedsGuess() {
			undecided = append(undecided, t)
		} else {
			answered = append(answered, t)
		}
	}
	return answered, undecided
}

func (all openTransactions) needGuess() bool {
	return slices.ContainsFunc(all, (*decision.OpenTransaction).NeedsGuess)
}

// bothOutcomes returns one command that aborts the undecided transactions, and one that commits them, or nil if there are none.
// Each also answers for the others, and accepts some losses. Their condition may be "".
func (all openTransactions) bothOutcomes(commands suggest.Commands, condition string, losses advice.Command, cautions string) []advice.Step {
	answered, undecided := all.split()
	if len(undecided) == 0 {
		return nil
	}
	var aborts, commits advice.Command
	for _, t := range undecided {
		aborts = append(aborts, t.Abort()...)
		commits = append(commits, t.Commit()...)
	}
	ifEnded := "if "
	if condition != "" {
		ifEnded = condition + ", and "
	}
	var details string
	if len(undecided) == 1 {
		ifEnded += "the transaction " + undecided[0].String() + " was "
	} else {
		ifEnded += "all " + text.Number(len(undecided)) + " undecided transactions were "
		details = ". If their outcomes differ, give each one its own flag"
	}
	if len(answered) > 0 {
		details += ". " + answered.explainAnswers()
	}
	if losses != nil {
		details += alsoAcceptsLoss + cautions
	}
	others := losses.With(answered.answerFlags()...)
	return []advice.Step{
		commands.Apply(ifEnded+"aborted, hide the records"+details, others.With(aborts...)...),
		commands.Apply(ifEnded+"committed, keep the records visible"+details, others.With(commits...)...),
	}
}

const alsoAcceptsLoss = ". The command also accepts the loss of the missing records"

func (all openTransactions) areProven() bool {
	return !slices.ContainsFunc(all, func(t *decision.OpenTransaction) bool { return !t.IsProven() })
}

// howToCorrect says what to change in the answerFlags if the application knows better.
func (all openTransactions) howToCorrect() string {
	guessesCommit := func(t *decision.OpenTransaction) bool { return t.CommittedElsewhere && !t.IsProven() }
	if slices.ContainsFunc(all, guessesCommit) {
		return "give --commit only where the application committed, and otherwise --abort"
	}
	return "change --abort to --commit where the application committed"
}

func (all openTransactions) question() string {
	if all.areProven() {
		return "only other logs show how " + text.Count(len(all), "transaction") + " ended"
	}
	question := "kafsck can't tell how " + text.Count(len(all), "transaction") + " ended"
	if unread := all.unread(); unread.OnOtherBrokers() && unread.AreCopied {
		question += ": your copies of " + unread.Log + " prove no outcome"
	}
	return question
}

// explainAnswers says what the answerFlags of a suggested command do.
func (all openTransactions) explainAnswers() string {
	var unknown, commits, aborts, likelyCommits, likelyAborts int
	var caution string
	for _, t := range slices.Backward(all) {
		switch {
		case t.IsSuggestion && t.CommittedElsewhere:
			likelyCommits++
		case t.IsSuggestion:
			likelyAborts++
		case t.CommittedElsewhere:
			commits++
		case t.AbortedByCoordinator:
			aborts++
		default:
			unknown++
			if t.MayStillCommit {
				caution = ". Check the application first: " + t.String() + " hasn't timed out, and a later commit wouldn't undo the abort"
			}
		}
	}
	var does []string
	add := func(verb string, count int, which string) {
		switch {
		case count == 0:
		case does == nil:
			does = append(does, verb+" "+text.Count(count, "transaction")+" "+which)
		default:
			does = append(does, verb+" "+text.Number(count)+" "+which)
		}
	}
	add("aborts", unknown, "whose outcome is unknown")
	add("commits", commits, "that other logs show as committed")
	add("aborts", aborts, "that the coordinator shows as aborted")
	add("commits", likelyCommits, "whose commit only timestamps suggest")
	add("aborts", likelyAborts, "whose abort only timestamps suggest")
	return "The command " + strings.Join(does, ", and ") + caution
}

// AnswerAtLostEnds returns the command that applies the plan, and ends the transactions that a crash has left open. It leaves
// out those that an unread log may decide, and is the zero Step if none is left.
func (plan *Plan) AnswerAtLostEnds() advice.Step {
	open := plan.toAnswer().recommended()
	if len(open) == 0 {
		return advice.Step{}
	}
	return plan.Commands().Apply("repair the logs. "+open.explainAnswers(), open.answerFlags()...)
}

// answerAll returns one command for all questions about transactions and lost records, or one for each outcome if it could only
// guess. It returns nil if no transaction is in question, or if AnswerAtLostEnds does the same.
func (plan *Plan) answerAll() []advice.Step {
	var losses advice.Command
	var cautions strings.Builder
	for _, d := range plan.Decisions {
		if d.Kind == decision.Lost {
			losses = append(losses, d.AnswerFlags...)
			cautions.WriteString(d.SurplusCaution)
		}
	}
	open := plan.toAnswer()
	onlyAtLostEnds := losses == nil && len(open.recommended()) == len(open)
	if len(open) == 0 || onlyAtLostEnds {
		return nil
	}
	var condition string
	if unread := open.unread(); unread.Any() {
		condition = suggest.WithoutUnreadLogs(unread)
	}
	if open.needGuess() {
		return open.bothOutcomes(plan.Commands(), condition, losses, cautions.String())
	}
	instruction := "find out how each transaction ended, and " + open.howToCorrect()
	if open.areProven() {
		instruction = "give each transaction the outcome that other logs show"
	}
	if condition != "" {
		instruction = condition + ", " + instruction
	}
	if losses != nil {
		instruction += alsoAcceptsLoss + cautions.String()
	}
	return []advice.Step{plan.Commands().Apply(instruction, losses.With(open.answerFlags()...)...)}
}

// AskForUnreadLogs returns the step that gets the unread logs which may show how transactions ended, with the answers for an
// operator who can't. It is the zero Step if there are no such logs.
func (plan *Plan) AskForUnreadLogs() advice.Step {
	if !plan.toAnswer().unread().Any() {
		return advice.Step{}
	}
	return plan.readMore().Or(plan.answerAll()...)
}

func (plan *Plan) readMore() advice.Step {
	open := plan.toAnswer()
	step := plan.Commands().StatusWithUnreadLogs(open.unread())
	step.Why = open.question()
	return step
}

// askAboutTransactions returns what status says about a problem that waits for the outcome of a transaction. Unless a crash has
// left it open and all logs were read, the operator has more to decide, so the step repairs nothing. It leaves the choice between two
// outcomes to the plan, which shows the transactions.
func (plan *Plan) askAboutTransactions(d *decision.Decision) advice.Step {
	open := plan.toAnswer()
	awaitsLogs := d.Transaction != nil && d.Transaction.Unread.Any() && open != nil
	switch {
	case d.HasRecommendedOutcome():
		return plan.AnswerAtLostEnds()
	case awaitsLogs && open.needGuess():
		const choose = ", see the commands for both outcomes (this changes nothing)"
		return plan.readMore().Or(plan.Commands().SeePlan().WithInstruction(suggest.WithoutUnreadLogs(open.unread()) + choose))
	case awaitsLogs:
		return plan.AskForUnreadLogs()
	}
	step := advice.Step{Why: transactionsIn(plan.Decisions).question(), Instruction: d.ShortAdvice}
	if d.FollowUps != nil {
		step.Instruction += " and " + d.FollowUps[0].ShortAdvice
	}
	step.More = []advice.Step{plan.Commands().SeePlan()}
	if !open.needGuess() {
		step.More = append(step.More, plan.answerAll()...)
	}
	return step
}

// UnusedAnswers returns the flags --commit and --abort that name no transaction whose outcome is in question.
func (plan *Plan) UnusedAnswers() (flags []string) {
	add := func(flag string, answers []decision.TransactionID) {
		for _, id := range answers {
			if !slices.Contains(plan.usedAnswers, id) {
				flags = append(flags, flag+" "+id.String())
			}
		}
	}
	add("--commit", plan.options.Commit)
	add("--abort", plan.options.Abort)
	return flags
}

// findContradictedAnswers sets ContradictedAnswers. The repair follows the operator all the same, who may know more than the logs.
func (plan *Plan) findContradictedAnswers(ctx context.Context) {
	for _, p := range plan.partitions {
		if p.UsedAnswers == nil {
			continue
		}
		for _, r := range p.Seen.Local() {
			for _, t := range plan.Facts().Unfinished(ctx, r.CheckResult) {
				id := decision.TransactionID{Partition: p.Seen.Name.String(), FirstOffset: t.LastRunOffset}
				commits := slices.Contains(plan.options.Commit, id)
				outcome := t.Outcome()
				if outcome == nil || commits == outcome.Committed || !slices.Contains(p.UsedAnswers, id) {
					continue
				}
				answer := Answer{TransactionID: id, Commits: commits, IsRefuted: outcome.IsProven}
				if !slices.Contains(plan.ContradictedAnswers, answer) {
					plan.ContradictedAnswers = append(plan.ContradictedAnswers, answer)
				}
			}
		}
	}
}

// Answer is the outcome that --commit or --abort gives a transaction.
type Answer struct {
	decision.TransactionID
	Commits bool
	// IsRefuted means that other logs prove the other outcome, and don't just suggest it.
	IsRefuted bool
}

// noteOutdatedAnswers sets hasOutdatedAnswers. The plan was made before the steps wrote their markers, and a commit marker in one
// partition is evidence for the same transaction in the others.
func (a *Applied) noteOutdatedAnswers() {
	commits := func(m salvage.Marker) bool { return m.Outcome == salvage.Commit }
	getsCommit := func(r *planned.Replica) bool { return r.Rewritten && slices.ContainsFunc(r.Log.Markers, commits) }
	hasNewCommit := func(p *planned.Partition) bool { return slices.ContainsFunc(p.Replicas, getsCommit) }
	a.hasOutdatedAnswers = !transactionsIn(a.Decisions).areProven() && slices.ContainsFunc(a.partitions, hasNewCommit)
}

// forgetAppliedAnswers keeps the next command from repeating an answer whose marker has been written.
func (a *Applied) forgetAppliedAnswers() {
	for _, p := range a.partitions {
		isRewritten := slices.ContainsFunc(p.Replicas, func(r *planned.Replica) bool { return r.Rewritten })
		if p.Pending != nil || !isRewritten {
			continue
		}
		for _, id := range p.UsedAnswers {
			flags := a.options.DecisionFlags
			if value := slices.Index(flags, advice.Literal(id.String())); value > 0 {
				a.options.DecisionFlags = slices.Concat(flags[:value-1], flags[value+1:])
			}
		}
	}
}

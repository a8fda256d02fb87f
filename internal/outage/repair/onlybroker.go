package repair

// This file has the choice "if there are no other brokers", for a broker of which no file shows whether it has peers.

import (
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/suggest"
)

// onlyBroker is what that choice gives up.
type onlyBroker struct {
	losses advice.Command
	// open are the transactions whose markers may be among the lost records.
	open     openTransactions
	unread   survey.UnreadCopies
	cautions string
}

func lossesOfOnlyBroker(decisions []*decision.Decision) (b onlyBroker) {
	for _, d := range decisions {
		if d.IfOnlyBroker != nil {
			b.losses = append(b.losses, d.IfOnlyBroker...)
			b.open = append(b.open, transactionsIn(d.FollowUps)...)
			b.unread = b.unread.With(d.Unread)
			b.cautions += d.SurplusCaution
		}
	}
	b.unread = b.unread.With(b.open.unread())
	return b
}

// accept returns the one command that accepts the losses, or the zero Step. It leaves out the outcomes that it could only guess.
func (b onlyBroker) accept(commands suggest.Commands) advice.Step {
	if b.losses == nil {
		return advice.Step{}
	}
	instruction := suggest.IfOnlyBroker(b.unread) + ", and no backup has the records, accept their loss" + b.cautions
	answered, undecided := b.open.split()
	if len(answered) > 0 {
		instruction += ". " + answered.explainAnswers()
	}
	if len(undecided) > 0 {
		instruction += ". The repair then asks how " + text.Count(len(undecided), "transaction") + " ended"
	}
	return commands.Apply(instruction, b.losses.With(answered.answerFlags()...)...)
}

// withBothOutcomes returns the commands that also have the outcomes which accept leaves out, or nil if there are none.
func (b onlyBroker) withBothOutcomes(commands suggest.Commands) []advice.Step {
	return b.open.bothOutcomes(commands, suggest.IfOnlyBroker(b.unread), b.losses, b.cautions)
}

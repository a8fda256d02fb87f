package repair

import (
	"context"
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
)

// Costs are the side effects of a repair: what it gives up, and what it brings back.
type Costs struct {
	// Losses include those that follow from the suggested answers about transactions.
	Losses []*planned.Loss
	// Others are the remaining side effects, each as the rest of "The repair below …".
	Others []string

	catchesUp bool
	gain      string // what the repair saves in return for the Losses
}

// BesideLosses is like Sentences, for a screen that has the losses in its table.
func (c Costs) BesideLosses() []string {
	c.Losses = nil
	return c.Sentences()
}

// Sentences describes all costs, each as the rest of "The repair below …".
func (c Costs) Sentences() (sentences []string) {
	if c.catchesUp {
		sentences = append(sentences, "gives each replica the newest records that any has kept")
	}
	if len(c.Losses) > 0 {
		sentences = append(sentences, c.gain+". It gives up "+lossText(c.Losses)+", as that data is already missing or damaged. To use a backup, add --from DIR")
	}
	return append(sentences, c.Others...)
}

// Costs returns what the steps give up or bring back.
func (plan *Plan) Costs() Costs {
	work := plan.workWithAnswers()
	costs := Costs{Losses: work.Losses, catchesUp: plan.CatchesUpAfterPowerCut(), gain: gainText(work)}
	for _, s := range plan.Steps {
		if s.Cost != "" && !slices.Contains(costs.Others, s.Cost) {
			costs.Others = append(costs.Others, s.Cost)
		}
	}
	return costs
}

// CostsOfApplying returns the Costs of the suggested repair, which may read more than the preview has, and so find more
// damage. If the repair reads all logs and they are small, its own plan supplies the costs.
func (plan *Plan) CostsOfApplying(ctx context.Context) Costs {
	readsMore := slices.ContainsFunc(plan.partitions, func(p *planned.Partition) bool {
		return !p.Seen.InDepth() && (!plan.options.Quick || needsCloserLook(p))
	})
	if !readsMore {
		return plan.Costs()
	}
	if !plan.options.Quick && plan.Facts().LogBytes <= facts.FullUpTo {
		if whole, err := Read(ctx, plan.cluster.Store, plan.options); err == nil {
			return whole.Costs()
		}
	}
	more := "reads more, and may give up damaged records that it finds"
	if slices.ContainsFunc(plan.partitions, hasUnreadQuestion) {
		more += ". It may then ask how open transactions ended"
	}
	costs := plan.Costs()
	costs.Others = append(costs.Others, more)
	return costs
}

// workWithAnswers returns the plan's work, with the losses that the answers in AnswerAtLostEnds add.
func (plan *Plan) workWithAnswers() planned.Work {
	work := planned.Work{Steps: plan.Steps, Losses: slices.Clone(plan.Losses)}
	for _, p := range plan.partitions {
		if p.Pending != nil && p.Pending.HasRecommendedOutcome() {
			for _, span := range p.Pending.Transaction.Lost {
				work.AddLoss(p, span)
			}
		}
	}
	return work
}

// gainText says what a repair with losses saves. The worst problem, which the operator has just read about, may be in
// a partition that loses nothing.
func gainText(work planned.Work) string {
	mentioned := make(map[*planned.Partition]bool)
	for _, l := range work.Losses {
		mentioned[l.Of] = true
	}
	var restored []string
	for _, s := range work.Steps {
		if s.Restored > 0 && !mentioned[s.Of] {
			mentioned[s.Of] = true
			restored = append(restored, s.Of.Seen.Name.String())
		}
	}
	keeps := "keeps the intact records"
	if marked := withMarkedEnds(work.Losses); marked != nil {
		keeps += " and prevents the reuse of offsets in " + text.FirstFew(marked)
	}
	if len(restored) == 0 {
		return keeps
	}
	line := keeps + ", and fully repairs " + restored[0]
	if len(restored) > 1 {
		line += " and " + text.Count(len(restored)-1, "more partition")
	}
	return line
}

// withMarkedEnds names the partitions whose repaired logs continue after a lost end.
func withMarkedEnds(losses []*planned.Loss) (names []string) {
	for _, l := range losses {
		if l.Of != nil && marksLostEnd(l.Of, offsets.Union(l.Span)) {
			names = append(names, l.Partition)
		}
	}
	return slices.Compact(names)
}

// lossText names the losses of a few partitions, or counts those of many.
func lossText(losses []*planned.Loss) string {
	const mostNamed = 3
	var names []string
	lostIn := make(map[string]offsets.Spans)
	for _, l := range losses {
		if lostIn[l.Partition] == nil {
			names = append(names, l.Partition)
		}
		lostIn[l.Partition] = append(lostIn[l.Partition], l.Span)
	}
	if len(names) > mostNamed {
		return "records in " + text.Count(len(names), "partition")
	}
	var parts []string
	for _, name := range names {
		parts = append(parts, lossesOf(name, lostIn[name])...)
	}
	return text.List(parts, "and")
}

// lossesOf describes the losses within a partition's log, and the loss of its end if it is unknown how far that went.
func lossesOf(partition string, lost offsets.Spans) (parts []string) {
	known := offsets.Union(lost...)
	if last := lost[len(lost)-1]; last.Last < 0 {
		from := last.First
		if known != nil && known.End() == from {
			from = known[len(known)-1].First
			known = known[:len(known)-1]
		}
		parts = append(parts, fmt.Sprintf("the end of %s (from offset %d)", partition, from))
	}
	if len(known) > 0 {
		parts = slices.Insert(parts, 0, fmt.Sprintf("%s in %s", known, partition))
	}
	return parts
}

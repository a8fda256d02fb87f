package repair

import "github.com/kafsck/kafsck/internal/finding/advice"

// newGate returns the check for the next steps of a finished plan. It only lets a loss pass if it knows that all copies were read.
func (plan *Plan) newGate() advice.Gate {
	isRead := make(map[advice.Loss]bool)
	for _, p := range plan.partitions {
		if p.Seen.Verdict != nil && !p.Seen.UnreadCopies().Any() {
			isRead[missingRecordsOf(p.Seen.Name.String())] = true
		}
	}
	for _, t := range transactionsIn(plan.Decisions) {
		for _, kind := range []advice.LossKind{advice.ByAbort, advice.ByCommit} {
			isRead[advice.Loss{Kind: kind, Partition: t.Partition, FirstOffset: t.FirstOffset}] = !t.Unread.Any()
		}
	}
	gate := advice.Gate{IsUnread: func(loss advice.Loss) bool { return !isRead[loss] }}
	for _, l := range plan.Losses {
		isTyped := names(plan.options.AcceptLoss, l.Of.Seen) || l.Of.Seen.Preferred != nil
		if loss := missingRecordsOf(l.Partition); !isTyped && gate.IsUnread(loss) {
			gate.WithoutFlag = append(gate.WithoutFlag, loss)
		}
	}
	return gate
}

func missingRecordsOf(partition string) advice.Loss {
	return advice.Loss{Kind: advice.OfMissingRecords, Partition: partition}
}

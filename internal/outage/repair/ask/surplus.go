package ask

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/refetch"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
)

// RepeatedOffsets returns the decision about the surplus records of a replica. lost are the damaged offsets that the
// same repair gives up.
func (q Partition) RepeatedOffsets(l *rewrite.Log, lost offsets.Spans, elections *refetch.Elections) *decision.Decision {
	r := l.Replica
	surplus := r.Surplus
	d := &decision.Decision{
		Kind: decision.Repeated, Path: r.Path, RecordsAtStake: surplus.CountWith(lost),
		Situation: fmt.Sprintf("several intact batches have %s, but a log can only keep one record for each offset. "+
			"The usual causes are a failed append, and a follower that wasn't truncated far enough after an election", surplus.Offsets),
		ShortAdvice: "keep one record for each offset",
		Missing:     lost,
		MissingFrom: q.Seen,
		Look: advice.Do("to see the batches",
			advice.Kafsck("dump").Flag("--from-offset", text.Int(surplus.Offsets[0].First)).Paths(r.Path)),
	}
	choice := keptSide(surplus)
	if lost != nil {
		choice += ", and accept the loss of " + lost.String()
	}
	// Another copy may show which of the batches the cluster has kept.
	switch unread := q.Seen.UnreadCopies(); {
	case unread.OnOtherBrokers():
		d.ShortAdvice = "compare it with the other replicas"
		q.offerOtherReplicas(d, l, elections)
	case unread.LogDirs:
		q.offerOtherLogDirs(d, r)
	default:
		q.recommendLoss(d, choice)
	}
	return d
}

// keptSide says which of the overlapping batches a repair keeps.
func keptSide(surplus survey.Surplus) string {
	switch {
	case !surplus.HasLater:
		return "keep the later batches, which the log continues from"
	case !surplus.HasEarlier:
		return "keep the earlier batches, and drop those that go back to their offsets"
	}
	return "keep the earlier batches in some places, and the later ones in others"
}

// surplusCaution returns a sentence, with the full stop before it, about the intact records that --accept-loss lets a
// repair remove. It is "" if there are none.
func (q Partition) surplusCaution() string {
	var most survey.Surplus
	for _, r := range q.Seen.Local() {
		if r.Surplus.Records > most.Records {
			most = r.Surplus
		}
	}
	if most.Records == 0 {
		return ""
	}
	return ". From " + q.Seen.Name.String() + ", this removes " + rewrite.SurplusText(most)
}

package ask

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/facts/survey"
	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/repair/decision"
	"github.com/kafsck/kafsck/internal/repair/rewrite"
	"github.com/kafsck/kafsck/internal/text"
)

// RepeatedOffsets returns the decision about the surplus records of a replica. lost are the damaged offsets that the
// same repair gives up.
func (q Partition) RepeatedOffsets(r *survey.Replica, lost offsets.Spans) *decision.Decision {
	surplus := r.Surplus
	d := &decision.Decision{
		Kind: decision.Repeated, Path: r.Path, RecordsAtStake: surplus.Records + max(0, countOf(lost)),
		Situation: fmt.Sprintf("several intact batches have %s, but a log can only keep one record for each offset. "+
			"The usual cause is a failed append, whose producer got an error", surplus.Offsets),
		ShortAdvice: "keep one record for each offset",
		Missing:     lost,
		MissingFrom: q.Seen,
		Look: advice.Do("to see the batches",
			advice.Kafsck("dump").Flag("--from-offset", text.Int(surplus.Offsets[0].First)).Paths(r.Path)),
	}
	choice := "keep the batches that the log continues from"
	if lost != nil {
		choice += ", and accept the loss of " + lost.String()
	}
	q.recommendLoss(d, choice)
	return d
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

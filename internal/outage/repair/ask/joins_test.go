package ask

import (
	"testing"

	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

func TestWhichCopyCanBeTakenAsItIs(t *testing.T) {
	_, seen := repairtest.Survey(drawn.New(t, "a"))
	q, r := Partition{Seen: seen}, seen.Replicas[0]
	repairtest.Equal(t, "an ordinary copy is outvoted", q.outvoted(r), false)
	r.Refused = true
	repairtest.Equal(t, "the check found that it lacks records", q.copyable(r), false)
	r.KeepsDeleted = true
	repairtest.Equal(t, "the check only found deleted keys", q.copyable(r), true)
}

func TestAJoinOnlyMentionsTheCoordinatorIfThatDecides(t *testing.T) {
	_, seen := repairtest.Survey(drawn.New(t, "a", "a"))
	q, r := Partition{Seen: seen}, seen.Replicas[0]
	says := func() string {
		return q.whyJoinOn(r) + "; " + q.joinText(r, r)
	}
	repairtest.Mentions(t, says(), "load", false)
	r.Findings = append(r.Findings, new(finding.At(finding.CoordinatorFails, r.Path)))
	repairtest.Mentions(t, says(), "coordinator loads", false)
	repairtest.Mentions(t, says(), "doesn't load", false)
}

package repair

import (
	"testing"

	"github.com/kafsck/kafsck/internal/repair/replay"
)

func TestWhichRefusedBaseGivesWay(t *testing.T) {
	const cleanedEnd = 100
	for _, c := range []struct {
		name   string
		base   refusedBase
		kind   replay.Kind
		offset int64
		want   bool
	}{
		{"another copy's compacted part", refusedBase{}, replay.Ending, cleanedEnd - 1, true},
		{"the part that all copies share", refusedBase{}, replay.KeyLost, cleanedEnd, false},
		{"a key that comes back, wherever its value is", refusedBase{}, replay.KeyBack, cleanedEnd, true},
		{"the operator's choice", refusedBase{preferred: true}, replay.KeyBack, 0, false},
		{"a copy that was refused before", refusedBase{distrusted: true}, replay.KeyBack, 0, false},
		{"its own cleaner removed the last value that is left", refusedBase{own: true}, replay.KeyLost, cleanedEnd - 1, true},
		{"the value isn't in its own compacted part", refusedBase{own: true}, replay.KeyLost, cleanedEnd, false},
		{"its own part has a key that others lack", refusedBase{own: true}, replay.KeyBack, 0, false},
	} {
		c.base.cleanedEnd = cleanedEnd
		if got := c.base.shouldTryOtherCopy(&replay.Refusal{Kind: c.kind, Offset: c.offset}); got != c.want {
			t.Errorf("%s: got %v", c.name, got)
		}
	}
}

func TestTheLastValueThatIsLeftComesFromALessCompactedCopy(t *testing.T) {
	s := zooKeeper(t, ".2|13|4", "12|13|4").write("0"+cleanerOffsets, entry(4)).remove("*/t-0/*2.*", "*/t-0/*4.*").acceptLoss()
	s.repair().logs("12.._", "12.._")
}

func TestARefusedSourceIsNotTriedAgain(t *testing.T) {
	s := zooKeeper(t, ".12|3", ".12|3", ".12|3").zero(0, 1)
	p, r := s.plan().replica(0)
	why := &replay.Refusal{Kind: replay.KeyBack, Offset: 1}
	equal(t, "another source is tried", p.distrustSource(r, why, []*replica{r}), true)
	equal(t, "the new source", r.repairedLog.BaseCopy.Node, 2)

	p, r = s.prefer(1).plan().replica(0)
	equal(t, "the operator's choice is replaced", p.distrustSource(r, why, []*replica{r}), false)
}

func TestARefusalOffersACopyThatPasses(t *testing.T) {
	offered := func(s *scene) int {
		p, _ := s.plan().replica(0)
		var d Decision
		s.Must(p.offerOtherBase(t.Context(), &d))
		return len(d.Choices)
	}
	rows[*scene, int]{
		"two copies":              {zooKeeper(t, "a", "a"), 1},
		"one copy":                {zooKeeper(t, "a"), 0},
		"the operator has chosen": {zooKeeper(t, "a", "a").prefer(0), 0},
	}.check(t, offered)
}

func TestAnUndecidedMarkerBeforeIntactRecordsHoldsBackTheLog(t *testing.T) {
	p, r := zooKeeper(t, "A+c|d").zero(0, 1).acceptLoss().plans("transaction? 0/t-0").replica(0)
	equal(t, "only the end waits", p.onlyEndIsUndecided(r), false)
}

func TestAFormerLeadersAbortDecidesNothing(t *testing.T) {
	s := kraft(t, "A/+c|d", "A-").inSync(0).write("1"+watermarks, entry(1)).zero(0, 1)
	s.plans("transaction? 0/t-0")
}

func TestADigestDecidesNoTransaction(t *testing.T) {
	s := zooKeeper(t, "A+c|d", "A+c|d").zero(0, 1).zero(1, 1).digest(1).acceptLoss()
	s.plans("transaction? 0/t-0")
}

func TestEachHoleGetsOnlyItsOwnMarker(t *testing.T) {
	zooKeeper(t, "A-B-c|d").zero(0, 1, 3).acceptLoss().repair().logs("A-B-cd")
}

func TestAnUndecidedEndIsNotListedAsLost(t *testing.T) {
	s := zooKeeper(t, "aB+c").zero(0, 2, 3).acceptLoss()
	s.remove("0/t-0/*.snapshot", "0/t-0/*index").plans("write-log 0/t-0", "rebuild 0/t-0", "transaction? 0/t-0")
}

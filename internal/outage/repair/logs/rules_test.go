package logs

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/refetch"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
	"github.com/kafsck/kafsck/internal/outage/repair/replay"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
	"github.com/kafsck/kafsck/internal/outage/repair/suggest"
)

func TestWhenAFillIsEnough(t *testing.T) {
	repairtest.Rows[fill, bool]{
		"another local copy has the batches":    {fill{}, true},
		"they are on another machine":           {fill{needsFetch: true}, false},
		"no copy has them":                      {fill{leavesHoles: true}, false},
		"only a damaged compacted log has them": {fill{mixesCompacted: true}, false},
		"only a former leader has them":         {fill{takesUnconfirmed: true}, false},
		"another copy has its lost end":         {fill{ownEndLost: true}, true},
		"it never had the lost end":             {fill{allEndsLost: true}, true},
		"no copy has its lost end":              {fill{ownEndLost: true, allEndsLost: true}, false},
		"intact batches differ":                 {fill{conflict: true}, false},
		"the last leader lacks records":         {fill{disputed: true}, false},
		"malformed records would stay":          {fill{malformed: true}, false},
		"a preferred copy replaces them":        {fill{malformed: true, copyPreferred: true}, true},
		"a .swap file would undo it":            {fill{pendingSwap: true}, false},
		"the disk may not be mounted":           {fill{mayBeUnmounted: true}, false},
		"the disk is full":                      {fill{diskFull: true}, false},
	}.Check(t, fill.isEnough)
}

func TestTheFirstEpochCoversALostBeginning(t *testing.T) {
	history := leaderepoch.History{{Epoch: 1, StartOffset: 10}}
	early := offsets.Between(5, 10)
	repairtest.Equal(t, "a lost beginning", coveringLoss(history, early, repairtest.Holding(10, 20))[0].StartOffset, 5)
	repairtest.Equal(t, "a later loss", coveringLoss(history, offsets.Between(20, 22), repairtest.Holding(10, 20))[0].StartOffset, 10)
	repairtest.Equal(t, "no loss", coveringLoss(history, nil, nil)[0].StartOffset, 10)
	repairtest.Equal(t, "no record has an epoch", len(coveringLoss(nil, early, nil)), 0)
}

// The checkpoint only has epoch 2 from offset 10, and the offsets 5 and 6 are lost.
func TestTheEpochsOfALossBeforeTheFirstEpoch(t *testing.T) {
	history := leaderepoch.History{{Epoch: 2, StartOffset: 10}}
	holding := func(first, end int64, epoch int32) []*verdict.Copy {
		copies := repairtest.Holding(first, end)
		copies[0].Segments[0].Runs[0].Epoch = epoch
		return copies
	}
	const none = -1 // also the epoch of a segment that wasn't read
	repairtest.Rows[[]*verdict.Copy, string]{
		"purged batches of that epoch":       {In: holding(0, 5, 2), Want: "2@0"},
		"purged batches of an earlier epoch": {In: holding(0, 5, 1), Want: "1@0 2@10"},
		"the loss precedes those":            {In: holding(7, 10, 1), Want: "1@5 2@10"},
		"messages before the loss":           {In: holding(0, 5, none), Want: "2@5"},
		"messages after the loss":            {In: holding(7, 10, none), Want: "2@10"},
	}.Check(t, func(copies []*verdict.Copy) string {
		var entries []string
		for _, e := range coveringLoss(history, offsets.Between(5, 7), copies) {
			entries = append(entries, fmt.Sprint(e.Epoch, "@", e.StartOffset))
		}
		return strings.Join(entries, " ")
	})
	repairtest.Equal(t, "purged batches, and a later loss", len(coveringLoss(history, offsets.Between(10, 12), holding(0, 10, 1))), 1)
}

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

// plannerFor returns a planner that has yet to plan the partition of a drawn cluster.
func plannerFor(c *drawn.Cluster, prefer ...string) *planner {
	c.Helper()
	cluster, seen := repairtest.Survey(c, prefer...)
	commands := suggest.Commands{Store: cluster.Store, Report: cluster.Report}
	return newPlanner(seen, Inputs{Cluster: cluster, Elections: &refetch.Elections{Cluster: cluster}, Commands: commands})
}

func TestARefusedSourceIsNotTriedAgain(t *testing.T) {
	c := drawn.New(t, ".12|3", ".12|3", ".12|3")
	c.Zero(0, 1)
	refuse := func(pl *planner) (log *rewrite.Log, triesAnother bool) {
		c.Must(pl.plan(t.Context()))
		log = pl.partition.OnBroker(0).Log
		return log, pl.goal.distrustSource(log, &replay.Refusal{Kind: replay.KeyBack, Offset: 1}, []*rewrite.Log{log})
	}
	log, triesAnother := refuse(plannerFor(c))
	repairtest.Equal(t, "another source is tried", triesAnother, true)
	repairtest.Equal(t, "the new source", log.Target.BaseCopy.Node, 2)

	_, triesAnother = refuse(plannerFor(c, c.Replica(1)))
	repairtest.Equal(t, "the operator's choice is replaced", triesAnother, false)
}

func TestARefusalOffersACopyThatPasses(t *testing.T) {
	offered := func(pl *planner) int {
		var d decision.Decision
		if err := pl.offerOtherBase(t.Context(), &d); err != nil {
			t.Fatal(err)
		}
		return len(d.Choices)
	}
	two := drawn.New(t, "a", "a")
	repairtest.Rows[*planner, int]{
		"two copies":              {plannerFor(two), 1},
		"one copy":                {plannerFor(drawn.New(t, "a")), 0},
		"the operator has chosen": {plannerFor(two, two.Replica(0)), 0},
	}.Check(t, offered)
}

func TestOutsideDamage(t *testing.T) {
	// damagedAt returns a copy whose segments begin at 10, 20 and 30.
	damagedAt := func(base int64) *verdict.Copy {
		r := new(inventory.Replica)
		for _, b := range []int64{10, 20, 30} {
			r.Segments = append(r.Segments, inventory.Segment{Base: b, End: b + 2, Damaged: b == base})
		}
		return &verdict.Copy{Replica: r}
	}
	for _, c := range []struct {
		name       string
		lost, want offsets.Spans
		copies     []*verdict.Copy
	}{
		{"the first segments are deleted, and the last one is torn", offsets.Between(0, 10), offsets.Between(0, 10), []*verdict.Copy{damagedAt(30)}},
		{"in a damaged segment", offsets.Between(12, 20), nil, []*verdict.Copy{damagedAt(10)}},
		{"on both sides of a damaged segment", offsets.Between(19, 31), offsets.Spans{{First: 19, Last: 19}, {First: 30, Last: 30}}, []*verdict.Copy{damagedAt(20)}},
		{"after the last intact batch", offsets.Between(32, 99), nil, []*verdict.Copy{damagedAt(30)}},
		{"damaged in another copy", offsets.Between(22, 30), nil, []*verdict.Copy{damagedAt(10), damagedAt(20)}},
		{"given up in another copy", offsets.Between(22, 30), nil, []*verdict.Copy{{Replica: &inventory.Replica{AcceptedAsLost: offsets.Between(22, 30)}}}},
		{"an unknown end", offsets.Spans{{First: 32, Last: -1}}, nil, []*verdict.Copy{damagedAt(10)}},
	} {
		if got := outsideDamage(c.lost, c.copies); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}

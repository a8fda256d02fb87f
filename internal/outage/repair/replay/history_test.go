package replay

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// randomHistory returns a log whose epochs rise with gaps. Some have no records.
func randomHistory(dice *rand.Rand) *log {
	l := &log{divergedFrom: dice.Int64N(40)}
	l.Standing = Standing(dice.IntN(int(Preferred) + 1))
	var epoch int32
	var offset int64
	for range dice.IntN(8) {
		epoch += 1 + dice.Int32N(2)
		l.Epochs = append(l.Epochs, statefile.EpochEntry{Epoch: epoch, StartOffset: offset})
		if batches := dice.Int64N(5); batches > 0 {
			l.runs = append(l.runs, run{epoch: epoch, first: offset, last: offset + batches - 1, batches: batches})
			offset += batches
		}
	}
	return l
}

// leavesByAllPairs holds each run of a log against all that the leader has.
func leavesByAllPairs(l, leader *log) int64 {
	at := int64(math.MaxInt64)
	for _, mine := range l.runs {
		var starts []statefile.EpochEntry
		if l.Standing < InSync {
			starts = append(starts, leader.Epochs...)
		}
		for _, theirs := range leader.runs {
			starts = append(starts, statefile.EpochEntry{Epoch: theirs.epoch, StartOffset: theirs.first})
			if theirs.epoch < mine.epoch && mine.first <= theirs.last && mine.first < leader.divergedFrom {
				at = min(at, mine.first)
			}
		}
		for _, e := range starts {
			if e.Epoch > mine.epoch && e.StartOffset <= mine.last && e.StartOffset < leader.divergedFrom {
				at = min(at, max(e.StartOffset, mine.first))
			}
		}
	}
	return at
}

func TestTheNearestEpochsShowWhereALogLeaves(t *testing.T) {
	dice := rand.New(rand.NewPCG(53, 1))
	departures := 0
	for range 5000 {
		l := randomHistory(dice)
		leader := randomHistory(dice)
		want := leavesByAllPairs(l, leader)
		if got := l.divergesAt(leader, 0); got != want {
			t.Fatalf("%v leaves %v with %v below %d at %d, not %d",
				l.runs, leader.runs, leader.Epochs, leader.divergedFrom, got, want)
		}
		if want != math.MaxInt64 {
			departures++
		}
	}
	if departures < 1000 {
		t.Errorf("only %d logs leave their leader", departures)
	}
}

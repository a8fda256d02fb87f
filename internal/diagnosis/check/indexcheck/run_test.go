package indexcheck

import (
	"math/rand/v2"
	"reflect"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
)

// runChecker is what the three checks have in common.
type runChecker interface {
	Batch(*Batch)
	Due() Due
}

// randomLog returns batches with gaps, falling timestamps, aborts and faults.
func randomLog(random *rand.Rand) []Batch {
	oneIn := func(n int) bool { return random.IntN(n) == 0 }
	log := make([]Batch, 60)
	var position, offset, timestamp int64
	for i := range log {
		offset += random.Int64N(2)
		timestamp += random.Int64N(5) - 2
		b := Batch{
			Position: position, End: position + 60 + random.Int64N(40), FirstOffset: offset, LastOffset: offset + random.Int64N(3),
			MaxTimestamp: timestamp, Magic: 2, Suspect: oneIn(30), Unreliable: oneIn(30), AfterGap: oneIn(30),
			Transactional: oneIn(8), ProducerID: random.Int64N(2),
		}
		if oneIn(10) {
			b.Abort = &Abort{ProducerID: b.ProducerID, FirstOffset: -1, Stable: -1, After: -1}
		}
		log[i] = b
		position = b.End
		offset = b.LastOffset + 1
	}
	return log
}

// randomChecks returns the checks of three indexes that have entries for a few batches. Some entries are wrong.
func randomChecks(t *testing.T, random *rand.Rand, log []Batch) []runChecker {
	sometimesOff := func(value int64) int64 {
		if random.IntN(6) == 0 {
			return value + random.Int64N(41) - 20
		}
		return value
	}
	var offsets, times pairs
	var aborts []byte
	for _, b := range log {
		if random.IntN(12) == 0 {
			offsets = append(offsets, [2]int64{sometimesOff(b.LastOffset), sometimesOff(b.Position)})
			times = append(times, [2]int64{sometimesOff(b.MaxTimestamp), sometimesOff(b.LastOffset)})
		}
		if b.Abort != nil {
			entry := indexfile.TxnEntry{ProducerID: b.ProducerID, LastOffset: sometimesOff(b.FirstOffset), LastStableOffset: sometimesOff(b.FirstOffset + 1)}
			aborts = indexfile.AppendTxnEntry(aborts, entry)
		}
	}
	return []runChecker{offsetsOf(t, offsets.offsets()), timesOf(t, times.times()), txnsOf(t, 0, aborts)}
}

// passInRuns shows a check only the batches that it has to see, and returns how many it was spared.
func passInRuns(x runChecker, log []Batch) (spared int) {
	var due Due
	var run Run
	catchUp := func() {
		if passer, needsRuns := x.(interface{ Pass(*Run) }); needsRuns && !run.IsEmpty() {
			passer.Pass(&run)
		}
		run = Run{}
	}
	for i := range log {
		b := &log[i]
		isOrdinary := !b.Suspect && !b.Unreliable && !b.AfterGap && b.Abort == nil
		if isOrdinary && !due.Includes(b.Position, b.LastOffset, b.MaxTimestamp) {
			run.Add(b.Position, b.End, b.LastOffset, b.MaxTimestamp)
			spared++
			continue
		}
		catchUp()
		x.Batch(b)
		due = x.Due()
	}
	catchUp()
	return spared
}

func TestRunsLeaveTheSameStateAsSingleBatches(t *testing.T) {
	spared, total := 0, 0
	for seed := range uint64(2000) {
		log := randomLog(rand.New(rand.NewPCG(seed, 0)))
		single := randomChecks(t, rand.New(rand.NewPCG(seed, 1)), log)
		inRuns := randomChecks(t, rand.New(rand.NewPCG(seed, 1)), log)
		for i, x := range single {
			for j := range log {
				x.Batch(&log[j])
			}
			spared += passInRuns(inRuns[i], log)
			total += len(log)
			if !reflect.DeepEqual(x, inRuns[i]) {
				t.Fatalf("seed %d:\nsingle batches: %+v\nruns: %+v", seed, x, inRuns[i])
			}
		}
	}
	if spared < total/2 {
		t.Errorf("only %d of %d batches were in runs", spared, total)
	}
}

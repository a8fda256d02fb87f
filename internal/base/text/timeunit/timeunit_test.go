package timeunit

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"
)

func TestATimeIsRecognisedInEachUnit(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	first := time.Date(firstYear, 1, 1, 0, 0, 0, 0, time.UTC).Unix()
	end := time.Date(lastYear+1, 1, 1, 0, 0, 0, 0, time.UTC).Unix()
	for range 10_000 {
		written := time.Unix(first+random.Int64N(end-first), 0)
		inUnit := map[Unit]int64{Seconds: written.Unix(), "": written.UnixMilli(), Microseconds: written.UnixMicro(), Nanoseconds: written.UnixNano()}
		for want, timestamp := range inUnit {
			if got := OfRecord(timestamp); got != want || !got.Time(timestamp).Equal(written) {
				t.Fatalf("%d is taken for %q, %v; want %q, %v", timestamp, got, got.Time(timestamp), want, written)
			}
		}
	}
}

func TestMadeUpTimestampsHaveNoUnit(t *testing.T) {
	madeUp := []int64{math.MinInt64, -1_700_000_000, -1, 0, 1234567890, 1234567890123456, math.MaxInt32, math.MaxUint32, math.MaxInt64}
	for n := int64(1); n <= 1e18 && n > 0; n *= 10 {
		madeUp = append(madeUp, n-1, n, n+1000)
	}
	for _, timestamp := range madeUp {
		if unit := OfRecord(timestamp); unit != "" {
			t.Errorf("%d is taken for %s", timestamp, unit)
		}
	}
}

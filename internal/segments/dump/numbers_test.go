package dump

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
)

// A line that is changed in place equals one that is written anew.
func TestNumbersChangeInPlace(t *testing.T) {
	random, line := rand.New(rand.NewPCG(1, 2)), newNumbers("a: ", " b: ", " c: ", ".")
	var values [3]int64
	for range 100_000 {
		v := &values[random.IntN(len(values))]
		*v = []int64{*v + 1, *v - 1, *v + random.Int64N(2000), -*v, random.Int64() >> random.IntN(64),
			smallestOf[random.IntN(len(smallestOf))], math.MinInt64, math.MaxInt64 - random.Int64N(20)}[random.IntN(8)]
		want := fmt.Sprintf("a: %d b: %d c: %d.", values[0], values[1], values[2])
		if got := line.append(nil, values[:]...); string(got) != want {
			t.Fatalf("got %s, want %s", got, want)
		}
	}
}

func TestAppendNumberOfEveryLength(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for _, smallest := range smallestOf {
		numbers := []int64{smallest - 1, smallest, smallest + 1}
		for range 1000 {
			numbers = append(numbers, random.Int64N(smallest+1))
		}
		for _, n := range numbers {
			if got := appendNumber([]byte("n: "), n); string(got) != fmt.Sprintf("n: %d", n) {
				t.Fatalf("got %s for %d", got, n)
			}
		}
	}
}

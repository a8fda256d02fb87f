package ui

import (
	"math"
	"testing"
)

func TestTransactionAge(t *testing.T) {
	for ms, want := range map[int64]string{90_000: "1m30s", 3_690_123: "1h1m", math.MaxInt64: "9223372036854775807 ms"} {
		if got := transactionAge(ms); got != want {
			t.Errorf("%d: %s", ms, got)
		}
	}
}

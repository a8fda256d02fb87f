package main

import (
	"testing"
	"time"
)

// The machine is fast for the first run of the other program only, so the best runs would give a ratio of 2.
func TestRatioIgnoresAChangeOfSpeed(t *testing.T) {
	own := cost{runs: []time.Duration{200, 220, 330, 220}}
	other := cost{runs: []time.Duration{100, 200, 300, 200}}
	if got := own.relativeTo(other); got != 1.1 {
		t.Errorf("the ratio is %v, want 1.1", got)
	}
}

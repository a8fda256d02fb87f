package lookup

import (
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
)

func TestPassedOver(t *testing.T) {
	const checkpoint = "log-start-offset-checkpoint"
	last := offsets.All.Last
	at900 := &Found{BatchBaseOffset: 900}
	for _, c := range []struct {
		name         string
		result       Result
		logStartFile string
		first, last  int64
	}{
		{"an offset in a gap", Result{Target: Target{Offset: 590}, Found: at900}, checkpoint, 590, 899},
		{"an offset in its batch", Result{Target: Target{Offset: 900}, Found: at900}, "", 900, 899},
		{"past the end", Result{Target: Target{Offset: 5000}, Why: PastEnd}, "", 5000, last},
		{"before the first segment", Result{Target: Target{Offset: 7}, Why: BeforeStart}, "", 7, 99},
		{"deleted", Result{Target: Target{Offset: 7}, Why: BeforeStart}, checkpoint, 7, 6},
		{"a time", Result{Target: Target{ByTime: true, Offset: 7}, Found: at900}, "", 0, 899},
		{"no such time", Result{Target: Target{ByTime: true}, Why: NoSuchTime}, "", 0, last},
		{"the largest time", Result{Target: Target{ByTime: true, Special: MaxTimestamp}, Found: at900}, "", 0, last},
		{"the earliest offset", Result{Target: Target{Special: Earliest, Offset: 100}, Found: at900}, "", 0, 99},
		{"the earliest local offset", Result{Target: Target{Special: EarliestLocal, Offset: 100}}, "", 0, 99},
		{"the earliest offset by the checkpoint", Result{Target: Target{Special: Earliest, Offset: 100}}, checkpoint, 100, 99},
	} {
		p := &Partition{LogStart: 100, LogStartFile: c.logStartFile}
		if got := p.offsetsThatMatter(&c.result); got != (offsets.Span{First: c.first, Last: c.last}) {
			t.Errorf("%s: %d to %d", c.name, got.First, got.Last)
		}
	}
}

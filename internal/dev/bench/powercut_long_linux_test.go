//go:build long

package main

import (
	"testing"
)

// extraPasses returns how often a repair reads the bytes by which one cluster is larger than another.
func extraPasses(t *testing.T, flags string, small, large powerCut) float64 {
	read := func(p powerCut) int64 {
		count, _ := p.counter(t)
		defer count("status --full DIRS", 0)
		return count(afterPowerCut+flags+" DIRS", 3).bytes
	}
	return float64(read(large)-read(small)) / float64(large.logBytes()-small.logBytes())
}

func TestRepairAfterPowerCutSparesOldSegments(t *testing.T) {
	const sampled = 8 // so many segments show the index interval
	for _, kind := range topicKinds {
		few := powerCut{kind: kind, replicas: 2, partitions: 1, oldSegments: sampled, size: 2e6}
		many := few
		many.oldSegments += 3
		limits := map[string]float64{" --quick": 0.3, "": 1.3}
		if kind == compactedTopic { // the plan reads it again, to see how far it is compacted
			limits[""]++
		}
		for flags, limit := range limits {
			if passes := extraPasses(t, flags, few, many); passes > limit {
				t.Errorf("%s%s: an old segment is read %.2f times", kind, flags, passes)
			}
		}
	}
}

// docs/dev/performance.md lists these passes.
func TestPassesOfAQuickRepairOverAChangedSegment(t *testing.T) {
	const want = 8
	for _, kind := range topicKinds {
		small := powerCut{kind: kind, replicas: 1, partitions: 2, oldSegments: 2, size: 5e6}
		large := small
		large.size *= 2
		if passes := extraPasses(t, " --quick", small, large) * float64(small.oldSegments+1); passes > want+0.5 {
			t.Errorf("%s: %.2f passes", kind, passes)
		}
	}
}

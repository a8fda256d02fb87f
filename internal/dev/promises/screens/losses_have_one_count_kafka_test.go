//go:build kafka

package screens

import (
	"fmt"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/oracle"
)

// loadedByKafka returns what Kafka's loader makes of a copy of the log.
func (l *lossyLog) loadedByKafka(kafka *oracle.Client) loadedLog {
	result := kafka.Load(l.At("data/orders-0"), oracle.LoadOpts{Clean: !l.crashed, RecoveryPoint: l.recoveryPoint, LogStartOffset: l.logStart})
	loaded := loadedLog{loads: result.Loaded, end: result.LogEndOffset, sizes: make(map[int64]int64)}
	for _, s := range result.Segments {
		loaded.sizes[s.Base] = s.Size
	}
	if result.Loaded {
		return loaded
	}
	// After a failure, only the files show what the loader has removed by then.
	for _, s := range l.segments {
		name := fmt.Sprintf("%020d.log", s.Layout.BaseOffset)
		size := int64(len(s.data))
		for _, changed := range result.Changes.Changed {
			if changed.Name == name {
				size = changed.SizeAfter
			}
		}
		if !slices.Contains(result.Changes.Removed, name) {
			loaded.sizes[s.Layout.BaseOffset] = size
		}
	}
	return loaded
}

func TestKafkaLacksWhatTheTableCounts(t *testing.T) {
	for seed := range fixture.Seeds(t, 48) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			l := newLossyLog(t, seed)
			l.check(l.loadedByKafka(oracle.Open(t)))
		})
	}
}

package status_test

import (
	"testing"

	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// A repair first adds a segment with the placeholder, and then truncates the torn one. In between, startup would
// truncate the log itself, and delete the new segment.
func TestNoYesBeforeARepairHasTruncatedTheLog(t *testing.T) {
	const torn = "data/orders-0/00000000000000000002.log"
	for _, depth := range []facts.Depth{facts.Quick, facts.Full} {
		s := newScene(t)
		s.Remove("data/.kafka_cleanshutdown")
		s.Remove("data/recovery-point-offset-checkpoint")
		s.Write(torn, s.Read(torn)+string(batchtest.OneRecord(4)[:65]))
		if r := s.status(facts.Options{Depth: depth}); r.Start != facts.Yes {
			t.Errorf("depth %d, only a torn batch: %s: %s", depth, r.Start, r.Reason)
		}
		s.Write("data/orders-0/00000000000000000004.log", string(logcheck.EmptyPlaceholder(9, 0, scenes.Written.UnixMilli())))
		if r := s.status(facts.Options{Depth: depth}); r.Start != facts.No || !r.Problems[0].Planned {
			t.Errorf("depth %d, with the placeholder: %s: %s", depth, r.Start, r.Reason)
		}
	}
}

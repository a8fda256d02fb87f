package evidence

import (
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/kafka/broker/retention"
)

// The retention is one second. The broker last wrote at 10 s, and kafsck runs at 20 s.
func TestExpiredEarly(t *testing.T) {
	limits, lastWrite, now := retention.Limits{Ms: 1000}, time.UnixMilli(10_000), time.UnixMilli(20_000)
	for _, c := range []struct {
		name    string
		segment deletedSegment
		want    bool
	}{
		{"the time index ends in zeros", deletedSegment{indexed: 0, largest: 9500}, true},
		{"the time index was cut", deletedSegment{indexed: 5000, largest: 9500}, true},
		{"the time index is right", deletedSegment{indexed: 9500, largest: 9500}, false},
		{"the time index is empty", deletedSegment{indexed: -1, largest: 9500}, false},
		{"the records were too old anyway", deletedSegment{indexed: 0, largest: 8000}, false},
		{"the wrong time isn't old enough to be the cause", deletedSegment{indexed: 19_500, largest: 19_900}, false},
	} {
		if got := c.segment.expiredEarly(limits, lastWrite, now); got != c.want {
			t.Errorf("%s: %t", c.name, got)
		}
	}
}

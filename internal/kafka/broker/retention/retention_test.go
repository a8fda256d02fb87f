package retention

import (
	"testing"
	"time"
)

func TestDue(t *testing.T) {
	log := []Segment{{10, 100, 1000}, {20, 100, 5000}, {30, 100, 2000}, {0, 0, 0}}
	for name, c := range map[string]struct {
		segments []Segment
		limits   Limits
		want     int
	}{
		"no segments":                      {nil, Limits{5, 0, 0}, 0},
		"no limits":                        {log, Limits{0, -1, -1}, 0},
		"below the log start":              {log, Limits{25, -1, -1}, 2},
		"size never falls below the limit": {log, Limits{0, -1, 101}, 1},
		"a young segment keeps later ones": {log, Limits{0, 1000, -1}, 1},
		"time goes on after size":          {log, Limits{0, 1000, 100}, 3},
		"an empty active segment stays":    {log, Limits{99, 0, 0}, 3},
		"an expired active segment goes":   {log[:3], Limits{0, 999, -1}, 3},
	} {
		if got := Due(c.segments, c.limits, time.UnixMilli(6000)); got != c.want {
			t.Errorf("%s: %d segments, want %d", name, got, c.want)
		}
	}
}

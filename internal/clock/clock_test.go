package clock

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestClocksAfterAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		captured := time.Date(2016, 5, 4, 3, 2, 1, 0, time.UTC)
		cases := []struct {
			name string
			ctx  context.Context
			want time.Time
		}{
			{"the system's", t.Context(), began.Add(time.Minute)},
			{"standing", At(t.Context(), captured), captured},
			{"shifted", Shifted(t.Context(), -time.Hour), began.Add(-59 * time.Minute)},
			{"during a clean-up", context.WithoutCancel(At(t.Context(), captured)), captured},
		}
		stopwatch := Start()
		time.Sleep(time.Minute)
		for _, c := range cases {
			if got := Now(c.ctx); !got.Equal(c.want) {
				t.Errorf("%s: %v, want %v", c.name, got, c.want)
			}
		}
		if got := stopwatch.Elapsed(); got != time.Minute {
			t.Errorf("the stopwatch shows %v", got)
		}
	})
}

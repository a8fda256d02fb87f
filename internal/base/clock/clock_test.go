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

func TestSleep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		endsEarly, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		for _, c := range []struct {
			name  string
			ctx   context.Context
			takes time.Duration
			fails bool
		}{
			{"interrupted", endsEarly, time.Second, true},
			{"the system's", t.Context(), time.Minute, false},
			{"standing", At(t.Context(), time.Now()), 0, false},
		} {
			stopwatch := Start()
			if err := Sleep(c.ctx, time.Minute); (err != nil) != c.fails || stopwatch.Elapsed() != c.takes {
				t.Errorf("%s: %v after %v", c.name, err, stopwatch.Elapsed())
			}
		}
	})
}

func TestOnlyARealWaitCountsTheWorkBetweenItsPauses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for ctx, want := range map[context.Context]time.Duration{t.Context(): time.Minute + time.Second, WithoutSleep(t.Context()): time.Second} {
			wait := BeginWait(ctx)
			time.Sleep(time.Minute)
			if err := wait.Sleep(time.Second); err != nil || wait.Elapsed() != want {
				t.Errorf("%v after %v, want %v", err, wait.Elapsed(), want)
			}
		}
	})
}

package logdir

import (
	"context"
	"time"

	"github.com/kafsck/kafsck/internal/base/clock"
)

// retryBudget limits the time spent rereading data that a running broker may be changing. It allows
// one second in total, so that permanent damage only causes that delay once, and a minimum number
// of attempts even if they take longer. The zero value is ready to use, by one goroutine at a time.
type retryBudget struct{ spent time.Duration }

const (
	maxRereadTime = time.Second
	rereadPause   = 10 * time.Millisecond
	minRereads    = 5 // applies unless earlier calls have used up maxRereadTime
)

// Until calls try, at least once, until it returns true. It gives up and returns false when the
// time is used up, when ctx ends, or when live reports that no broker is running.
func (p *retryBudget) Until(ctx context.Context, live, try func() bool) bool {
	if try() {
		return true
	}
	stopwatch := clock.Start()
	hadTimeLeft := !p.Spent()
	mayRetry := func(attempts int) bool {
		return p.spent+stopwatch.Elapsed() < maxRereadTime || hadTimeLeft && attempts < minRereads
	}
	defer func() { p.spent += stopwatch.Elapsed() }()
	for attempts := 1; live() && mayRetry(attempts); attempts++ {
		select {
		case <-ctx.Done():
			return false
		case <-time.After(rereadPause):
		}
		if try() {
			return true
		}
	}
	return false
}

// Spent reports whether the time is used up.
func (p *retryBudget) Spent() bool { return p.spent >= maxRereadTime }

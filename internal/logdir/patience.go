package logdir

import (
	"context"
	"time"
)

// patience limits the time spent rereading data that a running broker may be changing. It allows
// one second in total, so that permanent damage only causes that delay once, and a minimum number
// of attempts even if they take longer. The zero value is ready to use, by one goroutine at a time.
type patience struct{ spent time.Duration }

const (
	mostPatience = time.Second
	lookPause    = 10 * time.Millisecond
	leastLooks   = 5 // if any patience was left at the start
)

// Until calls look, at least once, until look returns true. It gives up and returns false when the
// time is used up, when ctx ends, or when live reports that no broker is running.
func (p *patience) Until(ctx context.Context, live, look func() bool) bool {
	if look() {
		return true
	}
	begin, fresh := time.Now(), !p.Spent()
	defer func() { p.spent += time.Since(begin) }()
	for looks := 1; live() && (p.spent+time.Since(begin) < mostPatience || fresh && looks < leastLooks); looks++ {
		select {
		case <-ctx.Done():
			return false
		case <-time.After(lookPause):
		}
		if look() {
			return true
		}
	}
	return false
}

// Spent reports whether no patience is left.
func (p *patience) Spent() bool { return p.spent >= mostPatience }

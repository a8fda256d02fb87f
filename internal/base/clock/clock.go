// Package clock is the only place that asks the system for the time.
//
// A run of kafsck has one clock, which travels in its context. Every rule that depends on the date, such as whether
// retention is due, reads it with [Now], so that a test can run a whole command on the day of its capture. A
// test can also let the time of [Sleep] pass at once. A [Stopwatch] only measures how long something takes, and
// ignores the run's clock.
package clock

import (
	"context"
	"time"
)

type (
	contextKey struct{}
	sleepKey   struct{}
)

// Now returns the time of the run that ctx belongs to. That is the system's time, unless a test has set another.
func Now(ctx context.Context) time.Time {
	if now, ok := ctx.Value(contextKey{}).(func() time.Time); ok {
		return now()
	}
	return System()
}

// System returns the system's time. It is for code outside of a run, and for the times of new files, which are compared
// with the times that the file system gives to other files.
func System() time.Time { return time.Now() }

// At returns a context whose clock stands still at t. Nothing happens while it does, so Sleep returns at once.
func At(ctx context.Context, t time.Time) context.Context {
	return context.WithValue(WithoutSleep(ctx), contextKey{}, func() time.Time { return t })
}

// Shifted returns a context whose clock runs ahead of the system's, or behind it if the shift is negative.
func Shifted(ctx context.Context, shift time.Duration) context.Context {
	return context.WithValue(ctx, contextKey{}, func() time.Time { return time.Now().Add(shift) })
}

// Sleep pauses the run. It returns the error of ctx as soon as that ends.
func Sleep(ctx context.Context, d time.Duration) error {
	if sleep, ok := ctx.Value(sleepKey{}).(func(time.Duration)); ok {
		sleep(d)
		return ctx.Err()
	}
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return ctx.Err()
}

// WithSleep returns a context in which Sleep calls a function instead, which can do what a broker would do meanwhile.
func WithSleep(ctx context.Context, sleep func(time.Duration)) context.Context {
	return context.WithValue(ctx, sleepKey{}, sleep)
}

// WithoutSleep returns a context in which Sleep returns at once.
func WithoutSleep(ctx context.Context) context.Context {
	return WithSleep(ctx, func(time.Duration) {})
}

// Stopwatch measures the time since it was started. It can't tell the date.
type Stopwatch struct{ started time.Time }

// Start returns a running stopwatch.
func Start() Stopwatch { return Stopwatch{time.Now()} }

// Elapsed returns the time since Start.
func (s Stopwatch) Elapsed() time.Duration { return time.Since(s.started) }

// Wait measures how long a run has waited for something, including the work between its pauses. If a test has replaced
// Sleep, only the pauses count, so that a busy machine doesn't end the wait early.
type Wait struct {
	ctx       context.Context
	stopwatch Stopwatch
	paused    time.Duration
}

// BeginWait begins a wait of the run that ctx belongs to.
func BeginWait(ctx context.Context) *Wait { return &Wait{ctx: ctx, stopwatch: Start()} }

// Sleep is like the function Sleep.
func (w *Wait) Sleep(d time.Duration) error {
	w.paused += d
	return Sleep(w.ctx, d)
}

// Elapsed returns the time since BeginWait.
func (w *Wait) Elapsed() time.Duration {
	if isSleepReplaced := w.ctx.Value(sleepKey{}) != nil; isSleepReplaced {
		return w.paused
	}
	return w.stopwatch.Elapsed()
}

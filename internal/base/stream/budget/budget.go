// Package budget limits what the goroutines of a run use together: memory for large
// buffers, and time for data that decompresses to far more than its size.
//
// The budget is in the context of the run. Work that several goroutines do in a
// known order is divided into units, and each unit has a Share. If the budget is
// short, a unit waits until all previous units are done. The first one never waits,
// so the run always makes progress, and refuses the same data for any number of
// goroutines.
package budget

import (
	"context"
	"errors"
	"runtime/debug"
	"sync"
)

// Limits of a run, in bytes.
type Limits struct {
	// Shared is how much memory all units together may hold. A unit that would exceed it must wait until all previous
	// units are done.
	Shared int64
	// Unit is how much memory a unit may hold, including the units that contain it.
	Unit int64
	// Ratio is how many bytes may be decompressed for each compressed byte, and
	// Spare how many more in the whole run.
	Ratio, Spare int64
}

// Default keeps a run with 16 goroutines within 256 MiB. The ratio is the maximum
// of gzip; with real data, only single batches exceed it.
var Default = Limits{Shared: 32 << 20, Unit: 144 << 20, Ratio: 1032, Spare: 1 << 30}

// Small is the size up to which buffers need no Hold.
const Small = 1 << 20

var (
	// ErrSpent means that the budget doesn't allow more. It doesn't mean that the data is damaged.
	ErrSpent = errors.New("more than the budget of the run")
	// ErrStopped means that the run was interrupted.
	ErrStopped = errors.New("the run was interrupted")
)

type run struct {
	done   <-chan struct{}
	limits Limits

	mu      sync.Mutex
	held    int64
	garbage int64 // freed, but perhaps not collected yet
	spare   int64
	changed chan struct{} // closed when memory is freed or a turn comes; nil if nobody waits
}

// Share is the part of one unit in the budget of its run.
type Share struct {
	run    *run
	parent *Share // the unit that contains this one

	// Guarded by run.mu.
	hasTurn bool // all previous units are done
	held    int64
}

type key struct{}

// With returns a context with a budget, or ctx itself if it has one. The end of ctx
// interrupts the run.
func With(ctx context.Context, limits Limits) context.Context {
	if ctx.Value(key{}) != nil {
		return ctx
	}
	r := &run{done: ctx.Done(), limits: limits, spare: limits.Spare}
	return context.WithValue(ctx, key{}, &Share{run: r, hasTurn: true})
}

// Of returns the share in ctx, or one with a new budget.
func Of(ctx context.Context) *Share {
	return With(ctx, Default).Value(key{}).(*Share)
}

// Unit returns the context for the next unit of a sequence, and a function to call
// when all previous units are done.
func Unit(ctx context.Context) (unit context.Context, turn func()) {
	parent := Of(ctx)
	s := &Share{run: parent.run, parent: parent}
	return context.WithValue(ctx, key{}, s), func() {
		s.run.mu.Lock()
		s.hasTurn = true
		s.run.wake()
		s.run.mu.Unlock()
	}
}

// WithShareOf returns a context that has the cancellation and the values of ctx, but uses the Share of unit.
func WithShareOf(ctx, unit context.Context) context.Context {
	return context.WithValue(ctx, key{}, Of(unit))
}

// Stopped reports whether the run was interrupted.
func (s *Share) Stopped() bool {
	select {
	case <-s.run.done:
		return true
	default:
		return false
	}
}

// Hold takes n bytes of memory from the budget before they are allocated. The error
// is ErrSpent or ErrStopped; then nothing is held. If much memory was freed before,
// Hold first returns it to the system: the collector would let as much garbage grow
// as there is memory in use, and leave gaps that are too small for the next large
// buffer.
func (s *Share) Hold(n int64) error {
	r := s.run
	r.mu.Lock()
	defer r.mu.Unlock()
	if s.heldWithParents()+n > r.limits.Unit {
		return ErrSpent
	}
	for r.held+n > r.limits.Shared && !s.mayProceed() {
		if !r.wait() {
			return ErrStopped
		}
	}
	r.held += n
	s.held += n
	if r.garbage > 0 && r.garbage+n > r.limits.Shared {
		r.garbage = 0
		debug.FreeOSMemory()
	}
	return nil
}

// Free returns memory to the budget that Hold took.
func (s *Share) Free(n int64) {
	if n == 0 {
		return
	}
	s.run.mu.Lock()
	defer s.run.mu.Unlock()
	s.run.held -= n
	s.run.garbage += n
	s.held -= n
	s.run.wake()
}

// Proportionate returns how many bytes compressed data of this size may decompress
// to.
func (s *Share) Proportionate(compressed int) int64 {
	return s.run.limits.Ratio * int64(compressed)
}

// TakeSpare asks for permission to decompress n more bytes than Proportionate allows, and returns how many are granted.
// They come from Limits.Spare, which the whole run shares. It waits until all previous units are done, so that the
// result doesn't depend on scheduling. The error is ErrSpent or ErrStopped.
func (s *Share) TakeSpare(n int64) (int64, error) {
	if !s.AwaitTurn() {
		return 0, ErrStopped
	}
	r := s.run
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.spare == 0 {
		return 0, ErrSpent
	}
	n = min(n, r.spare)
	r.spare -= n
	return n, nil
}

// AwaitTurn waits until all previous units are done. It returns false if the run is interrupted before that.
func (s *Share) AwaitTurn() bool {
	s.run.mu.Lock()
	defer s.run.mu.Unlock()
	for !s.mayProceed() {
		if !s.run.wait() {
			return false
		}
	}
	return true
}

// heldWithParents returns how much the unit holds, including the units that contain it.
func (s *Share) heldWithParents() (n int64) {
	for ; s != nil; s = s.parent {
		n += s.held
	}
	return n
}

// mayProceed reports whether it is the turn of this unit, and of all units that contain it.
func (s *Share) mayProceed() bool {
	for ; s != nil; s = s.parent {
		if !s.hasTurn {
			return false
		}
	}
	return true
}

// wait returns true when something has changed, or false when the run is
// interrupted. It releases the lock meanwhile.
func (r *run) wait() bool {
	if r.changed == nil {
		r.changed = make(chan struct{})
	}
	changed := r.changed
	r.mu.Unlock()
	defer r.mu.Lock()
	select {
	case <-changed:
		return true
	case <-r.done:
		return false
	}
}

func (r *run) wake() {
	if r.changed != nil {
		close(r.changed)
		r.changed = nil
	}
}

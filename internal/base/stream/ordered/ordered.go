// Package ordered processes a sequence in several goroutines and yields the results
// in the order of the sequence. The goroutines share a budget for memory and decompression. If
// it runs short, the work on a value waits for its turn, which comes when all earlier values are done.
package ordered

import (
	"context"
	"iter"
	"sync"

	"github.com/kafsck/kafsck/internal/base/stream/budget"
)

// Map calls work for every value of in, in up to workers goroutines at a time, and
// yields the results in the order of in. The context of work has the value's share
// in the budget of the run. work also gets the number of its worker, from 0, so
// that each can keep its own state. An error of in is yielded in its place and ends
// the sequence, and so does the end of ctx: a sequence that ends without an error
// is complete. drop, if not nil, is called for results that are never yielded,
// because the consumer stopped or ctx ended.
//
// At most two values per worker are in progress at once, so memory is bounded
// however slow the consumer is.
func Map[T, R any](ctx context.Context, workers int, in iter.Seq2[T, error],
	work func(ctx context.Context, worker int, value T) R, drop func(R)) iter.Seq2[R, error] {
	return Stream(ctx, workers, in, emitting(work), drop)
}

// farAhead is how many values Uneven may take up past one that is still in progress.
const farAhead = 4096

// Uneven is Map for small results of work that takes very different times, as for a few
// large partitions among many quiet ones. The workers go far past a slow value, so that
// they find the next slow one.
func Uneven[T, R any](ctx context.Context, workers int, in iter.Seq2[T, error],
	work func(ctx context.Context, worker int, value T) R) iter.Seq2[R, error] {
	return stream(ctx, workers, farAhead, in, emitting(work), nil)
}

// emitting turns work that returns one result into work that emits it, as Stream needs.
func emitting[T, R any](work func(context.Context, int, T) R) func(context.Context, int, T, func(R) bool) {
	return func(ctx context.Context, worker int, value T, emit func(R) bool) { emit(work(ctx, worker, value)) }
}

// Stream is Map for work with any number of results per value. It passes each to
// emit, which waits for the consumer if too many are pending. If emit returns
// false, no more results are wanted.
func Stream[T, R any](ctx context.Context, workers int, in iter.Seq2[T, error],
	work func(ctx context.Context, worker int, value T, emit func(R) bool), drop func(R)) iter.Seq2[R, error] {
	return stream(ctx, workers, 2*workers, in, work, drop)
}

// stream is Stream with a bound on the values that wait for the consumer.
func stream[T, R any](ctx context.Context, workers, ahead int, in iter.Seq2[T, error],
	work func(ctx context.Context, worker int, value T, emit func(R) bool), drop func(R)) iter.Seq2[R, error] {
	if drop == nil {
		drop = func(R) {}
	}
	ctx = budget.With(ctx, budget.Default) // keeps the budget that ctx already has, if any
	if workers <= 1 {
		return inline(ctx, in, work, drop)
	}
	return func(yield func(R, error) bool) {
		ctx, cancel := context.WithCancel(ctx)
		todo := make(chan *job[T, R])
		inOrder := make(chan *job[T, R], ahead)
		var running sync.WaitGroup
		for worker := range workers {
			running.Go(func() {
				var j *job[T, R]
				emit := func(r R) bool {
					j.results <- r
					return ctx.Err() == nil
				}
				for j = range todo {
					work(j.ctx, worker, j.value, emit)
					close(j.results)
				}
			})
		}
		running.Go(func() {
			defer close(inOrder)
			defer close(todo)
			distribute(ctx, in, inOrder, todo)
		})
		out := consumer[R]{ctx: ctx, yield: yield, drop: drop}
		for j := range inOrder {
			j.turn()
			if j.err != nil {
				out.fail(j.err)
				continue
			}
			for result := range j.results {
				if !out.deliver(result) {
					cancel()
				}
			}
			out.failIfCancelled() // work may have stopped halfway
		}
		cancel()
		running.Wait()
	}
}

// job is a value in progress, with its results.
type job[T, R any] struct {
	value   T
	ctx     context.Context // with its share in the budget
	turn    func()          // tells the budget that all previous values are done, which wakes waiting work
	err     error
	results chan R
}

// pending is how many results of one value may wait for the consumer. As many more
// may be held by the workers.
const pending = 1

// distribute passes every value of in to a worker, after reserving its place in the
// order.
func distribute[T, R any](ctx context.Context, in iter.Seq2[T, error], inOrder, todo chan<- *job[T, R]) {
	for value, err := range in {
		j := &job[T, R]{value: value, err: err, results: make(chan R, pending)}
		j.ctx, j.turn = budget.Unit(ctx)
		select {
		case inOrder <- j:
		case <-ctx.Done():
			// The value must still go to work, which owns it. And an error must not
			// be lost, or the sequence would look complete.
			inOrder <- j
			if err == nil {
				todo <- j
			}
			return
		}
		if err != nil {
			return
		}
		todo <- j
	}
}

// consumer passes results on until their receiver stops or ctx ends.
type consumer[R any] struct {
	ctx     context.Context
	yield   func(R, error) bool
	drop    func(R)
	stopped bool
}

// deliver yields a result, or drops it if the sequence has ended. It reports whether more results are wanted.
func (c *consumer[R]) deliver(result R) bool {
	c.failIfCancelled()
	if c.stopped {
		c.drop(result)
		return false
	}
	c.stopped = !c.yield(result, nil)
	return !c.stopped
}

// failIfCancelled yields an error if ctx has ended.
func (c *consumer[R]) failIfCancelled() {
	if err := c.ctx.Err(); err != nil {
		c.fail(err)
	}
}

func (c *consumer[R]) fail(err error) {
	if !c.stopped {
		var none R
		c.yield(none, err)
		c.stopped = true
	}
}

// inline is stream for a single worker, without any goroutines.
func inline[T, R any](ctx context.Context, in iter.Seq2[T, error], work func(context.Context, int, T, func(R) bool), drop func(R)) iter.Seq2[R, error] {
	return func(yield func(R, error) bool) {
		out := consumer[R]{ctx: ctx, yield: yield, drop: drop}
		for value, err := range in {
			if err != nil {
				out.fail(err)
				return
			}
			// work owns the value, so it is called even if ctx has ended
			work(ctx, 0, value, out.deliver)
			out.failIfCancelled() // work may have stopped halfway
			if out.stopped {
				return
			}
		}
	}
}

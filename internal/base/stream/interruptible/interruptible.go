// Package interruptible lets a run end although it is blocked on a pipe or a terminal, or busy in a library. Such calls
// can't be cancelled, so each one is made by a goroutine with its own buffer, which the caller can leave behind.
package interruptible

import (
	"context"
	"io"
	"os"
	"time"
)

const (
	// patience is how long a write may take after the run was interrupted. The last messages of a run, such as how to
	// resume it, still reach a reader that is reading.
	patience = 500 * time.Millisecond
	// largestWrite limits the buffer of a writer.
	largestWrite = 1 << 20
)

type result struct {
	n   int
	err error
}

// start makes a read or a write in the background.
func start(call func([]byte) (int, error), buffer []byte) <-chan result {
	done := make(chan result, 1)
	go func() {
		n, err := call(buffer)
		done <- result{n, err}
	}()
	return done
}

// Call returns the result of a function that can't be cancelled, or the error of ctx as soon as that ends. The function
// then runs on, so it must not change anything that the caller still uses.
func Call[T any](ctx context.Context, function func() (T, error)) (none T, err error) {
	if err := ctx.Err(); err != nil {
		return none, err
	}
	var value T
	done := make(chan error, 1)
	go func() {
		var err error
		value, err = function()
		done <- err
	}()
	select {
	case err := <-done:
		return value, err
	case <-ctx.Done():
		return none, ctx.Err()
	}
}

// Open opens a file or a pipe. For a pipe, the end of ctx ends both the wait for a writer, and each read.
func Open(ctx context.Context, path string) (io.ReadCloser, error) {
	if info, err := os.Stat(path); err != nil || info.Mode().IsRegular() {
		return os.Open(path)
	}
	var pipe *os.File
	opened := make(chan error)
	go func() {
		var err error
		pipe, err = os.Open(path)
		select {
		case opened <- err:
		case <-ctx.Done():
			_ = pipe.Close() // nobody waits for it any more
		}
	}()
	select {
	case err := <-opened:
		if err != nil {
			return nil, err
		}
		return struct {
			io.Reader
			io.Closer
		}{Reader(ctx, pipe), pipe}, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Reader returns a reader that fails with the error of ctx as soon as that ends.
func Reader(ctx context.Context, r io.Reader) io.Reader { return &reader{ctx: ctx, r: r} }

type reader struct {
	ctx    context.Context
	r      io.Reader
	buffer []byte
}

func (r *reader) Read(p []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	if len(r.buffer) < len(p) {
		r.buffer = make([]byte, len(p))
	}
	select {
	case read := <-start(r.r.Read, r.buffer[:len(p)]):
		return copy(p, r.buffer[:read.n]), read.err
	case <-r.ctx.Done():
		return 0, r.ctx.Err()
	}
}

// Writer returns a writer that gives up if it is blocked after ctx has ended. That write and all later ones fail with the
// error of ctx.
func Writer(ctx context.Context, w io.Writer) io.Writer { return &writer{ctx: ctx, w: w} }

type writer struct {
	ctx    context.Context
	w      io.Writer
	buffer []byte
	gaveUp bool
}

// Unwrap returns the writer below, which may be a terminal.
func (w *writer) Unwrap() io.Writer { return w.w }

func (w *writer) Write(p []byte) (written int, err error) {
	for written < len(p) && err == nil {
		piece := w.writePiece(p[written:min(len(p), written+largestWrite)])
		written, err = written+piece.n, piece.err
	}
	return written, err
}

func (w *writer) writePiece(p []byte) result {
	if w.gaveUp {
		return result{err: w.ctx.Err()}
	}
	w.buffer = append(w.buffer[:0], p...)
	done := start(w.w.Write, w.buffer)
	select {
	case piece := <-done:
		return piece
	case <-w.ctx.Done():
	}
	select {
	case piece := <-done:
		return piece
	case <-time.After(patience):
		w.gaveUp = true
		return result{err: w.ctx.Err()}
	}
}

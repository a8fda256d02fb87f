package ratelimit

import (
	"bytes"
	"context"
	"errors"
	"io"
	"sync"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"
)

// Ten readers together read as many bytes per second as a single one may.
func TestRateIsShared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const rate, size, readers = 1 << 20, 3 << 20, 10
		l := New(rate)
		data := make([]byte, size)
		start := time.Now()
		var wg sync.WaitGroup
		for range readers {
			wg.Go(func() {
				if n, err := l.ReaderAt(t.Context(), bytes.NewReader(data)).ReadAt(make([]byte, size), 0); n != size || err != nil {
					t.Errorf("%d, %v", n, err)
				}
			})
		}
		wg.Wait()
		took, want := time.Since(start), time.Duration(readers*size/rate)*time.Second
		if took > want || took < want-time.Second {
			t.Errorf("took %v, want %v less one piece", took, want)
		}
	})
}

// Idle time saves up no more than one piece.
func TestNoBurstAfterIdleTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		data := make([]byte, 3*minPiece)
		r := New(minPiece).ReaderAt(t.Context(), bytes.NewReader(data))
		time.Sleep(time.Hour)
		start := time.Now()
		if _, err := r.ReadAt(data, 0); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(start); took != 2*time.Second {
			t.Errorf("three seconds' worth began within %v, want 2s", took)
		}
	})
}

// A read that would take an hour ends with its context, and returns how many bytes
// it read.
func TestReadEndsWithContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		data := bytes.Repeat([]byte("kafka"), 4<<20)
		p := make([]byte, len(data))
		start := time.Now()
		n, err := New(8<<10).ReaderAt(ctx, bytes.NewReader(data)).ReadAt(p, 0)
		if !errors.Is(err, context.DeadlineExceeded) || time.Since(start) != 3*time.Second {
			t.Errorf("%v after %v", err, time.Since(start))
		}
		if n < 8<<10 || n > 40<<10 || !bytes.Equal(p[:n], data[:n]) {
			t.Errorf("%d bytes", n)
		}
	})
}

// It behaves like any other io.ReaderAt: at the end, after it, and in the middle.
func TestReaderAtKeepsTheContract(t *testing.T) {
	data := make([]byte, 3*minPiece+17)
	for i := range data {
		data[i] = byte(i * 7)
	}
	r := New(1<<40).ReaderAt(t.Context(), bytes.NewReader(data))
	if err := iotest.TestReader(io.NewSectionReader(r, 0, int64(len(data))), data); err != nil {
		t.Error(err)
	}
	for _, c := range []struct {
		at, size, want int
		err            error
	}{
		{0, len(data), len(data), nil}, {5, 10000, 10000, nil}, {len(data) - 3, 10, 3, io.EOF},
		{len(data), 1, 0, io.EOF}, {3, 0, 0, nil}, {0, len(data) + 1, len(data), io.EOF},
	} {
		p := make([]byte, c.size)
		n, err := r.ReadAt(p, int64(c.at))
		if n != c.want || err != c.err || !bytes.Equal(p[:n], data[c.at:c.at+n]) {
			t.Errorf("ReadAt(%d bytes, %d) = %d, %v, want %d, %v", c.size, c.at, n, err, c.want, c.err)
		}
	}
}

func TestNoLimit(t *testing.T) {
	for _, rate := range []int64{0, -5} {
		l := New(rate)
		r := bytes.NewReader([]byte("x"))
		if l != nil || l.ReaderAt(t.Context(), r) != Until(t.Context(), r) {
			t.Errorf("a rate of %d limits", rate)
		}
	}
}

// Reading ends with the context, also without a limit.
func TestUntil(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	r := Until(ctx, bytes.NewReader([]byte("xyz")))
	p := make([]byte, 2)
	if n, err := r.ReadAt(p, 1); n != 2 || err != nil || string(p) != "yz" {
		t.Errorf("%d, %v, %q", n, err, p)
	}
	if n, err := r.ReadAt(p, 2); n != 1 || err != io.EOF {
		t.Errorf("at the end: %d, %v", n, err)
	}
	cancel()
	if n, err := r.ReadAt(p, 0); n != 0 || !errors.Is(err, context.Canceled) {
		t.Errorf("after the end: %d, %v", n, err)
	}
}

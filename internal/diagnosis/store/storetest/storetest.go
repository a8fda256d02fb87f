// Package storetest opens stores for tests. A store.Store holds the inputs of one run of kafsck: the files,
// partitions and log dirs that the user named.
package storetest

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/base/clock"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
)

// Open opens paths until the end of the test, and fails unless all can be opened. A path that is given twice, or
// together with its directory, is kept (Options.Repeats).
func Open(t testing.TB, paths ...string) *store.Store {
	t.Helper()
	return With(t, store.Options{Repeats: true}, paths...)
}

// With is Open with options.
func With(t testing.TB, o store.Options, paths ...string) *store.Store {
	t.Helper()
	return open(t.Context(), t, o, paths)
}

// At is With for a run whose clock shows the given time.
func At(t testing.TB, now time.Time, o store.Options, paths ...string) *store.Store {
	t.Helper()
	return open(clock.At(t.Context(), now), t, o, paths)
}

func open(ctx context.Context, t testing.TB, o store.Options, paths []string) *store.Store {
	t.Helper()
	s, err := store.Open(ctx, paths, o)
	if err == nil {
		t.Cleanup(func() { _ = s.Close() })
		err = errors.Join(s.PathErrors()...)
	}
	if err != nil {
		t.Fatal(err)
	}
	return s
}

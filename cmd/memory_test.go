package cmd

import (
	"io"
	"runtime"
	"testing"
	"weak"

	"github.com/kafsck/kafsck/internal/base/outcome"
)

// A program may call Run any number of times.
func TestRunKeepsNothingOfItsCaller(t *testing.T) {
	in := new(io.LimitedReader)
	kept := weak.Make(in)
	if code := Run(t.Context(), []string{"version"}, Streams{In: in, Out: io.Discard, Err: io.Discard}); code != outcome.Fine.ExitCode() {
		t.Fatalf("exit %d", code)
	}
	runtime.GC()
	if kept.Value() != nil {
		t.Error("the commands and their streams are still reachable")
	}
}

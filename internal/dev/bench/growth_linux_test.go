//go:build cost

package main

import (
	"bytes"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"testing"

	"github.com/kafsck/kafsck/cmd"
)

func TestTenTimesTheInputCostsTenTimesTheReading(t *testing.T) {
	const most = mostRatio
	for _, g := range ofLogDirs {
		t.Run(g.title, func(t *testing.T) {
			tenth, _ := counter(t, input{g.shape, g.small / 10})
			whole, _ := counter(t, input{g.shape, g.small})
			for _, line := range g.lines {
				a, b := tenth(line), whole(line)
				if a.opens == 0 || b.bytes > most*a.bytes || b.reads > most*a.reads+noise || b.opens > most*a.opens {
					t.Errorf("%s: %+v, and for ten times the input %+v", line, a, b)
				}
			}
		})
	}
}

// work is what a command has done, whatever else the machine does.
type work struct{ read, allocated, output int64 }

// emptyPools drops the buffers that earlier commands have left. Otherwise they may cover all that
// a small input needs, and only the large one allocates.
func emptyPools() {
	runtime.GC() // moves them aside
	runtime.GC() // frees them
}

// workOn builds an input, and returns a function that runs a command line on it.
func workOn(t *testing.T, in input) func(line string) work {
	root := filepath.Join(t.TempDir(), "data")
	if err := shapeOf(in.shape)(root, in.n); err != nil {
		t.Fatal(err)
	}
	allocated := func() int64 {
		var stats runtime.MemStats
		runtime.ReadMemStats(&stats)
		return int64(stats.TotalAlloc)
	}
	return func(line string) work {
		args, err := prepare(line, root, t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		var output tally
		var stderr bytes.Buffer
		emptyPools()
		defer debug.SetGCPercent(debug.SetGCPercent(-1)) // a collection would empty them again
		before := work{read: mustCount(t).bytes, allocated: allocated()}
		if code := cmd.Run(t.Context(), args, cmd.Streams{Out: &output, Err: &stderr}); !answered(in, line, code) {
			t.Errorf("%s: %s: exit %d\n%.300s", in, line, code, &stderr)
		}
		return work{mustCount(t).bytes - before.read, allocated() - before.allocated, int64(output)}
	}
}

func TestTenTimesTheTroubleCostsTenTimesTheWork(t *testing.T) {
	// A small input may need no buffer that a larger one does.
	const buffers = 32 << 20
	for _, g := range ofRepairs {
		t.Run(g.title, func(t *testing.T) {
			tenth := workOn(t, input{g.shape, g.small / 10})
			whole := workOn(t, input{g.shape, g.small})
			for _, line := range g.lines {
				a, b := tenth(line), whole(line)
				if b.read > mostRatio*a.read || b.allocated > mostRatio*a.allocated+buffers || b.output > mostRatio*a.output {
					t.Errorf("%s: %+v, and for ten times the input %+v", line, a, b)
				}
			}
		})
	}
}

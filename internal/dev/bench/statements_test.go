package main

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// runs says how often each block of code has run, by its place in the source.
type runs map[string]int64

// counting is a kafsck that counts the runs of its blocks, and the tool that reads the counts.
type counting struct {
	kafsck, covdata string
	// dir takes the counts. covdata would split the name of a subtest at its commas.
	dir string
}

func buildCounting(t *testing.T) counting {
	const module = "github.com/kafsck/kafsck"
	kafsck := filepath.Join(t.TempDir(), "kafsck")
	build := exec.Command("go", "build", "-covermode=count", "-coverpkg=slices,"+module+"/...", "-o", kafsck, module)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	covdata, err := exec.Command("go", "tool", "-n", "covdata").Output()
	if err != nil {
		t.Skipf("no covdata: %v", err)
	}
	return counting{kafsck, strings.TrimSpace(string(covdata)), t.TempDir()}
}

// count runs command lines on an input, and returns the sum of their runs.
func (c counting) count(t *testing.T, in input, lines []string) runs {
	root := filepath.Join(t.TempDir(), "data")
	if err := shapeOf(in.shape)(root, in.n); err != nil {
		t.Fatal(err)
	}
	counters := c.dir
	if err := errors.Join(os.RemoveAll(counters), os.Mkdir(counters, 0o700)); err != nil {
		t.Fatal(err)
	}
	for _, line := range lines {
		args, err := prepare(line, root, t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		process := exec.Command(c.kafsck, args...)
		process.Env = append(os.Environ(), "GOCOVERDIR="+counters, "GOMAXPROCS=1") // no two threads share a counter
		err = process.Run()
		if process.ProcessState == nil || !answered(in, line, process.ProcessState.ExitCode()) {
			t.Fatalf("%s: %s: %v", in, line, err)
		}
	}
	profile := filepath.Join(t.TempDir(), "profile")
	if out, err := exec.Command(c.covdata, "textfmt", "-i", counters, "-o", profile).CombinedOutput(); err != nil {
		t.Fatalf("covdata: %v\n%s", err, out)
	}
	return readProfile(t, profile)
}

func readProfile(t *testing.T, path string) runs {
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	counted := runs{}
	for lines := bufio.NewScanner(f); lines.Scan(); {
		var block string
		var statements, times int64
		if _, err := fmt.Sscan(lines.Text(), &block, &statements, &times); err == nil {
			counted[block] += times
		}
	}
	if len(counted) == 0 {
		t.Fatal("nothing was counted")
	}
	return counted
}

// isExcused reports whether a block may run with the square of the input.
func isExcused(block string) bool {
	// Which branches a sort takes depends on the length. The comparisons are counted anyway.
	sorts := strings.HasPrefix(block, "slices/") && !strings.HasPrefix(block, "slices/slices.go")
	// For each segment, rebuild-index looks for a .txnindex in the listing. That takes a few
	// nanoseconds a segment, and opening the files of one takes ten thousand times as long.
	screens := strings.Contains(block, "/sanity/quickindexes.go")
	return sorts || screens
}

// A quadratic loop is cheap on a small input, but its count gives it away. The test names it.
func TestNoBlockRunsWithTheSquareOfTheInput(t *testing.T) {
	if !fixture.Thorough {
		t.Skip("builds kafsck with counters; use -tags kafka")
	}
	const steep = 60 // ten times the input: sorting takes about 20 times the steps, a square 100
	program := buildCounting(t)
	for _, g := range growths {
		if g.shape == "bad-replicas" {
			continue // each copy is held against each other one, but a partition has few
		}
		t.Run(g.title, func(t *testing.T) {
			n := max(g.small, 100)
			tenth := program.count(t, input{g.shape, n / 10}, g.lines)
			whole := program.count(t, input{g.shape, n}, g.lines)
			byRuns := func(a, b string) int { return cmp.Compare(whole[b], whole[a]) }
			for _, block := range slices.SortedFunc(maps.Keys(whole), byRuns) {
				isSteep := tenth[block] > 0 && whole[block] > steep*tenth[block]
				isFrequent := whole[block] > int64(n*n/5)
				if isSteep && isFrequent && !isExcused(block) {
					t.Errorf("%s runs %d times for %d, and %d times for a tenth", block, whole[block], n, tenth[block])
				}
			}
		})
	}
}

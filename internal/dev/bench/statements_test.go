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
)

// runs says how often each block of code has run, by its place in the source.
type runs map[string]int64

// counting is a kafsck that counts the runs of its blocks, and the tool that reads the counts.
type counting struct {
	kafsck, covdata string
	// dir takes the counts. covdata would split the name of a subtest at its commas.
	dir string
}

func buildCounting(b *testing.B) counting {
	const module = "github.com/kafsck/kafsck"
	kafsck := filepath.Join(b.TempDir(), "kafsck")
	build := exec.Command("go", "build", "-covermode=count", "-coverpkg=slices,"+module+"/...", "-o", kafsck, module)
	if out, err := build.CombinedOutput(); err != nil {
		b.Fatalf("go build: %v\n%s", err, out)
	}
	covdata, err := exec.Command("go", "tool", "-n", "covdata").Output()
	if err != nil {
		b.Skipf("no covdata: %v", err)
	}
	return counting{kafsck, strings.TrimSpace(string(covdata)), b.TempDir()}
}

// count runs command lines on an input, and returns the sum of their runs.
func (c counting) count(b *testing.B, in input, lines []string) runs {
	root := filepath.Join(b.TempDir(), "data")
	if err := shapeOf(in.shape)(root, in.n); err != nil {
		b.Fatal(err)
	}
	counters := c.dir
	if err := errors.Join(os.RemoveAll(counters), os.Mkdir(counters, 0o700)); err != nil {
		b.Fatal(err)
	}
	for _, line := range lines {
		args, err := prepare(line, root, b.TempDir())
		if err != nil {
			b.Fatal(err)
		}
		process := exec.Command(c.kafsck, args...)
		process.Env = append(os.Environ(), "GOCOVERDIR="+counters, "GOMAXPROCS=1") // no two threads share a counter
		err = process.Run()
		if process.ProcessState == nil || !answered(in, line, process.ProcessState.ExitCode()) {
			b.Fatalf("%s: %s: %v", in, line, err)
		}
	}
	profile := filepath.Join(b.TempDir(), "profile")
	if out, err := exec.Command(c.covdata, "textfmt", "-i", counters, "-o", profile).CombinedOutput(); err != nil {
		b.Fatalf("covdata: %v\n%s", err, out)
	}
	return readProfile(b, profile)
}

func readProfile(b *testing.B, path string) runs {
	f, err := os.Open(path)
	if err != nil {
		b.Fatal(err)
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
		b.Fatal("nothing was counted")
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

// BenchmarkGrowthOfBlocks measures how often each block of code runs for two sizes of an input, and
// names the blocks that run with its square. Such a loop is cheap on a small input, but its count
// gives it away. The counts don't vary, so run it with -benchtime 1x.
func BenchmarkGrowthOfBlocks(b *testing.B) {
	const steep = 60 // ten times the input: sorting takes about 20 times the steps, a square 100
	program := buildCounting(b)
	for _, g := range growths {
		if g.shape == "bad-replicas" {
			continue // each copy is held against each other one, but a partition has few
		}
		b.Run(g.title, func(b *testing.B) {
			n := max(g.small, 100)
			tenth := program.count(b, input{g.shape, n / 10}, g.lines)
			whole := program.count(b, input{g.shape, n}, g.lines)
			byRuns := func(x, y string) int { return cmp.Compare(whole[y], whole[x]) }
			for _, block := range slices.SortedFunc(maps.Keys(whole), byRuns) {
				isSteep := tenth[block] > 0 && whole[block] > steep*tenth[block]
				isFrequent := whole[block] > int64(n*n/5)
				if isSteep && isFrequent && !isExcused(block) {
					b.Errorf("%s runs %d times for %d, and %d times for a tenth", block, whole[block], n, tenth[block])
				}
			}
		})
	}
}

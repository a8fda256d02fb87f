package main

import (
	"errors"
	"fmt"
	"log"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kafsck/kafsck/internal/base/outcome"
)

// cost is what one process took.
type cost struct {
	cpu    time.Duration // user and system
	wall   time.Duration
	memory int64 // peak, in bytes
	read   int64 // bytes; 0 where the kernel doesn't count
	output int64 // bytes
	// fromDevice is how many bytes the page cache has had to load.
	fromDevice int64
	// runs has the CPU time of each run, if this is the cost of several.
	runs []time.Duration
}

// relativeTo returns the median ratio of the runs of two calls that took turns. A shared core changes its speed every few
// seconds, so the best runs of the two may be from different phases, whereas two consecutive runs rarely are.
func (c cost) relativeTo(other cost) float64 {
	var ratios []float64
	for i, own := range c.runs {
		ratios = append(ratios, ratio(own, other.runs[i]))
	}
	slices.Sort(ratios)
	return (ratios[(len(ratios)-1)/2] + ratios[len(ratios)/2]) / 2
}

// tally counts what is written to it.
type tally int64

func (t *tally) Write(p []byte) (int, error) {
	*t += tally(len(p))
	return len(p), nil
}

// counts are what the kernel saw of a command, so that no reader can evade them.
type counts struct{ bytes, reads, opens, written, fromDevice int64 }

// readsSoFar returns the reads and writes of this process and of its ended children, on Linux.
func readsSoFar() (c counts, err error) {
	data, err := os.ReadFile("/proc/self/io")
	if err == nil {
		var writes int64
		_, err = fmt.Sscanf(string(data), "rchar: %d\nwchar: %d\nsyscr: %d\nsyscw: %d\nread_bytes: %d", &c.bytes, &c.written, &c.reads, &writes, &c.fromDevice)
	}
	return c, err
}

// A single run can cost twice as much as the next, if the machine has to find memory for it.
const (
	fewestRuns = 3
	mostRuns   = 9
)

// call is a program with a command line.
type call struct {
	program []string
	line    string
}

// best lets programs with the same command line take turns on an input.
func (b *bench) best(in input, line string, enough time.Duration, programs ...[]string) ([]cost, error) {
	var calls []call
	for _, program := range programs {
		calls = append(calls, call{program, line})
	}
	return b.inTurns(in, enough, calls...)
}

var errWrongUsage = errors.New("the program doesn't accept this command line")

// inTurns repeats calls on an input until enough CPU time is spent. It returns the least
// time and the most memory of each.
func (b *bench) inTurns(in input, enough time.Duration, calls ...call) ([]cost, error) {
	root, err := b.built(in)
	if err != nil {
		return nil, err
	}
	costs := slices.Repeat([]cost{{cpu: math.MaxInt64, wall: math.MaxInt64}}, len(calls))
	for run := 0; run < max(fewestRuns, b.runs) || (run < mostRuns && enough > 0); run++ {
		for i, next := range calls {
			c, code, err := b.once(next.program, next.line, root)
			if err == nil && code == outcome.Misuse.ExitCode() {
				err = errWrongUsage
			}
			if err != nil || !answered(in, next.line, code) {
				return nil, errors.Join(err, fmt.Errorf("%s %s on %s: exit %d", next.program[0], next.line, root, code))
			}
			enough -= c.cpu
			c.runs = append(costs[i].runs, c.cpu)
			c.cpu = min(c.cpu, costs[i].cpu)
			c.wall = min(c.wall, costs[i].wall)
			c.memory = max(c.memory, costs[i].memory)
			costs[i] = c
		}
	}
	if b.verbose {
		log.Printf("%s: %s: %.2f s, %d MiB, read %d, output %d", in, calls[0].line, costs[0].cpu.Seconds(), costs[0].memory>>20, costs[0].read, costs[0].output)
	}
	return costs, nil
}

func (b *bench) once(program []string, line, root string) (c cost, code int, err error) {
	scratch, err := os.MkdirTemp(b.dir, "out")
	if err != nil {
		return c, 0, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(scratch)) }()
	line, toFile := strings.CutSuffix(line, " > OUT")
	args, err := prepare(line, root, scratch)
	if err != nil {
		return c, 0, err
	}
	process := exec.Command(program[0], slices.Concat(program[1:], args)...)
	var output tally
	if b.countsOutput {
		process.Stdout = &output
	}
	if toFile {
		f, err := os.Create(filepath.Join(scratch, "output"))
		if err != nil {
			return c, 0, err
		}
		defer func() { _ = f.Close() }() // only the program has written to it
		process.Stdout = f
	}
	c, code, err = measure(process)
	c.output = int64(output)
	c.read = max(0, c.read-c.output) // this process has read the output
	return c, code, err
}

// measure runs a process.
func measure(process *exec.Cmd) (c cost, code int, err error) {
	before, _ := readsSoFar()
	began := time.Now()
	if err := process.Run(); process.ProcessState == nil {
		return c, 0, err
	}
	wall := time.Since(began)
	after, _ := readsSoFar()
	state := process.ProcessState
	c = cost{cpu: state.UserTime() + state.SystemTime(), wall: wall, memory: peakMemory(state)}
	c.read = after.bytes - before.bytes
	c.fromDevice = after.fromDevice - before.fromDevice
	return c, state.ExitCode(), nil
}

// built returns the log dir of an input. Another process builds it, because a child
// inherits the peak memory of its parent.
func (b *bench) built(in input) (string, error) {
	root := filepath.Join(b.dir, in.String())
	if _, err := os.Stat(root); err == nil {
		return root, nil
	}
	if out, err := exec.Command(b.self, "-build", in.shape, "-n", strconv.Itoa(in.n), "-dir", root+".new").CombinedOutput(); err != nil {
		return "", fmt.Errorf("build %s: %w\n%s", in, err, out)
	}
	return root, os.Rename(root+".new", root)
}

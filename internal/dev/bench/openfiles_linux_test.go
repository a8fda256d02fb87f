package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
)

// BenchmarkBesideOpenFiles compares the CPU time of commands on an idle host with that beside three other brokers, which
// are on the same disk and have 50,000 files open.
func BenchmarkBesideOpenFiles(b *testing.B) {
	kafsck := buildKafsck(b)
	logDir := filepath.Join(b.TempDir(), "data")
	if err := fixture.CopyTree(logDir, filepath.Join(fixture.Root(), "example")); err != nil {
		b.Fatal(err)
	}
	cpuTime(b, kafsck, "rebuild-index", "--in-place", "--only-damaged", logDir)
	partition := filepath.Join(logDir, "orders-1")
	for _, line := range [][]string{{"dump", partition}, {"index", partition}, {"lookup", "--offset", "5", partition}, {"status", logDir}} {
		b.Run(line[0], func(b *testing.B) {
			var idle, beside []time.Duration
			for b.Loop() {
				idle = append(idle, cpuTime(b, kafsck, line...))
				stop := startOtherBrokers(b)
				beside = append(beside, cpuTime(b, kafsck, line...))
				stop()
			}
			reportMedians(b, beside, idle, "times-idle")
		})
	}
}

// BenchmarkNamedLogsBesideABroker compares the CPU time for 300 named logs of a running broker with that of a stopped one.
func BenchmarkNamedLogsBesideABroker(b *testing.B) {
	kafsck, logDir := buildKafsck(b), filepath.Join(b.TempDir(), "data")
	if err := shapes["segments"](logDir, 300); err != nil {
		b.Fatal(err)
	}
	for _, line := range []string{"lookup --offset 5 LOGS", "transactions LOGS"} {
		args := arguments(line, logDir, "")
		b.Run(args[0], func(b *testing.B) {
			var stopped, running []time.Duration
			for b.Loop() {
				stopped = append(stopped, cpuTime(b, kafsck, args...))
				_, stop := locktest.Hold(b, logDir)
				running = append(running, cpuTime(b, kafsck, args...))
				stop()
			}
			reportMedians(b, running, stopped, "times-stopped")
		})
	}
}

func buildKafsck(b *testing.B) (path string) {
	path = filepath.Join(b.TempDir(), "kafsck")
	if err := goBuild("-o", path, "github.com/kafsck/kafsck"); err != nil {
		b.Fatal(err)
	}
	return path
}

// reportMedians reports the median of some times, and its ratio to that of the others.
func reportMedians(b *testing.B, times, others []time.Duration, unitOfRatio string) {
	slices.Sort(times)
	slices.Sort(others)
	median := len(times) / 2
	b.ReportMetric(float64(times[median]), "ns/op")
	b.ReportMetric(ratio(times[median], others[median]), unitOfRatio)
}

func startOtherBrokers(b *testing.B) (stop func()) {
	const brokers, filesOfEach = 3, 16_667
	var stops []func()
	for range brokers {
		_, stop := locktest.Hold(b, b.TempDir(), slices.Repeat([]string{os.DevNull}, filesOfEach)...)
		stops = append(stops, stop)
	}
	return func() {
		for _, stop := range stops {
			stop()
		}
	}
}

func cpuTime(b *testing.B, program string, args ...string) time.Duration {
	process := exec.Command(program, args...)
	if out, err := process.CombinedOutput(); err != nil {
		b.Fatalf("%q: %v: %s", args, err, out)
	}
	return process.ProcessState.UserTime() + process.ProcessState.SystemTime()
}

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/logdir/brokerlock/locktest"
)

// BenchmarkBesideOpenFiles compares the CPU time of commands on an idle host with that beside three other brokers, which
// are on the same disk and have 50,000 files open.
func BenchmarkBesideOpenFiles(b *testing.B) {
	kafsck := filepath.Join(b.TempDir(), "kafsck")
	if out, err := exec.Command("go", "build", "-o", kafsck, "github.com/kafsck/kafsck").CombinedOutput(); err != nil {
		b.Fatalf("%v: %s", err, out)
	}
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
			slices.Sort(idle)
			slices.Sort(beside)
			median := len(idle) / 2
			b.ReportMetric(float64(beside[median]), "ns/op")
			b.ReportMetric(float64(beside[median])/float64(idle[median]), "times-idle")
		})
	}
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

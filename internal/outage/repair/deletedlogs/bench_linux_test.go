package deletedlogs

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
)

// stopper stops the broker as soon as the rescue allows it.
type stopper struct{ stop func() }

func (stopper) Copied(Log)            {}
func (stopper) Failed(Log, error)     {}
func (s stopper) MayStop(*Result)     { s.stop() }
func (stopper) NeedsConsumer(*Result) {}
func (stopper) MustWait(bool)         {}

// BenchmarkRescue compares the rescue of 1,000 logs of 100 kB, up to its end, with cp -r and a sync of the same logs.
func BenchmarkRescue(b *testing.B) {
	var content []byte
	for offset := range int64(100) {
		content = append(content, batch(offset, 1000)...)
	}
	var ofCopy, ofRescue time.Duration
	for b.Loop() {
		root := b.TempDir()
		logDir := filepath.Join(root, "data")
		var logs []string
		for i := range 1000 {
			dir := filepath.Join(logDir, fmt.Sprint("t-", i))
			logs = append(logs, filepath.Join(dir, "00000000000000000000.log"))
			check(b, os.MkdirAll(dir, 0o755))
			check(b, os.WriteFile(logs[i], content, 0o644))
		}
		_, stop := locktest.Hold(b, logDir, logs...)
		syscall.Sync()

		start := time.Now()
		check(b, exec.Command("cp", "-r", logDir, filepath.Join(root, "copy")).Run())
		syscall.Sync()
		ofCopy += time.Since(start)

		for _, log := range logs {
			check(b, os.WriteFile(filepath.Join(filepath.Dir(log), "partition.metadata"), nil, 0o644))
			check(b, os.Remove(log))
		}
		syscall.Sync()
		start = time.Now()
		result, err := Apply(b.Context(), Options{LogDirs: []string{logDir}}, filepath.Join(root, "out"), stopper{stop})
		ofRescue += time.Since(start)
		if err != nil || len(result.Logs) != len(logs) || result.LeavesDamage() {
			b.Fatal(err)
		}
	}
	var used syscall.Rusage
	check(b, syscall.Getrusage(syscall.RUSAGE_SELF, &used))
	b.ReportMetric(float64(ofRescue.Nanoseconds())/float64(b.N), "ns/op")
	b.ReportMetric(float64(ofRescue)/float64(ofCopy), "times-cp")
	b.ReportMetric(float64(used.Maxrss)/1024, "peak-MiB")
}

package rebuild_test

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/notation"
	"github.com/kafsck/kafsck/rebuild"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

const firstTimestamp = 1_700_000_000_000

// largeValue has 10 kB.
var largeValue = strings.Repeat("v", 10_000)

// draw writes a log dir with a drawn partition t-0, after a clean shutdown.
func draw(t *testing.T, drawing string) broker { return drawWithValue(t, drawing, "v") }

func drawWithValue(t *testing.T, drawing, value string) broker {
	segments := notation.Parse(drawing).Encode(func(b notation.Batch) batchtest.Batch {
		return b.Build(firstTimestamp+b.Offset, batchtest.KV("k", value))
	})
	return brokerWith(t, true, &batchtest.Partition{Topic: "t", IndexInterval: 1, Segments: segments})
}

func (b broker) write(path string, content []byte) { b.must(os.WriteFile(path, content, 0o600)) }

// remove removes the files of t-0 that match the patterns.
func (b broker) remove(patterns ...string) {
	for _, pattern := range patterns {
		paths, err := filepath.Glob(filepath.Join(b.root, "t-0", pattern))
		if len(paths) == 0 {
			b.Fatalf("no file matches %s: %v", pattern, err)
		}
		for _, path := range paths {
			b.must(os.Remove(path))
		}
	}
}

// crash makes the log dir look as it does after the broker was killed.
func (b broker) crash() {
	b.remove("../.kafka_cleanshutdown")
	b.write(filepath.Join(b.root, "recovery-point-offset-checkpoint"), batchtest.OffsetCheckpoint())
}

// breakChecksum damages the last batch of a segment.
func (b broker) breakChecksum(segment int) {
	log := read(b, b.file(segment, ".log"))
	log[len(log)-2] ^= 1
	b.write(b.file(segment, ".log"), log)
}

func (b broker) appendTo(path string, more []byte) { b.write(path, append(read(b, path), more...)) }

// plans is rebuild for tests in which single segments may be refused.
func (b broker) plans(o rebuild.Options, paths ...string) []*rebuild.Plan {
	b.Helper()
	plans, err := b.rebuild(o, paths...)
	b.must(err)
	return plans
}

// bytesRead returns how many bytes of logs a run reads to build and verify the new indexes.
func (b broker) bytesRead(o rebuild.Options, paths ...string) int64 {
	var total atomic.Int64
	o.Reading = func(r io.ReaderAt) io.ReaderAt {
		return readerFunc(func(p []byte, position int64) (int, error) {
			n, err := r.ReadAt(p, position)
			total.Add(int64(n))
			return n, err
		})
	}
	b.mustRebuild(o, paths...)
	return total.Load()
}

type readerFunc func(p []byte, position int64) (int, error)

func (f readerFunc) ReadAt(p []byte, position int64) (int, error) { return f(p, position) }

// filesThat lists the matching files of the plans, with names shortened like "3.index".
func filesThat(plans []*rebuild.Plan, match func(rebuild.Index) bool) string {
	var names []string
	for _, plan := range plans {
		for _, x := range plan.Files {
			if match(x) {
				name := filepath.Base(x.File)
				names = append(names, strings.TrimLeft(name[:19], "0")+name[19:])
			}
		}
	}
	return strings.Join(names, " ")
}

func arePlanned(rebuild.Index) bool   { return true }
func areDamaged(x rebuild.Index) bool { return x.Damaged }
func areWritten(x rebuild.Index) bool { return x.Written != "" }
func differ(x rebuild.Index) bool     { return !x.Identical }

func notesOf(plans []*rebuild.Plan) (notes []string) {
	for _, plan := range plans {
		notes = slices.Concat(notes, plan.Notes)
	}
	return notes
}

func (b broker) startLogAt(offset int64) {
	entry := batchtest.TopicPartitionOffset{Topic: "t", Offset: offset}
	b.write(filepath.Join(b.root, "log-start-offset-checkpoint"), batchtest.OffsetCheckpoint(entry))
}

func (b broker) compactedTo(offset int64) {
	entry := batchtest.TopicPartitionOffset{Topic: "t", Offset: offset}
	b.write(filepath.Join(b.root, "cleaner-offset-checkpoint"), batchtest.OffsetCheckpoint(entry))
}

var noProducers = batchtest.Snapshot()

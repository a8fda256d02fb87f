package evidence_test

import (
	"bytes"
	"encoding/binary"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// many returns a copy of a captured log dir with only the partition many-0:
// five segments of 450 offsets each, so 0 to 2249, after a clean shutdown.
func many(t *testing.T) string {
	dir := t.TempDir()
	const closed = "kafka-4.4.0/closed/"
	for _, name := range []string{"many-0", evidence.MetadataDir, "meta.properties"} {
		if err := fixture.CopyTo(filepath.Join(dir, name), closed+name); err != nil {
			t.Fatal(err)
		}
	}
	mark(t, dir, "recovery-point-offset-checkpoint", 2250)
	mark(t, dir, "replication-offset-checkpoint", 2250)
	write(t, filepath.Join(dir, ".kafka_cleanshutdown"), nil)
	return dir
}

func write(t *testing.T, path string, data []byte) {
	t.Helper()
	if err := os.WriteFile(path, data, 0o644); err != nil {
		t.Fatal(err)
	}
}

// mark replaces a checkpoint by one with an offset for many-0.
func mark(t *testing.T, dir, file string, offset int64) {
	t.Helper()
	write(t, filepath.Join(dir, file), statefile.AppendOffsetCheckpoint(nil, []statefile.CheckpointEntry{{Topic: "many", Offset: offset}}))
}

func remove(t *testing.T, pattern string) {
	t.Helper()
	paths, err := filepath.Glob(pattern)
	if err != nil || len(paths) == 0 {
		t.Fatalf("%s: %v, %v", pattern, paths, err)
	}
	for _, path := range paths {
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
	}
}

// accountOf checks many-0 a month after its capture, when the default retention is due.
func accountOf(t *testing.T, logDir string) *evidence.PartitionState {
	t.Helper()
	captured, err := fixture.TimeAfterCapture(logDir)
	if err != nil {
		t.Fatal(err)
	}
	retentionIsDue := captured.AddDate(0, 1, 0)
	s := storetest.At(t, retentionIsDue, store.Options{}, filepath.Join(logDir, "many-0"))
	p := s.Targets()[0].Partition
	a, err := s.Evidence(p).Partition(p, evidence.Known{})
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// In the files of a real broker, offsets are missing if any other file proves them, unless they were deleted on purpose. Each row
// expects the first and the last missing offset. The first batch of the newest segment has the offsets 1800 to 1808. The log has five
// segments of 450 offsets each, 0 to 2249, and is checked a month after a clean shutdown.
func TestWhatACapturedLogLacks(t *testing.T) {
	newest := "00000000000000001800"
	// cut truncates the newest log after its first batch, and removes the named evidence of the rest.
	cut := func(t *testing.T, dir string, forget ...string) {
		log := filepath.Join(dir, "many-0", newest+".log")
		data, err := os.ReadFile(log)
		if err != nil {
			t.Fatal(err)
		}
		first := logdir.HeaderIn(bytes.NewReader(data), int64(len(data)), 0)
		write(t, log, data[:first.Size])
		for _, what := range forget {
			switch what {
			case "index":
				write(t, filepath.Join(dir, "many-0", newest+".index"), nil)
				write(t, filepath.Join(dir, "many-0", newest+".timeindex"), nil)
			case "snapshot":
				remove(t, filepath.Join(dir, "many-0", "*2250.snapshot"))
			default:
				mark(t, dir, what, 1800)
			}
		}
	}
	const points, marks = "recovery-point-offset-checkpoint", "replication-offset-checkpoint"
	for _, c := range []struct {
		name   string
		change func(t *testing.T, dir string)
		first  int64 // -1 if nothing is missing
		last   int64
	}{
		{"nothing was changed", func(*testing.T, string) {}, -1, 0},
		{"the end is cut off, and all other files prove it", func(t *testing.T, dir string) { cut(t, dir) }, 1809, 2249},
		{"the end is cut off, and only the snapshot proves it", func(t *testing.T, dir string) { cut(t, dir, "index", points, marks) }, 1809, 2249},
		{"the end is cut off, and only the recovery point proves it", func(t *testing.T, dir string) { cut(t, dir, "index", "snapshot", marks) }, 1809, 2249},
		{"the end is cut off, and only the high watermark proves it", func(t *testing.T, dir string) { cut(t, dir, "index", "snapshot", points) }, 1809, 2249},
		{"the end is cut off, but no file proves it", func(t *testing.T, dir string) { cut(t, dir, "index", "snapshot", points, marks) }, -1, 0},
		{"all logs are gone", func(t *testing.T, dir string) { remove(t, filepath.Join(dir, "many-0", "*.log")) }, 0, 2249},
		{"all logs and indexes are gone", func(t *testing.T, dir string) {
			remove(t, filepath.Join(dir, "many-0", "*.log"))
			remove(t, filepath.Join(dir, "many-0", "*index"))
		}, 0, 2249},
		{"a segment in the middle is gone", func(t *testing.T, dir string) { remove(t, filepath.Join(dir, "many-0", "*0900.*")) }, 900, 1349},
		{"only the log of that segment is gone", func(t *testing.T, dir string) { remove(t, filepath.Join(dir, "many-0", "*0900.log")) }, 900, 1349},
		{"retention was due to delete the oldest segments", func(t *testing.T, dir string) {
			remove(t, filepath.Join(dir, "many-0", "*0000.*"))
			remove(t, filepath.Join(dir, "many-0", "*0450.*"))
		}, -1, 0},
		{"the broker was deleting the oldest log", func(t *testing.T, dir string) {
			log := filepath.Join(dir, "many-0", "00000000000000000000.log")
			if err := os.Rename(log, log+".deleted"); err != nil {
				t.Fatal(err)
			}
		}, -1, 0},
		{"the missing segment is below the log start", func(t *testing.T, dir string) {
			remove(t, filepath.Join(dir, "many-0", "*0900.*"))
			mark(t, dir, "log-start-offset-checkpoint", 1400)
		}, -1, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := many(t)
			c.change(t, dir)
			a := accountOf(t, dir)
			if c.first < 0 {
				if len(a.Missing) > 0 {
					t.Errorf("nothing is missing, but it says %+v", a.Missing)
				}
				return
			}
			if len(a.Missing) != 1 || a.Missing[0].First != c.first || a.Missing[0].Last != c.last || len(a.Missing[0].Evidence) == 0 {
				t.Errorf("missing are %d to %d, but it says %+v", c.first, c.last, a.Missing)
			}
		})
	}
}

// The segment 450 of a real broker is cut after its first batch. Compaction could explain that, because the cleaner has reached 1800,
// but the .index still has later offsets, which proves one loss. A .timeindex that matches the short log doesn't disprove it, because a
// broker only adds a time entry when the timestamp rises.
func TestACutCompactedLogIsALossWhateverItsTimeIndex(t *testing.T) {
	dir := many(t)
	mark(t, dir, "cleaner-offset-checkpoint", 1800)
	base := filepath.Join(dir, "many-0", "00000000000000000450")
	log := fixture.ReadFile(t, "kafka-4.4.0/closed/many-0/00000000000000000450.log")
	// Keep only the first batch, and a time index with one entry: that batch's max timestamp, at the relative offset 0.
	const lengthAt, afterLength, maxTimestampAt = 8, 12, 35
	first := afterLength + binary.BigEndian.Uint32(log[lengthAt:])
	write(t, base+".log", log[:first])
	write(t, base+".timeindex", append(slices.Clone(log[maxTimestampAt:maxTimestampAt+8]), 0, 0, 0, 0))
	if a := accountOf(t, dir); len(a.Missing) != 1 {
		t.Errorf("%+v", a.Missing)
	}
}

package damage

import (
	"encoding/binary"
	"hash/crc32"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
)

// convertTimestamps gives each batch of a partition another timestamp, and its logs a modification time.
func convertTimestamps(t *testing.T, partition string, convert func(ms int64) int64, modified time.Time) {
	t.Helper()
	const sizeAt, crcAt, attributesAt, firstTimeAt, largestTimeAt = 8, 17, 21, 27, 35
	logs, _ := filepath.Glob(filepath.Join(partition, "*.log"))
	for _, path := range logs {
		log, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for rest := log; len(rest) > 0; {
			batch := rest[:sizeAt+4+binary.BigEndian.Uint32(rest[sizeAt:])]
			first := binary.BigEndian.Uint64(batch[firstTimeAt:])
			span := binary.BigEndian.Uint64(batch[largestTimeAt:]) - first
			first = uint64(convert(int64(first)))
			binary.BigEndian.PutUint64(batch[firstTimeAt:], first)
			binary.BigEndian.PutUint64(batch[largestTimeAt:], first+span)
			binary.BigEndian.PutUint32(batch[crcAt:], crc32.Checksum(batch[attributesAt:], crc32.MakeTable(crc32.Castagnoli)))
			rest = rest[len(batch):]
		}
		filetest.Put(t, path, log)
		if err := os.Chtimes(path, modified, modified); err != nil {
			t.Fatal(err)
		}
	}
	if code, said := cmdtest.RunOn(t, partition, "rebuild-index --in-place DIR"); code != cmdtest.ExitOK {
		t.Fatal(said)
	}
}

func TestTimestampsInTheWrongUnitAreNamedAndFailNothing(t *testing.T) {
	for unit, convert := range map[string]func(int64) int64{
		"seconds":      func(ms int64) int64 { return ms / 1000 },
		"microseconds": func(ms int64) int64 { return ms * 1000 },
		"nanoseconds":  func(ms int64) int64 { return ms * 1_000_000 },
		"":             func(ms int64) int64 { return ms % 100_000 }, // as in test data
	} {
		for _, modified := range []time.Time{time.Now(), time.Unix(1e9, 0)} {
			dir := t.TempDir()
			if err := os.CopyFS(dir, os.DirFS(filepath.Join(fixture.Root(), "example"))); err != nil {
				t.Fatal(err)
			}
			convertTimestamps(t, filepath.Join(dir, "orders-0"), convert, modified) // this also rebuilds its corrupt index
			for _, line := range []string{"sanity-check --fail-on warning DIR", "status DIR", "status --quick DIR", "usage DIR"} {
				code, said := cmdtest.RunOn(t, dir, line)
				namesUnit := strings.Contains(said, "seem to be in "+unit) || strings.Contains(said, "seems to be in "+unit)
				if code != cmdtest.ExitOK || namesUnit != (unit != "") {
					t.Errorf("%q, %s: exit %d:\n%s", unit, line, code, said)
				}
			}
		}
	}
}

func TestRecordsThatOnlyLookOldAreNotCalledExpired(t *testing.T) {
	dir := filepath.Join(fixture.State(t, "usage", "a/before"), "a/before/d1")
	answers := []struct{ line, ifOld, ifInSeconds string }{
		{"status --topic due --partition 0 DIR", "have expired", "because of that, retention may empty 1 partition"},
		{"recovery DIR/due-0", "This is normal", "in seconds"},
		{"usage --free 1GB -f json DIR/due-0", `"loses":false`, `"timestampUnit":"seconds"`},
	}
	for _, timestamp := range []int64{1000, 1_798_611_280} {
		convertTimestamps(t, filepath.Join(dir, "due-0"), func(int64) int64 { return timestamp }, time.Now())
		isOld := timestamp == 1000
		for _, a := range answers {
			if _, said := cmdtest.RunOn(t, dir, a.line); strings.Contains(said, a.ifOld) != isOld || strings.Contains(said, a.ifInSeconds) == isOld {
				t.Errorf("timestamp %d, %s:\n%s", timestamp, a.line, said)
			}
		}
	}
}

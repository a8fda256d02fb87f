package sanity

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// configured checks a path with a server.properties that has one setting.
func configured(t *testing.T, setting, path string) *result {
	t.Helper()
	r, config := new(result), filepath.Join(t.TempDir(), "server.properties")
	if err := os.WriteFile(config, []byte(setting), 0o644); err != nil {
		t.Fatal(err)
	}
	if _, err := CheckPaths(t.Context(), []string{path}, Options{Config: config}, func(f *Finding) error {
		r.findings = append(r.findings, f)
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	return r
}

// The cleaner may remove whole batches, and people delete its checkpoint.
func TestConfiguredCompactionCountsLikeTheFlag(t *testing.T) {
	excused := 0
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		dir := fixture.Copy(t, "kafka-4.4.0/closed/"+[]string{"many-0", "txn-0"}[seed%2])
		logs, _ := filepath.Glob(filepath.Join(dir, "*.log"))
		log := logs[random.IntN(len(logs)-1)]
		data, err := os.ReadFile(log)
		var kept []byte
		for b, err := range recordbatch.Headers(bytes.NewReader(data), int64(len(data)), 0) {
			if err == nil && (b.IsControl() || random.IntN(2) == 0) {
				kept = append(kept, data[b.Position:b.EndPosition()]...)
			}
		}
		stem := strings.TrimSuffix(log, "log")
		if err := errors.Join(err, os.WriteFile(log, kept, 0o644), os.Truncate(stem+"index", 0), os.Truncate(stem+"timeindex", 0)); err != nil {
			t.Fatal(err)
		}
		want := check(t, Options{CleanupPolicy: PolicyCompact}, dir)
		if got := configured(t, "log.cleanup.policy=compact", dir); got.String() != want.String() {
			t.Errorf("seed %d:\n%s\nwith the flag:\n%s", seed, got, want)
		}
		excused += len(check(t, Options{CleanupPolicy: PolicyDelete}, dir).loud()) - len(want.loud())
	}
	if excused == 0 {
		t.Error("the policy never mattered")
	}
}

func TestAnIndexIsAsSparseAsItsTopicWants(t *testing.T) {
	dir := fixture.Copy(t, "kafka-4.4.0/closed/codec-none-0")
	index := filepath.Join(dir, "00000000000000000000.index")
	timeIndex := filepath.Join(dir, "00000000000000000000.timeindex")
	times, err := os.ReadFile(timeIndex)
	if err != nil {
		t.Fatal(err)
	}
	// With a large interval, a broker only writes the time entry that closes the segment.
	lastTime := times[len(times)-indexfile.TimeEntrySize:]
	if err := errors.Join(os.Truncate(index, 0), os.WriteFile(timeIndex, lastTime, 0o600)); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{dir, index} {
		for interval, want := range map[string]bool{"4096": true, "100000000": false} {
			if got := configured(t, "log.index.interval.bytes="+interval, path).String(); strings.Contains(got, string(IndexSparse)) != want {
				t.Errorf("%s, interval %s:\n%s", path, interval, got)
			}
		}
	}
}

// Wherever a gap between segments is, and whatever is beside it, the flag makes it loud.
func TestTypedPolicyLeavesNoGapANote(t *testing.T) {
	for _, name := range []string{"many-0", "txn-0", "compacted-0"} {
		logs, _ := filepath.Glob(filepath.Join(fixture.Copy(t, "kafka-4.4.0/closed/"+name), "*.log"))
		for i := 1; i < len(logs)-1; i++ {
			dir := fixture.Copy(t, "kafka-4.4.0/closed/"+name)
			segment, _ := filepath.Glob(filepath.Join(dir, strings.TrimSuffix(filepath.Base(logs[i]), "log")+"*"))
			snapshots, _ := filepath.Glob(filepath.Join(dir, "*.snapshot"))
			for _, file := range append(segment, snapshots...) {
				if err := os.RemoveAll(file); err != nil {
					t.Fatal(err)
				}
			}
			r, gaps := check(t, Options{CleanupPolicy: PolicyDelete}, dir), 0
			for _, f := range r.findings {
				if f.Code == finding.OffsetGap || f.Code == finding.RecordsMissing || f.Code == finding.RecordsUncertain {
					if gaps++; f.Severity == finding.Info {
						t.Errorf("%s without segment %d: %s is a note", name, i, f.Code)
					}
				}
			}
			if gaps == 0 {
				t.Errorf("%s without segment %d:\n%s", name, i, r)
			}
		}
	}
}

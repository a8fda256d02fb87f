package scrub

import (
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

const week = 7 * 24 * time.Hour

// daily runs a scrub without limits on so many days, and returns the age of the
// oldest verification after each.
func daily(t *testing.T, b *broker, state string, days int) (oldest []time.Duration) {
	t.Helper()
	for range days {
		time.Sleep(24 * time.Hour)
		run(t, b.dir, state, Options{Every: week})
		records, _ := load(t, b.read(filepath.Join(state, stateFile)))
		age := time.Duration(0)
		delete(records, "") // of all runs
		for _, r := range records {
			age = max(age, time.Since(time.UnixMilli(r.Verified)))
		}
		if len(records) < len(b.bases) {
			age = 1 << 62 // not all were verified
		}
		oldest = append(oldest, age)
	}
	return oldest
}

// Daily runs verify everything within --every, whatever the size of a segment is
// compared with a day's share.
func TestPace(t *testing.T) {
	for _, segments := range []int{3, 15} {
		synctest.Test(t, func(t *testing.T) {
			b := newBroker(t, 1)
			for range segments - 1 {
				b.bases = append(b.bases, b.offset)
				b.append(1)
			}
			for day, age := range daily(t, b, t.TempDir(), 10) {
				if day > 7 && age > week {
					t.Fatalf("%d segments, day %d: %v", segments, day, age)
				}
			}
		})
	}
}

// Old data is verified in time although more new data is written than the share of a run, and
// a pass ends.
func TestOldDataIsVerifiedBesideNewData(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, state := newBroker(t, 1), t.TempDir()
		old := []string{"old-0/00000000000000000000.log", "old-1/00000000000000000000.log"}
		for _, name := range old {
			b.write(name, b.read(b.log(0)))
		}
		for day := range 18 {
			time.Sleep(24 * time.Hour)
			b.clock = time.Now()
			for range 5 {
				b.bases = append(b.bases, b.offset)
				b.append(1)
			}
			for len(b.bases) > 15 { // retention
				b.deleteOldest()
			}
			run(t, b.dir, state, Options{Every: week})
			if day < 7 {
				continue
			}
			records, _ := load(t, b.read(filepath.Join(state, stateFile)))
			if isSecondPassOver := day > 15; isSecondPassOver && records[""].Runs.Passed == 0 { // the first misses data
				t.Fatalf("day %d: no pass has ended", day)
			}
			for _, name := range old {
				if r := records[filepath.Join(b.dir, name)]; r == nil || time.Since(time.UnixMilli(r.Verified)) > week {
					t.Fatalf("day %d: %s: %+v", day, name, r)
				}
			}
		}
	})
}

// A verification dated in the future, by a clock that was wrong, counts for nothing.
func TestClockGoesBack(t *testing.T) {
	b := newBroker(t, 1)
	state := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(100 * 365 * 24 * time.Hour) // the clock of a test begins in 2000
		run(t, b.dir, state, Options{Every: time.Hour, Bytes: 1 << 30})
	})
	if _, files := run(t, b.dir, state, Options{Every: time.Hour, Bytes: 1 << 30}); len(files) != 1 {
		t.Error("verified:", files)
	}
	if _, files := run(t, b.dir, state, Options{Every: time.Hour, Bytes: 1 << 30}); len(files) != 0 {
		t.Error("verified again:", files)
	}
}

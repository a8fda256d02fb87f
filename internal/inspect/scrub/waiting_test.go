package scrub

import (
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

const month = 28 * day

// live lets days pass, on each of which the broker writes four segments. It returns their size.
func (b *broker) live(days int) (written int64) {
	for range 4 * days {
		time.Sleep(day / 4)
		b.clock = time.Now().Add(-time.Minute)
		b.bases = append(b.bases, b.offset)
		b.append(1)
		written += int64(len(b.read(b.log(len(b.bases) - 1))))
	}
	return written
}

func (b *broker) name(i int) string { return filepath.Base(b.log(i)) }

func (b *broker) must(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

// editState changes a state directory.
func (b *broker) editState(dir string, change func(*state)) {
	s, _, err := openState(dir, nil, time.Now())
	b.must(err)
	change(s)
	b.must(s.save())
	b.must(s.dir.Close())
}

func (b *broker) runs(state string) *runs {
	records, _ := load(b.t, b.read(filepath.Join(state, stateFile)))
	return records[""].Runs
}

func TestInterval(t *testing.T) {
	now := time.UnixMilli(1e12)
	for _, c := range []struct {
		name                                 string
		intervalBefore, gapBefore, gap, want time.Duration
	}{
		{"daily", day, day, 30 * time.Hour, 30 * time.Hour},
		{"a weekend", day, day, 3 * day, 3 * day},
		{"a pause", day, day, week, day},
		{"a pause after hourly runs", time.Hour, time.Hour, week, day},
		{"a shorter pause after a pause", day, month, 10 * day, day},
		{"a longer pause after a pause", day, month, 3 * month, day},
		{"the third weekly run", day, week, week + time.Hour, week + time.Hour},
		{"an extra run between weekly ones", week, week, 4 * day, 4 * day},
		{"a pause after weekly runs", week, week, 3 * week, week},
		{"weekly again after that pause", week, 3 * week, week, week},
	} {
		r := runs{Last: now.Add(-c.gap).UnixMilli(), Gap: c.gapBefore.Milliseconds(), Interval: c.intervalBefore.Milliseconds()}
		if got, afterPause := r.interval(now); got != c.want || afterPause != (c.want < c.gap) {
			t.Errorf("%s: %v, %v", c.name, got, afterPause)
		}
	}
}

// Neither the run that finds much unverified data nor any later one reads it at once, and all of it is verified within a period.
func TestNoBurst(t *testing.T) {
	o := Options{Every: week}
	for name, before := range map[string]func(b *broker, state string){
		"the first run": func(b *broker, _ string) { b.live(14) },
		"a fresh copy": func(b *broker, _ string) {
			b.live(14)
			for i := range b.bases {
				b.must(os.Chtimes(filepath.Join(b.dir, b.log(i)), time.Time{}, time.Now()))
			}
		},
		"a pause": func(b *broker, state string) {
			run(b.t, b.dir, state, o)
			b.live(14)
		},
		"two pauses": func(b *broker, state string) {
			for _, days := range []int{10, 5} {
				run(b.t, b.dir, state, o)
				b.live(days)
			}
		},
		"a first run that could not list the logs": func(b *broker, state string) {
			b.live(13)
			from, partition, away := storetest.Open(b.t, b.dir), filepath.Join(b.dir, "t-0"), filepath.Join(b.t.TempDir(), "t-0")
			b.must(os.Rename(partition, away))
			failing := quiet(b.t, Options{State: state, Every: week})
			failing.ReportIfError = func(error) {}
			if s, err := Run(b.t.Context(), from, failing); err != nil || s.BytesTotal > 0 {
				b.t.Fatalf("%+v, %v", s, err)
			}
			b.must(os.Rename(away, partition))
			b.live(1)
		},
		"an upgrade": func(b *broker, dir string) {
			b.live(13)
			run(b.t, b.dir, dir, o)
			b.editState(dir, func(s *state) { // earlier releases kept no listing
				s.waiting = nil
				s.runs.Listed = nil
			})
			b.live(1)
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			b, state := newBroker(t, 1), t.TempDir()
			before(b, state)
			var s *Summary
			for i := range 7 {
				s, _ = run(t, b.dir, state, o)
				// Besides the day's writes, one segment was active during the last run, and one exceeds the share.
				if most := 4 + int64(len(b.bases))/7 + 2; s.Segments > most || s.BytesBehind > 0 {
					t.Errorf("%s, run %d: %+v, want at most %d segments", name, i, s, most)
				}
				b.live(1)
			}
			if s.BytesNever > 0 {
				t.Errorf("%s, after a period: %+v", name, s)
			}
		})
	}
}

// An active segment may hold a week of data, so one append to it makes none of that new.
func TestActiveSegmentOfTheBacklogIsNewWhenItCloses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, state, o := newBroker(t, 1), t.TempDir(), Options{Every: month}
		b.append(20)
		b.clock = time.Now().Add(month) // these get the shares
		for _, partition := range []string{"a-0", "a-1", "a-2"} {
			b.write(filepath.Join(partition, b.name(0)), b.read(b.log(0)))
		}
		b.clock = time.Now()
		run(t, b.dir, state, o)
		time.Sleep(day)
		b.append(1)
		if s, _ := run(t, b.dir, state, o); s.Segments != 1 {
			t.Errorf("after an append: %+v", s)
		}
		b.live(1)
		if s, _ := run(t, b.dir, state, o); s.BytesNever != 0 {
			t.Errorf("after a roll: %+v", s)
		}
	})
}

func TestWhichRecentLogIsNewWithoutAListing(t *testing.T) {
	now := time.UnixMilli(1e12)
	for name, c := range map[string]struct{ isActive, grown, afterPause, want bool }{
		"closed":                         {want: true},
		"closed, after a pause":          {afterPause: true, want: true},
		"active, and never read":         {isActive: true},
		"active, and grown":              {isActive: true, grown: true, want: true},
		"active, and grown in the pause": {isActive: true, grown: true, afterPause: true},
	} {
		s := scrub{now: now, interval: day, afterPause: c.afterPause, state: newState(nil)}
		s.state.runs.Last = now.Add(-day).UnixMilli()
		l := log{Entry: &logdir.Entry{ModTime: now}, Next: 100, grown: c.grown}
		if c.isActive {
			l.Next = math.MaxInt64
		}
		if got := s.countsAsNew(&l); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

// Compaction gives its output the modification time of its input.
func TestRewrittenLogIsNewDespiteItsAge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, state, o := newBroker(t, 1), t.TempDir(), Options{Every: month}
		b.live(7)
		run(t, b.dir, state, o)
		time.Sleep(day)
		b.clock = time.Now().Add(-month)
		b.writeLog(3, b.read(b.log(3)))
		if _, files := run(t, b.dir, state, o); !slices.Contains(files, b.name(3)) {
			t.Errorf("it has only read %q", files)
		}
	})
}

func TestLimitedRunPrefersTheDataThatLivesLongest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, state := newBroker(t, 1), t.TempDir()
		archived := batchtest.FileName(0, ".log")
		b.write(filepath.Join("archive-0", archived), b.read(b.log(0)))
		b.live(2)
		b.deleteOldest()
		if _, files := run(t, b.dir, state, Options{Every: month, Bytes: 1}); !slices.Equal(files, []string{archived}) {
			t.Errorf("beside a partition that loses its old data, it has read %q", files)
		}
		written := b.live(1)
		s, files := run(t, b.dir, state, Options{Every: month, Bytes: written * 5 / 8})
		if last := len(b.bases) - 1; !slices.Equal(files, []string{b.name(last), b.name(last - 1)}) || s.BytesBehind < written-s.Bytes {
			t.Errorf("of four new segments, it has read %q: %+v", files, s)
		}
		if s, _ := run(t, b.dir, state, Options{Every: month}); s.BytesBehind != 0 {
			t.Errorf("a run without limits: %+v", s)
		}
	})
}

// A run that reads everything makes all logs due on the same day.
func TestLogsAreReadEarlyIfTheyWouldBeLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, state := newBroker(t, 1), t.TempDir()
		b.live(5)
		run(t, b.dir, state, Options{Every: week, Bytes: 1 << 30})
		if s, _ := run(t, b.dir, state, Options{Every: week}); s.Segments > 0 {
			t.Errorf("right afterwards: %+v", s)
		}
		if oldest := slices.Max(daily(t, b, state, 15)); oldest >= week {
			t.Errorf("a log has waited for %v", oldest)
		}
	})
}

// Three logs of 100 bytes are due in two days, so only one later run is sure to be in time.
func TestHowManyLogsAreReadEarly(t *testing.T) {
	now := time.UnixMilli(1e12)
	s := scrub{now: now, interval: day, options: Options{Every: week}}
	l := &log{Entry: &logdir.Entry{Size: 100}, record: &record{Verified: now.Add(-5 * day).UnixMilli()}}
	for perRun, want := range map[int64]int{300: 0, 200: 1, 101: 1, 100: 2} {
		if early := s.dueEarly(nil, []*log{l, l, l}, perRun); len(early) != want {
			t.Errorf("%d bytes per run: %d logs, want %d", perRun, len(early), want)
		}
	}
}

func TestDataDeletedUnverifiedCompletesNoPass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, state, o := newBroker(t, 1), t.TempDir(), Options{Every: week}
		b.live(2)
		first, files := run(t, b.dir, state, o)
		for len(b.bases) > len(files) {
			b.deleteOldest()
		}
		time.Sleep(day)
		if s, _ := run(t, b.dir, state, o); s.BytesDeletedUnverified != first.BytesNever || s.BytesNever != 0 || b.runs(state).Passed != 0 {
			t.Errorf("%+v, %+v, after %+v", s, b.runs(state), first)
		}
		// Of these segments, some are verified and the others never seen.
		b.live(1)
		for len(b.bases) > 2 {
			b.deleteOldest()
		}
		if s, _ := run(t, b.dir, state, o); s.BytesDeletedUnverified != 0 || b.runs(state).Passed == 0 {
			t.Errorf("the next pass: %+v, %+v", s, b.runs(state))
		}
		if total := b.runs(state).DeletedUnverified; total != first.BytesNever {
			t.Errorf("%d bytes in all, want %d", total, first.BytesNever)
		}
	})
}

func TestWaitingLogsThatAreNotDeleted(t *testing.T) {
	for name, change := range map[string]func(b *broker, other string) (logDirs []string){
		"moved to another log dir": func(b *broker, other string) []string {
			b.must(os.Rename(filepath.Join(b.dir, "t-0"), filepath.Join(other, "t-0")))
			return []string{b.dir, other}
		},
		"in a log dir that isn't given": func(_ *broker, other string) []string { return []string{other} },
		"merged by compaction": func(b *broker, _ string) []string {
			b.writeLog(0, slices.Concat(b.read(b.log(0)), b.read(b.log(1))))
			for _, suffix := range []string{".log", ".index", ".timeindex"} {
				b.must(os.Remove(filepath.Join(b.dir, strings.TrimSuffix(b.log(1), ".log")+suffix)))
			}
			return []string{b.dir}
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			b, state, other := newBroker(t, 1), t.TempDir(), t.TempDir()
			b.must(os.WriteFile(filepath.Join(other, "meta.properties"), batchtest.MetaProperties(1, "c", [16]byte{2}), 0o644))
			b.live(1)
			run(t, b.dir, state, Options{Every: month})
			o := quiet(t, Options{State: state, Every: month})
			if s, err := Run(t.Context(), storetest.Open(t, change(b, other)...), o); err != nil || s.BytesDeletedUnverified != 0 {
				t.Errorf("%s: %+v, %v", name, s, err)
			}
		})
	}
}

// A timer must not fail for a move between the broker's own disks, because its next run reads the new directory.
func TestAGrowingPartitionThatMovesIsLeftForTheNextRun(t *testing.T) {
	b, state, other := newBroker(t, 1), t.TempDir(), t.TempDir()
	b.must(os.WriteFile(filepath.Join(other, "meta.properties"), batchtest.MetaProperties(1, "c", [16]byte{2}), 0o644))
	locktest.Hold(t, b.dir)
	locktest.Hold(t, other)
	scrubBoth := func(o Options) *Summary {
		s, err := Run(t.Context(), storetest.Open(t, b.dir, other), o)
		b.must(err)
		return s
	}
	o := quiet(t, Options{State: state, Every: month})
	scrubBoth(o)
	b.append(1)

	withMove := o
	move := sync.OnceValue(func() error { return os.Rename(filepath.Join(b.dir, "t-0"), filepath.Join(other, "t-0")) })
	withMove.Findings = func([]finding.Finding) error { return move() } // the first call is between the listing and the reading
	withMove.ReportIfError = func(error) {}                             // the outcome shows any error other than that the old directory is gone
	if s := scrubBoth(withMove); s.Outcome != outcome.Fine || s.Segments != 0 {
		t.Errorf("during the move: %+v", s)
	}
	if s := scrubBoth(o); s.Outcome != outcome.Fine || s.Segments != 1 || s.BytesNever != 0 {
		t.Errorf("after the move: %+v", s)
	}
}

// quiet adds callbacks that accept any finding.
func quiet(t *testing.T, o Options) Options {
	o.Verified = func(*Verified) error { return nil }
	o.Findings = func([]finding.Finding) error { return nil }
	o.ReportIfError = func(err error) { t.Error(err) }
	return o
}

// A topic that is only kept for minutes doesn't prevent a pass, and raising a limit wouldn't help it.
func TestNewLogThatIsDeletedDuringTheRun(t *testing.T) {
	b, state := newBroker(t, 1), t.TempDir()
	locktest.Hold(t, b.dir)
	run(t, b.dir, state, Options{Every: month})
	for range 3 {
		b.bases = append(b.bases, b.offset)
		b.append(1)
	}
	o := quiet(t, Options{State: state, Every: month})
	o.Verified = func(*Verified) error {
		for len(b.bases) > 1 {
			b.deleteOldest()
		}
		return nil
	}
	if s, err := Run(t.Context(), storetest.Open(t, b.dir), o); err != nil || s.BytesBehind != 0 {
		t.Errorf("%+v, %v", s, err)
	}
	before := b.runs(state).Passed
	time.Sleep(2 * time.Millisecond) // the state has times in milliseconds
	if s, _ := run(t, b.dir, state, Options{Every: time.Nanosecond}); s.BytesDeletedUnverified == 0 || b.runs(state).Passed == before {
		t.Errorf("the next run: %+v, %+v", s, b.runs(state))
	}
}

// A log of the backlog is not short-lived, even if the broker deletes it during a fast run.
func TestOldLogThatIsDeletedDuringTheRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, state := newBroker(t, 1), t.TempDir()
		locktest.Hold(t, b.dir)
		b.live(1)
		o := quiet(t, Options{State: state, Every: time.Nanosecond})
		o.Verified = func(*Verified) error {
			for len(b.bases) > 1 {
				b.deleteOldest()
			}
			return nil
		}
		_, err := Run(t.Context(), storetest.Open(t, b.dir), o)
		b.must(err)
		time.Sleep(time.Minute)
		if s, _ := run(t, b.dir, state, Options{Every: time.Nanosecond}); s.BytesDeletedUnverified == 0 || b.runs(state).Passed != 0 {
			t.Errorf("the next run: %+v, %+v", s, b.runs(state))
		}
	})
}

// With a retention of one day, a slow run ends in less than a day, because the rest of its data has expired by then.
func TestRunThatRetentionOvertakes(t *testing.T) {
	for perSegment, isTooSlow := range map[time.Duration]bool{time.Hour: false, 10 * time.Hour: true} {
		synctest.Test(t, func(t *testing.T) {
			b, state := newBroker(t, 1), t.TempDir()
			locktest.Hold(t, b.dir)
			run(t, b.dir, state, Options{Every: month})
			b.live(1)
			passed := b.runs(state).Passed
			o := quiet(t, Options{State: state, Every: month})
			o.Verified = func(*Verified) error {
				time.Sleep(perSegment)
				for len(b.bases) > 2 {
					b.deleteOldest()
				}
				return nil
			}
			if s, err := Run(t.Context(), storetest.Open(t, b.dir), o); err != nil || (s.BytesBehind > 0) != isTooSlow {
				t.Errorf("%v per segment: %+v, %v", perSegment, s, err)
			}
			run(t, b.dir, state, Options{Every: time.Nanosecond})
			if hasPassed := b.runs(state).Passed > passed; hasPassed == isTooSlow {
				t.Errorf("%v per segment: %+v", perSegment, b.runs(state))
			}
		})
	}
}

// The state of a killed run still tells new logs from the backlog.
func TestKilledRunLeavesItsListing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, state, o := newBroker(t, 1), t.TempDir(), Options{Every: month}
		b.live(3)
		run(t, b.dir, state, o)
		b.live(1)
		var whenKilled []byte
		killed := quiet(t, Options{State: state, Every: month})
		killed.Verified = func(*Verified) error {
			if whenKilled == nil {
				whenKilled = b.read(filepath.Join(state, stateFile))
			}
			return nil
		}
		whole, err := Run(t.Context(), storetest.Open(t, b.dir), killed)
		b.must(err)
		b.must(os.WriteFile(filepath.Join(state, stateFile), whenKilled, 0o600))
		if s, _ := run(t, b.dir, state, o); s.Segments != whole.Segments-1 || s.BytesNever != whole.BytesNever {
			t.Errorf("%+v, but without the kill %+v", s, whole)
		}
	})
}

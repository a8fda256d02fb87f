package deletedlogs

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/kafsck/kafsck/internal/base/stream/readonly"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// filesBelow returns the content of each regular file.
func filesBelow(t *testing.T, root string) map[string][]byte {
	files := make(map[string][]byte)
	check(t, filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			files[path], err = os.ReadFile(path)
		}
		return err
	}))
	return files
}

func wantOnlyAppends(t *testing.T, before map[string][]byte) {
	t.Helper()
	for path, old := range before {
		if now, err := os.ReadFile(path); err != nil || !bytes.HasPrefix(now, old) {
			t.Errorf("%s no longer begins with its %d bytes (%v)", path, len(old), err)
		}
	}
}

func TestWhereACopyGoes(t *testing.T) {
	renameAndRemove := func(to string) func(*scene) {
		return func(s *scene) {
			s.rename(newest, to)
			s.remove(to)
		}
	}
	for _, c := range []struct {
		name     string
		accident func(*scene)
		reason   Reason
		copy     string
	}{
		{"deleted", func(s *scene) { s.remove(newest) }, InPlace, newest},
		{"renamed and deleted", renameAndRemove(newest + ".1"), InPlace, newest},
		{"renamed to .tmp and deleted", renameAndRemove(newest + ".tmp"), InPlace, newest},
		{"rotated and compressed", func(s *scene) {
			renameAndRemove(newest + "-20270101")(s)
			s.write(newest, nil)
		}, InPlace, newest},
		{"an earlier copy", func(s *scene) { s.write(newest, s.source(newest)[:5000]) }, InPlace, newest},
		{"a complete copy", func(s *scene) { s.write(newest, s.source(newest)) }, InPlace, newest},
		{"another file", func(s *scene) { s.write(newest, records(3, 9000)) }, PlaceTaken, inOutput},
		{"another file that only differs at its start", func(s *scene) {
			s.write(newest, append([]byte{1}, s.source(newest)[1:]...))
		}, PlaceTaken, inOutput},
		{"copytruncate, and the copy moved back", func(s *scene) {
			s.write(newest, s.source(newest))
			check(s.t, s.files[newest].Truncate(0))
		}, PlaceTaken, inOutput},
		{"a pipe", func(s *scene) {
			s.remove(newest)
			check(s.t, syscall.Mkfifo(s.at(newest), 0o644))
		}, PlaceTaken, inOutput},
		{"a link to an empty file", func(s *scene) {
			s.remove(newest)
			s.write("data/empty", nil)
			check(s.t, os.Symlink("../empty", s.at(newest)))
		}, PlaceTaken, inOutput},
		{"a new segment of the same name", func(s *scene) {
			s.files["old"] = s.files[newest]
			s.names[len(s.names)-1] = "old"
			s.open(newest, nil)
			s.files["new"], s.files[newest] = s.files[newest], s.files["old"]
			s.names[len(s.names)-1] = "new"
		}, PlaceTaken, inOutput},
		{"another file in the output directory too", func(s *scene) {
			s.write(newest, records(3, 100))
			s.write(inOutput, records(4, 100))
		}, PlaceTaken, "out/2/t-0/00000000000000000100.log"},
		{"retention has renamed an earlier copy", func(s *scene) {
			s.remove(newest)
			s.write(newest+".deleted", s.source(newest))
		}, BeingDeleted, inOutput},
		{"moved out with its directory", renameAndRemove("elsewhere/t-0/00000000000000000100.log"), NoPlace, inOutput},
		{"moved into a subdirectory", renameAndRemove("data/t-0/old/00000000000000000100.log.1"), NoPlace, inOutput},
		{"its directory renamed", renameAndRemove("data/t-0.bak/00000000000000000100.log"), NoPlace, inOutput},
		{"moved out alone", renameAndRemove("a/b/00000000000000000100.log"), NoPlace, "out/unknown-partition/00000000000000000100.log"},
		{"a disk that is nearly full", func(s *scene) {
			s.remove(newest)
			s.free = leastFree + 1000
		}, NoRoom, inOutput},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			s := newScene(t)
			c.accident(s)
			before := filesBelow(t, s.root)

			plan, err := s.newRescue().plan(t.Context())
			check(t, err)
			if len(plan.Logs) != 1 || plan.Logs[0].Reason != c.reason || !plan.LeavesDamage() {
				t.Errorf("the plan is %+v", plan)
			}
			if after := filesBelow(t, s.root); len(after) != len(before) {
				t.Error("the plan has created a file")
			}

			result := s.rescue(func() { s.produce(newest, batch(105, 700)) })
			s.wantCopy(c.copy, newest)
			s.wantSaid("copied "+string(c.reason), "stop")
			wantOnlyAppends(t, before)
			if result.Next.Line() != s.ready.Next.Line() || result.LeavesDamage() != (c.reason != InPlace) {
				t.Errorf("the next step is %q, and then %q", s.ready.Next.Line(), result.Next.Line())
			}
			switch contradicts := strings.HasPrefix(c.name, "another file"); {
			case contradicts:
				s.wantReplaced(result)
			case c.reason == InPlace && (s.exists("out") || result.Next.Line() != "kafsck status "+s.at("data")):
				t.Errorf("the unused output directory stays, or the next step is %q", result.Next.Line())
			case c.reason != InPlace && result.Next.Line() != "kafsck repair --from "+s.at("out")+" "+s.at("data"):
				t.Errorf("the next step is %q", result.Next.Line())
			}
			if mustMove := strings.Contains(c.copy, UnknownPartition); mustMove != (result.Next.Why != "") {
				t.Errorf("the step says %q", result.Next.Why)
			}
		})
	}
}

func TestWhatNeedsNoRescue(t *testing.T) {
	discarded := func(to string) func(*scene) {
		return func(s *scene) {
			s.rename(newest, to)
			s.remove(to)
		}
	}
	for name, event := range map[string]func(*scene){
		"nothing":      func(*scene) {},
		"only renamed": func(s *scene) { s.rename(newest, newest+".1") },
		".deleted":     discarded(newest + ".deleted"),
		".cleaned":     discarded(newest + ".cleaned"),
		".swap":        discarded(newest + ".swap"),
		"-delete":      discarded("data/t-0.6d49ddf612364f4f83b8b57166637647-delete/00000000000000000100.log"),
		"-stray":       discarded("data/t-0.6d49ddf612364f4f83b8b57166637647-stray/00000000000000000100.log"),
		"a server.log": discarded("logs/server.log"),
		"a .txnindex":  discarded("data/t-0/00000000000000000100.txnindex"),
		"another's own": func(s *scene) {
			s.truncate(newest, 0)
			s.produce(newest, records(3, 9000))
			discarded("data/t-0/notes")(s)
		},
		"put back from a hard link": func(s *scene) {
			check(s.t, os.Link(s.at(newest), s.at("link")))
			s.remove(newest)
			s.rename("link", newest)
		},
	} {
		s := newScene(t)
		event(s)
		result, err := s.follow()
		if err != nil || len(result.Logs) > 0 || len(s.said) > 0 || s.exists("out") {
			t.Errorf("%s: %+v, %v, after %q", name, result, err, s.said)
		}
	}
}

func TestALogWithoutItsNameIsKnownByItsBatches(t *testing.T) {
	for _, name := range []string{"old", ".nfs000000000123456700000001"} {
		s := newScene(t)
		s.truncate(newest, 0)
		s.produce(newest, batchtest.NewSegment(100, batchtest.NewBatch(100, 1, batchtest.KV("k", "v"))).Data)
		s.rename(newest, "data/t-0/"+name)
		if name == "old" {
			s.remove("data/t-0/old")
		}
		s.rescue()
		s.wantCopy(newest, newest)
	}
}

func TestADeletedLogDirIsCreatedAgain(t *testing.T) {
	s := newScene(t)
	s.remove("data")
	plan, err := s.newRescue().plan(t.Context())
	if err != nil || len(plan.Logs) != 2 || plan.Elsewhere() > 0 || s.exists("data") {
		t.Errorf("the plan is %+v (%v)", plan, err)
	}
	s.rescue(func() { s.remove("data") })
	s.wantCopy(newest, newest)
	s.wantCopy(closed, closed)
}

func TestADeletedOutputDirectoryIsCreatedAgain(t *testing.T) {
	s := newScene(t)
	s.write(newest, records(3, 100))
	s.rescue(func() { s.remove("out") })
	s.wantCopy(inOutput, newest)
}

func TestAnInterruptAfterTheExitLosesNothing(t *testing.T) {
	s := newScene(t)
	s.remove(newest)
	writes := 0
	_, err := s.follow(func() {
		s.failWrite = func(string) error {
			if writes++; writes < 12 { // until some scans after the interrupt
				return syscall.ENOSPC
			}
			return nil
		}
		s.produce(newest, batch(105, 700))
		s.exit()
	})
	check(t, err)
	s.wantCopy(inOutput, newest)
	s.wantSaid("copied ", "stop", "failed", "wait true", "wait true", "copied write-failed")
}

func TestTheBrokersOtherLogDirsAreRescuedToo(t *testing.T) {
	const other = "disk2/u-0/00000000000000000000.log"
	s := newScene(t)
	s.open("disk2/.lock", nil)
	s.open(other, records(3, 100))
	s.remove(other)
	result := s.rescue()
	s.wantCopy(other, other)
	if want := "kafsck status " + s.at("data") + " " + s.at("disk2"); result.Next.Line() != want {
		t.Errorf("the next step is %q", result.Next.Line())
	}
}

func TestPreallocatedLog(t *testing.T) {
	const size = 1 << 20
	endsWithZeros := batchWithValue(105, append(records(5, 100), make([]byte, 200)...))
	for _, showsPosition := range []bool{true, false} {
		s := newScene(t)
		check(t, s.files[newest].Truncate(size))
		s.remove(newest)
		written := int64(9000)
		produce := func(content []byte) {
			if showsPosition {
				s.produce(newest, content)
			} else {
				_, err := s.files[newest].WriteAt(content, written)
				check(t, err)
			}
			written += int64(len(content))
		}
		s.rescue(func() { produce(endsWithZeros) }, func() {
			// A rescue that is killed together with the broker must leave no torn batch.
			if got := int64(len(s.read(newest))); got > written || showsPosition && got != written {
				t.Errorf("the copy has %d bytes of %d", got, written)
			}
			produce(batch(107, 5000))
		})
		s.wantCopy(newest, newest)
		s.wantSaid("copied ", "stop")
		if info, err := os.Stat(s.at(newest)); err != nil || readonly.Stored(info) > size/2 {
			t.Errorf("the copy's zeros take up room (%v)", err)
		}
	}
}

func TestTheLastZeroOfABatchIsNotHeldBack(t *testing.T) {
	s := newScene(t)
	_, err := s.files[newest].Seek(0, 0)
	check(t, err)
	s.remove(newest)
	s.rescue(func() { s.wantCopy(newest, newest) })
}

func TestLogsThatAreDeletedLaterOrAgain(t *testing.T) {
	s := newScene(t)
	s.remove(newest)
	s.rescue(func() { s.remove(closed) }, func() { s.remove(newest) }, func() {
		s.remove(closed)
		s.exit()
	})
	s.wantCopy(newest, newest)
	s.wantCopy(closed, closed)
	s.wantSaid("copied ", "stop", "copied ", "stop", "copied ", "stop", "copied ")
}

func TestAnExpiredLogIsNotRevived(t *testing.T) {
	s := newScene(t)
	s.remove(closed)
	s.rescue(func() { s.rename(closed, closed+".deleted") }, func() {
		s.closeLog(closed)
		s.remove(closed + ".deleted")
	})
	if s.exists(closed) || s.exists("out") {
		t.Errorf("the log is back, after %q", s.said)
	}
}

func TestAClosedLogIsReleased(t *testing.T) {
	s := newScene(t)
	s.remove(closed)
	holders := func() (count int) {
		descriptors, _ := filepath.Glob("/proc/self/fd/*")
		for _, descriptor := range descriptors {
			if target, _ := os.Readlink(descriptor); target == s.at(closed)+" (deleted)" {
				count++
			}
		}
		return count - 1 // the scene has it open too
	}
	events := []func(){func() { s.closeLog(closed) }, func() {
		if holders() != 1 {
			t.Error("the log is released during what may be a shutdown")
		}
	}}
	for range roundsUntilRelease / roundsPerScan {
		events = append(events, func() {})
	}
	result := s.rescue(append(events, func() {
		if holders() != 0 {
			t.Error("the log's space is never freed")
		}
	})...)
	if len(result.Logs) != 1 {
		t.Errorf("the result is %+v", result)
	}
}

func TestAFollowerTruncates(t *testing.T) {
	for _, refetched := range []int{0, 1000, 3000} {
		s := newScene(t)
		s.remove(newest)
		first := s.source(newest)
		result := s.rescue(func() {
			s.truncate(newest, 8000)
			if refetched > 0 {
				s.produce(newest, records(7, refetched))
			}
		})
		s.wantCopy(inOutput, newest)
		s.wantSaid("copied ", "stop", "copied diverged", "stop")
		if !bytes.Equal(s.read(newest), first) || !s.ready.LeavesDamage() {
			t.Error("the first copy was changed, or counts as complete")
		}
		s.wantReplaced(result)
	}
}

// A follower that begins a new segment of the same name has moved on, so the new file must stay, although it has other records.
func TestALogThatTheBrokerHasBegunAgainIsNotReplaced(t *testing.T) {
	s := newScene(t)
	s.files["old"] = s.files[newest]
	s.names[len(s.names)-1] = "old"
	s.open(newest, batch(101, 500))
	result := s.rescue(func() { s.closeLog(newest) }) // as at the shutdown
	s.wantCopy(inOutput, "old")
	if s.ready.Logs[0].Supersedes || result.Logs[0].Supersedes {
		t.Errorf("the next step is %s, and then %s", s.ready.Next.Line(), result.Next.Line())
	}
}

func TestWhichFileInThePlaceIsSuperseded(t *testing.T) {
	for name, c := range map[string]struct {
		accident     func(*scene)
		isSuperseded bool
	}{
		"other records":               {func(*scene) {}, true},
		"a segment that is discarded": {func(s *scene) { s.write(newest+".deleted", nil) }, false},
		"what copytruncate has taken from the log": {func(s *scene) {
			check(s.t, s.files[newest].Truncate(0))
			s.produce(newest, batch(105, 700))
		}, false},
	} {
		s := newScene(t)
		s.write(newest, batch(101, 500))
		c.accident(s)
		if log := s.rescue().Logs[0]; log.Supersedes != c.isSuperseded {
			t.Errorf("%s: got %+v", name, log)
		}
	}
}

func TestACopyLeavesTheBrokerItsInodes(t *testing.T) {
	for _, c := range []struct {
		space logdir.Space
		want  Reason
	}{
		{logdir.Space{Inodes: 1000, FreeInodes: leastInodes}, InPlace},
		{logdir.Space{Inodes: 1000, FreeInodes: leastInodes - 1}, NoRoom},
		{logdir.Space{}, InPlace}, // the file system has no limit
	} {
		s := newScene(t)
		s.remove(newest)
		r := s.newRescue()
		c.space.Free = 1 << 40
		r.room.measure = func(*place.LiveDir) (logdir.Space, error) { return c.space, nil }
		if plan, err := r.plan(t.Context()); err != nil || plan.Logs[0].Reason != c.want {
			t.Errorf("%+v: the plan is %+v (%v)", c.space, plan, err)
		}
	}
}

func TestThePlanAndTheResultSayWhatWasThere(t *testing.T) {
	s := newScene(t)
	s.write(newest, s.source(newest)[:500])
	s.write("data/t-0/00000000000000000100.index", nil)
	plan, err := s.newRescue().plan(t.Context())
	check(t, err)
	if pid := fmt.Sprint("--pid ", s.broker.Process.Pid); plan.Logs[0].Present != 500 || !strings.Contains(plan.Next.Line(), pid) {
		t.Errorf("the plan is %+v, with the step %s", plan.Logs, plan.Next.Line())
	}
	if result := s.rescue(); result.Logs[0].Present != 500 || result.KeptIndexes != s.at("out/removed-indexes") {
		t.Errorf("the result is %+v, and the indexes are in %q", result.Logs, result.KeptIndexes)
	}
}

func TestTooManyOpenFilesNameTheLimit(t *testing.T) {
	r := &rescue{open: &logdir.OpenLogs{Deleted: make([]logdir.DeletedLog, 1000)}}
	if err := r.withLimitHint(syscall.EMFILE); !strings.Contains(err.Error(), "ulimit -n to at least 2100") {
		t.Error(err)
	}
	if err := r.withLimitHint(syscall.EIO); strings.Contains(err.Error(), "ulimit") {
		t.Error(err)
	}
}

// A copy in the output directory has nowhere else to go, so it keeps its reason, and is continued once that is possible.
func TestAWriteErrorInTheOutputDirectoryIsReported(t *testing.T) {
	s := newScene(t)
	s.write(newest, records(3, 100))
	writes := 0
	result := s.rescue(func() {
		s.failWrite = func(string) error {
			if writes++; writes == 1 {
				return syscall.EIO
			}
			return nil
		}
		s.produce(newest, batch(105, 700))
	})
	s.wantCopy(inOutput, newest)
	s.wantSaid("copied place-taken", "stop", "failed", "wait false", "stop")
	if log := result.Logs[0]; log.Reason != PlaceTaken || log.Cause != nil {
		t.Errorf("the result is %+v", log)
	}
}

func TestTheDiskFillsUpDuringTheRescue(t *testing.T) {
	s := newScene(t)
	s.remove(newest)
	s.rescue(func() {
		s.free = leastFree + 1000 // below the reserve for new copies
		s.produce(newest, batch(105, 1000))
	}, func() { s.produce(newest, batch(106, 1001)) })
	s.wantCopy(inOutput, newest)
	s.wantSaid("copied ", "stop", "copied no-room", "stop")
	if got := len(s.read(newest)); got != 10000 {
		t.Errorf("the place has %d bytes", got)
	}
}

func TestAPlanCountsItsOwnCopies(t *testing.T) {
	s := newScene(t)
	s.remove(newest)
	s.remove(closed)
	s.free = leastFree + 10000
	plan, err := s.newRescue().plan(t.Context())
	check(t, err)
	if plan.Elsewhere() != 1 {
		t.Errorf("the plan is %+v", plan.Logs)
	}
}

func TestAnOutputDirectoryOnTheBrokersDiskDoesNotFillIt(t *testing.T) {
	s := newScene(t)
	s.remove(newest)
	s.free = leastFree
	s.freeOutside = -1
	if _, err := s.follow(); err == nil || errors.Is(err, context.Canceled) || s.exists(newest) || s.exists(inOutput) {
		t.Errorf("the rescue ends with %v", err)
	}
	s.wantSaid("failed")
}

func TestWriteErrors(t *testing.T) {
	failBelow := func(s *scene, dirs ...string) {
		s.failWrite = func(path string) error {
			for _, dir := range dirs {
				if strings.HasPrefix(path, s.at(dir)) {
					return syscall.EIO
				}
			}
			return nil
		}
	}
	t.Run("in the place", func(t *testing.T) {
		s := newScene(t)
		s.remove(newest)
		failBelow(s, "data")
		result := s.rescue()
		s.wantCopy(inOutput, newest)
		s.wantSaid("copied write-failed", "stop")
		if !errors.Is(result.Logs[0].Cause, syscall.EIO) {
			t.Errorf("the cause is %v", result.Logs[0].Cause)
		}
	})
	t.Run("everywhere, at first", func(t *testing.T) {
		s := newScene(t)
		s.remove(newest)
		s.remove(closed)
		failBelow(s, closed, "out")
		if _, err := s.follow(); err == nil || errors.Is(err, context.Canceled) {
			t.Errorf("the rescue ends with %v", err)
		}
		s.wantCopy(newest, newest)
		s.wantSaid("failed", "copied ")
	})
	t.Run("everywhere, and the broker exits during the first copy", func(t *testing.T) {
		s := newScene(t)
		s.remove(newest)
		s.failWrite = func(string) error {
			s.exit()
			return syscall.EIO
		}
		_, err := s.follow(func() { failBelow(s) }, func() {})
		check(t, err)
		s.wantCopy(inOutput, newest)
		s.wantSaid("failed", "copied write-failed")
	})
	t.Run("everywhere, while the broker shuts down", func(t *testing.T) {
		s := newScene(t)
		s.remove(newest)
		_, err := s.follow(func() {
			failBelow(s, "data", "out")
			s.produce(newest, batch(105, 700))
		}, s.exit, func() { failBelow(s) })
		check(t, err)
		s.wantCopy(inOutput, newest)
		s.wantSaid("copied ", "stop", "failed", "wait false", "wait true", "copied write-failed")
	})
	t.Run("no room anywhere, for a while", func(t *testing.T) {
		s := newScene(t)
		s.remove(newest)
		offset := int64(100)
		fill := func() {
			s.free = leastFree
			s.freeOutside = 0
			offset++
			s.produce(newest, batch(offset, 700))
		}
		s.rescue(fill, func() { s.free = 1 << 30 }, fill)
		s.wantCopy(newest, newest) // once the broker has exited, it needs no reserve
		s.wantSaid("copied ", "stop", "failed", "wait false", "stop", "failed", "wait false")
	})
}

// The other indexes may be stale without looking so, so their content doesn't matter.
func TestNoIndexStaysBesideARescuedLog(t *testing.T) {
	const (
		index = "t-0/00000000000000000100.index"
		kept  = "out/removed-indexes/" + index
		stays = "data/" + index
	)
	for seed, c := range []struct {
		name    string
		prepare func(*scene)
		wantAt  string // a pattern
	}{
		{"a deleted log", func(*scene) {}, kept},
		{"an older copy", func(s *scene) { s.write(newest, s.source(newest)[:500]) }, kept},
		{"a complete copy", func(s *scene) { s.write(newest, s.source(newest)) }, kept},
		{"an earlier rescue", func(s *scene) { s.write(kept, []byte("other")) }, "out/2/removed-indexes/" + index},
		{"a full output directory", func(s *scene) { s.freeOutside = 0 }, stays + ".bak-*"},
		{"another log", func(s *scene) { s.write(newest, records(3, 100)) }, stays},
		{"a log that startup would truncate", func(s *scene) {
			check(t, s.files[newest].Truncate(0))
			s.produce(newest, batchtest.OneRecord(200))
		}, stays},
	} {
		t.Run(c.name, func(t *testing.T) {
			random := rand.New(rand.NewPCG(uint64(seed), 0))
			entries := func(size int) []byte {
				return append(records(1, size*(1+random.IntN(5))), make([]byte, size*random.IntN(3))...)
			}
			s := newScene(t)
			s.remove(newest)
			c.prepare(s)
			content := entries(8)
			s.write(stays, content)
			s.write("data/t-0/00000000000000000100.timeindex", entries(12))
			s.rescue(func() {
				if !s.exists(stays) {
					t.Error("the index of an open log is removed")
				}
				s.closeLog(newest)
			}, func() { // a rescue in a container doesn't live to see the exit
				found, _ := fs.Glob(os.DirFS(s.root), c.wantAt)
				if len(found) != 1 || !bytes.Equal(s.read(found[0]), content) {
					t.Errorf("the index isn't at %s", c.wantAt)
				}
				if s.exists(stays) && c.wantAt != stays {
					t.Error("the index is still beside the log")
				}
			})
		})
	}
}

func TestARepeatedRescueNamesTheFirst(t *testing.T) {
	s := newScene(t)
	s.remove(newest)
	s.rescue(func() {
		_, err := s.newRescue().apply(t.Context(), s.at("out"), s)
		first := fmt.Sprintf("rescue (process %d) is still running", os.Getpid())
		if said := fmt.Sprint(err); !strings.Contains(said, first) || !strings.Contains(said, "another --keep-in") {
			t.Errorf("the same command says: %s", said)
		}
		_, err = s.newRescue().apply(t.Context(), s.at("other"), stopper{func() {
			s.produce(newest, batch(104, 300))
			s.exit()
		}})
		check(t, err)
	})
	s.wantCopy(newest, newest)
}

func TestADeletedDirectoryGetsItsTopicID(t *testing.T) {
	const log, topicID = "data/orders-1/00000000000000000264.log", "data/orders-1/partition.metadata"
	for _, hasMetadata := range []bool{true, false} {
		s := newScene(t)
		s.remove("data/t-0")
		s.names = s.names[:1]
		check(t, fixture.CopyTree(s.at("example"), filepath.Join(fixture.Root(), "example")))
		for _, name := range []string{"meta.properties", "__cluster_metadata-0", "orders-0", "orders-1"} {
			s.rename("example/"+name, "data/"+name)
		}
		want := s.read(topicID)
		s.open(log, s.read(log))
		s.remove("data/orders-1")
		if !hasMetadata {
			s.remove("data/__cluster_metadata-0")
			want = nil
		}
		s.rescue(func() {
			if got := s.read(topicID); !bytes.Equal(bytes.TrimSpace(got), bytes.TrimSpace(want)) || s.ready.LeavesDamage() == hasMetadata {
				t.Errorf("partition.metadata has %q, want %q; the result is %+v", got, want, s.ready)
			}
		})
		s.wantCopy(log, log)
	}
}

func TestNewFilesBelongToTheBroker(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can give files to another user")
	}
	const user, group = 1234, 5678
	s := newScene(t)
	s.open("data/u-0/00000000000000000000.log", records(3, 100))
	for _, f := range s.files {
		check(t, f.Chown(user, group))
	}
	s.remove("data/u-0")
	s.write(newest, records(3, 100))
	s.rescue()
	for _, name := range []string{"data/u-0", "data/u-0/00000000000000000000.log", "out", "out/t-0", inOutput} {
		info, err := os.Stat(s.at(name))
		check(t, err)
		if owner := info.Sys().(*syscall.Stat_t); owner.Uid != user || owner.Gid != group {
			t.Errorf("%s belongs to %d:%d", name, owner.Uid, owner.Gid)
		}
	}
}

func TestFindingTheBroker(t *testing.T) {
	s := newScene(t)
	data := s.at("data")
	s.write("other/t-0/00000000000000000000.log", nil)
	otherBroker, _ := locktest.Hold(t, s.at("other"), s.at("other/t-0/00000000000000000000.log"))
	s.write("idle/.lock", nil)
	locktest.Hold(t, s.at("idle"))
	s.write("stopped/.lock", nil)
	broker, _ := locktest.Hold(t, data, s.at(newest))
	s.remove(newest)
	find := func(pid int, logDirs ...string) (*Result, error) {
		return Plan(t.Context(), Options{LogDirs: logDirs, PID: pid})
	}
	wantFound := func(logDirs ...string) {
		t.Helper()
		if plan, err := find(0, logDirs...); err != nil || plan.PID != broker || len(plan.Logs) != 1 {
			t.Errorf("%q: %+v, %v", logDirs, plan, err)
		}
	}
	wantFound(data)
	wantFound(s.at("data/t-0"))
	wantFound(s.at(newest))
	wantFound(s.at("stopped"), data)
	t.Chdir(s.at("data/t-0"))
	wantFound(".")
	wantFound("..")
	t.Chdir(s.root)
	for _, c := range []struct {
		pid     int
		logDirs []string
		want    string
	}{
		{0, []string{s.at("stopped")}, "If the broker is running, don't stop it"},
		{0, []string{s.at("idle")}, "has no log open"},
		{0, []string{data, s.at("other")}, "several brokers"},
		{otherBroker, []string{data}, "uses the log dir"},
		{1 << 30, []string{data}, "isn't visible"},
	} {
		if _, err := find(c.pid, c.logDirs...); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%d, %q: %v, want %q", c.pid, c.logDirs, err, c.want)
		}
	}
	check(t, os.Symlink(data, s.at("absolute")))
	check(t, os.Symlink("../data", s.at("stopped/relative")))
	check(t, os.Symlink(s.root, s.at("above")))
	for _, deleted := range []string{"data/.lock", "data"} {
		s.remove(deleted)
		for _, path := range []string{"data", "data/t-0", "absolute", "stopped/relative", "above/data", "above/absolute"} {
			wantFound(s.at(path))
		}
	}
	check(t, os.Symlink("gone/../loop", s.at("loop")))
	for _, path := range []string{"loop", "above/gone", "stopped/data"} {
		if plan, err := find(0, s.at(path)); err == nil {
			t.Errorf("%s is taken for the deleted log dir: %+v", path, plan)
		}
	}
}

func TestAForeignProcessIsNamedWithItsUserAndGroup(t *testing.T) {
	said := errOfForeignProcess(brokerlock.Process{PID: os.Getpid()}).Error()
	if ids := fmt.Sprintf("its group (%d:%d)", os.Geteuid(), os.Getegid()); !strings.Contains(said, ids) || !strings.Contains(said, "SYS_PTRACE") {
		t.Error(said)
	}
	if said := errOfForeignProcess(brokerlock.Process{PID: 1 << 30}).Error(); strings.Contains(said, "(") {
		t.Error(said)
	}
}

// Whatever happens to a log and its copies, the rescue only ever appends, and its last copy has all that the broker wrote.
func TestRandomHistories(t *testing.T) {
	for seed := range uint64(40) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(seed, 120))
			s := newScene(t)
			someRecords := func() []byte {
				return append(records(byte(1+random.IntN(200)), 2+random.IntN(9000)), make([]byte, random.IntN(2)*random.IntN(9000))...)
			}
			if isPreallocated := seed%4 == 0; isPreallocated {
				check(t, s.files[newest].Truncate(1<<18))
			}
			accidents := []func(){
				func() { s.produce(newest, someRecords()) },
				func() { s.produce(newest, someRecords()) },
				func() { s.remove(newest) },
				func() { s.remove("data/t-0") },
				func() { s.write(newest, someRecords()) },
				func() { s.write(newest, s.source(newest)[:random.IntN(1000)]) },
				func() { s.truncate(newest, 1000+random.Int64N(int64(len(s.source(newest))-999))) },
				func() { s.free = []int64{leastFree, 1 << 40}[random.IntN(2)] },
			}
			s.remove(newest)
			var before map[string][]byte
			event := func() {
				wantOnlyAppends(t, before)
				accidents[random.IntN(len(accidents))]()
				before = filesBelow(t, s.root)
			}
			if _, err := s.follow(event, event, event); !errors.Is(err, context.Canceled) {
				t.Fatalf("the interrupted rescue ends with %v", err)
			}
			event()
			result := s.rescue(event, event, event)
			wantOnlyAppends(t, before)
			for _, log := range result.Logs {
				name, _ := filepath.Rel(s.root, log.Place)
				copied, _ := filepath.Rel(s.root, log.Copy)
				s.wantCopy(copied, name)
				if (log.Reason == InPlace) != (copied == name) {
					t.Errorf("the result has %+v", log)
				}
			}
			if len(result.Logs) == 0 {
				t.Error("no log was saved")
			}
			// Whatever remains in the place without a warning must agree with the broker's log, as far as both reach.
			inPlace, source := s.read(newest), s.source(newest)
			common := min(len(inPlace), len(source))
			isWarnedOf := slices.ContainsFunc(result.Logs, func(log Log) bool { return log.Supersedes })
			if !isWarnedOf && !bytes.Equal(inPlace[:common], source[:common]) {
				t.Errorf("the place has other records, but the next step is %s", result.Next.Line())
			}
		})
	}
}

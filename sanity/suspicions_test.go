package sanity

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kafsck/kafsck/internal/base/stream/progress"
	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// liveBroker has the files of a scene, and goes on working while a check waits for it.
type liveBroker struct {
	progress.Nobody
	scene       *scene
	logDir      string
	onDisk      zoo.Tree // by path, relative to the log dir
	checkpoints locktest.Checkpoints
	output      strings.Builder
}

// conduct is what a liveBroker does during a check.
type conduct func(*liveBroker)

func idles(*liveBroker) {}

// hangs writes one checkpoint, which is too few to confirm anything.
func hangs(b *liveBroker) { b.checkpoints.Limit = 1 }

// beforeCheckpoint changes the files just before the broker's nth checkpoint.
func beforeCheckpoint(n int, steps ...step) conduct {
	return func(b *liveBroker) {
		b.checkpoints.Before = func(current int) {
			if current == n {
				b.change(steps...)
			}
		}
	}
}

func highWatermark(offset int64) step { return checkpointed("replication", offset) }

// redrawn replaces the files of the partition, and keeps those of the log dir.
func redrawn(drawing string) step {
	return func(s *scene) {
		withoutDirectory(s)
		maps.Copy(s.files, newScene(s.t, drawing).files)
	}
}

func withoutDirectory(s *scene) {
	maps.DeleteFunc(s.files, func(name string, _ []byte) bool { return !strings.HasPrefix(name, "../") })
}

// newLiveBroker writes a scene. The caller must lock the log dir.
func newLiveBroker(t *testing.T, logDir, drawing string, steps ...step) *liveBroker {
	b := &liveBroker{scene: newScene(t, drawing), logDir: logDir}
	b.checkpoints.LogDirs = []string{b.logDir}
	b.change(steps...)
	return b
}

// change applies steps to the files on the disk.
func (b *liveBroker) change(steps ...step) {
	for _, change := range steps {
		change(b.scene)
	}
	files := zoo.Tree{}
	for name, data := range b.scene.files {
		files[path.Join(b.scene.dir, name)] = bytes.Clone(data)
	}
	for name := range b.onDisk {
		if _, stays := files[name]; !stays {
			file := filepath.Join(b.logDir, name)
			if err := os.Remove(file); err != nil {
				b.scene.t.Fatal(err)
			}
			_ = os.Remove(filepath.Dir(file)) // it only succeeds after the last file
		}
	}
	for name, data := range files {
		if old, exists := b.onDisk[name]; !exists || !bytes.Equal(old, data) {
			b.write(filepath.Join(b.logDir, name), data)
		}
	}
	b.onDisk = files
}

func (b *liveBroker) write(file string, data []byte) {
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		b.scene.t.Fatal(err)
	}
	if err := os.WriteFile(file, data, 0o644); err != nil {
		b.scene.t.Fatal(err)
	}
}

func (b *liveBroker) BeginWait(partitions []string, _ time.Duration) {
	fmt.Fprintln(&b.output, "waits for", partitions)
}

func (b *liveBroker) Unconfirmed(partitions []string) {
	fmt.Fprintln(&b.output, "unconfirmed:", partitions)
}

// check returns a line for each finding, for each unit, and for each message about waiting.
func (b *liveBroker) check(ctx context.Context) string {
	t := b.scene.t
	forStore := b.scene.options.forStore()
	forStore.Progress = b
	opened := storetest.With(t, forStore, filepath.Join(b.logDir, b.scene.dir, fullName(b.scene.targets[0])))
	done := func(u Unit) error {
		fmt.Fprintf(&b.output, "unit %s: %d records\n", filepath.Base(u.Path), u.Summary.Records)
		return nil
	}
	summary, err := In(opened).Check(b.checkpoints.Context(ctx, t), Options{Done: done}, func(f *finding.Finding) error {
		b.output.WriteString(describe(f))
		return nil
	})
	if err != ctx.Err() {
		t.Fatal(err)
	}
	fmt.Fprintf(&b.output, "errors=%d warnings=%d\n", summary.Errors, summary.Warnings)
	return b.output.String()
}

// lockedLogDir is shared by the rows of a test, because it takes a process to hold its lock.
type lockedLogDir struct {
	t    *testing.T
	path string
}

func newLockedLogDir(t *testing.T) lockedLogDir {
	d := lockedLogDir{t: t, path: t.TempDir()}
	locktest.Hold(t, d.path)
	return d
}

// expect is the function of that name for a running broker.
func (d lockedLogDir) expect(name, drawing, want string, does conduct, steps ...step) {
	d.t.Helper()
	d.t.Run(name, func(t *testing.T) {
		t.Helper()
		// The check pauses before it reports a fault beside a running broker, which takes no time in here.
		synctest.Test(t, func(t *testing.T) {
			b := newLiveBroker(t, d.path, drawing, steps...)
			defer b.change(func(s *scene) { clear(s.files) })
			does(b)
			requireParts(t, b.check(t.Context()), want)
		})
	})
}

const (
	noWait     = "!waits for|!unconfirmed"
	oneError   = "errors=1 warnings=0|!unconfirmed"
	oneWarning = "errors=0 warnings=1|unconfirmed: [small-0]"
	refuted    = "waits for [small-0]|errors=0 warnings=0|!unconfirmed"
)

func TestARunningBrokersLogThatEndsBeforeItsWatermark(t *testing.T) {
	live := newLockedLogDir(t)
	ahead := highWatermark(4)
	live.expect("it ends there", "pp", noWait+"|"+noAlarm, idles, highWatermark(2))
	live.expect("after both checkpoints", "pp", "error records-missing 0.log [2-3]|"+oneError, idles, ahead)
	live.expect("the broker hangs", "pp", "warning records-uncertain 0.log [2-3]|"+oneWarning, hangs, ahead)
	live.expect("a follower has truncated it", "pp", refuted, beforeCheckpoint(2, highWatermark(2)), ahead)
	live.expect("the topic is deleted", "pp", refuted, beforeCheckpoint(1, withoutDirectory), ahead)
	live.expect("only the log is named", "pp", noWait, idles, ahead, naming("0.log"))

	// The two checkpoints must show the same log.
	live.expect("it grows", "pp", "records-uncertain 0.log [3-3]|3 records|"+oneWarning, beforeCheckpoint(2, redrawn("ppp")), ahead)
	recreated := withFile("partition.metadata", batchtest.PartitionMetadata([16]byte{7}))
	live.expect("the topic is created again", "pp", oneWarning, beforeCheckpoint(2, recreated), ahead)
	keepsGrowing := func(b *liveBroker) {
		b.checkpoints.Before = func(n int) { b.change(redrawn(strings.Repeat("p", 1+n))) }
	}
	live.expect("it is checked three times at most", "p", "unit small-0: 3 records", keepsGrowing, highWatermark(9))
}

func TestARunningBrokersLogThatBeginsAfterItsEpochs(t *testing.T) {
	const drawing = "pp|pp|p"
	live := newLockedLogDir(t)
	forever := func(s *scene) {
		withConfig("log.retention.ms=-1")(s)
		highWatermark(5)(s)
	}
	deleted := withoutSegment(0)
	expired := func(s *scene) {
		log := fullName("0.log")
		content := s.files[log]
		deleted(s)
		s.files[log+".deleted"] = content
	}
	live.expect("after both checkpoints", drawing, "error records-missing 0.log [0-1]|"+oneError, idles, forever, epochsFrom(0), deleted)
	live.expect("the broker hangs", drawing, "warning records-uncertain 0.log [0-1]|"+oneWarning, hangs, forever, epochsFrom(0), deleted)
	live.expect("the epochs follow", drawing, refuted, beforeCheckpoint(1, epochsFrom(2)), forever, epochsFrom(0), deleted)
	live.expect("retention has finished", drawing, noWait+"|"+noAlarm, idles, forever, epochsFrom(2), deleted)
	live.expect("retention is halfway", drawing, noWait+"|"+noAlarm, idles, forever, epochsFrom(0), expired)
	live.expect("DeleteRecords", drawing, noWait+"|"+noAlarm, idles, forever, epochsFrom(0), checkpointed("log-start", 2), deleted)
}

func TestARunningBrokersLogThatEndsBeforeItsSnapshot(t *testing.T) {
	live := newLockedLogDir(t)
	const lost = "error records-missing 0.log [2-3]|"
	ahead := withFile("4.snapshot", batchtest.Snapshot())
	live.expect("after both checkpoints", "pp", lost+oneError, idles, ahead, highWatermark(2))
	live.expect("the error stays if the broker hangs", "pp", lost+oneError, hangs, ahead, highWatermark(2))
	live.expect("a truncation deletes the snapshot", "pp", refuted, beforeCheckpoint(1, lacking("4.snapshot")), ahead, highWatermark(2))
	live.expect("an earlier loss is reported once", "p|p|p", "records-missing 1.log|errors=2 ", idles, lacking("1.log"), ahead, highWatermark(2))
}

func TestARunningNodesMetadataLog(t *testing.T) {
	live := newLockedLogDir(t)
	brokerCheckpoint := withFile("../replication-offset-checkpoint", batchtest.OffsetCheckpoint())
	live.expect("the newest log is missing", "p|pp", "error records-missing|"+noWait, idles, metadataLog, brokerCheckpoint, lacking("1.log"))
	live.expect("it is too short", "pp", "error records-missing|waits for", idles, metadataLog, brokerCheckpoint, withFile("4.snapshot", batchtest.Snapshot()))
	live.expect("it is empty", "pp", "error records-missing|waits for", idles, metadataLog, brokerCheckpoint, shortened("0.log", 0))
	live.expect("another partition lacks its newest log", "p|pp", "error records-missing|waits for", idles, brokerCheckpoint, lacking("1.log"))
}

func TestARunningBrokersPartitionWithoutADirectory(t *testing.T) {
	live := newLockedLogDir(t)
	listsTwo := func(s *scene) {
		both := batchtest.OffsetCheckpoint(
			batchtest.TopicPartitionOffset{Topic: "small", Offset: 2},
			batchtest.TopicPartitionOffset{Topic: "other", Offset: 2},
		)
		s.files["../replication-offset-checkpoint"] = both
		s.files["../recovery-point-offset-checkpoint"] = both
	}
	deletesOneAndHangs := func(b *liveBroker) {
		beforeCheckpoint(1, highWatermark(2))(b)
		hangs(b)
	}
	live.expect("after both checkpoints", "", "error records-missing|"+oneError, idles, withoutDirectory, highWatermark(2), recoveryPoint(2))
	live.expect("the broker hangs", "", "warning records-uncertain|"+oneWarning, hangs, withoutDirectory, highWatermark(2), recoveryPoint(2))
	live.expect("the broker has deleted it", "", refuted, beforeCheckpoint(1, withFile("../replication-offset-checkpoint", batchtest.OffsetCheckpoint())),
		withoutDirectory, highWatermark(2), recoveryPoint(2))
	live.expect("the broker has deleted one of two", "", "errors=1 warnings=0", beforeCheckpoint(1, highWatermark(2)), withoutDirectory, listsTwo)
	live.expect("it has deleted one, and hangs", "", oneWarning, deletesOneAndHangs, withoutDirectory, listsTwo)
}

func TestARunningBrokersTxnIndexThatLacksAnEntry(t *testing.T) {
	live := newLockedLogDir(t)
	const log, missing = "pA-A-|p", "error txnindex-entry-missing|"
	lacksFirstEntry := func(s *scene) {
		abortEntry("0.txnindex", 3, 4, 5)(s)
		highWatermark(0)(s)
		logStartAt(0)(s)
	}
	live.expect("after both checkpoints", log, "waits for|"+missing+oneError, idles, lacksFirstEntry)
	live.expect("the error stays if the broker hangs", log, missing+oneError, hangs, lacksFirstEntry)
	live.expect("the entry appears", log, refuted, beforeCheckpoint(1, redrawn(log)), lacksFirstEntry)
	live.expect("a follower truncates the log", log, refuted, beforeCheckpoint(1, redrawn("p")), lacksFirstEntry)
	live.expect("retention deletes the segment", log, refuted, beforeCheckpoint(1, expiredHead), lacksFirstEntry)
	live.expect("the records were deleted", log, refuted, beforeCheckpoint(1, logStartAt(3)), lacksFirstEntry)
	live.expect("only earlier records were deleted", log, missing+oneError, beforeCheckpoint(1, logStartAt(1)), lacksFirstEntry)
	live.expect("another fault needs no confirmation", "pp|p", "error index-|"+noWait, idles, highWatermark(0), patched("0.index", entryPosition, insideBatch))
}

func TestARunningBrokerThatIsCreatingItsTxnIndex(t *testing.T) {
	const missing = "txnindex-entry-missing"
	for _, c := range []struct {
		name, drawing string
		steps         []step
		isReported    bool
	}{
		{"the append may be under way", "pA-", []step{running, highWatermark(2)}, false},
		{"the high watermark has passed the marker", "pA-", []step{running, highWatermark(3)}, true},
		{"a later append", "pA-p", []step{running, highWatermark(2)}, true},
		{"a later segment", "pA-|p", []step{running, highWatermark(2)}, true},
		{"an earlier marker", "pA-A-", []step{running, highWatermark(2)}, true},
		{"no broker is running", "pA-", []step{highWatermark(2)}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, p := openPartition(t, c.drawing, append(c.steps, logStartAt(0), lacking("0.txnindex"))...)
				x, err := In(s).CheckWholeSegment(t.Context(), p, &p.Segments[0], 1)
				if err != nil {
					t.Fatal(err)
				}
				isReported := slices.ContainsFunc(x.Findings, func(f finding.Finding) bool { return f.Code == missing })
				if isReported != c.isReported {
					t.Errorf("%+v", x.Findings)
				}
			})
		})
	}
}

func TestARunningBrokersLogThatWasReplacedByACopy(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux shows the open files of a process")
	}
	for _, c := range []struct {
		name string
		dir  string
		does conduct
		want string
	}{
		{"after both checkpoints", "small-0", idles, "error records-missing 0.log|" + oneError},
		{"the broker hangs", "small-0", hangs, "warning records-uncertain 0.log|" + oneWarning},
		{"nothing is appended to a stray", "small-0" + strayEnding, idles, "!records-|" + noWait},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := newLiveBroker(t, t.TempDir(), "pp", highWatermark(2), inDir(c.dir))
			locktest.Hold(t, b.logDir, filepath.Join(b.logDir, c.dir, fullName("0.log")))
			b.change(lacking("0.log"))
			b.change(redrawn("pp"))
			c.does(b)
			requireParts(t, b.check(t.Context()), c.want)
		})
	}
}

func TestTheSizeOfALogThatIsGone(t *testing.T) {
	listing := &logdir.Partition{Segments: []logdir.Segment{{BaseOffset: 2}, {BaseOffset: 4, Log: &logdir.Entry{Size: 70}}}}
	for base, want := range map[int64]int64{2: -1, 3: -1, 4: 70, 5: -1} {
		if got := sizeOfLog(listing, base); got != want {
			t.Errorf("segment %d has %d bytes, want %d", base, got, want)
		}
	}
}

package rebuild_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/rebuild"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// broker is a log dir whose first partition is t-0.
type broker struct {
	*testing.T
	root      string
	partition *batchtest.Partition // t-0
}

// newBroker writes the partitions t-0 and t-1, which have three segments each.
func newBroker(t *testing.T, clean bool) broker {
	profile := batchtest.Plain()
	profile.Batches, profile.BaseOffset = 60, 0
	var partitions []*batchtest.Partition
	for number := range 2 {
		p := batchtest.GeneratePartition(uint64(number), profile, 3)
		p.Topic, p.Number, p.IndexInterval = "t", number, 1
		partitions = append(partitions, p)
	}
	return brokerWith(t, clean, partitions...)
}

func brokerWith(t *testing.T, clean bool, partitions ...*batchtest.Partition) broker {
	dir := batchtest.LogDir{NodeID: 1, ClusterID: "cluster", DirectoryID: [16]byte{9, 9}, Clean: clean, Partitions: partitions}
	b := broker{t, t.TempDir(), dir.Partitions[0]}
	b.must(dir.Write(b.root))
	return b
}

func (b broker) must(err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

// file returns the path of a file of a segment of t-0.
func (b broker) file(segment int, suffix string) string {
	return filepath.Join(b.root, "t-0", batchtest.FileName(b.partition.Segments[segment].Layout.BaseOffset, suffix))
}

func (b broker) spoil(path string) { b.must(os.WriteFile(path, bytes.Repeat([]byte{0xff}, 24), 0o600)) }

// rebuild runs Paths, by default with the interval of the broker. Without paths it takes t-0.
func (b broker) rebuild(o rebuild.Options, paths ...string) (plans []*rebuild.Plan, failed error) {
	if len(paths) == 0 {
		paths = []string{filepath.Join(b.root, "t-0")}
	}
	o.Interval = max(o.Interval, 1)
	for plan, err := range rebuild.Paths(b.Context(), paths, o) {
		failed = errors.Join(failed, err)
		if plan != nil {
			plans = append(plans, plan)
		}
	}
	return plans, failed
}

func (b broker) mustRebuild(o rebuild.Options, paths ...string) []*rebuild.Plan {
	b.Helper()
	plans, err := b.rebuild(o, paths...)
	b.must(errorsOf(plans, err))
	return plans
}

func logsOf(plans []*rebuild.Plan) (logs []string) {
	for _, plan := range plans {
		logs = append(logs, plan.Log)
	}
	return logs
}

func writtenBy(plans []*rebuild.Plan) (written []string) {
	for _, plan := range plans {
		for _, x := range plan.Files {
			if x.Written != "" {
				written = append(written, x.Written)
			}
		}
	}
	return written
}

func TestNamedFilesAreRebuiltOnceAndInOrder(t *testing.T) {
	b := newBroker(t, true)
	plans := b.mustRebuild(rebuild.Options{}, b.file(2, ".log"), b.file(0, ".log"), b.file(0, ".index"), b.file(0, ".timeindex"))
	if want := []string{b.file(0, ".log"), b.file(2, ".log")}; !slices.Equal(logsOf(plans), want) {
		t.Errorf("got %q, want %q", logsOf(plans), want)
	}
}

func TestFilesThatGiveNoIndexAreRefused(t *testing.T) {
	b := newBroker(t, true)
	b.must(os.Rename(b.file(0, ".log"), b.file(0, ".log.deleted")))
	b.must(os.WriteFile(b.file(1, ".snapshot"), batchtest.Snapshot(), 0o600))
	for _, path := range []string{b.file(0, ".log.deleted"), b.file(0, ".index"), b.file(1, ".snapshot"), filepath.Join(b.root, "meta.properties")} {
		if plans, err := b.rebuild(rebuild.Options{}, path); err == nil || len(plans) > 0 {
			t.Errorf("%s: %d plans, and the error %v", filepath.Base(path), len(plans), err)
		}
	}
}

func TestOneMissingPathDoesNotStopTheOthers(t *testing.T) {
	b := newBroker(t, true)
	plans, err := b.rebuild(rebuild.Options{}, filepath.Join(b.root, "absent-0"), filepath.Join(b.root, "t-0"))
	if !errors.Is(err, os.ErrNotExist) || len(plans) != 3 {
		t.Errorf("%d plans, and the error %v", len(plans), err)
	}
}

func TestLogDirLeavesOutDeletedPartitions(t *testing.T) {
	b := newBroker(t, true)
	if plans := b.mustRebuild(rebuild.Options{}, b.root); len(plans) != 6 {
		t.Fatalf("got %q", logsOf(plans))
	}
	b.must(os.Rename(filepath.Join(b.root, "t-1"), filepath.Join(b.root, "t-1.0123456789abcdef0123456789abcdef-delete")))
	if plans := b.mustRebuild(rebuild.Options{}, b.root); len(plans) != 3 {
		t.Errorf("got %q", logsOf(plans))
	}
}

// Go panics if an iterator goes on after its loop has ended.
func TestCallerMayStopAfterAnyPlan(t *testing.T) {
	b := newBroker(t, true)
	for _, paths := range [][]string{{b.root}, {filepath.Join(b.root, "t-0")}, {filepath.Join(b.root, "absent-0"), b.root}} {
		calls := 0
		for range rebuild.Paths(t.Context(), paths, rebuild.Options{}) {
			calls++
			break
		}
		if calls != 1 {
			t.Errorf("%q gave nothing", paths)
		}
	}
}

func TestQuickReadsOnlyTheLogsOfSuspectIndexes(t *testing.T) {
	for _, c := range []struct {
		options    rebuild.Options
		wantUnread []bool
	}{
		{rebuild.Options{Quick: true, OnlyDamaged: true}, []bool{true, false, true}},
		{rebuild.Options{Quick: true}, []bool{false, false, false}},
		{rebuild.Options{OnlyDamaged: true}, []bool{false, false, false}},
	} {
		b := newBroker(t, true)
		b.spoil(b.file(1, ".index"))
		c.options.InPlace = true
		plans := b.mustRebuild(c.options)
		var unread []bool
		for _, plan := range plans {
			unread = append(unread, plan.Unread)
		}
		if !slices.Equal(unread, c.wantUnread) || !slices.IsSorted(logsOf(plans)) {
			t.Errorf("%+v: of %q, these are unread: %v", c.options, logsOf(plans), unread)
		}
		if got := writtenBy(plans); !slices.Equal(got, []string{b.file(1, ".index")}) {
			t.Errorf("%+v: wrote %q", c.options, got)
		}
	}
}

// A broker cuts a torn end off the newest segment after a crash, so that is no reason to leave a
// damaged index in place. Anywhere else, the records after the damage would lose their entries.
func TestOnlyTheTornEndOfACrashIsNoReasonToRefuse(t *testing.T) {
	for _, c := range []struct {
		name               string
		clean, onlyDamaged bool
		segment            int
		flipped            bool
		want               error
	}{
		{name: "the newest segment after a crash", onlyDamaged: true, segment: 2},
		{name: "the same after a clean shutdown", clean: true, onlyDamaged: true, segment: 2, want: rebuild.ErrDamaged},
		{name: "a closed segment", onlyDamaged: true, segment: 1, want: rebuild.ErrDamaged},
		{name: "a wrong checksum", onlyDamaged: true, segment: 2, flipped: true, want: rebuild.ErrDamaged},
		{name: "a rebuild of all indexes", segment: 2, want: rebuild.ErrDamaged},
	} {
		b := newBroker(t, c.clean)
		log := read(t, b.file(c.segment, ".log"))
		if c.flipped {
			log[len(log)-1] ^= 1
		} else {
			log = log[:len(log)-1]
		}
		b.must(os.WriteFile(b.file(c.segment, ".log"), log, 0o600))
		b.spoil(b.file(c.segment, ".index"))
		plans, err := b.rebuild(rebuild.Options{InPlace: true, OnlyDamaged: c.onlyDamaged})
		b.must(err)
		written := slices.Contains(writtenBy(plans), b.file(c.segment, ".index"))
		if got := plans[c.segment].Err; !errors.Is(got, c.want) || written != (c.want == nil) {
			t.Errorf("%s: the index was written: %t, error: %v", c.name, written, got)
		}
	}
}

// After segment.index.bytes was lowered, closed segments still have their larger indexes. The
// index of the active segment must fit, because a broker sets it to that size at startup.
func TestFitKeepsClosedIndexesAndShrinksTheActiveOne(t *testing.T) {
	const maxIndexSize = 10 * indexfile.TimeEntrySize
	b := newBroker(t, true)
	plans := b.mustRebuild(rebuild.Options{Fit: true, MaxIndexSize: maxIndexSize, Kinds: []indexfile.Kind{indexfile.Offset}})
	closed, active := plans[0], plans[2]
	if !closed.Files[0].Identical || closed.Settings.Fitted != 0 || len(closed.Notes) > 0 {
		t.Errorf("the closed segment: %+v", closed)
	}
	if x := active.Files[0]; x.Bytes > maxIndexSize || !x.Damaged || active.Settings.Fitted <= 1 || len(active.Notes) != 1 {
		t.Errorf("the active segment: %+v", active)
	}
	for _, plan := range b.mustRebuild(rebuild.Options{Fit: true}) {
		if plan.Settings.Fitted != 0 || len(plan.Notes) > 0 {
			t.Errorf("with enough room: %+v", plan)
		}
	}
}

func TestContentAndOldHashesAreOptional(t *testing.T) {
	b := newBroker(t, true)
	for _, wanted := range []bool{false, true} {
		x := b.mustRebuild(rebuild.Options{Content: wanted, SkipOldHashes: !wanted})[0].Files[0]
		hasContent := bytes.Equal(x.Content(), read(t, x.File))
		if hasHash := x.Before.SHA256 == x.SHA256; hasContent != wanted || hasHash != wanted {
			t.Errorf("wanted: %t, has the content: %t, has the old hash: %t", wanted, hasContent, hasHash)
		}
	}
}

func TestIndexIsIdenticalOnlyWithTheSameBytes(t *testing.T) {
	for name, change := range map[string]func([]byte) []byte{
		"a flipped bit":      func(index []byte) []byte { index[len(index)-1] ^= 1; return index },
		"preallocated zeros": func(index []byte) []byte { return append(index, make([]byte, 80)...) },
	} {
		b := newBroker(t, true)
		b.must(os.WriteFile(b.file(0, ".index"), change(read(t, b.file(0, ".index"))), 0o600))
		if b.mustRebuild(rebuild.Options{})[0].Files[0].Identical {
			t.Errorf("an index with %s is identical", name)
		}
	}
}

func TestInvalidOptionsWriteNothing(t *testing.T) {
	b := draw(t, "aa")
	b.spoil(b.file(0, ".index"))
	before := read(t, b.file(0, ".index"))
	for _, o := range []rebuild.Options{{OutDir: t.TempDir()}, {Rule: 9}, {Kinds: []indexfile.Kind{indexfile.Offset, 9}}} {
		o.InPlace = true
		if _, err := b.rebuild(o); err == nil || !bytes.Equal(read(t, b.file(0, ".index")), before) {
			t.Errorf("%+v is accepted", o)
		}
	}
}

func TestBackupsOfOneRunHaveOneSuffix(t *testing.T) {
	b := newBroker(t, true)
	suffixes := map[string]int{}
	for _, plan := range b.mustRebuild(rebuild.Options{InPlace: true, Interval: 1 << 20}, b.root) {
		x := plan.Files[0]
		suffixes[strings.TrimPrefix(x.Backup, x.File)]++
	}
	if len(suffixes) != 1 || suffixes[""] > 0 {
		t.Errorf("the suffixes are %v", suffixes)
	}
}

func TestAnIndexWithABadSectorIsReplaced(t *testing.T) {
	b := draw(t, "aaa")
	for _, inPlace := range []bool{false, true} {
		s := storetest.WithFailingFile(t, b.file(0, ".index"), b.root)
		var plans []*rebuild.Plan
		for plan, err := range rebuild.In(s, rebuild.Options{OnlyDamaged: true, InPlace: inPlace}).All(t.Context()) {
			b.must(err)
			plans = append(plans, plan)
		}
		x := plans[0].Files[0]
		if !x.Unreadable || !x.Damaged || areWritten(x) != inPlace || (plans[0].Err == nil) != inPlace {
			t.Errorf("in place %t: %+v, %v", inPlace, x, plans[0].Err)
		}
	}
}

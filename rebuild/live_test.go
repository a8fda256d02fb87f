//go:build unix

package rebuild_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/rebuild"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// A dry run reports what it can about logs that a broker is writing, and
// changes nothing. It still reads a log that the broker removes meanwhile, whereas
// that is an error without a broker.
func TestDryRunBesideABroker(t *testing.T) {
	size := int64(len(batchtest.OneRecord(2)))
	for _, live := range []bool{true, false} {
		path, logs := locktest.Logs(t, live, batchtest.OneRecord(0), batchtest.OneRecord(1), append(batchtest.OneRecord(2), make([]byte, 4096)...))
		grown := false
		o := defaults()
		o.Workers = 1 // the first that is read is the first log
		o.Reading = func(r io.ReaderAt) io.ReaderAt {
			locktest.Remove(t, logs[1])
			return reading{r, func() {
				if !grown {
					grown = true
					if err := os.WriteFile(logs[0], bytes.Repeat(batchtest.OneRecord(0), 2), 0o644); err != nil {
						t.Error(err)
					}
				}
			}}
		}
		p, err := logdir.Disk.Partition(path)
		if err != nil {
			t.Fatal(err)
		}
		var plans []*rebuild.Plan
		for plan, err := range rebuildSegments(t.Context(), p, p.Segments, o) {
			if err != nil {
				t.Fatal(err)
			}
			plans = append(plans, plan)
		}
		if len(plans) != 3 {
			t.Fatalf("broker %v: %d plans", live, len(plans))
		}
		if grew := plans[0]; live && (grew.Err != nil || !strings.Contains(strings.Join(grew.Notes, ""), "has written to the log since")) || !live && !errors.Is(grew.Err, rebuild.ErrChanged) {
			t.Errorf("broker %v, a log that grows: %v %q", live, grew.Err, grew.Notes)
		}
		if err := plans[1].Err; live && err != nil || !live && (logdir.IsDeletedByBroker(err) || !errors.Is(err, fs.ErrNotExist)) {
			t.Errorf("broker %v, a log that goes: %v", live, plans[1].Err)
		}
		switch end := plans[2]; {
		case live && (end.Err != nil || end.Damage == nil || !end.Damage.InUse || end.Damage.Position != size || len(end.Files) == 0):
			t.Errorf("a preallocated log: %+v %+v", end, end.Damage)
		case !live && (end.Err != nil || end.Damage == nil || end.Damage.InUse || !end.Damage.Tail):
			t.Errorf("zeros in a copy: %+v %+v", end, end.Damage)
		}
		entries, err := os.ReadDir(path)
		if err != nil || len(entries) != 2 {
			t.Errorf("%v %v", entries, err)
		}
	}
}

// reading calls a function before each read.
type reading struct {
	io.ReaderAt
	do func()
}

func (r reading) ReadAt(p []byte, position int64) (int, error) {
	r.do()
	return r.ReaderAt.ReadAt(p, position)
}

func TestRunningBrokerExplainsOnlyTheEndOfTheActiveLog(t *testing.T) {
	b := draw(t, "aa|aaaaaa|aa")
	b.crash()
	locktest.Hold(t, b.root)
	b.breakChecksum(0)
	b.remove("*.index")
	b.write(b.file(1, ".log"), logWithOffsets(2, 3, 4, 5, 6, 7, 8, 9)) // the cleaner would have removed the next segment first
	b.appendTo(b.file(2, ".log"), make([]byte, 100))
	plans := b.plans(rebuild.Options{OnlyDamaged: true})
	if !errors.Is(plans[0].Err, rebuild.ErrDamaged) {
		t.Errorf("a wrong checksum in a closed segment: %v", plans[0].Err)
	}
	if merged := plans[1]; merged.OffsetFault == nil {
		t.Errorf("a segment that overlaps the next one: %+v", merged)
	}
	if damage := plans[2].Damage; damage == nil || !damage.InUse || damage.Tail {
		t.Errorf("preallocated zeros: %+v", damage)
	}
}

// Only an index that fits the log with its name is written.
func TestOutDirBesideABroker(t *testing.T) {
	grow := func(b broker) { b.appendTo(b.file(2, ".log"), logWithOffsets(6)) }
	for _, c := range []struct {
		name           string
		before, change func(broker)
		written        string
		notes          int
		fails          bool
	}{
		{name: "retention", change: func(b broker) { b.remove("*00.log") }, written: "2.index 4.index"},
		{name: "compaction", written: "4.index", change: func(b broker) {
			b.write(b.file(0, ".log.swap"), logWithOffsets(0, 1, 2, 3))
			b.remove("*00.log", "*02.log")
			b.must(os.Rename(b.file(0, ".log.swap"), b.file(0, ".log")))
		}},
		{name: "an append", change: grow, written: "0.index 2.index", notes: 1},
		{name: "an append, and a damaged index", before: func(b broker) { b.spoil(b.file(2, ".index")) }, change: grow, written: "0.index 2.index", fails: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := draw(t, "aa|aa|aa")
			b.crash()
			if c.before != nil {
				c.before(b)
			}
			locktest.Hold(t, b.root)
			plans := b.plans(rebuild.Options{
				OutDir: t.TempDir(), Kinds: []indexfile.Kind{indexfile.Offset}, Workers: 1, Reading: storetest.AtFirstRead(func() { c.change(b) }),
			})
			fails := slices.ContainsFunc(plans, func(p *rebuild.Plan) bool { return p.Err != nil && !logdir.IsDeletedByBroker(p.Err) })
			if written, notes := filesThat(plans, areWritten), notesOf(plans); written != c.written || len(notes) != c.notes || fails != c.fails {
				t.Errorf("wrote %q, with the notes %q and the errors %v", written, notes, errorsOf(plans, nil))
			}
		})
	}
}

// A roll only creates the log. Its indexes follow with the first batch.
func TestIndexesOfANewSegmentAreNotMissing(t *testing.T) {
	for name, areCreated := range map[string]bool{"during the run": true, "never": false} {
		b := draw(t, "aa|aa")
		b.crash()
		locktest.Hold(t, b.root)
		index := b.file(1, ".index")
		b.must(os.Remove(index))
		create := func() {
			if areCreated {
				b.write(index, nil)
			}
		}
		plans := b.plans(rebuild.Options{Workers: 1, Reading: storetest.AtFirstRead(create)})
		if isDamaged := slices.ContainsFunc(plans[1].Files, func(x rebuild.Index) bool { return x.Damaged }); isDamaged == areCreated {
			t.Errorf("created %s: %+v", name, plans[1].Files)
		}
	}
}

func TestNoteAboutAGrowingLogCountsOnlyIndexedBytes(t *testing.T) {
	b := draw(t, "aa")
	b.crash()
	locktest.Hold(t, b.root)
	grow := func() { b.appendTo(b.file(0, ".log"), make([]byte, 100)) }
	grow()
	notes := notesOf(b.mustRebuild(rebuild.Options{Reading: storetest.AtFirstRead(grow)}))
	if want := fmt.Sprintf(" %d bytes", b.partition.Segments[0].Layout.Size); len(notes) != 1 || !strings.Contains(notes[0], want) {
		t.Errorf("got %q, want%s", notes, want)
	}
}

// The batch has a valid checksum, but no broker runs that could have written it meanwhile.
func TestCrashDoesNotExplainAnOffsetOutOfOrder(t *testing.T) {
	b := draw(t, "aaa")
	b.crash()
	b.remove("*.index")
	b.appendTo(b.file(0, ".log"), logWithOffsets(1))
	if err := b.plans(rebuild.Options{OnlyDamaged: true})[0].Err; !errors.Is(err, rebuild.ErrDamaged) {
		t.Error(err)
	}
}

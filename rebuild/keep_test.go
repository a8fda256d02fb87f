package rebuild_test

import (
	"bytes"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/rebuild"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func areKept(x rebuild.Index) bool { return x.Kept }

// cutLastMarker shortens a log by the size of a marker.
func (b broker) cutLastMarker(segment int) {
	const markerSize = 78
	log := read(b, b.file(segment, ".log"))
	b.write(b.file(segment, ".log"), log[:len(log)-markerSize])
}

// breakFirstChecksum damages the first batch of a segment.
func (b broker) breakFirstChecksum(segment int) {
	log := read(b, b.file(segment, ".log"))
	log[17] ^= 1
	b.write(b.file(segment, ".log"), log)
}

// abortsOf describes the entries of a .txnindex by their first and last offsets.
func abortsOf(t *testing.T, path string) string {
	var all []string
	for _, a := range abortsIn(read(t, path)) {
		all = append(all, fmt.Sprintf("%d-%d", a.first, a.last))
	}
	return strings.Join(all, " ")
}

func TestAValidFileThatMayKnowMoreIsKept(t *testing.T) {
	for _, c := range []struct {
		name, drawing string
		change        func(broker)
		options       rebuild.Options
		want          string
	}{
		{"a cut log", "aA|a-|aa|a", func(b broker) { b.cutLastMarker(1) }, rebuild.Options{}, "2.timeindex 2.txnindex"},
		{"a deleted beginning", "aA|-a|a", func(b broker) { b.remove("*00.*", "*02.snapshot") }, rebuild.Options{}, "2.txnindex"},
		{"a damaged log", "aA|aa-|a", func(b broker) { b.breakFirstChecksum(1) }, rebuild.Options{Prefix: true}, "2.index 2.timeindex 2.txnindex"},
		{"a forgotten producer", "**|aa", func(b broker) { b.write(b.newestSnapshot(), noProducers) }, rebuild.Options{Snapshots: true}, "4.snapshot"},
	} {
		b := draw(t, c.drawing)
		c.change(b)
		c.options.OutDir = t.TempDir()
		plans := b.mustRebuild(c.options)
		if got := filesThat(plans, func(x rebuild.Index) bool { return x.Kept && x.Written != "" }); got != c.want {
			t.Errorf("%s: the output directory has %q of the kept files, want %q", c.name, got, c.want)
		}
		c.options.OutDir = ""
		c.options.InPlace = true
		plans = b.mustRebuild(c.options)
		if got := filesThat(plans, func(x rebuild.Index) bool { return x.Kept && x.Written == "" }); got != c.want {
			t.Errorf("%s: kept %q, want %q", c.name, got, c.want)
		}
	}
}

func TestAnotherIntervalReplacesTheValidIndexesOfAnIntactLog(t *testing.T) {
	plans := draw(t, "aAaa-").mustRebuild(rebuild.Options{InPlace: true, Interval: 4096})
	if written, kept := filesThat(plans, areWritten), filesThat(plans, areKept); written != "0.index 0.timeindex" || kept != "" {
		t.Errorf("wrote %q, and kept %q", written, kept)
	}
}

func TestANewFileTakesOverWhatADamagedOneKnows(t *testing.T) {
	t.Run("after damage", func(t *testing.T) {
		b := draw(t, "aaAaa-a|a")
		want := files{}
		for _, suffix := range []string{".index", ".timeindex", ".txnindex"} {
			want[suffix] = read(t, b.file(0, suffix))
			b.appendTo(b.file(0, suffix), []byte{1})
		}
		b.breakFirstChecksum(0)
		plans := b.mustRebuild(rebuild.Options{InPlace: true, Prefix: true, Verify: true})
		for suffix, content := range want {
			if got := read(t, b.file(0, suffix)); !bytes.Equal(got, content) {
				t.Errorf("%s:\ngot  %x\nwant %x", suffix, got, content)
			}
		}
		requireNote(t, plans, "lookups by time can skip later records")
	})
	t.Run("after a cut", func(t *testing.T) {
		b := draw(t, "A-A-|aa")
		b.cutLastMarker(0)
		b.appendTo(b.file(0, ".txnindex"), []byte{1})
		b.mustRebuild(rebuild.Options{InPlace: true, OnlyDamaged: true, Verify: true})
		if got := read(t, b.file(0, ".txnindex")); len(got) != 2*indexfile.TxnEntrySize {
			t.Errorf("got %x", got)
		}
	})
	t.Run("before a copy", func(t *testing.T) {
		b := draw(t, "aA|-A-")
		b.write(b.file(1, ".txnindex"), read(t, b.file(1, ".txnindex"))[:indexfile.TxnEntrySize])
		b.remove("*00.*", "*.snapshot")
		dir := b.copied()
		plans := b.mustRebuild(rebuild.Options{InPlace: true, OnlyDamaged: true}, dir)
		if got := abortsOf(t, filepath.Join(dir, filepath.Base(b.file(1, ".txnindex")))); got != "1-2 3-4" {
			t.Errorf("got %q", got)
		}
		requireNote(t, plans, "copy 00000000000000000002.snapshot from the broker")
	})
}

// A broker doesn't start if an .index of its active segment is larger than segment.index.bytes.
func TestOldEntriesAreOnlyTakenOverIfABrokerCanLoadThem(t *testing.T) {
	const sixEntries = 6 * indexfile.OffsetEntrySize
	for _, c := range []struct {
		name, drawing string
		kind          indexfile.Kind
		maxIndexSize  int
		want          int // entries
	}{
		{"they just fit", "aaaaaaa", indexfile.Offset, sixEntries, 6},
		{"they don't fit", "aaaaaaa", indexfile.Offset, sixEntries - 1, 0},
		{"the segment is closed", "aaaaaaa|a", indexfile.Offset, sixEntries - 1, 6},
		{"a .txnindex has no limit", "aA-A-", indexfile.Txn, sixEntries, 2},
	} {
		b := draw(t, c.drawing)
		b.breakFirstChecksum(0)
		b.appendTo(b.file(0, c.kind.Suffix()), []byte{1})
		plans := b.mustRebuild(rebuild.Options{Prefix: true, Kinds: []indexfile.Kind{c.kind}, MaxIndexSize: c.maxIndexSize})
		if got := plans[0].Files[0].Entries; got != c.want {
			t.Errorf("%s: got %d entries, want %d", c.name, got, c.want)
		}
	}
}

func requireNote(t *testing.T, plans []*rebuild.Plan, part string) {
	t.Helper()
	if notes := notesOf(plans); !slices.ContainsFunc(notes, func(note string) bool { return strings.Contains(note, part) }) {
		t.Errorf("no note has %q: %q", part, notes)
	}
}

func TestAnEntryDoesNotReachAcrossAGapByAGuess(t *testing.T) {
	b := draw(t, "aA|+a|A-")
	b.remove("*02.*", "*.snapshot", "*.txnindex")
	b.compactedTo(4)
	plans := b.mustRebuild(rebuild.Options{InPlace: true, OnlyDamaged: true})
	if got := abortsOf(t, b.file(2, ".txnindex")); got != "3-5" {
		t.Errorf("got %q", got)
	}
	unknown := plans[1].Files[2].UnknownOutcomes
	if want := (rebuild.UnknownOutcome{ProducerID: 1, FirstOffset: 1, LastOffset: 1}); len(unknown) != 1 || unknown[0] != want {
		t.Errorf("got %+v", unknown)
	}
	requireNote(t, plans, "producer 1 at offset 1.")
}

func TestAGapIsNoticedSeveralSegmentsBeforeTheMarker(t *testing.T) {
	b := draw(t, "aA|+a|aa|A-")
	b.remove("*02.*", "*.snapshot", "*.txnindex")
	b.compactedTo(4)
	want := batchtest.AppendTxnIndex(nil, batchtest.AbortedTxn{ProducerID: 1, FirstOffset: 3, LastOffset: 7, LastStableOffset: 8})
	for name, path := range map[string]string{"the partition": b.root, "the last log": b.file(3, ".log")} {
		plans := b.mustRebuild(rebuild.Options{Kinds: []indexfile.Kind{indexfile.Txn}, Content: true}, path)
		if got := plans[len(plans)-1].Files[0].Content(); !bytes.Equal(got, want) {
			t.Errorf("%s:\ngot  %x\nwant %x", name, got, want)
		}
	}
}

func TestASegmentWithoutProducersDoesNotHideTheGapBeforeIt(t *testing.T) {
	b := draw(t, "aA|*'*'|+a|aa|A-")
	b.remove("*04.*", "*.snapshot", "*.txnindex")
	b.compactedTo(6)
	b.mustRebuild(rebuild.Options{InPlace: true}, b.file(1, ".log"), b.file(3, ".log"), b.file(4, ".log"))
	if got := abortsOf(t, b.file(4, ".txnindex")); got != "5-9" {
		t.Errorf("got %q", got)
	}
}

func TestARemovedTxnIndexStillShowsWhereATransactionBegan(t *testing.T) {
	acrossAGap := func() broker {
		b := draw(t, "aA|aa|A-")
		b.remove("*02.*", "*.snapshot")
		b.compactedTo(4)
		return b
	}
	original, err := logdir.Disk.Partition(filepath.Join(acrossAGap().root, "t-0"))
	if err != nil {
		t.Fatal(err)
	}
	b := acrossAGap()
	b.remove("*.txnindex")
	b.mustRebuild(rebuild.Options{InPlace: true}.WithRemovedFrom(original))
	if got := abortsOf(t, b.file(2, ".txnindex")); got != "1-5" {
		t.Errorf("got %q", got)
	}
}

func TestSeveralTransactionsMayBeInterruptedByOneGap(t *testing.T) {
	for drawing, want := range map[string]string{
		"AA'|++'|AA'--'": "3-6 2-7",
		"AA'|+|AA'--'":   "2-5 4-6", // the gap has only one offset
	} {
		b := draw(t, drawing)
		b.remove("*02.*", "*.snapshot", "*.txnindex")
		b.compactedTo(4)
		b.mustRebuild(rebuild.Options{InPlace: true, OnlyDamaged: true})
		if got := abortsOf(t, b.file(2, ".txnindex")); got != want {
			t.Errorf("%s: got %q, want %q", drawing, got, want)
		}
	}
}

func TestASnapshotHasNoTransactionThatMayHaveEndedInAGap(t *testing.T) {
	b := draw(t, "aA|+a|aa|a")
	b.remove("*02.*", "*.snapshot")
	b.compactedTo(6)
	plans := b.mustRebuild(rebuild.Options{InPlace: true, Snapshots: true})
	if got := filesThat(plans, areWritten); got != "7.snapshot" || len(openIn(read(t, b.newestSnapshot()))) != 0 {
		t.Errorf("wrote %q, with the open transactions %v", got, openIn(read(t, b.newestSnapshot())))
	}
	requireNote(t, plans, "producer 1 at offset 1.")
}

func TestACorruptSnapshotAfterAGapIsReplacedWithoutALaterTransaction(t *testing.T) {
	b := draw(t, "aA|+a|A-|a")
	b.remove("*02.*", "*.snapshot", "*.txnindex")
	b.spoil(b.file(2, ".snapshot"))
	b.compactedTo(4)
	plans := b.mustRebuild(rebuild.Options{InPlace: true, OnlyDamaged: true, Snapshots: true})
	if got := filesThat(plans, areWritten); got != "4.snapshot 7.snapshot" {
		t.Fatalf("wrote %q", got)
	}
	if open := openIn(read(t, b.file(2, ".snapshot"))); len(open) != 0 {
		t.Errorf("the open transactions are %v", open)
	}
}

func TestAWrongSnapshotDoesNotSpoilATxnIndex(t *testing.T) {
	for _, hasTxnIndex := range []bool{true, false} {
		b := draw(t, "aA|A-")
		b.write(b.file(1, ".snapshot"), noProducers)
		if !hasTxnIndex {
			b.remove("*.txnindex")
		}
		b.mustRebuild(rebuild.Options{InPlace: true, OnlyDamaged: true}, b.file(1, ".log"))
		if got := abortsOf(t, b.file(1, ".txnindex")); got != "1-3" {
			t.Errorf("with the old file %t: got %q", hasTxnIndex, got)
		}
	}
}

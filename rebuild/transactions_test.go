package rebuild_test

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/rebuild"
)

// The transaction index of a later segment is determined from a snapshot, or
// from the previous segments. Without either, the plan notes what is unknown.
func TestTransactionsBeforeTheSegment(t *testing.T) {
	const second = "00000000000000000010"
	want := recovered(t)[second+".txnindex"]
	only := func(t *testing.T, dir string, o rebuild.Options) *rebuild.Plan {
		p, err := logdir.Disk.Partition(dir)
		if err != nil {
			t.Fatal(err)
		}
		for plan, err := range rebuildSegments(context.Background(), p, p.Segments[len(p.Segments)-1:], o) {
			if err != nil {
				t.Fatal(err)
			}
			return plan
		}
		t.Fatal("no plan")
		return nil
	}
	for name, without := range map[string][]string{
		"from the snapshot":               {"00000000000000000000.log"},
		"from the snapshot and the start": nil,
		"from the segment before":         {second + ".snapshot"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := fixture.Copy(t, "kafka-4.4.0/closed/txn-0")
			for _, file := range without {
				if err := os.Remove(filepath.Join(dir, file)); err != nil {
					t.Fatal(err)
				}
			}
			o := defaults()
			o.OutDir = t.TempDir()
			plan := only(t, dir, o)
			if plan.Err != nil || len(plan.Notes) > 0 {
				t.Fatal(plan.Err, plan.Notes)
			}
			if got := read(t, o.OutDir, "txn-0", second+".txnindex"); !bytes.Equal(got, want) {
				t.Errorf("got %x\nwant %x", got, want)
			}
		})
	}
	t.Run("from nothing", func(t *testing.T) {
		dir := fixture.Copy(t, "kafka-4.4.0/closed/txn-0")
		for _, file := range []string{"00000000000000000000.log", second + ".snapshot"} {
			if err := os.Remove(filepath.Join(dir, file)); err != nil {
				t.Fatal(err)
			}
		}
		o := defaults()
		o.OutDir = t.TempDir()
		plan := only(t, dir, o)
		if plan.Err != nil || len(plan.Notes) != 1 || !strings.Contains(plan.Notes[0], "offset 10") {
			t.Errorf("%v %q", plan.Err, plan.Notes)
		}
	})
	t.Run("behind damage", func(t *testing.T) {
		dir := fixture.Copy(t, "kafka-4.4.0/closed/txn-0")
		first := filepath.Join(dir, "00000000000000000000.log")
		log := read(t, first)
		log[100] ^= 1
		if err := errors.Join(os.WriteFile(first, log, 0o600), os.Remove(filepath.Join(dir, second+".snapshot"))); err != nil {
			t.Fatal(err)
		}
		o := defaults()
		o.Prefix = true
		plans, err := run(t, dir, o)
		if err != nil || !errors.Is(plans[1].Err, rebuild.ErrUnknownTransactions) || len(plans[1].Files) != 2 {
			t.Errorf("%v %+v", err, plans[1])
		}
	})
}

// The transaction begins in a segment that isn't named, so the state after the first named
// segment must not be used for the last one.
func TestTransactionsOfSkippedSegmentsAreIndexed(t *testing.T) {
	for _, removed := range [][]string{{"*.txnindex"}, {"*.snapshot"}, {"*.txnindex", "*.snapshot"}} {
		for _, named := range [][]int{{0, 3}, {0, 2, 3}, {1, 2, 3}} {
			b := draw(t, "*'*'|AA|aa|A-")
			want := read(t, b.file(3, ".txnindex"))
			b.remove(removed...)
			var logs []string
			for _, segment := range named {
				logs = append(logs, b.file(segment, ".log"))
			}
			b.mustRebuild(rebuild.Options{InPlace: true}, logs...)
			if got := read(t, b.file(3, ".txnindex")); !bytes.Equal(got, want) {
				t.Errorf("segments %v without %q:\ngot  %x\nwant %x", named, removed, got, want)
			}
		}
	}
}

func TestTransactionsAfterADamagedSegment(t *testing.T) {
	removeSnapshots := func(b broker) { b.remove("*.snapshot") }
	spoilSnapshot := func(b broker) { b.spoil(b.file(1, ".snapshot")) }
	for _, c := range []struct {
		name, last string
		change     func(broker)
		want       error
	}{
		{"a snapshot before the segment", "A-", func(broker) {}, nil},
		{"a snapshot, and no abort", "A+", func(broker) {}, nil},
		{"no snapshot", "A-", removeSnapshots, rebuild.ErrUnknownTransactions},
		{"no snapshot, and no transaction", "**", removeSnapshots, nil},
		{"a corrupt snapshot", "A-", spoilSnapshot, rebuild.ErrUnknownTransactions},
		{"a corrupt snapshot, and no transaction", "**", spoilSnapshot, nil},
	} {
		b := draw(t, "aa|"+c.last)
		b.breakChecksum(0)
		c.change(b)
		want := "2.index 2.timeindex"
		if c.want == nil && c.last == "A-" {
			want += " 2.txnindex"
		}
		plans := b.plans(rebuild.Options{OutDir: t.TempDir()})
		if got := filesThat(plans, areWritten); got != want || !errors.Is(plans[1].Err, c.want) {
			t.Errorf("%s: wrote %q: %v", c.name, got, plans[1].Err)
		}
		if err := b.plans(rebuild.Options{Kinds: []indexfile.Kind{indexfile.Offset}})[1].Err; err != nil {
			t.Errorf("%s: the offset index alone: %v", c.name, err)
		}
	}
}

// The snapshot before the last segment is corrupt, so a note shows whether it was read.
func TestOnlyDamagedPrefersTheSnapshotToEarlierSegments(t *testing.T) {
	for _, log := range []string{"AA|aa|A-", "*'*'|aa|A+"} {
		b := draw(t, log)
		b.spoil(b.file(2, ".snapshot"))
		for _, onlyDamaged := range []bool{false, true} {
			plans := b.mustRebuild(rebuild.Options{OnlyDamaged: onlyDamaged})
			if wasRead := len(notesOf(plans)) > 0; wasRead != onlyDamaged || filesThat(plans, differ) != "" {
				t.Errorf("%q, OnlyDamaged %t: %q differ, notes: %q", log, onlyDamaged, filesThat(plans, differ), notesOf(plans))
			}
		}
	}
}

func TestSegmentsWithoutProducersNeedNoSnapshot(t *testing.T) {
	b := draw(t, "aa|aa|aa")
	b.spoil(b.file(1, ".snapshot"))
	b.remove("*04.snapshot")
	if notes := notesOf(b.mustRebuild(rebuild.Options{}, b.file(2, ".log"))); len(notes) > 0 {
		t.Errorf("got %q", notes)
	}
}

func TestUnknownTransactionsAtTheLogStartAreNotedOnce(t *testing.T) {
	for _, c := range []struct {
		name    string
		options rebuild.Options
		removed []string
		want    int
	}{
		{"all indexes are rebuilt", rebuild.Options{InPlace: true}, nil, 1},
		{"a dry run finds them healthy", rebuild.Options{}, nil, 0},
		{"a dry run misses transaction indexes", rebuild.Options{}, []string{"*.txnindex"}, 1},
		{"no index is replaced", rebuild.Options{OnlyDamaged: true}, nil, 0},
		{"only an offset index is replaced", rebuild.Options{OnlyDamaged: true}, []string{"*.index"}, 0},
		{"transaction indexes are replaced", rebuild.Options{OnlyDamaged: true}, []string{"*.txnindex"}, 1},
	} {
		b := draw(t, "aa|A-|A-")
		b.remove("*00.*", "*.snapshot")
		b.remove(c.removed...)
		if notes := notesOf(b.mustRebuild(c.options)); len(notes) != c.want {
			t.Errorf("%s: got %q", c.name, notes)
		}
	}
}

// The transaction is open at the start of a segment that has no transactional batch itself.
func TestTransactionStaysOpenAcrossOtherProducers(t *testing.T) {
	b := draw(t, "AA|*'*'|-")
	want := read(t, b.file(2, ".txnindex"))
	b.remove("*.txnindex", "*.snapshot")
	b.mustRebuild(rebuild.Options{InPlace: true}, b.file(1, ".log"), b.file(2, ".log"))
	if got := read(t, b.file(2, ".txnindex")); !bytes.Equal(got, want) {
		t.Errorf("got %x\nwant %x", got, want)
	}
}

package rebuild_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/rebuild"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func snapshots(t testing.TB, dir string) []string {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, "*.snapshot"))
	if err != nil {
		t.Fatal(err)
	}
	return names
}

// transactional writes a partition of three segments with transactions.
func transactional(t testing.TB, seed uint64) string {
	t.Helper()
	profile := batchtest.Transactional()
	profile.Batches, profile.BaseOffset = 40, 0
	dir, err := batchtest.GeneratePartition(seed, profile, 3).Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// Snapshots that a broker would write are not touched. Missing and wrong ones
// are written, and the old ones are kept as backups.
func TestSnapshotsAreWrittenAnew(t *testing.T) {
	o := defaults()
	o.Snapshots = true
	for seed := range uint64(20) {
		dir := transactional(t, seed)
		before := snapshots(t, dir)
		var written []string
		for _, plan := range mustRun(t, dir, o) {
			for _, x := range plan.Files {
				if !x.Snapshot || !x.Identical {
					t.Errorf("seed %d: %s: identical %v, %d entries, before %+v", seed, filepath.Base(x.File), x.Identical, x.Entries, x.Before)
				}
				written = append(written, x.File)
			}
		}
		if !slices.Equal(written, before) {
			t.Errorf("seed %d: %q, there are %q", seed, written, before)
		}
		want := read(t, before[len(before)-1])
		for i, name := range before {
			if i%2 == 0 {
				if err := os.Remove(name); err != nil {
					t.Fatal(err)
				}
			} else if err := os.WriteFile(name, batchtest.Snapshot(batchtest.ProducerEntry{ProducerID: 5, CurrentTxnFirstOffset: 1}), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		in := o
		in.InPlace = true
		mustRun(t, dir, in)
		if after := snapshots(t, dir); !slices.Equal(after, before) || len(read(t, after[len(after)-1])) != len(want) {
			t.Errorf("seed %d: %q, before %q", seed, after, before)
		}
		for _, plan := range mustRun(t, dir, o) {
			for _, x := range plan.Files {
				if !x.Identical {
					t.Errorf("seed %d: %s differs after it was written", seed, x.File)
				}
			}
		}
	}
}

// The producer state of a damaged log can't be relied on.
func TestNoSnapshotsOfDamagedLogs(t *testing.T) {
	dir := transactional(t, 1)
	log := filepath.Join(dir, fmt.Sprintf("%020d.log", 0))
	data := read(t, log)
	data[200] ^= 1
	if err := os.WriteFile(log, data, 0o644); err != nil {
		t.Fatal(err)
	}
	o := defaults()
	o.Snapshots, o.InPlace = true, true
	plans, err := run(t, dir, o)
	if err := errorsOf(plans, err); err == nil || !strings.Contains(err.Error(), rebuild.ErrDamaged.Error()) {
		t.Error(err)
	}
}

func TestWhichSnapshotsAreDamaged(t *testing.T) {
	removeAll := func(b broker) { b.remove("*.snapshot") }
	for _, c := range []struct {
		name, segment string
		change        func(broker)
		want          string
	}{
		{"valid snapshots", "**", func(broker) {}, ""},
		{"a corrupt one", "**", func(b broker) { b.spoil(b.file(1, ".snapshot")) }, "2.snapshot"},
		{"all are missing, but a broker reads only the newest", "**", removeAll, "4.snapshot"},
		{"all are missing, and there is no producer", "aa", removeAll, ""},
		{"the producer has expired", "**", func(b broker) { b.write(b.newestSnapshot(), batchtest.Snapshot()) }, ""},
	} {
		b := draw(t, c.segment+"|aa")
		c.change(b)
		if got := filesThat(b.mustRebuild(rebuild.Options{Snapshots: true, OnlyDamaged: true}), areDamaged); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
		if got := filesThat(b.mustRebuild(rebuild.Options{Snapshots: true}), areDamaged); got != c.want {
			t.Errorf("%s: got %q without OnlyDamaged, want %q", c.name, got, c.want)
		}
	}
}

func TestACopyOnlyGetsTheSnapshotsThatNeedNoGuess(t *testing.T) {
	const leftOut, unknownStart = "kafsck leaves out", "nothing here shows which transactions were open"
	for _, c := range []struct {
		name        string
		removed     []string
		onlyDamaged bool
		want        string
		notes       []string // how they begin
	}{
		{"it has its first snapshot", []string{"*04.snapshot", "*06.snapshot"}, false, "4.snapshot 6.snapshot", nil},
		{"it has none", []string{"*.snapshot"}, false, "6.snapshot", []string{leftOut, unknownStart}},
		{"the same with OnlyDamaged", []string{"*.snapshot"}, true, "6.snapshot", []string{unknownStart}},
		{"it only lacks the first one", []string{"*02.snapshot"}, true, "", nil},
	} {
		b := draw(t, "aa|**|**")
		b.remove("*00.*")
		b.remove(c.removed...)
		o := rebuild.Options{Snapshots: true, OnlyDamaged: c.onlyDamaged}
		plans := b.mustRebuild(o, b.copied())
		got := filesThat(plans, func(x rebuild.Index) bool { return o.WritesInPlace(&x) })
		if notes := notesOf(plans); got != c.want || !slices.EqualFunc(notes, c.notes, strings.HasPrefix) {
			t.Errorf("%s: got %q, with the notes %q", c.name, got, notes)
		}
	}
}

func (b broker) newestSnapshot() string {
	return filepath.Join(b.root, "t-0", batchtest.FileName(b.partition.NextOffset(), ".snapshot"))
}

func TestSnapshotIsIdenticalWithTheSameProducersInAnyOrder(t *testing.T) {
	b := draw(t, "A*'")
	var producers batchtest.Producers
	for batch := range b.partition.Segments[0].Layout.All() {
		producers.Append(batch)
	}
	first, second := producers.Entries()[0], producers.Entries()[1]
	changed := second
	changed.LastSequence++
	for _, c := range []struct {
		name     string
		snapshot []byte
		want     bool
	}{
		{"another order", batchtest.Snapshot(second, first), true},
		{"another sequence number", batchtest.Snapshot(first, changed), false},
		{"one producer twice", batchtest.Snapshot(first, first), false},
		{"one entry more", batchtest.Snapshot(first, second, changed), false},
		{"an entry of zeros", batchtest.Snapshot(first, batchtest.ProducerEntry{}), false},
	} {
		b.write(b.newestSnapshot(), c.snapshot)
		if got := filesThat(b.mustRebuild(rebuild.Options{Snapshots: true}), differ) == ""; got != c.want {
			t.Errorf("%s: got %t", c.name, got)
		}
	}
}

func TestFitAllowsSnapshotsOfOversizedSegments(t *testing.T) {
	b := draw(t, "********")
	for _, fit := range []bool{false, true} {
		if err := b.plans(rebuild.Options{Snapshots: true, MaxIndexSize: 36, Fit: fit})[0].Err; (err == nil) != fit {
			t.Errorf("Fit %t: %v", fit, err)
		}
	}
}

func TestDryRunOfSnapshotsNoticesAChangedLog(t *testing.T) {
	b := draw(t, "**")
	grow := func() { b.appendTo(b.file(0, ".log"), logWithOffsets(2)) }
	if err := b.plans(rebuild.Options{Snapshots: true, Reading: storetest.AtFirstRead(grow)})[0].Err; !errors.Is(err, rebuild.ErrChanged) {
		t.Error(err)
	}
}

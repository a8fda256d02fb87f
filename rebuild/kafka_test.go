//go:build kafka && unix

package rebuild_test

import (
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/rebuild"
)

// A broker starts on a log directory whose indexes were all deleted and then
// rebuilt here. It looks like after a clean stop, so the broker checks nothing.
// It serves the same records as before, and its log has no message about
// indexes.
func TestBrokerServesRebuiltLogDir(t *testing.T) {
	k := oracle.Open(t)
	root := t.TempDir()
	config := map[string]string{"index.interval.bytes": "1000", "segment.bytes": "1048576"}
	before := k.BrokerCheck(root, oracle.BrokerOpts{
		Format: true,
		Create: []oracle.Topic{{Name: "t", Partitions: 1, Config: config}, {Name: "u", Partitions: 2, Config: config}},
		Produce: []oracle.Produce{
			{Topic: "t", Count: 3000, Codec: "none"}, {Topic: "t", Count: 3000, Codec: "zstd"}, {Topic: "u", Count: 2000, Codec: "lz4"},
		},
		Topics: []string{"t", "u"},
	})
	if !before.OK || before.Failure != nil {
		t.Fatalf("%+v", before)
	}
	target, err := logdir.Disk.Open(root)
	if err != nil {
		t.Fatal(err)
	}
	deleted := 0
	for _, ref := range target.LogDir.Partitions {
		for _, name := range indexes(t, ref.Path) {
			if err := os.Remove(filepath.Join(ref.Path, name)); err != nil {
				t.Fatal(err)
			}
			deleted++
		}
	}
	o := defaults()
	o.Interval, o.InPlace, o.Verify = 1000, true, true
	rebuilt := 0
	for plan, err := range rebuild.In(storeWith(t.Context(), target, o), o).All(t.Context()) {
		if err != nil {
			t.Fatal(err)
		}
		if plan.Err != nil {
			t.Fatal(plan.Err)
		}
		rebuilt += len(plan.Files)
	}
	if rebuilt < deleted || deleted < 6 {
		t.Errorf("%d indexes deleted, %d rebuilt", deleted, rebuilt)
	}
	after := k.BrokerCheck(root, oracle.BrokerOpts{Topics: []string{"t", "u"}})
	if !after.OK || !after.AliveAtEnd || after.Failure != nil || !after.CleanShutdown {
		t.Errorf("%+v", after)
	}
	if !reflect.DeepEqual(after.Partitions, before.Partitions) {
		t.Errorf("served %+v, before %+v", after.Partitions, before.Partitions)
	}
	if slices.ContainsFunc(after.Warnings, func(line string) bool { return strings.Contains(line, "ndex") }) {
		t.Errorf("the broker says %q", after.Warnings)
	}
}

// After a clean stop, the real ProducerStateManager reads the same state from
// rebuilt snapshots as from replaying the log.
func TestKafkaBelievesRebuiltSnapshots(t *testing.T) {
	k := oracle.Open(t)
	o := defaults()
	o.Snapshots, o.InPlace = true, true
	load := func(dir string, clean bool) *oracle.Loaded {
		r := k.Load(dir, oracle.LoadOpts{MaxIndexSize: 1 << 16, NowMs: 1, Clean: clean}) // no producer expires
		if !r.Loaded {
			t.Fatal(r.Failure)
		}
		return r
	}
	open := 0
	for seed := range uint64(30) {
		dir := transactional(t, seed)
		for _, name := range snapshots(t, dir) {
			if err := os.Remove(name); err != nil {
				t.Fatal(err)
			}
		}
		want, forgets := load(dir, false), load(dir, true)
		mustRun(t, dir, o)
		got := load(dir, true)
		if len(forgets.Producers) > 0 || got.LastStableOffset != want.LastStableOffset || len(got.Producers) != len(want.Producers) || len(want.Producers) == 0 {
			t.Errorf("seed %d: last stable offset %d, %d producers; by a replay %d, %d", seed, got.LastStableOffset, len(got.Producers), want.LastStableOffset, len(want.Producers))
			continue
		}
		if want.LastStableOffset < want.LogEndOffset {
			open++
		}
		for i := range want.Producers {
			a, b := got.Producers[i], want.Producers[i]
			if n := len(b.Batches); n > 0 {
				b.Batches = b.Batches[n-1:] // a snapshot has the last one
			}
			if !reflect.DeepEqual(a, b) {
				t.Errorf("seed %d: %+v, by a replay %+v", seed, a, b)
			}
		}
	}
	if open < 10 {
		t.Errorf("only %d with an open transaction", open)
	}
}

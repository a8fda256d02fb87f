package rebuild_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/rebuild"
	"github.com/kafsck/kafsck/sanity"
)

func TestAReleaseThatIsTooOldIsRefusedEvenIfTheIndexesAreValid(t *testing.T) {
	plan := draw(t, "aa").plans(rebuild.Options{OnlyDamaged: true, Version: release(t, "0.10.2")})[0]
	if !errors.Is(plan.Err, rebuild.ErrDamaged) || !plan.Damage.TooNew {
		t.Errorf("the damage is %#v, and the error %v", plan.Damage, plan.Err)
	}
}

func TestOldIndexesAreAlwaysCheckedIfTheResultDependsOnIt(t *testing.T) {
	for _, c := range []struct {
		name    string
		options rebuild.Options
		want    string
	}{
		{"a dry run", rebuild.Options{}, ""},
		{"only damaged indexes", rebuild.Options{OnlyDamaged: true}, "0.index"},
		{"a run that writes", rebuild.Options{InPlace: true}, "0.index"},
	} {
		b := draw(t, "aaa")
		b.spoil(b.file(0, ".index"))
		c.options.SkipOldChecks = true
		if got := filesThat(b.mustRebuild(c.options), areDamaged); got != c.want {
			t.Errorf("%s: %q is damaged, want %q", c.name, got, c.want)
		}
	}
}

func TestAnEmptiedOffsetIndexIsReplacedWithItsTimeIndex(t *testing.T) {
	for _, c := range []struct {
		name    string
		emptied []string
		want    string
	}{
		{"both", []string{".index", ".timeindex"}, "0.index 0.timeindex"},
		{"only the .timeindex", []string{".timeindex"}, "0.timeindex"},
	} {
		b := draw(t, strings.Repeat("a", 40)+"|a")
		for _, suffix := range c.emptied {
			b.write(b.file(0, suffix), nil)
		}
		plans := b.mustRebuild(rebuild.Options{OnlyDamaged: true})
		if got := filesThat(plans, areDamaged); got != c.want {
			t.Errorf("%s: %q is damaged, want %q", c.name, got, c.want)
		}
	}
}

func TestATxnIndexThatKnowsALostMarkerIsKept(t *testing.T) {
	b := draw(t, "A-A-|a")
	log := read(t, b.file(0, ".log"))
	first, second := b.partition.Segments[0].Layout.Batches[1], b.partition.Segments[0].Layout.Batches[2]
	b.write(b.file(0, ".log"), slices.Delete(log, int(first.Position), int(second.Position)))
	plans := b.plans(rebuild.Options{InPlace: true, Kinds: []indexfile.Kind{indexfile.Txn}})
	if !errors.Is(plans[0].Err, rebuild.ErrUnknownTransactions) || writtenBy(plans) != nil {
		t.Errorf("wrote %q: %v", writtenBy(plans), plans[0].Err)
	}
}

func TestNothingIsBuiltAcrossTheLossOfAnOpenTransactionsMarker(t *testing.T) {
	b := draw(t, "aA|+a|A-")
	b.remove("*002.log", "*002.*index", "*004.snapshot")
	for name, o := range map[string]rebuild.Options{"the .txnindex": {}, "the snapshots": {Snapshots: true}} {
		s := storetest.With(t, store.Options{TopicFlags: store.TopicFlags{Policy: sanity.PolicyDelete}}, b.root)
		var failed error
		for plan, err := range rebuild.In(s, o).All(t.Context()) {
			b.must(err)
			failed = errors.Join(failed, plan.Err)
		}
		if !errors.Is(failed, rebuild.ErrUnknownTransactions) {
			t.Errorf("%s: %v", name, failed)
		}
	}
}

func TestAskingForSnapshotsRebuildsNoIndex(t *testing.T) {
	if got := filesThat(draw(t, "*|*").mustRebuild(rebuild.Options{Snapshots: true}), arePlanned); got == "" || strings.Contains(got, "index") {
		t.Errorf("the plans have %q", got)
	}
}

func TestOnlyAReplacedFileHasABackup(t *testing.T) {
	b := draw(t, "aaa")
	b.remove("*.timeindex")
	b.spoil(b.file(0, ".index"))
	plans := b.mustRebuild(rebuild.Options{InPlace: true})
	if got := filesThat(plans, func(x rebuild.Index) bool { return x.Backup != "" }); got != "0.index" {
		t.Errorf("%q have backups, of the written %q", got, filesThat(plans, areWritten))
	}
}

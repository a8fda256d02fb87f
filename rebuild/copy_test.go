package rebuild_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/rebuild"
)

// copied moves t-0 out of its log dir, and returns its new path.
func (b broker) copied() string {
	dir := filepath.Join(b.TempDir(), "t-0")
	b.must(os.Rename(filepath.Join(b.root, "t-0"), dir))
	return dir
}

// uploaded moves the segments of t-0 to a folder of remote segments, and returns its path.
func (b broker) uploaded() string {
	const id = "zWqu3SQhQPOHDUCHHE0koQ"
	dir := filepath.Join(b.TempDir(), "t-0-"+id)
	b.must(os.Mkdir(dir, 0o700))
	paths, err := filepath.Glob(filepath.Join(b.root, "t-0", "0*"))
	b.must(err)
	for _, path := range paths {
		offset, suffix, _ := strings.Cut(filepath.Base(path), ".")
		b.must(os.Rename(path, filepath.Join(dir, offset+"-"+id+"."+suffix)))
	}
	return dir
}

func TestACopyWithoutASegmentGetsNoGuessedTxnIndex(t *testing.T) {
	for _, c := range []struct {
		name, last string
		want       error
	}{
		{"an abort", "A-", rebuild.ErrUnknownTransactions},
		{"a commit", "A+", nil},
		{"no transaction", "**", nil},
	} {
		for place, move := range map[string]func(broker) string{"a copy": broker.copied, "remote storage": broker.uploaded} {
			b := draw(t, "A+|aa|"+c.last)
			b.remove("*002.*", "*.snapshot")
			plans := b.plans(rebuild.Options{}, move(b))
			if got := plans[len(plans)-1].Err; !errors.Is(got, c.want) {
				t.Errorf("%s in %s: %v, want %v", c.name, place, got, c.want)
			}
		}
	}
}

func TestDamageInACopyWithoutASegmentMayHideAnAbort(t *testing.T) {
	for last, want := range map[string]error{
		"AA+": rebuild.ErrUnknownTransactions,
		"***": nil,
	} {
		b := draw(t, "A-|aa|"+last)
		b.remove("*002.*", "*.snapshot")
		b.breakChecksum(2)
		plans := b.plans(rebuild.Options{Prefix: true}, b.copied())
		if got := plans[len(plans)-1].Err; !errors.Is(got, want) {
			t.Errorf("%s: %v, want %v", last, got, want)
		}
	}
}

func TestRemoteSegmentsNeedTheirStartOrASnapshot(t *testing.T) {
	for _, c := range []struct {
		name    string
		removed []string
		want    error
	}{
		{"all segments", []string{"*.snapshot"}, nil},
		{"without the first", []string{"*.snapshot", "*000.*"}, rebuild.ErrUnknownTransactions},
	} {
		b := draw(t, "aa|aa|A-")
		b.remove(c.removed...)
		plans := b.plans(rebuild.Options{}, b.uploaded())
		if got := plans[len(plans)-1].Err; !errors.Is(got, c.want) {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

func TestRemoteSegmentsOnlyGetIndexesInAnotherDirectory(t *testing.T) {
	b := draw(t, "aa")
	dir := b.uploaded()
	for name, o := range map[string]rebuild.Options{"in place": {InPlace: true}, "snapshots": {Snapshots: true}} {
		if _, err := b.rebuild(o, dir); err == nil {
			t.Errorf("%s isn't refused", name)
		}
	}
	logs, err := filepath.Glob(filepath.Join(dir, "*.log"))
	b.must(err)
	out := t.TempDir()
	written := writtenBy(b.mustRebuild(rebuild.Options{OutDir: out}, logs[0]))
	if len(written) != 2 || filepath.Dir(written[0]) != filepath.Join(out, filepath.Base(dir)) {
		t.Errorf("wrote %q, want two indexes in a folder with the name of the remote one", written)
	}
}

func TestACopyMayEndInZerosButNotInsideABatch(t *testing.T) {
	zeros := make([]byte, 500)
	for _, c := range []struct {
		name        string
		end         func(log []byte) []byte
		onlyDamaged bool
		refused     bool
		incomplete  bool
	}{
		{"preallocated zeros", func(log []byte) []byte { return append(log, zeros...) }, false, false, false},
		{"zeros instead of an indexed batch", func(log []byte) []byte { return append(log[:len(log)/3*2], zeros...) }, false, true, false},
		{"an incomplete batch", func(log []byte) []byte { return append(log, log[:30]...) }, true, true, true},
	} {
		b := draw(t, "aaa")
		b.write(b.file(0, ".log"), c.end(read(t, b.file(0, ".log"))))
		plan := b.plans(rebuild.Options{OnlyDamaged: c.onlyDamaged}, b.copied())[0]
		if errors.Is(plan.Err, rebuild.ErrDamaged) != c.refused || plan.Damage == nil || plan.Damage.IncompleteCopy != c.incomplete {
			t.Errorf("%s: the damage is %#v, and the error %v", c.name, plan.Damage, plan.Err)
		}
	}
}

func TestTheIndexesOfACopyAreTrimmedTogetherOnlyInItsNewestSegment(t *testing.T) {
	for place, want := range map[string]string{"a copy": "0.index 3.index 3.timeindex", "a log dir": "0.index 3.index"} {
		b := draw(t, "aaa|aaa")
		b.crash()
		b.spoil(b.file(0, ".index"))
		b.write(b.file(1, ".index"), slices.Concat(bytes.Repeat([]byte{0xff}, 8), read(t, b.file(1, ".index"))[8:], make([]byte, 224)))
		b.appendTo(b.file(1, ".timeindex"), make([]byte, 216))
		dir := filepath.Join(b.root, "t-0")
		if place == "a copy" {
			dir = b.copied()
		}
		if got := filesThat(b.mustRebuild(rebuild.Options{OnlyDamaged: true}, dir), areDamaged); got != want {
			t.Errorf("%s: %q is damaged, want %q", place, got, want)
		}
	}
}

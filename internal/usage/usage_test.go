package usage

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/logdir"
)

// captured is when the broker of testdata/states/usage was stopped.
var captured = time.Date(2026, 12, 17, 8, 0, 0, 0, time.UTC)

func scanDir(t *testing.T, dir string, o Options) *Report {
	t.Helper()
	target, err := logdir.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	o.Now, o.Propose = captured, true
	r, err := Scan(t.Context(), []*logdir.Target{target}, o)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func logsOf(t *testing.T, dir string) (names []string) {
	t.Helper()
	p, err := logdir.OpenPartition(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range p.Logs() {
		names = append(names, e.Name)
	}
	return names
}

// The segments reported as due are those that a broker then deleted, and no others
// are proposed as free of loss.
func TestDueIsWhatTheBrokerDeleted(t *testing.T) {
	state := fixture.State(t, "usage", "a/before", "a/after")
	before, after := filepath.Join(state, "a/before/d1"), filepath.Join(state, "a/after/d1")
	list, freed, err := scanDir(t, before, Options{}).Free(1 << 40)
	if err != nil || freed == 0 {
		t.Fatal(freed, err)
	}
	proposed := map[string][]string{}
	for _, p := range list {
		if p.Loses || p.Reason != Due {
			t.Errorf("%+v", p)
		}
		for _, f := range p.Files {
			if logdir.ParseName(filepath.Base(f)).Kind == logdir.KindLog {
				proposed[p.Partition] = append(proposed[p.Partition], filepath.Base(f))
			}
		}
	}
	for _, name := range []string{"due-0", "ahead-0", "kept-0", "long-0", "sized-0", "open-0", "keyed-0", "keyedopen-0"} {
		had, has := logsOf(t, filepath.Join(before, name)), logsOf(t, filepath.Join(after, name))
		gone := slices.DeleteFunc(had[:len(had)-1:len(had)-1], func(log string) bool { return slices.Contains(has, log) })
		if name == "keyed-0" {
			gone = nil // merged by the cleaner
		}
		if !slices.Equal(proposed[name], gone) {
			t.Errorf("%s: proposed %v, the broker deleted %v", name, proposed[name], gone)
		}
	}
	if list, _, _ := scanDir(t, after, Options{}).Free(1 << 40); len(list) > 0 {
		t.Errorf("after the broker saw to it: %+v", list)
	}
}

func TestReasons(t *testing.T) {
	state := fixture.State(t, "usage", "a/before", "a/after")
	reasons := func(dir string) map[string][]Reason {
		all := map[string][]Reason{}
		for _, p := range scanDir(t, filepath.Join(state, dir), Options{}).Partitions {
			sum := int64(0)
			for _, s := range p.Why {
				all[p.Partition] = append(all[p.Partition], s.Reason)
				sum += s.Bytes
			}
			slices.Sort(all[p.Partition])
			if sum != p.Bytes {
				t.Errorf("%s: reasons for %d of %d bytes", p.Path, sum, p.Bytes)
			}
		}
		return all
	}
	before, after := reasons("a/before/d1"), reasons("a/after/d1")
	for name, want := range map[string][2][]Reason{
		"due-0":       {{ActiveSegment, Due}, {ActiveSegment}},
		"ahead-0":     {{ActiveSegment, Due, FutureTimestamp}, {ActiveSegment, FutureTimestamp}},
		"kept-0":      {{ActiveSegment, Forever}, {ActiveSegment, Forever}},
		"long-0":      {{ActiveSegment, Retention}, {ActiveSegment, Retention}},
		"sized-0":     {{ActiveSegment, Due, Retention}, {ActiveSegment, Retention}},
		"keyed-0":     {{ActiveSegment, CleanerBehind}, {ActiveSegment, Compacted}},
		"keyedopen-0": {{ActiveSegment, OpenTransaction}, {ActiveSegment, OpenTransaction}},
	} {
		if !slices.Equal(before[name], want[0]) || !slices.Equal(after[name], want[1]) {
			t.Errorf("%s: %v, then %v, want %v", name, before[name], after[name], want)
		}
	}
}

package usage

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch"
)

// captured is when the broker of testdata/states/usage was stopped.
var captured = time.Date(2026, 12, 17, 8, 0, 0, 0, time.UTC)

func scanDir(t *testing.T, dir string, o Options) *Report {
	t.Helper()
	o.Now, o.Propose = captured, true
	r, err := Scan(t.Context(), storetest.Open(t, dir), o)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func logsOf(t *testing.T, dir string) (names []string) {
	t.Helper()
	for _, e := range storetest.Open(t, dir).Targets()[0].Partition.Logs() {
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

// Whatever follows the batches of the active segment doesn't count toward retention.bytes.
func TestPreallocatedZeros(t *testing.T) {
	dir := filepath.Join(fixture.State(t, "usage", "a/after"), "a/after/d1/sized-0")
	logs := logsOf(t, dir)
	if err := os.Truncate(filepath.Join(dir, logs[len(logs)-1]), 1<<20); err != nil {
		t.Fatal(err)
	}
	if list, _, err := scanDir(t, dir, Options{}).Free(1 << 40); len(list) > 0 || err != nil {
		t.Errorf("the broker keeps %+v (%v)", list, err)
	}
}

// For every combination of what is known: a limit only deletes without loss if it is
// known, and nothing speaks for compaction or a remote store.
func TestUnknownIsNeverDelete(t *testing.T) {
	deleting := 0
	for bits := range 1 << 10 {
		next := func() bool { bit := bits&1 == 1; bits >>= 1; return bit }
		source := func() store.Source {
			if next() {
				return store.FromTopic
			}
			return store.FromDefault
		}
		c := store.TopicConfig{
			RetentionMs:   store.Setting[int64]{Value: 1, Source: source(), Known: next()},
			Cleanup:       store.Setting[store.Cleanup]{Value: store.Cleanup{Delete: next(), Compact: next()}, Source: source(), Known: next()},
			RemoteStorage: store.Setting[bool]{Value: next()}, BrokerKnown: next(), Cleaned: next(),
		}
		p := policyOf(logdir.PartitionDir{Topic: "t"}, c, next())
		if p.limits.Ms < 0 {
			continue
		}
		deleting++
		policyShown := c.Cleanup.Known || c.RetentionMs.Source == store.FromTopic && !c.Cleaned
		if !c.RetentionMs.Known || !c.Cleanup.Value.Delete || c.RemoteStorage.Value || !policyShown || p.limits.Bytes >= 0 {
			t.Errorf("%+v deletes by %+v", c, p.limits)
		}
	}
	if deleting == 0 {
		t.Error("nothing is ever due")
	}
}

func TestAWrongTimeIndexMakesNothingDue(t *testing.T) {
	dir := filepath.Join(fixture.State(t, "usage", "a/after"), "a/after/d1")
	_, want, err := scanDir(t, dir, Options{}).Free(1 << 40)
	indexes, _ := filepath.Glob(filepath.Join(dir, "*", "*.timeindex"))
	for _, index := range indexes {
		err = errors.Join(err, os.WriteFile(index, []byte{7: 1, 11: 0}, 0o644))
	}
	if _, got, failed := scanDir(t, dir, Options{}).Free(1 << 40); got > want || err != nil || failed != nil {
		t.Errorf("%d bytes can be freed, but %d with sound indexes (%v, %v)", got, want, err, failed)
	}
}

// Kafka 4.4.0 kept all that its recovery had left of sized-0: retention.bytes counts after
// the start.
func TestWhatAStartCutsOffMakesNothingDue(t *testing.T) {
	dir := filepath.Join(fixture.State(t, "usage", "a/before"), "a/before/d1")
	partition := filepath.Join(dir, "sized-0")
	if list, _, err := scanDir(t, partition, Options{}).Free(1 << 40); len(list) == 0 || err != nil {
		t.Fatal("nothing is due without damage", err)
	}
	log := filepath.Join(partition, "00000000000000000140.log")
	data, err := os.ReadFile(log)
	if err != nil {
		t.Fatal(err)
	}
	data[100]++
	if err := errors.Join(os.WriteFile(log, data, 0o644), os.Remove(filepath.Join(dir, ".kafka_cleanshutdown")),
		os.Remove(filepath.Join(dir, logdir.KindRecoveryPoints.String()))); err != nil {
		t.Fatal(err)
	}
	if list, _, err := scanDir(t, partition, Options{}).Free(1 << 40); len(list) > 0 || err != nil {
		t.Errorf("%+v, %v", list, err)
	}
}

// The lost end of a metadata log may have raised a retention.
func TestAMetadataLogThatLostRecordsMakesNothingDue(t *testing.T) {
	dir := filepath.Join(fixture.State(t, "usage", "a/before"), "a/before/d1")
	log := &storetest.Open(t, filepath.Join(dir, "__cluster_metadata-0")).Targets()[0].Partition.Logs()[0]
	var last int64
	if err := headers(log, endOfLog, func(b *recordbatch.Batch) { last = b.Position }); err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(log.Path, last); err != nil {
		t.Fatal(err)
	}
	if list, _, err := scanDir(t, dir, Options{}).Free(1 << 40); len(list) > 0 || err != nil {
		t.Errorf("%+v, %v", list, err)
	}
	if !scanDir(t, dir, Options{}).NoMetadata {
		t.Error("the report doesn't say why")
	}
}

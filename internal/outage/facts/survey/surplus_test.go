package survey

import (
	"fmt"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestWhichMisfitsHaveNoRoomInTheLog(t *testing.T) {
	const logEnds = -1
	at := func(first, last int64) misfit { return misfit{First: first, Last: last} }
	afterDamage := func(b misfit) misfit {
		b.afterDamage = true
		return b
	}
	previous := offsets.Span{First: 8, Last: 9}
	for name, c := range map[string]struct {
		pending []misfit
		next    int64
		want    int
	}{
		"no offset is free":                       {pending: []misfit{at(2, 3)}, next: 10, want: 1},
		"too few offsets are free":                {pending: []misfit{at(2, 3)}, next: 11, want: 1},
		"a damaged offset leaves a gap":           {pending: []misfit{at(2, 3)}, next: 12, want: 0},
		"a larger gap":                            {pending: []misfit{at(2, 3)}, next: 15, want: 0},
		"an attempt at the previous offset":       {pending: []misfit{at(8, 9)}, next: 15, want: 1},
		"an attempt at the next offset":           {pending: []misfit{at(15, 16)}, next: 15, want: 1},
		"it repeats an offset, but fills the gap": {pending: []misfit{at(8, 9)}, next: 12, want: 0},
		"perhaps a damaged record's value":        {pending: []misfit{afterDamage(at(2, 3))}, next: 10, want: 0},
		"a damaged offset at the end":             {pending: []misfit{at(2, 3)}, next: logEnds, want: 0},
		"an attempt at the end":                   {pending: []misfit{at(8, 9)}, next: logEnds, want: 1},
		"a series at the end":                     {pending: []misfit{at(2, 3), at(4, 4)}, next: logEnds, want: 2},
	} {
		m := misfits{pending: c.pending}
		m.enclose(previous, c.next)
		if got := len(m.withoutRoom); got != c.want {
			t.Errorf("%s: got %d batches, want %d", name, got, c.want)
		}
	}
}

func TestOnlyRecordsWithoutACopyAreSurplus(t *testing.T) {
	const timestamp = 1 << 42
	batch := func(offset int64, values string) batchtest.Batch {
		var records []batchtest.Record
		for _, value := range values {
			records = append(records, batchtest.KV("k", string(value)))
		}
		return batchtest.NewBatch(offset, timestamp, records...)
	}
	// The cleaner has removed the record at offset 1.
	compacted := batch(0, "a")
	compacted.LastOffsetDelta = 1
	for name, c := range map[string]struct {
		first    batchtest.Batch
		extra    []byte // between the offsets 2 and 3
		logStart int64
		want     int64
	}{
		"other records":                 {first: batch(0, "ab"), extra: batch(0, "xy").Encode(), want: 2},
		"they reach the log start":      {first: batch(0, "ab"), extra: batch(1, "x").Encode(), logStart: 1, want: 1},
		"they were deleted":             {first: batch(0, "ab"), extra: batch(1, "x").Encode(), logStart: 2},
		"the log lacks their offsets":   {first: batch(0, "ab"), extra: batch(70, "x").Encode()},
		"a copy from another epoch":     {first: batch(0, "ab"), extra: batch(0, "ab").WithEpoch(7).Encode()},
		"a compacted version":           {first: batch(0, "ab"), extra: compacted.Encode()},
		"the version before compaction": {first: compacted, extra: batch(0, "ab").Encode()},
		"a marker":                      {first: batch(0, "ab"), extra: batchtest.Marker(1, timestamp, 5, 0, true, 0).Encode()},
		"a placeholder":                 {first: batch(0, "ab"), extra: logcheck.TombstonePlaceholder(1, 0, timestamp)},
	} {
		log := slices.Concat(c.first.Encode(), batch(2, "c").Encode(), c.extra, batch(3, "d").Encode(), batch(4, "e").Encode())
		s := newSite(t, "abcde", write(logAt(0, 0), string(log)), write("0/log-start-offset-checkpoint", fmt.Sprintf("0\n1\nt 0 %d\n", c.logStart)))
		if got := drawnPartition(s.survey()).OnBroker(0).Surplus.Records; got != c.want {
			t.Errorf("%s: got %d records, want %d", name, got, c.want)
		}
	}
}

func TestASurplusOutlastsStartupUnlessAllOfItIsTruncated(t *testing.T) {
	r := drawnPartition(newSite(t, "ab").survey()).OnBroker(0)
	refused := []misfit{{file: "0.log", position: 100, records: 1}, {file: "0.log", position: 200, records: 1}}
	predicts := func(file string, sizeAfter, lostBytes int64) *facts.Replica {
		d := startup.Decision{File: file, SizeAfter: sizeAfter}
		d.Lost.Bytes = lostBytes
		d.Lost.Batches = lostBytes / 100
		return &facts.Replica{Prediction: &startup.Prediction{Decisions: []startup.Decision{d}}}
	}
	for name, c := range map[string]struct {
		checked *facts.Replica
		want    bool
	}{
		"both are truncated":           {checked: predicts("0.log", 100, 200), want: false},
		"only the second is truncated": {checked: predicts("0.log", 200, 100), want: true},
		"another file is truncated":    {checked: predicts("5.log", 0, 100), want: true},
		"the file loses nothing":       {checked: predicts("0.log", 0, 0), want: true},
		"startup wasn't predicted":     {checked: new(facts.Replica), want: true},
		"a backup":                     {checked: nil, want: true},
	} {
		r.CheckResult = c.checked
		surplus, err := r.countSurplus(t.Context(), refused)
		if err != nil || surplus.OutlastsStartup != c.want {
			t.Errorf("%s: got %+v, %v", name, surplus, err)
		}
	}
}

func TestBatchesBeforeOffsetZeroHaveNoRoom(t *testing.T) {
	m := misfits{pending: []misfit{{First: 2, Last: 3}}}
	m.enclose(offsets.Span{First: -1, Last: -1}, 0)
	if len(m.withoutRoom) != 1 {
		t.Errorf("without room are %v", m.withoutRoom)
	}
}

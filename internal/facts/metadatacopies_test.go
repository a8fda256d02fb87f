package facts

import (
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestWhichCopyHasDivergedFromTheLeader(t *testing.T) {
	// Each word is a batch, and each letter a record. Upper case means a later epoch.
	logOf := func(batches string) *Replica {
		segment := batchtest.NewSegment(0)
		var offset int64
		for word := range strings.FieldsSeq(batches) {
			batch := batchtest.NewBatch(offset, 1, slices.Repeat([]batchtest.Record{batchtest.KV("k", word)}, len(word))...)
			if word == strings.ToUpper(word) {
				batch = batch.WithEpoch(1)
			}
			segment.Add(batch)
			offset += int64(len(word))
		}
		return replicaWith(t, segment)
	}
	leader := logOf("a b cc d")
	for _, c := range []struct {
		batches string
		depth   Depth
		want    string
	}{
		{"", Full, "none"},
		{"a b", Full, "none"},
		{"a b cc d e", Full, "none"},
		{"a X", Full, "none"},
		{"x b", Full, "stays"},
		{"x b", Quick, "none"},
		{"a x", Quick, "stays"},
		{"a b x", Quick, "fails"},
	} {
		r := logOf(c.batches)
		report := &Report{options: Options{Depth: c.depth}}
		report.compareWithLeader(t.Context(), r, leader)
		if got := effectOf(r.Problem()); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

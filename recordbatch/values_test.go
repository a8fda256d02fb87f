package recordbatch_test

import (
	"testing"

	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestAppendValuesTakesOnlyUsualBatches(t *testing.T) {
	usual := func() batchtest.Batch {
		return batchtest.NewBatch(7, 1000, batchtest.KV("key", "one"), batchtest.Record{Key: []byte("null")}, batchtest.KV("key", "three"))
	}
	for name, c := range map[string]struct {
		change func(*batchtest.Batch)
		ok     bool
	}{
		"usual":             {func(*batchtest.Batch) {}, true},
		"compacted":         {func(b *batchtest.Batch) { b.Records[2].OffsetDelta, b.LastOffsetDelta = 5, 9 }, true},
		"compressed":        {func(b *batchtest.Batch) { *b = b.WithCodec(batchtest.Lz4, batchtest.Compression{}) }, false},
		"header":            {func(b *batchtest.Batch) { b.Records[2].Headers = []batchtest.Header{{Key: "h"}} }, false},
		"repeated offset":   {func(b *batchtest.Batch) { b.Records[1].OffsetDelta = 0 }, false},
		"below base offset": {func(b *batchtest.Batch) { b.Records[0].OffsetDelta = -1 }, false},
		"after last offset": {func(b *batchtest.Batch) { b.LastOffsetDelta = 1 }, false},
		"no records":        {func(b *batchtest.Batch) { b.Records = nil }, false},
	} {
		built := usual()
		c.change(&built)
		for separator, want := range map[string]string{"": ">onethree", "\n": ">one\n\nthree\n", ", ": ">one, , three, "} {
			if !c.ok {
				want = ">"
			}
			if got, ok := loaded(built).AppendValues([]byte(">"), separator); ok != c.ok || string(got) != want {
				t.Errorf("%s: %q, %t; want %q", name, got, ok, want)
			}
		}
	}
	for _, count := range []int32{-1, 0, 2, 4} {
		b := loaded(usual())
		b.Count = count
		if _, ok := b.AppendValues(nil, ""); ok {
			t.Errorf("a count of %d passes for 3 records", count)
		}
	}
}

func loaded(built batchtest.Batch) *recordbatch.Batch {
	var b recordbatch.Batch
	data := built.Encode()
	recordbatch.ParseHeader(&b, data, 0)
	b.Data = data
	return &b
}

func TestAppendValuesLeavesAWrongHeaderToTheDecoder(t *testing.T) {
	usual := batchtest.NewBatch(7, 1000, batchtest.KV("key", "value"))
	later := usual
	later.MaxTimestamp = 2000
	for _, c := range []struct {
		name  string
		batch batchtest.Batch
		ok    bool
	}{
		{"an unknown attribute", usual.WithAttributes(1 << 9), false},
		{"no record has the largest timestamp", later, false},
		{"the broker has set the largest timestamp", later.WithAttributes(batchtest.AttrLogAppendTime), true},
	} {
		if _, ok := loaded(c.batch).AppendValues(nil, "\n"); ok != c.ok {
			t.Errorf("%s: ok is %v", c.name, ok)
		}
	}
}

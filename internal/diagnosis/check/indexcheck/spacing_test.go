package indexcheck

import (
	"bytes"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestSpacingWith(t *testing.T) {
	for _, c := range []struct {
		name           string
		s, other, want Spacing
	}{
		{"nothing was known", NoSpacing, Spacing{10, 20}, Spacing{10, 20}},
		{"the other knows nothing", Spacing{10, 20}, NoSpacing, Spacing{10, 20}},
		{"a narrower range", Spacing{10, 20}, Spacing{12, 18}, Spacing{12, 18}},
		{"a wider range", Spacing{10, 20}, Spacing{5, 30}, Spacing{10, 20}},
		{"a single value", Spacing{10, 20}, Spacing{15, 15}, Spacing{15, 15}},
		{"a restart has raised the other's lower bound", Spacing{10, 20}, Spacing{16, 15}, Spacing{10, 15}},
		{"the interval is 0", Spacing{0, 0}, Spacing{0, 20}, Spacing{0, 0}},
		{"the other's interval is 0", Spacing{0, 20}, Spacing{0, 0}, Spacing{0, 0}},
	} {
		if got := c.s.With(c.other); got != c.want {
			t.Errorf("%s: %v with %v is %v, want %v", c.name, c.s, c.other, got, c.want)
		}
	}
}

func TestSuggestPrefersTheUsualIntervalAndThenAPowerOfTwo(t *testing.T) {
	const usual = 5000
	for spacing, want := range map[Spacing]int64{
		{3900, 5100}: usual,
		{3900, 5000}: usual,
		{5000, 5100}: usual,
		{9000, 5100}: usual, // restarts have raised the lower bound
		{3900, 4999}: 4096,
		{4096, 4999}: 4096,
		{4097, 4999}: 4999,
		{5001, 5100}: 5100,
		{5100, 5100}: 5100,
		{0, 0}:       0,
	} {
		if got, ok := spacing.Suggest(usual); !ok || got != want {
			t.Errorf("%v suggests %d (%v), want %d", spacing, got, ok, want)
		}
	}
	if got, ok := NoSpacing.Suggest(usual); ok {
		t.Errorf("an unknown spacing suggests %d", got)
	}
}

func TestOnlyEntriesOfSingleBatchesShowTheInterval(t *testing.T) {
	wrapper := func(first int64) []byte {
		messages := []batchtest.Message{batchtest.V0(first, nil, nil), batchtest.V0(first+1, nil, nil)}
		return batchtest.NewWrapper(0, batchtest.Gzip, batchtest.Compression{}, messages...).Append(nil)
	}
	for _, c := range []struct {
		name    string
		log     []byte
		entries pairs
		usable  bool
	}{
		{"right entries", ruleLog, pairs{{19, ruleSize}, {39, 3 * ruleSize}}, true},
		{"a wrong entry", ruleLog, pairs{{19, ruleSize}, {35, 3 * ruleSize}}, false},
		{"an append of two batches", ruleLog, pairs{{29, ruleSize}, {49, 4 * ruleSize}}, false},
		{"the first offset of a compressed message", slices.Concat(wrapper(0), wrapper(2)), pairs{{2, int64(len(wrapper(0)))}}, true},
	} {
		data := c.entries.offsets()
		x := sample(bytes.NewReader(data), int64(len(data)), bytes.NewReader(c.log), int64(len(c.log)), 0)
		if usable := x != nil; usable != c.usable {
			t.Errorf("%s: usable is %v", c.name, usable)
		}
	}
}

// Each batch has 70 bytes, so entries that are n batches apart fit the intervals from 70(n−1) to 70n−1.
func TestIntervalOfAPartition(t *testing.T) {
	const batchBytes, unknown = 70, -1
	for _, c := range []struct {
		name        string
		indexed     []int64 // the offsets with an entry; nil leaves out the .index
		usual, want int64
	}{
		{"the usual one is the largest that fits", []int64{3, 6, 9, 12}, 209, 209},
		{"the usual one is the smallest that fits", []int64{3, 6, 9, 12}, 140, 140},
		{"the usual one is too large", []int64{2, 4, 6, 8}, 140, 128},
		{"the usual one is too small", []int64{2, 4, 6, 8}, 69, 128},
		{"a few long distances may come from restarts", []int64{2, 4, 6}, 69, 69},
		{"restarts explain half of the distances", []int64{1, 3, 5, 8, 11}, 139, 139},
		{"one entry", []int64{2}, 100, unknown},
		{"no .index", nil, 100, unknown},
	} {
		var log []byte
		for offset := range int64(13) {
			log = append(log, batchtest.OneRecord(offset)...)
		}
		files := map[string][]byte{batchtest.FileName(0, ".log"): log, batchtest.FileName(20, ".index"): nil}
		for _, offset := range c.indexed {
			name := batchtest.FileName(0, ".index")
			files[name] = append(files[name], pairs{{offset, offset * batchBytes}}.offsets()...)
		}
		if got, shown := IntervalOf(partitionWith(t, files), c.usual); shown != (c.want != unknown) || shown && got != c.want {
			t.Errorf("%s: %d (%v), want %d", c.name, got, shown, c.want)
		}
	}
}

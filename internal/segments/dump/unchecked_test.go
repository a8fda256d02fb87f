package dump

import (
	"math/rand/v2"
	"os"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestUncheckedOffsetsStayFewAndComplete(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for records := range 100 {
		var u Unchecked
		var exact offsets.Spans
		for range records {
			offset := random.Int64N(300)
			u.add(offset)
			exact.Add(offsets.Span{First: offset, Last: offset})
		}
		if u.Records != int64(records) || len(u.Offsets) > mostUncheckedSpans || len(exact.Minus(u.Offsets)) > 0 {
			t.Errorf("got %+v for %d records at %+v", u, records, exact)
		}
		if !u.IsWidened && u.Offsets.Count() != exact.Count() {
			t.Errorf("%+v claims to be exact, but the offsets are %+v", u, exact)
		}
	}
}

// The wrapper's own checksum is right, so only one of its messages is unchecked.
func TestMessageWithAWrongChecksumOfItsOwn(t *testing.T) {
	wrong := messageAt(1)
	wrong.CRC = new(uint32(1))
	dir := sample(t, changes{"0.log": logOf(wrapperOf(messageAt(0), wrong, messageAt(2), messageAt(3))), "0.index": {}, "0.timeindex": {}, "0.txnindex": nil})
	for _, c := range []struct {
		settings    string
		skipDamaged bool
		want        counts
	}{
		{"json data", false, counts{`"type":"record"`: 4, `"checked":false`: 1}},
		{"json data", true, counts{`"type":"record"`: 3, `"checked":false`: 0}},
		{"json data committed", false, counts{`"type":"record"`: 3, `"checked":false`: 0}},
		{"<%o> tail=3", true, counts{"<0><2><3>": 1}},
	} {
		o := optionsOf(t, c.settings)
		o.SkipDamaged = c.skipDamaged
		dumpOf(t, o, nil, fileIn(dir, "0.log")).expect(t, c.settings, c.want)
	}
}

func TestSkippedMessagesCountOncePerWrapperInTheRange(t *testing.T) {
	wrong := func(offset int64) batchtest.Message {
		m := messageAt(offset)
		m.CRC = new(uint32(1))
		return m
	}
	path := fileIn(t.TempDir(), "0.log")
	must(t, os.WriteFile(path, logOf(wrapperOf(wrong(0), wrong(1), messageAt(2))), 0o600))
	for settings, want := range map[string]int64{"deep": 1, "deep from=2": 0} {
		o := optionsOf(t, settings)
		o.SkipDamaged = true
		if got := dumpOf(t, o, nil, path).summaries[0].Skipped; got != want {
			t.Errorf("%s: %d batches have skipped records, want %d", settings, got, want)
		}
	}
}

func TestTheClosestUncheckedSpansAreJoinedFirst(t *testing.T) {
	var u Unchecked
	for n := range int64(mostUncheckedSpans - 1) {
		u.add(10 * n)
	}
	u.add(52)
	if u.IsWidened {
		t.Fatalf("%d spans are too many", len(u.Offsets))
	}
	u.add(72)
	if want := (offsets.Span{First: 50, Last: 52}); !u.IsWidened || u.Offsets[5] != want {
		t.Errorf("the spans are %v, want %v among them", u.Offsets, want)
	}
}

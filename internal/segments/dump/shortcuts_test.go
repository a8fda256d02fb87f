package dump

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// The short cuts may always be left out without changing the output. These tests say when they must be taken.

func TestWhenValuesAreCopiedWithoutDecoding(t *testing.T) {
	small := logOf(batchtest.NewBatch(10, 0, batchtest.KV("k", "one"), batchtest.KV("k", "two")))
	for _, c := range []struct {
		settings string
		want     bool
	}{
		{`%s\n`, true},
		{`%s\n from=10 to=11`, true},
		{`%s\n from=11`, false},
		{`%s\n to=10`, false},
		{`%s\n since=1`, false},
		{`%s\n limit=0`, false},
		{`%s\n limit=5`, false},
		{`%k\n`, false},
		{`%s%k`, false},
		{"%s" + strings.Repeat("-", 16), true},
		{"%s" + strings.Repeat("-", 17), false},
	} {
		o := optionsOf(t, c.settings)
		template, err := o.bindTemplate(&logdir.Partition{})
		must(t, err)
		w := renderer{logDump: &logDump{Options: o, template: template}, out: new(rendered)}
		b := &recordbatch.Batch{}
		recordbatch.ParseHeader(b, small, 0)
		b.Data = small
		if got := w.appendedValues(b); got != c.want {
			t.Errorf("%s: %v, want %v", c.settings, got, c.want)
		}
		if b.Size = pieceSize + 1; w.appendedValues(b) {
			t.Errorf("%s: a batch that is larger than a piece of output is copied at once", c.settings)
		}
	}
}

func TestWhichSearchesRuleOutAWholeBatch(t *testing.T) {
	b := &recordbatch.Batch{}
	data := batchAt(0).Encode()
	recordbatch.ParseHeader(b, data, 0)
	b.Data = data
	for settings, want := range map[string]bool{
		"value=absent":                true,
		"value=absent key-class=long": true,
		"grep=absent":                 true,
		"grep=absent value=v":         true,
		"grep=absent key-class=long":  false,
		"grep=absent class=long":      false,
		"grep=k":                      false,
		"grep=absent kcat":            true,
		"value=4711 json":             true,
		"grep=AAAA":                   true,  // zeros are UTF-8, so they aren't printed in base64
		"grep=////":                   false, // the producer id -1 has these bytes
		"grep=//// kcat":              false,
	} {
		if got := (&logDump{Options: optionsOf(t, settings)}).rulesOutBatch(b); got != want {
			t.Errorf("%s: %v, want %v", settings, got, want)
		}
	}
}

func TestWhichRecordsTakeTheShortCutToJSON(t *testing.T) {
	for _, c := range []struct {
		name, key, value string
		want             bool
	}{
		{"ASCII", "k", "v", true},
		{"a key in UTF-8", "ä", "v", true},
		{"a value in UTF-8", "k", "ä", true},
		{"a binary value", "k", "\xff", false},
		{"the longest", "k", strings.Repeat("v", longValue-1), true},
		{"too long", "k", strings.Repeat("v", longValue), false},
	} {
		r := recordbatch.Record{Key: []byte(c.key), Value: []byte(c.value), HasKey: true, HasValue: true}
		if _, got := appendTextContents(nil, &r); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

func TestWhenABatchIsDecompressedToMeasureIt(t *testing.T) {
	data := batchAt(0).WithCodec(batchtest.Gzip, batchtest.Compression{}).Encode()
	b := &recordbatch.Batch{}
	recordbatch.ParseHeader(b, data, 0)
	b.Data = data
	type ratios = map[recordbatch.Codec]float64
	for _, c := range []struct {
		name     string
		exact    bool
		measured int64
		ratios   ratios
		estimate bool
	}{
		{"the sample is complete", false, sampleHead, ratios{recordbatch.CodecGzip: 2}, true},
		{"the sample is too small", false, sampleHead - 1, ratios{recordbatch.CodecGzip: 2}, false},
		{"the first batch of its codec", false, sampleHead, ratios{recordbatch.CodecLZ4: 2}, false},
		{"a deep dump", true, sampleHead, ratios{recordbatch.CodecGzip: 2}, false},
	} {
		counted := tally{Figures: new(Figures), exact: c.exact, measured: c.measured, ratios: c.ratios}
		want := int64(batchBytes)
		if c.estimate {
			want = 2 * b.Size
		}
		if got := counted.uncompressedSize(b); got != want || counted.Estimated != c.estimate {
			t.Errorf("%s: %d bytes, want %d; Estimated is %v", c.name, got, want, counted.Estimated)
		}
	}
}

func TestAnEmptiedBatchIsNotDecompressed(t *testing.T) {
	counted := tally{Figures: new(noFigures())}
	counted.count(&recordbatch.Batch{Magic: 2, Size: recordbatch.HeaderSize, Attributes: recordbatch.Attributes(recordbatch.CodecGzip)})
	if counted.Estimated || counted.compressed != 0 {
		t.Errorf("it counts as %d compressed bytes, and Estimated is %v", counted.compressed, counted.Estimated)
	}
}

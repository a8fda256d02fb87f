package batchcheck_test

import (
	"bytes"
	"reflect"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/check/batchcheck"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// resultsOf checks each batch of a log whose checksum is right, both with a Checker and record by record.
func resultsOf(t *testing.T, log []byte) (results []batchcheck.Result) {
	t.Helper()
	var checker batchcheck.Checker
	var decoder recordbatch.Decoder
	for b, err := range recordbatch.NewScanner(bytes.NewReader(log), int64(len(log)), recordbatch.Options{}).Batches() {
		if err != nil {
			continue
		}
		var whole, stepwise batchcheck.Result
		checker.Check(b, &whole)
		var check batchcheck.Check
		if check.Begin(finding.Subject{}, b, &stepwise) {
			for decoder.Reset(b); decoder.Next(); {
				check.Record(decoder.Record())
			}
			check.End(decoder.Err())
		}
		if !reflect.DeepEqual(whole, stepwise) {
			t.Errorf("position %d: the Checker finds %+v, but the Check %+v", b.Position, whole, stepwise)
		}
		checkHeaderAlone(t, b)
		results = append(results, whole)
	}
	return results
}

// checkHeaderAlone compares what a Checker finds in the header of a data batch with the plain rules.
func checkHeaderAlone(t *testing.T, b *recordbatch.Batch) {
	t.Helper()
	if b.IsControl() {
		return
	}
	var got, want batchcheck.Result
	checker := batchcheck.Checker{HeadersOnly: true}
	checker.Check(b, &got)
	var check batchcheck.Check
	decodable := check.Begin(finding.Subject{}, b, &want)
	offsets := int64(b.LastOffsetDelta) + 1
	if hasTooManyRecords := decodable && offsets > 0 && int64(b.Count) > offsets; hasTooManyRecords {
		if !slices.ContainsFunc(got.Faults, func(f finding.Finding) bool { return f.Code == finding.BatchCountMismatch }) {
			t.Errorf("position %d: %d records in %d offsets, but the Checker finds %+v", b.Position, b.Count, offsets, got)
		}
	} else if !reflect.DeepEqual(got, want) {
		t.Errorf("position %d: in the header, the Checker finds %+v, but the Check %+v", b.Position, got, want)
	}
}

func TestRules(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*batchtest.Batch)
		want   []finding.Code
	}{
		"intact":                  {func(*batchtest.Batch) {}, nil},
		"a compacted record":      {func(b *batchtest.Batch) { b.Records = slices.Delete(b.Records, 1, 2) }, nil},
		"a compacted end":         {func(b *batchtest.Batch) { b.LastOffsetDelta = 9 }, nil},
		"an offset again":         {func(b *batchtest.Batch) { b.Records[1].OffsetDelta = 0 }, []finding.Code{finding.RecordOffsetNotIncreasing}},
		"below the base offset":   {func(b *batchtest.Batch) { b.Records[0].OffsetDelta = -1 }, []finding.Code{finding.RecordOffsetNotIncreasing}},
		"the header ends early":   {func(b *batchtest.Batch) { b.LastOffsetDelta = 1 }, []finding.Code{finding.BatchLastOffsetMismatch}},
		"a negative delta":        {func(b *batchtest.Batch) { b.LastOffsetDelta = -1 }, []finding.Code{finding.BatchLastOffsetMismatch}},
		"a wrong timestamp":       {func(b *batchtest.Batch) { b.MaxTimestamp++ }, []finding.Code{finding.BatchMaxTimestampMismatch}},
		"an unknown attribute":    {func(b *batchtest.Batch) { b.Attributes |= 1 << 9 }, []finding.Code{finding.BatchUnknownAttributes}},
		"a wrong count":           {func(b *batchtest.Batch) { b.Count = new(int32(4)) }, []finding.Code{finding.BatchCountMismatch}},
		"an unknown codec":        {func(b *batchtest.Batch) { b.Attributes, b.Payload = 7, []byte("data") }, []finding.Code{finding.BatchBadCodec}},
		"not in the stated codec": {func(b *batchtest.Batch) { b.Attributes, b.Payload = 1, []byte("data") }, []finding.Code{finding.BatchDecompressFailed}},
		"data as control records": {func(b *batchtest.Batch) { b.Attributes |= batchtest.AttrControl }, []finding.Code{finding.ControlMalformed}},
	} {
		b := batchtest.NewBatch(100, 1000, batchtest.KV("a", "1"), batchtest.KV("b", "2"), batchtest.KV("c", "3"))
		c.change(&b)
		var got []finding.Code
		for _, f := range resultsOf(t, b.Encode())[0].Faults {
			got = append(got, f.Code)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestLegalBatchesHaveNoFault(t *testing.T) {
	for seed := range uint64(20) {
		profile := []batchtest.Profile{batchtest.Compacted(), batchtest.Legacy(), batchtest.Transactional(), batchtest.Compressed()}[seed%4]
		for _, r := range resultsOf(t, batchtest.Generate(seed, profile).Data) {
			if r.Faults != nil {
				t.Errorf("seed %d: %+v", seed, r.Faults)
			}
		}
	}
}

// resultsOf compares the fast paths of the Checker with the plain rules.
func TestFastPathsMissNoFault(t *testing.T) {
	for _, records := range [][]batchtest.Record{{batchtest.KV("a", "1234")}, {batchtest.KV("a", "1"), batchtest.KV("b", "2"), batchtest.KV("c", "3456")}} {
		intact := batchtest.NewBatch(100, 1000, records...).Encode()
		for bit := batchtest.PosAttributes * 8; bit < len(intact)*8; bit++ {
			changed := slices.Clone(intact)
			changed[bit/8] ^= 1 << (bit % 8)
			batchtest.FixCRC(changed)
			resultsOf(t, changed)
		}
	}
}

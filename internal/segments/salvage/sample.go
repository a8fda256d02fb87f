package salvage

import (
	"strings"

	"github.com/kafsck/kafsck/recordbatch"
)

// Sample is the start of a record. It helps the user to recognize the topic of a log found on a disk image.
type Sample struct {
	Type      string  `json:"type"` // sample
	Partition string  `json:"partition"`
	Offset    int64   `json:"offset"`
	Timestamp int64   `json:"timestamp"`
	Key       *string `json:"key"`
	Value     *string `json:"value"`
}

// sampleBytes is how many bytes of a key or a value a sample has.
const sampleBytes = 60

// sampler takes up to four samples: the first record of the 1st, 10th, 100th and 1000th batch.
type sampler struct {
	decoder recordbatch.Decoder
	seen    int64 // batches
	next    int64 // the number of the next batch to sample
}

func (s *sampler) sample(name string, b *recordbatch.Batch) *Sample {
	if s.next == 0 {
		s.next = 1
	}
	s.seen++
	if s.seen < s.next || s.next > 1000 || b.IsControl() {
		return nil
	}
	s.decoder.Reset(b)
	if !s.decoder.Next() {
		return nil
	}
	s.next *= 10
	r := s.decoder.Record()
	return &Sample{"sample", name, r.Offset, r.Timestamp, sampleText(r.Key, r.HasKey), sampleText(r.Value, r.HasValue)}
}

func sampleText(b []byte, present bool) *string {
	if !present {
		return nil
	}
	text := strings.ToValidUTF8(string(b[:min(len(b), sampleBytes)]), "\ufffd")
	return &text
}

package batchcheck

import (
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/recordbatch"
)

// InternalTopic checks that Kafka can decode the keys and values of one of its own topics. Its zero value checks nothing.
type InternalTopic struct {
	Topic topics.Topic
	// From is the first offset that Kafka reads.
	From int64

	decoder topics.Decoder
}

// Record checks a record of the batch b in a file, and adds what it finds to out.
func (t *InternalTopic) Record(file finding.Subject, b *recordbatch.Batch, r *recordbatch.Record, out *Result) {
	if t.Topic == topics.None || r.Offset < t.From || b.IsControl() {
		return
	}
	if t.Topic == topics.ConsumerOffsets && !topics.IsOffsetCommit(r.Key) {
		out.HasGroupRecord = true
	}
	damaged := t.decoder.FindDamage(t.Topic, r)
	switch {
	case damaged == nil:
	case damaged.FailsAsUnknown():
		if out.UnknownVersion == nil {
			out.UnknownVersion = new(damaged.Finding(file, b))
		}
	case out.Undecodable == nil:
		out.Undecodable = new(damaged.Finding(file, b))
	default:
		out.Undecodable.Extend(new(damaged.Finding(file, b)))
	}
}

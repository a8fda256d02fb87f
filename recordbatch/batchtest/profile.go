package batchtest

import "math/rand/v2"

// Profile configures what [Generate] may write. All of it is legal: a broker
// could have written it, and a checker must not complain, unless a field's
// comment says otherwise.
type Profile struct {
	Batches    int // about how many
	MaxRecords int // in a usual batch
	MaxValue   int // bytes of a usual value
	Huge       int // bytes of a rare huge value; a rare huge batch has about Huge/100 records; 0 means neither

	BaseOffset  int64 // of the segment; -1 chooses a random one, sometimes beyond 2^53
	LeaderEpoch int32 // of the first batch; -1 is unknown throughout

	Magics []int8  // each batch gets one of these formats at random, so a repeated one is more frequent
	Codecs []Codec // zstd is used in v2 only

	Idempotent    bool // producers with sequences, from before the segment or new
	Transactions  bool // interleaved transactions, committed, aborted and open
	Compacted     bool // gaps, emptied batches, delete horizons, rewritten markers
	LogAppendTime bool // some batches are stamped by the broker
	Odd           bool // headers, texts, frames and times that few clients write

	// UnknownAttributes sets attribute bits that Kafka does not know.
	// Readers ignore them; a checker may warn.
	UnknownAttributes bool
}

// Wild allows a bit of everything.
func Wild() Profile {
	return Profile{
		Batches: 60, MaxRecords: 20, MaxValue: 200, Huge: 100_000,
		BaseOffset: -1, Magics: []int8{2, 2, 2, 1, 0}, Codecs: Codecs,
		Idempotent: true, Transactions: true, Compacted: true, LogAppendTime: true, Odd: true,
	}
}

// Plain allows what a usual producer writes to a topic that is not compacted.
func Plain() Profile {
	return Profile{Batches: 40, MaxRecords: 10, MaxValue: 100, Magics: []int8{2}, Codecs: []Codec{None}}
}

// Compressed is like [Plain], with every codec.
func Compressed() Profile {
	p := Plain()
	p.Codecs, p.Odd = Codecs, true
	return p
}

// Transactional allows many transactions.
func Transactional() Profile {
	p := Plain()
	p.Transactions, p.Idempotent = true, true
	return p
}

// Compacted is for a compacted topic.
func Compacted() Profile {
	p := Transactional()
	p.Compacted, p.Codecs = true, Codecs
	return p
}

// Legacy allows only v0 and v1 messages and wrappers.
func Legacy() Profile {
	p := Plain()
	p.Magics, p.Codecs, p.LogAppendTime = []int8{0, 1}, []Codec{None, Gzip, Snappy, Lz4}, true
	return p
}

// chance returns true once in n times, on average.
func chance(r *rand.Rand, n int) bool { return r.IntN(n) == 0 }

func pick[T any](r *rand.Rand, from []T) T { return from[r.IntN(len(from))] }

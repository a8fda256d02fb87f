package simulate

// Advice rates a value of index.interval.bytes, by the index size and the lookup cost that were simulated
// for it.
type Advice string

// The assessments.
const (
	Balanced    Advice = "balanced"
	TooSparse   Advice = "too-sparse"    // a lookup scans more than a megabyte on average
	NoEntries   Advice = "no-entries"    // no batch begins beyond the interval, which is normal for a small or new segment
	EveryBatch  Advice = "every-batch"   // nearly every batch has an entry: more entries would make no lookup faster
	IndexTooBig Advice = "index-too-big" // reaches segment.index.bytes: the broker rolls before the segment is full
)

// sparseScan is the mean scan in bytes above which an interval is too sparse:
// reading that much takes as long as a seek of a disk.
const sparseScan = 1 << 20

// IsSparseForLongLogs reports whether the interval would be too sparse once a log has grown. A lookup then scans half
// an interval on average.
func (r Rule) IsSparseForLongLogs() bool { return r.Interval/2 > sparseScan }

func (s *Simulator) advice() Advice {
	r := &s.result
	// Without segment.bytes, no roll is simulated, so a full index stays full until the end.
	wouldRoll := r.SegmentBytes <= 0 && s.appender.hasFullIndex()
	switch {
	case r.EarlyRolls > 0 || wouldRoll:
		return IndexTooBig
	case r.ScanBytesMean > sparseScan:
		return TooSparse
	case r.Entries == 0:
		return NoEntries
	// More than 90 % of the batches have an entry. The first batch of a segment never has one, so a log needs at least
	// 11 batches for this rating.
	case r.Entries*10 > r.Batches*9:
		return EveryBatch
	}
	return Balanced
}

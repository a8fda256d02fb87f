package dump

import (
	"cmp"
	"slices"

	"github.com/kafsck/kafsck/recordbatch"
)

// Figures describe the intact batches of a log, or of several logs.
type Figures struct {
	Bytes    int64 // the size of the files
	Findings int64 // errors

	// The offsets and timestamps are −1 if no batch has one.
	FirstOffset, LastOffset    int64
	MinTimestamp, MaxTimestamp int64

	ControlBatches int64
	// Batches and all that follows leave out control batches, which producers don't write.
	Batches      int64
	Records      int64
	LargestBatch int64
	// StoredBytes is the size of the batches, and UncompressedBytes their size without compression.
	StoredBytes, UncompressedBytes int64
	// Estimated means that UncompressedBytes comes from a sample of the batches.
	Estimated bool

	Codecs  []recordbatch.Codec // sorted
	Formats []int8              // the message formats (magic bytes), sorted
	// Producers are sorted ids. Producers that aren't idempotent share the id −1.
	Producers []int64
	// MoreProducers means that Producers is full, and lacks some.
	MoreProducers bool
}

// MostProducers limits Figures.Producers, because a log may have a new id in every batch.
const MostProducers = 1000

// noFigures describes a log without batches.
func noFigures() Figures {
	return Figures{FirstOffset: -1, LastOffset: -1, MinTimestamp: -1, MaxTimestamp: -1}
}

// RecordsPerBatch returns the mean number of records in a batch, or 0 without batches.
func (f *Figures) RecordsPerBatch() float64 {
	return float64(f.Records) / float64(max(f.Batches, 1))
}

// CompressionRatio returns how many times larger the batches would be without compression,
// or 0 without batches.
func (f *Figures) CompressionRatio() float64 {
	return float64(f.UncompressedBytes) / float64(max(f.StoredBytes, 1))
}

// add adds the figures of another log.
func (f *Figures) add(other *Figures) {
	f.Bytes += other.Bytes
	f.Findings += other.Findings
	f.coverOffsets(other.FirstOffset, other.LastOffset)
	f.coverTimes(other.MinTimestamp, other.MaxTimestamp)
	f.ControlBatches += other.ControlBatches
	f.Batches += other.Batches
	f.Records += other.Records
	f.LargestBatch = max(f.LargestBatch, other.LargestBatch)
	f.StoredBytes += other.StoredBytes
	f.UncompressedBytes += other.UncompressedBytes
	f.Estimated = f.Estimated || other.Estimated
	f.MoreProducers = f.MoreProducers || other.MoreProducers
	for _, codec := range other.Codecs {
		f.Codecs = withSorted(f.Codecs, codec)
	}
	for _, magic := range other.Formats {
		f.Formats = withSorted(f.Formats, magic)
	}
	for _, id := range other.Producers {
		f.addProducer(id)
	}
}

func (f *Figures) coverOffsets(first, last int64) {
	f.FirstOffset = smallestKnown(f.FirstOffset, first)
	f.LastOffset = max(f.LastOffset, last)
}

func (f *Figures) coverTimes(first, last int64) {
	f.MinTimestamp = smallestKnown(smallestKnown(f.MinTimestamp, first), last)
	f.MaxTimestamp = max(f.MaxTimestamp, first, last)
}

// smallestKnown returns the smaller of two values, of which a negative one is unknown.
func smallestKnown(a, b int64) int64 {
	if a < 0 || b < 0 {
		return max(a, b)
	}
	return min(a, b)
}

// withSorted inserts a value into a sorted list, unless it is there already.
func withSorted[T cmp.Ordered](list []T, value T) []T {
	if at, known := slices.BinarySearch(list, value); !known {
		return slices.Insert(list, at, value)
	}
	return list
}

func (f *Figures) addProducer(id int64) {
	switch at, known := slices.BinarySearch(f.Producers, id); {
	case known:
	case len(f.Producers) == MostProducers:
		f.MoreProducers = true
	default:
		f.Producers = slices.Insert(f.Producers, at, id)
	}
}

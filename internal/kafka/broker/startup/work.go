package startup

import "time"

// Work is how much of the logs a broker reads at startup, which determines how long that takes.
type Work struct {
	Bytes, Batches int64
	// UnindexedSegments are only read because their indexes are missing or invalid. UnindexedBytes is their part of Bytes.
	UnindexedSegments, UnindexedBytes int64
}

// Add adds the work for another partition.
func (w *Work) Add(other Work) {
	w.Bytes += other.Bytes
	w.Batches += other.Batches
	w.UnindexedSegments += other.UnindexedSegments
	w.UnindexedBytes += other.UnindexedBytes
}

const (
	// timePerByte is that of a disk that reads 200 MB/s.
	timePerByte = 5 * time.Nanosecond
	// timePerBatch is the CPU time of LogSegment.recover in Kafka 4.4. It dominates for batches below 1 kB.
	timePerBatch = 6 * time.Microsecond
)

// Duration estimates how long one recovery thread takes.
func (w Work) Duration() time.Duration {
	return time.Duration(w.Bytes)*timePerByte + time.Duration(w.Batches)*timePerBatch
}

// Work counts the logs that the broker reads completely, or up to where it truncates them.
func (p *Prediction) Work() (w Work) {
	for i := range p.Decisions {
		d := &p.Decisions[i]
		switch d.Action {
		case Recover, RebuildIndex, Empty:
			w.Bytes += d.SizeBefore
		case Truncate:
			w.Bytes += d.Position
		}
		w.Batches += d.BatchesRead
		if d.IsReadForIndexes() {
			w.UnindexedSegments++
			w.UnindexedBytes += d.SizeBefore
		}
	}
	return w
}

// IsReadForIndexes reports whether startup would skip a log if it had valid indexes.
func (d *Decision) IsReadForIndexes() bool {
	return d.Action == RebuildIndex && !d.Unflushed && d.SizeBefore > 0
}

package batchtest

import "iter"

// DefaultIndexInterval is Kafka's default of index.interval.bytes.
const DefaultIndexInterval = 4096

// indexer computes, batch by batch, the .index and .timeindex entries that tests expect of Kafka.
type indexer struct {
	index   []IndexEntry
	times   []TimeEntry
	largest TimeEntry // largest timestamp so far, with its offset
}

func newIndexer(baseOffset int64) *indexer {
	return &indexer{largest: TimeEntry{-1, baseOffset}}
}

// trackMaxTimestamp updates the largest timestamp; of equal ones the first is kept.
func (x *indexer) trackMaxTimestamp(b *Content) {
	if b.MaxTimestamp > x.largest.Timestamp {
		x.largest = TimeEntry{b.MaxTimestamp, b.LastOffset}
	}
}

func (x *indexer) add(offset, position int64) {
	x.index = append(x.index, IndexEntry{offset, position})
	x.addTime()
}

// addTime appends the largest timestamp if it grew (TimeIndex.maybeAppend).
func (x *indexer) addTime() {
	last := int64(-1)
	if n := len(x.times); n > 0 {
		last = x.times[n-1].Timestamp
	}
	if x.largest.Timestamp > last {
		x.times = append(x.times, x.largest)
	}
}

// RebuiltIndexes returns the entries that Kafka's LogSegment.recover writes. A
// batch gets an offset index entry if its position is more than interval bytes
// after that of the last indexed batch, or after 0. At the end the largest
// timestamp is added.
func (l *Layout) RebuiltIndexes(interval int64) ([]IndexEntry, []TimeEntry) {
	return rebuild(l.BaseOffset, l.All(), interval)
}

func rebuild(baseOffset int64, batches iter.Seq[*Content], interval int64) ([]IndexEntry, []TimeEntry) {
	x := newIndexer(baseOffset)
	lastIndexed := int64(0)
	for b := range batches {
		x.trackMaxTimestamp(b)
		if b.Position-lastIndexed > interval {
			x.add(b.LastOffset, b.Position)
			lastIndexed = b.Position
		}
	}
	x.addTime()
	return x.index, x.times
}

// LiveIndexes returns the entries that a broker of 2.0 to 3.9.0 or 4.0.0 writes
// (LogSegment.append). Each session is the time between an open and a clean
// close, and lists how many batches each append had. The count of bytes since
// the last entry restarts with the session. An entry has the last offset of its
// append and the append's position. Since 3.9.1 and 4.0.1, it has the last
// offset of the batch that it points to instead.
func (l *Layout) LiveIndexes(interval int64, sessions ...[]int) ([]IndexEntry, []TimeEntry) {
	x := newIndexer(l.BaseOffset)
	rest := l.Batches
	for _, appends := range sessions {
		since := int64(0)
		for _, n := range appends {
			batches := rest[:n]
			rest = rest[n:]
			for i := range batches {
				x.trackMaxTimestamp(&batches[i])
			}
			last := &batches[n-1]
			if since > interval {
				x.add(last.LastOffset, batches[0].Position)
				since = 0
			}
			since += last.End() - batches[0].Position
		}
		x.addTime()
	}
	return x.index, x.times
}

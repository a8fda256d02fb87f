package usage

import (
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/broker/retention"
	"github.com/kafsck/kafsck/recordbatch"
)

// segment is one segment, with the values that determine when it is deleted.
type segment struct {
	*logdir.Segment
	bytes int64 // disk space allocated to all its files
	size  int64 // bytes of the batches in its .log
	// end is the offset after its last one: the base offset of the next segment, or
	// endOfLog for the active segment.
	end     int64
	oldest  int64 // smallest time of a record in its first bytes, −1 for none
	largest int64 // largest time of a record, as a broker determines it
	// codecs are those of the batches in its first bytes.
	codecs []string
	// codecsSampled means that more batches follow, which may have other codecs.
	codecsSampled bool
	// looksCompacted means that the batches in its first bytes lack records, or skip offsets that no repair has given up.
	looksCompacted bool
	// inherited means that the segment has only expired by retention settings that the topic inherits from the
	// broker. By the settings in the topic's own config, it would still be kept.
	inherited bool
}

// headBytes is how much of each log is read for its codecs and the time of its oldest record.
const headBytes = 64 << 10

// newSegment reads the times of a segment.
func newSegment(s *logdir.Segment) (segment, error) {
	g := segment{Segment: s, size: s.Log.Size, end: endOfLog, oldest: -1}
	read := int64(0)
	next := s.BaseOffset
	err := headers(s.Log, headBytes, func(b *recordbatch.Batch) {
		read = b.EndPosition()
		skipsOffsets := !b.IsLegacy() && b.BaseOffset() > next // the header of a v0 or v1 wrapper has no first offset
		skipsCompacted := skipsOffsets && !logcheck.SubstitutesLostData(b)
		g.looksCompacted = g.looksCompacted || skipsCompacted || logcheck.Compacted(b)
		next = b.LastOffset() + 1
		g.oldest = earlier(g.oldest, b.FirstTimestamp())
		if !b.IsControl() && b.Count != 0 { // no broker compresses a marker or an emptied batch
			g.codecs = withCodecs(g.codecs, b.Codec().String())
		}
	})
	g.codecsSampled = read < g.size
	if err == nil {
		// Retention goes by the last entry of the time index, or else the largest timestamp of the batches, or
		// else the file's modification time.
		g.largest, err = retention.Largest(s)
	}
	return g, err
}

// withCodecs adds names to a sorted set.
func withCodecs(set []string, names ...string) []string {
	for _, name := range names {
		if at, found := slices.BinarySearch(set, name); !found {
			set = slices.Insert(set, at, name)
		}
	}
	return set
}

// headers visits the batches that begin before a position, up to the first damage.
// The error is a read error.
func headers(log *logdir.Entry, before int64, visit func(*recordbatch.Batch)) error {
	for b, err := range (logdir.Segment{Log: log}).HeadersFrom(0) {
		if err != nil || b.Position >= before {
			return err
		}
		visit(b)
	}
	return nil
}

// endOfLog is larger than any offset or position. It stands for the end of the active segment, whose real
// last offset isn't needed.
const endOfLog = math.MaxInt64

// files returns all files of a segment.
func (g *segment) files() (list []logdir.Entry) {
	for _, e := range g.FilesAndSnapshot() {
		list = append(list, *e)
	}
	return list
}

func paths(entries []logdir.Entry) []string {
	list := make([]string, len(entries))
	for i := range entries {
		list[i] = entries[i].Path
	}
	return list
}

// offsets returns how many offsets a segment holds. The active segment has the placeholder endOfLog instead, so its
// batch headers are read, up to the first damage or read error.
func (g *segment) offsets() int64 {
	if g.end != endOfLog {
		return g.end - g.BaseOffset
	}
	end := g.BaseOffset
	const wholeFile = endOfLog
	_ = headers(g.Log, wholeFile, func(b *recordbatch.Batch) { end = max(end, b.LastOffset()+1) })
	return end - g.BaseOffset
}

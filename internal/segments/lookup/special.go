package lookup

import (
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// Special is a timestamp with a meaning of its own in a ListOffsets request. The values are
// Kafka's (ListOffsetsRequest), and the names are those of kafka-get-offsets.sh.
type Special int8

// The special timestamps that a partition's files can answer.
const (
	NotSpecial    Special = 0
	Latest        Special = -1 // the offset that the next record will have
	Earliest      Special = -2 // the log start offset
	MaxTimestamp  Special = -3 // the first record with the largest timestamp
	EarliestLocal Special = -4 // the first offset that is not only in remote storage
)

// Specials lists the special timestamps.
var Specials = []Special{Earliest, Latest, MaxTimestamp, EarliestLocal}

func (s Special) String() string {
	return [...]string{"", "latest", "earliest", "max-timestamp", "earliest-local"}[-s]
}

// SpecialByName returns the special timestamp of a name, or NotSpecial.
func SpecialByName(name string) Special {
	if i := slices.IndexFunc(Specials, func(s Special) bool { return s.String() == name }); i >= 0 {
		return Specials[i]
	}
	return NotSpecial
}

// resolveSpecial replaces a special timestamp by the offset or the time that it stands for, so
// that an ordinary lookup can follow.
func (l *lookup) resolveSpecial() (err error) {
	target := &l.result.Target
	target.ByTime = target.Special == MaxTimestamp
	switch target.Special {
	case Earliest:
		target.Offset = l.partition.earliest()
	case EarliestLocal:
		target.Offset = l.partition.LogStart
	case Latest:
		target.Offset, err = l.logEnd()
	case MaxTimestamp:
		target.Timestamp, err = l.maxTimestamp()
	}
	return err
}

// earliest returns the log start offset, which may be in remote storage.
func (p *Partition) earliest() int64 {
	// p.Segments may be a single .log that the user named, whereas p.listing is the whole directory. The start in
	// remote storage (Tiered) only applies if the lookup begins with the directory's first segment.
	isFirstSegment := p.Segments[0].BaseOffset == p.listing.FirstBase()
	if bounds := p.store.Bounds(p.listing); bounds.Tiered() && isFirstSegment {
		return bounds.LogStart
	}
	return p.LogStart
}

// logEnd returns the offset after the last batch. A broker whose log start is beyond its
// last batch begins a new segment there.
func (l *lookup) logEnd() (int64, error) {
	p := l.partition
	if _, err := l.openSegment(&p.Segments[len(p.Segments)-1]); err != nil {
		return 0, err
	}
	end, err := l.endOfOpenLog()
	return max(end, p.LogStart), err
}

// endOfOpenLog returns the offset after the last batch of the open segment, or its base offset if it has none.
func (l *lookup) endOfOpenLog() (int64, error) {
	end := l.open.segment.BaseOffset
	err := l.scanHeaders(l.positionOf(math.MaxInt64), func(step *logcheck.Step) (bool, error) {
		end = max(end, lastOffsetOf(step)+1)
		return true, nil
	})
	return end, err
}

// maxTimestamp returns the largest timestamp of all segments, or 0 if none has any.
func (l *lookup) maxTimestamp() (largest int64, err error) {
	const neverStopEarly = math.MaxInt64 // largestTimestamp stops at a timestamp that reaches this one
	for i := range l.partition.Segments {
		c, err := l.largestTimestamp(&l.partition.Segments[i], neverStopEarly)
		if err != nil {
			return 0, err
		}
		l.result.surveyed = append(l.result.surveyed, c)
		// For a segment without timestamps, largestTimestamp falls back on the file's modification time.
		if c.Source != FromModTime {
			largest = max(largest, c.Timestamp)
		}
	}
	return largest, nil
}

// Answer returns the offset that answers a lookup by time or a special timestamp, according to the log.
// It returns false if there is none, or the files don't show which.
func (r *Result) Answer() (offset int64, ok bool) {
	switch {
	case r.Target.Special != NotSpecial && !r.Target.ByTime:
		return r.Target.Offset, true
	case r.Target.ByTime && r.Found != nil && r.Found.HasRecord:
		return r.Found.Offset, true
	}
	return 0, false
}

// HighWatermark returns the partition's entry in replication-offset-checkpoint, if it has one.
func (p *Partition) HighWatermark() (offset int64, ok bool) {
	return p.listing.Checkpointed(logdir.KindHighWatermarks)
}

package logcheck

import (
	"math"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// Segment is the place of a .log file in its partition: the range of offsets that its batches should have.
type Segment struct {
	File string
	Base int64 // base offset
	Next int64 // base offset of the next segment, −1 if this is the newest
	// Partition is nil if the broker never appends to the file, such as a KRaft snapshot or
	// a segment that waits for its deletion.
	Partition *logdir.Partition
	// Entry is the log in that Partition. If it is nil, a Walk doesn't say what startup does with a damaged end.
	Entry *logdir.Entry
}

// SegmentOf derives the Segment of a file with batches from its name and the names of the other segments in p.
func SegmentOf(log *logdir.Entry, p *logdir.Partition) Segment {
	s := Segment{File: log.Path, Next: -1}
	name := log.ParsedName
	if name.Kind != logdir.KindLog {
		return s
	}
	s.Base = name.BaseOffset
	// Canonical means that the name has 20 digits, as Kafka writes it. Any other number, as in 2.log, was probably
	// chosen by a person and is not an offset, so the first batch gives the base offset.
	if !name.Canonical && !name.Renamed {
		if first, ok := log.FirstOffset(); ok {
			s.Base = first
		}
	}
	// A file with a suffix such as .deleted or .swap isn't in use as a segment.
	if name.Suffix != logdir.NoSuffix {
		return s
	}
	s.Partition = p
	s.Entry = log
	if name.Canonical {
		s.Next = p.NextBaseOffsetOf(name)
	}
	return s
}

func (s *Segment) subject() finding.Subject { return s.Partition.Subject(s.File) }

// LacksIndex reports whether the segment is known to have no .index.
func (s *Segment) LacksIndex() bool { return s.Entry != nil && s.Entry.Segment().Index == nil }

// overflows reports whether an index of the segment can't store an offset, because it is too far above the base
// offset. A file name can have a negative base offset, so the difference is compared as unsigned.
func (s *Segment) overflows(offset int64) bool {
	return offset >= s.Base && uint64(offset-s.Base) > math.MaxInt32
}

func (s *Segment) reachesNext(offset int64) bool { return s.Next >= 0 && offset >= s.Next }

// holds reports whether an offset isn't too high for the segment.
func (s *Segment) holds(offset int64) bool { return !s.overflows(offset) && !s.reachesNext(offset) }

// expected returns the offset at which a batch begins if there is no gap after offset previous.
func (s *Segment) expected(previous int64) int64 { return max(s.Base, previous+1) }

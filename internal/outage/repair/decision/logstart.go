package decision

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
)

// SuggestedStart is a log start offset that only the leader epochs of a replica show.
type SuggestedStart struct {
	Partition string
	Offset    int64
	// Records counts the offsets with a record that it would hide. It is UnknownCount if they are in remote storage.
	Records int64
	// IsUpperBound means that some of those offsets may be compacted away, or transaction markers.
	IsUpperBound bool
	// Timestamp is that of the last batch with such records, or −1 if it is unknown.
	Timestamp int64
	// LacksReplicas means that the partition may have replicas that kafsck hasn't seen, which could prove the offset.
	LacksReplicas bool
}

// SuggestedStartOf describes the LostStart of a replica, whose records before the offset hiddenBelow stay hidden in any case.
func SuggestedStartOf(p *survey.Partition, r *survey.Replica, hiddenBelow int64) SuggestedStart {
	s := SuggestedStart{
		Partition: p.Name.String(), Offset: r.LostStart.Offset, Records: UnknownCount, Timestamp: r.LostStart.Timestamp,
		LacksReplicas: p.UnreadReplicas().Any(),
	}
	if !r.LostStart.Remote {
		s.Records = r.PresentOffsets().Intersect(offsets.Between(hiddenBelow, s.Offset)).Count()
		s.IsUpperBound = p.Compacted() || r.Transactional
	}
	return s
}

// String names the records that the start would hide, as in "13 records of t-0 before offset 103 (until 2026-03-01T09:30:00.000Z)".
func (s SuggestedStart) String() string {
	records := fmt.Sprintf("%s of %s before offset %d", text.Count(s.Records, "record"), s.Partition, s.Offset)
	switch {
	case s.Records == UnknownCount:
		records = fmt.Sprintf("the remote records of %s before offset %d", s.Partition, s.Offset)
	case s.IsUpperBound:
		records = "up to " + records
	}
	if s.Timestamp < 0 {
		return records
	}
	return fmt.Sprintf("%s (until %s)", records, text.Time(s.Timestamp))
}

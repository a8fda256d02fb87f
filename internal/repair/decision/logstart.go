package decision

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/facts/survey"
	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/text"
)

// SuggestedStart is a log start offset that only the leader epochs of a replica show.
type SuggestedStart struct {
	Partition string
	Offset    int64
	// Records counts the offsets with a record that it would hide. It is UnknownCount if they are in remote storage.
	Records int64
	// IsUpperBound means that some of those offsets may be compacted away, or transaction markers.
	IsUpperBound bool
	// Recommended means that the files support it, so that a pattern in --accept-log-start covers it.
	Recommended bool
}

// SuggestedStartOf describes the LostStart of a replica.
func SuggestedStartOf(p *survey.Partition, r *survey.Replica) SuggestedStart {
	s := SuggestedStart{Partition: p.Name.String(), Offset: r.LostStart.Offset, Records: UnknownCount, Recommended: p.SupportsLostStarts()}
	if !r.LostStart.Remote {
		s.Records = r.PresentOffsets().Intersect(offsets.Between(0, s.Offset)).Count()
		s.IsUpperBound = p.Compacted() || r.Transactional
	}
	return s
}

// Hidden names the records that the start would hide, as in "13 records".
func (s SuggestedStart) Hidden() string {
	switch {
	case s.Records == UnknownCount:
		return "the remote records"
	case s.IsUpperBound:
		return "up to " + text.Count(s.Records, "record")
	}
	return text.Count(s.Records, "record")
}

// String names them with their place, as in "13 records of orders-0 before offset 103".
func (s SuggestedStart) String() string {
	return fmt.Sprintf("%s of %s before offset %d", s.Hidden(), s.Partition, s.Offset)
}

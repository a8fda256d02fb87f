package finding

import (
	"fmt"
	"strings"
)

// String returns the finding as one line for a log, such as
//
//	orders-0/00000000000000000000.log: position 78, offsets 5 to 9: error batch-crc-mismatch: the stored checksum doesn't …
//
// Its receiver is a value so that both a Finding and a *Finding print in this way.
func (f Finding) String() string {
	var place []string
	if f.Detail.Line > 0 {
		place = append(place, fmt.Sprint("line ", f.Detail.Line))
	}
	if f.Slot >= 0 {
		place = append(place, fmt.Sprint("entry ", f.Slot))
	}
	if f.Position >= 0 {
		place = append(place, fmt.Sprint("position ", f.Position))
	}
	switch {
	case f.Offset >= 0 && f.LastOffset > f.Offset:
		place = append(place, fmt.Sprintf("offsets %d to %d", f.Offset, f.LastOffset))
	case f.Offset >= 0:
		place = append(place, fmt.Sprint("offset ", f.Offset))
	}
	where := ShownPath(&f)
	if place != nil {
		where += ": " + strings.Join(place, ", ")
	}
	return fmt.Sprintf("%s: %s %s: %s", where, f.Severity, f.Code, f.Message)
}

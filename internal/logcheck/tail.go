package logcheck

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/situation"
)

// IncompleteCopy explains a torn batch at the end of a copy.
const IncompleteCopy = "this copy is incomplete, and a reader stops here with the rest of the batch missing"

// Sizes of the fields with which a batch begins.
const (
	offsetFieldSize = 8
	lengthFieldSize = 4
)

// offsetsPerSegment is the number of offsets that a segment can have.
const offsetsPerSegment = 1 << 31

// RateTail sets the severity of a finding about a torn batch or zeros at the end of the log, and leaves other
// findings as they are. A torn batch is one that the file has only the beginning of.
//
// Such an end is expected in the newest segment while a broker writes to it, and after a crash, where recovery removes
// it. A copy of such a segment may end in preallocated zeros too, but nothing is going to complete or remove its torn
// batch. Anywhere else the end is an error: a broker fails at it, or appends batches after it that nobody can read.
func (s *Segment) RateTail(f *finding.Finding, known situation.Facts) {
	if !f.Code.IsTail() {
		return
	}
	s.refineTail(f)
	f.Detail.InCopy = known.InCopy()
	f.Detail.MayBePreallocated = false // the severity says it
	switch {
	case s.Next >= 0: // not the newest segment
		f.Severity = finding.Error
	case known.Running():
		f.Severity = finding.Info
		f.Broker = logdir.MidWrite
	case excuseIfDeleted(f, known.Suffix):
	case known.Closed():
		f.Severity = finding.Error
	case known.InCopy() && f.Code == finding.LogTornTail:
		f.Severity = finding.Error
		f.Detail.RaisedInCopy = true
	default:
		f.Severity = finding.Warning
	}
}

// refineTail removes the offsets that the segment can't have from a finding about the end of its log, and turns zeros
// that are the start of a header into a torn batch.
func (s *Segment) refineTail(f *finding.Finding) {
	if s.Base >= 0 {
		f.LimitTornOffsets(s.Base, offsetsPerSegment)
	}
	// Most base offsets begin with zeros. In the batch with offset 0, they continue into the length.
	leadingZeros := int64(offsetFieldSize)
	if f.Position == 0 {
		leadingZeros += lengthFieldSize
	}
	if size := f.EndPosition - f.Position; f.Code == finding.LogZeroTail && size < leadingZeros {
		f.Code = finding.LogTornTail
		f.Message = fmt.Sprintf("the file ends after the first %d bytes of a batch", size)
	}
}

// excuseIfDeleted lowers a finding about zeros in a -delete directory to info, and reports whether it did.
func excuseIfDeleted(f *finding.Finding, suffix logdir.Marker) bool {
	if suffix != logdir.Delete || f.Code != finding.LogZeroTail {
		return false
	}
	f.Severity = finding.Info
	f.Broker = "the broker deletes the directory without reading this file"
	return true
}

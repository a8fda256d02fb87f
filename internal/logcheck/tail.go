package logcheck

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
)

// Broker is what the log dir shows about the broker of a partition.
type Broker struct {
	Running       bool
	CleanShutdown bool // it has closed the files, so the next startup doesn't recover them
	Deletes       bool // the partition directory has the suffix -delete, so the broker will remove it
}

// offsetFieldSize is the size of the base offset, with which a batch begins.
const offsetFieldSize = 8

// offsetsPerSegment is the number of offsets that a segment can have.
const offsetsPerSegment = 1 << 31

// RateTail sets the severity of a finding about a torn batch or zeros at the end of the log. It also removes
// offsets that the segment can't have, and leaves other findings as they are. A torn batch is one that the file has
// only the beginning of. s is the segment of the finding, and f.Broker is the text that tells the operator
// what the broker does about it.
//
// Such an end is expected in the newest segment while a broker writes to it, and after a crash,
// where recovery removes it. Anywhere else it is an error: a broker fails at it, or appends
// batches after it that nobody can read.
func (s *Segment) RateTail(f *finding.Finding, broker Broker) {
	if !f.Code.IsTail() {
		return
	}
	if s.Base >= 0 {
		f.LimitTornOffsets(s.Base, offsetsPerSegment)
	}
	// Most base offsets begin with zeros, so a few zeros are the start of a header.
	if size := f.EndPosition - f.Position; f.Code == finding.LogZeroTail && size < offsetFieldSize {
		f.Code, f.Message = finding.LogTornTail, fmt.Sprintf("the file ends after the first %d bytes of a batch", size)
	}
	switch {
	case s.Next >= 0: // not the newest segment
		f.Severity = finding.Error
	case broker.Running:
		f.Severity, f.Broker = finding.Info, logdir.MidWrite
	case broker.Deletes && f.Code == finding.LogZeroTail:
		f.Severity, f.Broker = finding.Info, "the broker deletes the directory without reading this file"
	case broker.CleanShutdown:
		f.Severity = finding.Error
	default:
		f.Severity = finding.Warning
	}
}

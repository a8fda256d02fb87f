package logcheck

import (
	"fmt"
	"path/filepath"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
)

// IncompleteCopy explains a torn batch at the end of a copy.
const IncompleteCopy = "this copy is incomplete, and a reader stops here with the rest of the batch missing"

// CutAtStartup is what every command says about unreadable bytes that recovery removes from the end of a log. ends is
// "end", or names the logs, as in "ends of a-0 and b-0".
func CutAtStartup(ends string) string {
	return "startup cuts off the unreadable " + ends + ", with any records that were there"
}

// Sizes of the fields with which a batch begins.
const (
	offsetFieldSize = 8
	lengthFieldSize = 4
)

// offsetsPerSegment is the number of offsets that a segment can have.
const offsetsPerSegment = 1 << 31

// EffectAtEnd says what becomes of unreadable bytes after which the log has no intact batch. It returns "" if they have the
// usual effect of damage. isRecoveredForIndex means that startup recovers the segment even after a clean shutdown,
// for example because it has no .index.
func (s *Segment) EffectAtEnd(f *finding.Finding, known situation.Facts, isRecoveredForIndex bool) string {
	isTorn := f.Code == finding.LogTornTail
	// The metadata log is always loaded as after a crash.
	isRecovered := !known.Closed() || isRecoveredForIndex || known.MetadataLog
	switch {
	case isTorn && known.InCopy():
		return IncompleteCopy
	case s.Next >= 0, known.InCopy(), known.Running(), known.Suffix.IsDeleteOrStray():
		return ""
	case isRecovered && f.Code == finding.LogZeroTail: // they may be preallocated space, which never had records
		return "startup cuts off the zeros"
	case isRecovered:
		return CutAtStartup("end")
	case isTorn:
		return "after a clean shutdown, no recovery removes this batch, so the broker appends after it, and " + f.Readers().Name + " can't read the new records"
	case f.Code == finding.LogZeroTail:
		return "after a clean shutdown, no recovery removes the zeros, so the broker fails at them, or appends records that " + f.Readers().Name + " can't read"
	}
	return ""
}

// EscapesRecovery reports whether it is known that no startup truncates the segment at its damage. What becomes of the end
// of the log then doesn't depend on that damage.
func (s *Segment) EscapesRecovery(known situation.Facts, isRecoveredForIndex bool) bool {
	switch {
	case known.InCopy():
		return true
	case isRecoveredForIndex, known.MetadataLog:
		return false
	}
	wasFlushed := known.Open() && known.RecoveryPoint.Known() && !known.Recovers(s.Next)
	return known.Closed() || wasFlushed
}

// LaterRecoveryDeletes words the cost of damage that [Segment.EscapesRecovery]. It says "later", because the broker may have
// just crashed, after it had flushed the segment.
func LaterRecoveryDeletes(records int64) string {
	return "recovery after a later crash would delete " + text.Count(records, "intact record")
}

// SetNotReached gives f the effect of damage that follows other damage, at which recovery truncates the log.
func SetNotReached(f, earlier *finding.Finding) {
	f.Internal.AfterTruncation = true
	f.Broker = fmt.Sprintf("recovery wouldn't get this far, because it truncates the log at position %d of %s", earlier.Position, filepath.Base(earlier.File))
}

// StopsRecovery reports whether a finding is about bytes at which recovery is certain to truncate a log.
func StopsRecovery(f *finding.Finding) bool {
	// Recovery may keep a batch whose only fault is its magic.
	isUnreadable := f.Code.IsUnreadable() && f.Code != finding.BatchBadMagic && !f.SpoilsContent()
	isExcused := f.Severity == finding.Info
	return isUnreadable && !isExcused
}

// describeEnd gives damage its EffectAtEnd if no intact batch follows it. Every command finds damage with a Walk, so they all
// say the same about the end of a log.
func (w *Walk) describeEnd(f *finding.Finding) {
	if w.log.Entry == nil || !StopsRecovery(f) {
		return
	}
	earlier := w.firstUnreadable
	if earlier == nil {
		w.firstUnreadable = new(*f)
	}
	// The look ahead has already read what follows any other damage than a tail.
	onlyDamageFollows := !f.Code.IsTail() && w.ahead.complete() && len(w.ahead.batches) == 0
	if f.EndPosition < w.log.Size && !onlyDamageFollows {
		return
	}
	known := situation.OfFile(w.log.Entry, w.log.Partition)
	lacksIndex := w.log.LacksIndex()
	switch effect := w.log.EffectAtEnd(f, known, lacksIndex); {
	case effect == "":
	case earlier != nil && !w.log.EscapesRecovery(known, lacksIndex):
		SetNotReached(f, earlier)
	default:
		f.Broker = effect
	}
}

// RefineTail removes the offsets that the segment can't have from a finding about the end of its log, and turns zeros
// that are the start of a header into a torn batch.
func (s *Segment) RefineTail(f *finding.Finding) {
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

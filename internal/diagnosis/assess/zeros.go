package assess

import (
	"bytes"
	"io"
	"math"

	"github.com/kafsck/kafsck/internal/diagnosis/check/crash"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// After a crash, the newest log may end in zeros for two reasons. With preallocate=true, it has had them since it was
// created. Otherwise its new size has reached the disk before its data, which only happens in a power cut. The size of the
// file tells the two apart. The setting doesn't, because a restart trims the newest log, which then grows like any other.

// Zeros says where the zeros at the end of a log come from.
type Zeros uint8

// The causes.
const (
	// UnwrittenZeros have taken the place of batches.
	UnwrittenZeros Zeros = iota
	// UnclearZeros may have either cause, because segment.bytes is unknown.
	UnclearZeros
	// PreallocatedZeros are unused space.
	PreallocatedZeros
)

// pageSize is the unit in which a file system writes. A power cut seldom leaves a whole page of zeros, whereas a
// preallocated log has one unless it is nearly full.
const pageSize = 4096

// ZerosAtEnd explains the zeros from a position to the end of a partition's newest log.
func (a Assessor) ZerosAtEnd(p *logdir.Partition, log *logdir.Entry, position int64) Zeros {
	config := a.store.Config(p)
	segmentBytes := config.SegmentBytes
	// Appends hardly ever fill a segment exactly. A preallocated log keeps its size when segment.bytes is changed.
	mayHaveOtherSize := !segmentBytes.Known || config.Preallocate.Value
	hasFullSize := log.Size == segmentBytes.Value || mayHaveOtherSize && isRound(log.Size)
	isTurnedOff := config.Preallocate.Known && !config.Preallocate.Value
	switch {
	case p.SegmentOfNamed(log).IsIndexedFrom(position): // a broker writes a batch before its index entry
		return UnwrittenZeros
	case hasFullSize:
		return PreallocatedZeros
	case segmentBytes.Known, isTurnedOff:
		return UnwrittenZeros
	case log.Size-position >= pageSize, config.Preallocate.Value, a.seemsToPreallocate(p.LogDir()):
		return UnclearZeros
	}
	return UnwrittenZeros
}

// seemsToPreallocate reports whether several logs of a log dir end in a page of zeros. Fewer zeros then show no power cut, because
// they may be the rest of a nearly full segment. d may be nil.
func (a Assessor) seemsToPreallocate(d *logdir.Dir) bool {
	const mostSampled = 100 // so that a question about one partition doesn't read thousands of others
	if d == nil {
		return false
	}
	type preallocatesKey struct{ dir *logdir.Dir }
	return a.store.Remember(preallocatesKey{d}, func() bool {
		count := 0
		for _, ref := range d.Partitions[:min(len(d.Partitions), mostSampled)] {
			if p, err := ref.Open(); err == nil && p.Newest() != nil && endsInZeroPage(p.Newest().Log) {
				count++
			}
		}
		return count > 1
	})
}

func endsInZeroPage(log *logdir.Entry) bool {
	return logdir.Parse(log, func(r io.ReaderAt, size int64) (bool, error) {
		page := make([]byte, pageSize)
		n, _ := r.ReadAt(page, max(0, size-pageSize)) // a short read has too few zeros
		return bytes.Count(page[:n], []byte{0}) == pageSize, nil
	}).Value
}

// isRound reports whether a person may have chosen a size as segment.bytes. Whole pages aren't enough, because a power cut
// often leaves those.
func isRound(size int64) bool {
	return 0 < size && size <= math.MaxInt32 && (size%(1<<20) == 0 || size%100_000 == 0)
}

// mayHideBatches reports whether the zeros of a finding may have replaced batches that a consumer could read.
func (a Assessor) mayHideBatches(p *logdir.Partition, log *logdir.Entry, f *finding.Finding) bool {
	const smallestMessage = 26 // in the format v0
	smallestBatch := int64(recordbatch.HeaderSize)
	if first := log.FirstHeader(); first == nil || first.IsLegacy() {
		smallestBatch = smallestMessage
	}
	isServed := log.ParsedName.Suffix == logdir.NoSuffix && !f.Detail.BeforeLogStart
	return isServed && f.EndPosition-f.Position >= smallestBatch && a.ZerosAtEnd(p, log, f.Position) != PreallocatedZeros
}

// IsTornBeforeZeros reports whether a finding is about the beginning of a batch, after which a log that its broker had open
// has only unused space. A scan may return all of that batch, but no broker has ever served it.
func (a Assessor) IsTornBeforeZeros(p *logdir.Partition, log *logdir.Entry, f *finding.Finding) bool {
	mayBeTorn := f.Code == finding.BatchCRCMismatch || f.Code == finding.BatchBadSize || f.Code == finding.LogGarbage
	isLogInUse := log.ParsedName.Kind == logdir.KindLog && log.ParsedName.Suffix == logdir.NoSuffix
	if !mayBeTorn || f.SpoilsContent() || !isLogInUse || !p.IsInNewestSegment(log.Path) {
		return false
	}
	if known := situation.OfFile(log, p); known.Closed() || known.InCopy() {
		return false
	}
	return crash.IsUnfinished(p, log, f.Position) && a.ZerosAtEnd(p, log, f.Position) == PreallocatedZeros
}

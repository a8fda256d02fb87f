package dump

import (
	"io"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch"
)

// smallLog is the size in bytes up to which a search by time reads the whole log instead of using the .timeindex. It is
// also the size below which a dump uses only one worker.
const smallLog = 256 << 10

// seek returns the byte position from which to scan a log, so that the dump skips the batches before FromOffset
// and FromTime. An index may be damaged, so an entry is only used if the log confirms it. Segment.Position does
// that for an offset and the .index, and returns 0 if it has no confirmed entry.
func (d *logDump) seek(e *logdir.Entry, log io.ReaderAt, size int64) (position int64) {
	if d.start != nil { // --tail has already found where the last records begin
		return d.start.scanFrom
	}
	byTime := d.FromTime > 0 && size > smallLog
	byOffset := d.FromOffset > e.ParsedName.BaseOffset
	canSkip := byTime || byOffset
	if e.ParsedName.Kind != logdir.KindLog || !canSkip {
		return 0
	}
	segment := e.Partition().SegmentOf(e)
	if byTime {
		position = seekTime(&segment, log, size, d.FromTime)
	}
	return max(position, segment.Position(log, size, d.FromOffset))
}

// seekTime returns a position before which all batches are older than a time. It takes an
// earlier entry of the time index, and confirms it in the log: the entry's batch must have exactly the
// entry's timestamp, and no batch that is scanned before it may reach that timestamp. It returns 0 if there is no such
// entry.
func seekTime(s *logdir.Segment, log io.ReaderAt, size, time int64) int64 {
	entry := logdir.Parse(s.TimeIndex, func(r io.ReaderAt, size int64) (indexfile.TimeEntry, error) {
		return entryBefore(indexfile.NewTimeReader(r, size, s.BaseOffset), time), nil
	}).Value
	position := s.Position(log, size, entry.Offset)
	if position == 0 {
		return 0
	}
	legacy := false // messages from before Kafka 0.11 may have no timestamp that could confirm the entry
	probe := indexcheck.Probe{Log: log, Size: size, Visit: func(b *recordbatch.Batch) { legacy = legacy || b.IsLegacy() }}
	if fits := probe.TimeFits(entry, position); !fits || legacy {
		return 0
	}
	return position
}

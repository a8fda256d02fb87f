package survey

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/check/intact"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/logdir/sniff"
	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/situation"
)

// A broker doesn't start if a partition has a .log whose name it can't parse, such as 450-old.log, so such a file can't stay.
// It may be a renamed segment even if no record seems to be lost: compaction excuses a gap, and after a crash, nothing may show
// where the log ended. So its batches are always compared with the partition's copies.

// SoleCopy is such a file with intact records that no copy of the partition has, or whose records can't be read.
type SoleCopy struct {
	logdir.Entry
	// Records and Offsets are only those that no copy has. Both are zero if the file is compressed or unreadable.
	Records int64
	Offsets offsets.Spans
	// SegmentName is the name under which the file would join the log without overlapping it, or "".
	SegmentName string
	// ReplacesEmptyLog means that an empty file has that name, as logrotate may create one.
	ReplacesEmptyLog bool
	// IsIdentified means that its name still has a base offset. Without one, it may come from another partition.
	IsIdentified bool
}

// UnusableNames returns the files whose names lack an offset, and which must leave the replica because of that.
func (r *Replica) UnusableNames() (files []logdir.Entry) {
	isAboutName := func(f *finding.Finding) bool { return f.Code == finding.FileName && NeedsAction(f) }
	for _, e := range r.Listing.OtherFiles {
		// Only the first of these is reported as an error, because startup never gets to the others.
		failsStartup := e.ParsedName.Kind.IsSegment() || e.ParsedName.Kind == logdir.KindProducerSnapshot
		if !e.ParsedName.HasOffset && (failsStartup || r.FoundIn(e.Path, isAboutName)) {
			files = append(files, e)
		}
	}
	return files
}

// SoleCopyAt returns the sole copy with this path, or nil.
func (r *Replica) SoleCopyAt(path string) *SoleCopy {
	if i := slices.IndexFunc(r.soleCopies, func(c SoleCopy) bool { return c.Path == path }); i >= 0 {
		return &r.soleCopies[i]
	}
	return nil
}

func (p *Partition) findSoleCopies(ctx context.Context) error {
	for _, r := range p.Local() {
		for _, e := range r.UnusableNames() {
			if e.ParsedName.Kind != logdir.KindLog {
				continue
			}
			switch content := e.FS().Head(e.Path).Content; {
			case content == sniff.Text: // such as a server.log, which may be huge
			case content.IsPacked() || !canOpen(e):
				r.soleCopies = append(r.soleCopies, SoleCopy{Entry: e})
			default:
				c, err := p.compareWithCopies(ctx, e, r)
				if err != nil {
					return err
				}
				if c.Records > 0 {
					r.soleCopies = append(r.soleCopies, c)
				}
			}
		}
	}
	return nil
}

// compareWithCopies counts the intact records in a file of r that no copy has, apart from those that Kafka has deleted.
func (p *Partition) compareWithCopies(ctx context.Context, e logdir.Entry, r *Replica) (SoleCopy, error) {
	c := SoleCopy{Entry: e}
	var cursors []*Cursor
	var extent offsets.Spans
	for batch, err := range p.batchesOf(ctx, e) {
		if err != nil {
			return c, err
		}
		if extent == nil {
			for _, other := range p.Replicas {
				cursor := NewCursor(other.Within(ctx, offsets.Span{First: batch.First, Last: offsets.All.Last}))
				defer cursor.Stop()
				cursors = append(cursors, cursor)
			}
		}
		extent.Widen(batch.Span)
		isElsewhere := slices.ContainsFunc(cursors, func(cursor *Cursor) bool { return cursor.reaches(batch) })
		if !isElsewhere && batch.Last >= p.Verdict.LogStart {
			c.Records += batch.Records
			c.Offsets.Widen(batch.Span)
		}
	}
	for _, cursor := range cursors {
		if cursor.Err != nil {
			return c, cursor.Err
		}
	}
	if extent != nil {
		c.findPlace(r, extent[0])
	}
	return c, nil
}

// batchesOf yields the intact batches of a log that is no part of a copy.
func (p *Partition) batchesOf(ctx context.Context, e logdir.Entry) Batches {
	const noNextSegment = -1
	return newLog(e, noNextSegment, nil /* no other file confirms its offsets */, p.Compacted()).Batches(ctx)
}

// reaches advances to the offset of a batch, and reports whether the same batch is there.
func (c *Cursor) reaches(sought *intact.Entry) (found bool) {
	for batch := range c.UpTo(sought.First) {
		found = batch.Span == sought.Span && batch.Batch.CRC == sought.Batch.CRC
	}
	return found
}

// findPlace decides whether a rename is enough. extent reaches from the file's first batch to its last one.
func (c *SoleCopy) findPlace(r *Replica, extent offsets.Span) {
	// A compacted segment may begin before its first batch.
	if base, ok := c.FormerBaseOffset(); ok && base <= extent.First {
		extent.First = base
		c.IsIdentified = true
	}
	reachesNext := extent.Has(r.Listing.NextBaseOffset(extent.First))
	overlapsLog := reachesNext || r.PresentOffsets().Touches(extent) || sizeOfLog(r.Listing, extent.First) > 0
	seemsExpired := extent.Last < situation.LogStartOf(r.Listing).Likely
	if !overlapsLog && !seemsExpired {
		c.SegmentName = logdir.FileName(extent.First, logdir.KindLog)
		c.ReplacesEmptyLog = r.Logs[extent.First] != nil
	}
}

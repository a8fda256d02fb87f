package survey

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/loose"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// A broker doesn't start if a partition has a .log whose name it can't parse, such as 450-old.log, so such a file can't stay.
// It may be a renamed segment even if no record seems to be lost: compaction excuses a gap, and after a crash, nothing may show
// where the log ended. So it is always compared with the partition's log.

// SoleCopy is such a file that the partition needs, or may need.
type SoleCopy struct {
	logdir.Entry
	Need loose.Need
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
			c, err := r.soleCopyOf(ctx, p.log(), e)
			if err != nil {
				return err
			}
			if c != nil {
				r.soleCopies = append(r.soleCopies, *c)
			}
		}
	}
	return nil
}

// soleCopyOf returns nil if a log needs nothing from a file of the replica.
func (r *Replica) soleCopyOf(ctx context.Context, log loose.Log, e logdir.Entry) (*SoleCopy, error) {
	needs, err := loose.Compare(ctx, log, e)
	if err != nil || needs[0].Verdict() == loose.MayGo {
		return nil, err
	}
	c := &SoleCopy{Entry: e, Need: needs[0]}
	if c.Need.Extent != nil {
		c.findPlace(r, c.Need.Extent[0])
	}
	return c, nil
}

// findPlace decides whether a rename is enough. extent reaches from the file's first batch to its last one.
func (c *SoleCopy) findPlace(r *Replica, extent offsets.Span) {
	// A compacted segment may begin before its first batch.
	if base, ok := c.FormerBaseOffset(); ok && base <= extent.First {
		extent.First = base
		c.IsIdentified = true
	}
	reachesNext := extent.Has(r.Listing.NextBaseOffset(extent.First))
	if overlapsLog := reachesNext || r.PresentOffsets().Touches(extent) || sizeOfLog(r.Listing, extent.First) > 0; !overlapsLog {
		c.SegmentName = logdir.FileName(extent.First, logdir.KindLog)
		c.ReplacesEmptyLog = r.Logs[extent.First] != nil
	}
}

// OnlyNeedsItsName reports whether a rename is certain to be right, so that a script may run it unattended.
func (c *SoleCopy) OnlyNeedsItsName() bool {
	return c.Need.Verdict() == loose.MustReturn && c.SegmentName != "" && c.IsIdentified
}

package loose

import (
	"cmp"
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/sniff"
)

// Compare returns what a log needs from each of some loose files, in their order. Pass files together if they come from one
// place, because a record in one of them may replace a record in another. It only fails if the context ends.
func Compare(ctx context.Context, log Log, files ...logdir.Entry) (Needs, error) {
	c := &comparison{Log: &log, activeBase: log.activeBase(), size: log.size()}
	for _, dir := range log.Copies {
		c.segments = append(c.segments, intact.Logs(dir.Logs(), dir))
	}
	for _, e := range files {
		c.files = append(c.files, &file{Entry: e})
	}
	for _, f := range c.files {
		c.compareBatches(ctx, f)
	}
	c.compareKeys(ctx)
	needs := make(Needs, len(files))
	for i, f := range c.files {
		needs[i] = f.need
	}
	return needs, ctx.Err()
}

// seriesOf divides files into those that continue each other, such as all NAME.log.1, and sorts each part.
func seriesOf(files []logdir.Entry) [][]logdir.Entry {
	sorted := slices.Clone(files)
	slices.SortStableFunc(sorted, func(a, b logdir.Entry) int { return cmp.Compare(a.ParsedName.BaseOffset, b.ParsedName.BaseOffset) })
	return logdir.Rotations(sorted)
}

// comparison is one call of Compare.
type comparison struct {
	*Log
	activeBase, size int64
	// segments has the logs of each copy.
	segments [][]*intact.Log
	files    []*file
}

// file is a loose file, and the result for it so far.
type file struct {
	logdir.Entry
	need Need
	// inGaps are its records that only their keys can decide about, and neededInGaps those that the log then needs.
	inGaps, neededInGaps tally
	hasMarkerInGap       bool
}

// hasLookalikeIn reports whether a directory has a segment with the file's base offset and size.
func (f *file) hasLookalikeIn(dir *logdir.Partition) bool {
	s := dir.SegmentFor(f.ParsedName.BaseOffset)
	return s != nil && s.BaseOffset == f.ParsedName.BaseOffset && s.Log.Size == f.Size
}

// tally counts records, and has one span from the first to the last of them.
type tally struct {
	offsets offsets.Spans
	records int64
}

func (t *tally) add(span offsets.Span, records int64) {
	t.offsets.Widen(span)
	t.records += records
}

// finding is what the comparison with the log shows about one batch.
type finding int

const (
	redundant finding = iota
	lost
	contradicted
	possiblyPurged
	inCompactedGap
)

// compareBatches looks for each batch of a file in the copies.
func (c *comparison) compareBatches(ctx context.Context, f *file) {
	switch content := f.FS().Head(f.Path).Content; {
	case f.Size == 0, content == sniff.Text && !f.ParsedName.HasOffset: // such as a server.log, which may be huge
		return
	case content.IsPacked():
		if !c.hasTwinOf(f.Entry) {
			c.markUnreadable(f)
		}
		return
	}
	var copies cursors
	defer func() { copies.stop() }()
	isDamaged := false
	options := c.readingOptions()
	options.OnLeft = func(*intact.Left) { isDamaged = true }
	for batch, err := range intact.Read(ctx, asLog(f.Entry), options) {
		if err != nil {
			c.markUnreadable(f)
			return
		}
		if copies == nil {
			copies = c.openCopies(ctx, batch.First)
		}
		f.add(batch, c.classify(batch, c.findCounterpart(batch, copies)))
	}
	if isDamaged && c.damageMayMatter(ctx, f) {
		c.markUnreadable(f)
	}
}

// asLog returns a loose file for reading. The indexes and checkpoints beside it may belong to other logs.
func asLog(e logdir.Entry) []*intact.Log { return intact.Logs([]logdir.Entry{e}, nil) }

func (c *comparison) readingOptions() intact.Options {
	return intact.Options{Heal: true, MayBeCompacted: c.MayBeCompacted}
}

func (c *comparison) markUnreadable(f *file) {
	if room := c.roomFor(&f.Entry); !c.needsNothingIn(room) {
		f.need.add(room, 0, Unreadable)
	}
}

// damageMayMatter reports whether a damaged file is named after offsets that the log lacks. In a gap that isn't a known loss,
// its bytes are the only sign that records are missing. In a known loss, it only matters if it has no batch at all, because it may
// then be in a format that kafsck doesn't know.
func (c *comparison) damageMayMatter(ctx context.Context, f *file) bool {
	room := c.roomFor(&f.Entry)
	if c.Lost.Touches(room) {
		return f.need.Extent == nil && !slices.ContainsFunc(c.Copies, f.hasLookalikeIn)
	}
	if isWithinLog := room.First >= c.Start && room.Last < c.activeBase; !isWithinLog {
		return false
	}
	copies := c.openCopies(ctx, room.First)
	defer copies.stop()
	for _, cursor := range copies {
		for own := range cursor.UpTo(room.Last) {
			if own.Last >= room.First {
				return false
			}
		}
	}
	return true
}

// counterpart is what the log has at the offsets of a loose batch. A higher value takes precedence.
type counterpart int

const (
	noBatch counterpart = iota
	otherBatch
	sameBatch
)

// findCounterpart advances the cursors past a batch.
func (c *comparison) findCounterpart(batch *intact.Entry, copies cursors) (found counterpart) {
	for _, cursor := range copies {
		for own := range cursor.UpTo(batch.Last) {
			switch {
			case own.Last < batch.First, own.SubstitutesLostData():
			case own.Agrees(batch, c.compactedBelow()):
				found = sameBatch
			default:
				found = max(found, otherBatch)
			}
		}
	}
	return found
}

// classify applies the table in doc.go.
func (c *comparison) classify(batch *intact.Entry, inLog counterpart) finding {
	hasNoData := batch.Records == 0 || batch.SubstitutesLostData()
	switch {
	case hasNoData, c.needsNothingIn(batch.Span):
		return redundant
	case c.hasTruncated(batch) && c.isNewerThan(batch):
		return contradicted
	case inLog == sameBatch, c.hasTruncated(batch):
		return redundant
	case inLog == otherBatch:
		return contradicted
	case c.Lost.Touches(batch.Span):
		return lost
	case batch.Last < c.Start:
		return c.classifyEarlier(batch)
	case c.MayBeCompacted && batch.First < c.activeBase:
		return inCompactedGap
	}
	return lost
}

// compactedBelow returns the offset from which on no cleaner has read the log.
func (c *comparison) compactedBelow() int64 {
	if !c.MayBeCompacted {
		return 0
	}
	return c.CleanedTo
}

func (f *file) add(batch *intact.Entry, found finding) {
	f.need.Extent.Widen(batch.Span)
	switch found {
	case lost:
		f.need.add(batch.Span, batch.Records, NoDoubt)
	case contradicted:
		f.need.add(batch.Span, batch.Records, Contradicts)
	case possiblyPurged:
		f.need.add(batch.Span, batch.Records, MayBePurged)
	case inCompactedGap:
		f.inGaps.add(batch.Span, batch.Records)
		f.hasMarkerInGap = f.hasMarkerInGap || batch.Batch.IsControl()
	}
}

// cursors read the copies of the log. A copy that can't be read to its end seems to lack the rest, so that no file may go
// because of it.
type cursors []*intact.Cursor

func (c *comparison) openCopies(ctx context.Context, from int64) (opened cursors) {
	options := c.readingOptions()
	options.From = from
	for _, logs := range c.segments {
		opened = append(opened, intact.NewCursor(intact.Read(ctx, logs, options)))
	}
	return opened
}

func (all cursors) stop() {
	for _, cursor := range all {
		cursor.Stop()
	}
}

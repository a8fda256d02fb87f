package salvage

import (
	"maps"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/align"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// reporter produces the events that describe the salvage of one partition, and their totals. To keep the report
// short, it merges adjacent batches that were treated alike into one event.
// A batch is an intact.Entry with the offsets First to Last. It is Moved if it was stored after batches with higher
// offsets, and has a Rest if the file system stored it in two pieces. "Left" always means left out of the result.
type reporter struct {
	name    string            // of the partition
	tell    func(Event) error // gets each event; may be nil
	err     error             // the first error of tell, after which only the totals are kept
	summary Summary
	// leftUnchecked means that a batch was left out because of kafsck's own limits, although it may be intact.
	leftUnchecked     bool
	doubtfulRanges    int64         // the ranges of summary.Left that may never have had a batch
	unfinishedBatches int64         // those that a broker had not finished writing, which are no damage
	firstGap          *offsets.Span // nil if no offset is lost
	end               int64         // the offset after the last batch that was copied

	// These events aren't reported yet, because the next batch may extend them.
	openSalvaged *Salvaged
	openLeft     map[int]*Left // by replica
	openDecision *Decision
}

func (r *reporter) say(e Event) {
	if r.err == nil && r.tell != nil {
		r.err = r.tell(e)
	}
}

// marked records a transaction marker that was written in place of one that the chosen logs lack.
func (r *reporter) marked(m *Marker) {
	if m.CopiedFrom == "" {
		r.summary.Markers++
	}
	r.flushSalvaged()
	r.say(&Marked{"marker", r.name, *m})
}

// salvaged records a batch that was copied to a position in the file named written.
func (r *reporter) salvaged(c *intact.Entry, written string, position int64) {
	r.summary.Batches++
	r.summary.Records += c.Records
	r.summary.Bytes += c.Batch.Size
	if r.summary.FirstOffset < 0 {
		r.summary.FirstOffset = Offset(c.First)
	} else {
		r.summary.DeletedOffsets += max(0, min(c.First, int64(r.summary.LogStartOffset))-r.end)
	}
	r.end = c.Last + 1
	if n := r.openSalvaged; n != nil && n.continuesWith(c, written) && r.keepsDistance(c, position) {
		n.EndPosition = c.ToPosition
		n.LastOffset = Offset(c.Last)
		n.Batches++
		n.Records += c.Records
		return
	}
	r.flushSalvaged()
	r.openSalvaged = &Salvaged{
		Type: "salvaged", Partition: r.name, File: c.Log.Path, Position: c.FromPosition, EndPosition: c.ToPosition, Rest: c.Rest,
		FirstOffset: Offset(c.First), LastOffset: Offset(c.Last), Batches: 1, Records: c.Records,
		Written: written, WrittenPosition: position, Moved: c.Moved, island: c.Island,
	}
}

// continuesWith reports whether a batch directly follows the batches of s in the source, and was copied in
// the same way to the same file.
func (s *Salvaged) continuesWith(c *intact.Entry, written string) bool {
	follows := s.File == c.Log.Path && s.EndPosition == c.FromPosition
	copiedAlike := s.Written == written && s.Moved == c.Moved
	inOnePiece := s.Rest == nil && c.Rest == nil
	return follows && copiedAlike && inOnePiece
}

// keepsDistance reports whether a batch is as far from the start of the open range in the result as in the source. It
// isn't after a batch that changed its size. Redaction changes the size of most batches, so then it doesn't matter.
func (r *reporter) keepsDistance(c *intact.Entry, position int64) bool {
	s := r.openSalvaged
	return r.summary.Redacted || position-s.WrittenPosition == c.FromPosition-s.Position
}

// supplied counts records that only the replica at a path has.
func (r *reporter) supplied(path string, records int64) {
	i := slices.IndexFunc(r.summary.Supplied, func(s Supply) bool { return s.Path == path })
	if i < 0 {
		i = len(r.summary.Supplied)
		r.summary.Supplied = append(r.summary.Supplied, Supply{Path: path})
	}
	r.summary.Supplied[i].Records += records
}

// healed records a batch that was repaired and kept.
func (r *reporter) healed(h *intact.Healed) {
	r.summary.Healed++
	liveOffsets := int64(h.LastOffset + 1 - r.summary.LogStartOffset)
	lost := max(0, min(h.RecordsLost, liveOffsets))
	r.summary.DeletedOffsets += h.RecordsLost - lost
	if lost > 0 {
		r.summary.Gaps++
		r.summary.LostOffsets += lost
	}
	r.flushSalvaged()
	r.say(&Healed{"healed", r.name, *h})
}

func (r *reporter) flushSalvaged() {
	if r.openSalvaged != nil {
		// A record's value can itself contain batches. So a short series of intact batches (an island) with damage on
		// both sides ("alone") may be the value of a damaged record, and not part of this log.
		r.openSalvaged.Alone = r.openSalvaged.island.Alone()
		if r.openSalvaged.Alone {
			r.summary.Alone += r.openSalvaged.Records
		}
		r.say(r.openSalvaged)
		r.openSalvaged = nil
	}
}

// Left records a range that was left out of the result.
func (r *reporter) Left(replica int, l *intact.Left) {
	if r.summary.Redacted {
		l = new(withoutContent(*l))
	}
	r.leftUnchecked = r.leftUnchecked || l.Reason == TooLarge || finding.Code(l.Reason).Unchecked()
	if n := r.openLeft[replica]; n != nil {
		directlyFollows := n.File == l.File && n.EndPosition == l.Position
		if directlyFollows && n.Reason == l.Reason {
			n.EndPosition = l.EndPosition
			n.Batches += l.Batches
			n.Records += l.Records
			if n.FirstOffset < 0 {
				n.FirstOffset = l.FirstOffset
			}
			n.LastOffset = max(n.LastOffset, l.LastOffset)
			return
		}
		r.flushLeft(replica)
	}
	if r.openLeft == nil {
		r.openLeft = make(map[int]*Left)
	}
	r.openLeft[replica] = &Left{"left", r.name, *l}
}

func (r *reporter) flushLeft(replica int) {
	l := r.openLeft[replica]
	if l == nil {
		return
	}
	delete(r.openLeft, replica)
	switch {
	case l.Reason == Duplicate:
		r.summary.Duplicates.add(l)
	case l.MayHoldRecords():
		r.summary.Left.add(l)
	}
	if l.IsUnfinishedBatch {
		r.unfinishedBatches++
	}
	if l.IsDoubt {
		r.doubtfulRanges++
	}
	if l.IsCarvable() { // intact batches whose offsets don't fit here, which --carve would save as their own log
		r.summary.OutOfPlaceLogs = append(r.summary.OutOfPlaceLogs, l.File)
	}
	if l.Reason == Unreadable && logdir.ParseName(filepath.Base(l.File)).Kind == logdir.KindLog {
		r.summary.UnreadLog = true // the summary then warns that missing offsets may be in this file
	}
	r.say(l)
}

// Decided records how a difference between replicas was resolved. They have different batches at the same offsets,
// and d names the copy that was kept, the one that was left out, their leader epochs, and the rule that decided.
func (r *reporter) Decided(d *align.Decision) {
	r.summary.Conflicts++
	if open := r.openDecision; open != nil && open.continuesWith(d) {
		open.LastOffset = d.LastOffset
		return
	}
	r.flushDecision()
	r.openDecision = &Decision{"conflict", r.name, *d}
}

// continuesWith reports whether the next decision directly follows d, and chose between the replicas in the same way.
func (d *Decision) continuesWith(next *align.Decision) bool {
	follows := d.LastOffset+1 == next.FirstOffset
	keepsSame := d.Kept == next.Kept && d.KeptEpoch == next.KeptEpoch
	leavesOutSame := d.Left == next.Left && d.LeftEpoch == next.LeftEpoch
	return follows && keepsSame && leavesOutSame && d.DecidedBy == next.DecidedBy
}

func (r *reporter) flushDecision() {
	if r.openDecision != nil {
		r.say(r.openDecision)
		r.openDecision = nil
	}
}

// gap records lost offsets, except those that were deleted.
func (r *reporter) gap(first, last int64) {
	first = max(first, int64(r.summary.LogStartOffset))
	if first > last {
		return
	}
	r.summary.Gaps++
	r.summary.LostOffsets += last - first + 1
	if r.firstGap == nil {
		r.firstGap = &offsets.Span{First: first, Last: last}
	}
	r.flush() // what explains the gap comes first
	r.say(&Gap{Type: "gap", Partition: r.name, FirstOffset: Offset(first), LastOffset: Offset(last)})
}

// unchosen counts the offsets of a log that the user hasn't chosen, except those that were deleted.
func (r *reporter) unchosen(span offsets.Span) {
	r.summary.UnchosenOffsets += max(0, span.Last-max(span.First, int64(r.summary.LogStartOffset))+1)
}

// flush reports everything that is still being combined.
func (r *reporter) flush() {
	r.flushSalvaged()
	r.flushDecision()
	for _, replica := range slices.Sorted(maps.Keys(r.openLeft)) {
		r.flushLeft(replica)
	}
}

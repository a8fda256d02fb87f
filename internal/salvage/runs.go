package salvage

import (
	"maps"
	"slices"
)

// reporter combines consecutive batches and ranges, reports them, and counts.
type reporter struct {
	name     string
	tell     func(Event) error
	err      error
	summary  Summary
	run      *Salvaged
	rest     map[int]*Left // by replica
	decision *Decision
}

func (r *reporter) say(e Event) {
	if r.err == nil && r.tell != nil {
		r.err = r.tell(e)
	}
}

// salvaged records a batch that was copied.
func (r *reporter) salvaged(c *candidate, written string, position int64) {
	if c.marker != nil {
		r.summary.Markers++
		r.flushRun()
		r.say(&Marked{"marker", r.name, *c.marker})
		return
	}
	r.summary.Batches++
	r.summary.Records += c.records
	r.summary.Bytes += c.batch.Size
	if r.summary.FirstOffset < 0 {
		r.summary.FirstOffset = Offset(c.first)
	}
	if n := r.run; n != nil && n.File == c.log.path && n.EndPosition == c.from && n.Written == written && n.Moved == c.moved && n.Rest == nil && c.rest == nil {
		n.EndPosition = c.to
		n.LastOffset = Offset(c.last)
		n.Batches++
		n.Records += c.records
		return
	}
	r.flushRun()
	r.run = &Salvaged{
		Type: "salvaged", Partition: r.name, File: c.log.path, Position: c.from, EndPosition: c.to, Rest: c.rest,
		FirstOffset: Offset(c.first), LastOffset: Offset(c.last), Batches: 1, Records: c.records,
		Written: written, WrittenPosition: position, Moved: c.moved, island: c.island,
	}
}

// healed records a batch that was repaired and kept.
func (r *reporter) healed(h *Healed) {
	h.Type, h.Partition = "healed", r.name
	r.summary.Healed++
	if h.RecordsLost > 0 {
		r.summary.Gaps++
		r.summary.LostOffsets += h.RecordsLost
	}
	r.flushRun()
	r.say(h)
}

func (r *reporter) flushRun() {
	if r.run != nil {
		if r.run.Alone = r.run.island.alone(); r.run.Alone {
			r.summary.Alone += r.run.Records
		}
		r.say(r.run)
		r.run = nil
	}
}

// left records a range that was not copied.
func (r *reporter) left(replica int, l *Left) {
	l.Type, l.Partition = "left", r.name
	if n := r.rest[replica]; n != nil {
		if n.File == l.File && n.EndPosition == l.Position && n.Reason == l.Reason {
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
	if r.rest == nil {
		r.rest = make(map[int]*Left)
	}
	r.rest[replica] = l
}

func (r *reporter) flushLeft(replica int) {
	l := r.rest[replica]
	if l == nil {
		return
	}
	delete(r.rest, replica)
	switch {
	case l.Reason == Duplicate:
		r.summary.Duplicates.add(l)
	case !Lossless(l.Reason):
		r.summary.Left.add(l)
	}
	r.say(l)
}

// decided records how a difference between replicas was resolved.
func (r *reporter) decided(d *Decision) {
	d.Type, d.Partition = "conflict", r.name
	r.summary.Conflicts++
	if n := r.decision; n != nil && n.LastOffset+1 == d.FirstOffset && n.Kept == d.Kept && n.Left == d.Left &&
		n.KeptEpoch == d.KeptEpoch && n.LeftEpoch == d.LeftEpoch && n.DecidedBy == d.DecidedBy {
		n.LastOffset = d.LastOffset
		return
	}
	r.flushDecision()
	r.decision = d
}

func (r *reporter) flushDecision() {
	if r.decision != nil {
		r.say(r.decision)
		r.decision = nil
	}
}

// gap records lost offsets.
func (r *reporter) gap(first, last int64) {
	r.summary.Gaps++
	r.summary.LostOffsets += last - first + 1
	r.flush() // what explains the gap comes first
	r.say(&Gap{Type: "gap", Partition: r.name, FirstOffset: Offset(first), LastOffset: Offset(last)})
}

// flush reports everything that is still being combined.
func (r *reporter) flush() {
	r.flushRun()
	r.flushDecision()
	for _, replica := range slices.Sorted(maps.Keys(r.rest)) {
		r.flushLeft(replica)
	}
}

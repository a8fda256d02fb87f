package loose

import (
	"context"
	"iter"

	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// version is the fullest batch that the log or a loose file has at some offsets. A file from before a compaction may have a
// tombstone in a batch that the log has too, but without that record.
type version struct {
	*intact.Entry
	isInLog bool
	// onlyIn is its file if it is in a gap of the compacted log, and otherwise nil.
	onlyIn *file
}

// merge yields the batches of the log and of the files in order, from about an offset on.
func (c *comparison) merge(ctx context.Context, from int64) iter.Seq2[version, error] {
	return func(yield func(version, error) bool) {
		byPath := make(map[string]*file)
		var readable []logdir.Entry
		for _, f := range c.files {
			if f.need.Extent.End() > from {
				byPath[f.Path] = f
				readable = append(readable, f.Entry)
			}
		}
		copies := c.openCopies(ctx, from)
		all := copies
		for _, series := range seriesOf(readable) {
			all = append(all, intact.NewCursor(c.untruncated(ctx, series)))
		}
		defer all.stop()
		for batch := all.next(); batch != nil; batch = all.next() {
			v := version{Entry: batch, isInLog: copies.haveRecordsAt(batch)}
			if !v.isInLog && c.classify(batch, noBatch) == inCompactedGap {
				v.onlyIn = byPath[batch.Log.Path]
			}
			if !yield(v, nil) {
				return
			}
			all.skipUpTo(batch.Last)
		}
		for _, cursor := range all {
			if cursor.Err != nil {
				yield(version{}, cursor.Err)
				return
			}
		}
	}
}

// untruncated yields the batches of some files, except those that a later leader has replaced.
func (c *comparison) untruncated(ctx context.Context, series []logdir.Entry) iter.Seq2[*intact.Entry, error] {
	return func(yield func(*intact.Entry, error) bool) {
		for _, e := range series {
			for batch, err := range intact.Read(ctx, asLog(e), c.readingOptions()) {
				if err == nil && c.hasTruncated(batch) {
					continue
				}
				if !yield(batch, err) {
					return
				}
			}
		}
	}
}

// next returns the fullest of the batches with the lowest offset, or nil at the end.
func (all cursors) next() (best *intact.Entry) {
	for _, cursor := range all {
		if batch := cursor.Peek(); batch != nil && (best == nil || comesBefore(batch, best)) {
			best = batch
		}
	}
	return best
}

// comesBefore prefers the larger file among equal batches, so that the most complete version of a segment gets them all.
func comesBefore(a, b *intact.Entry) bool {
	switch {
	case a.First != b.First:
		return a.First < b.First
	case a.Records != b.Records:
		return a.Records > b.Records
	}
	return a.Log.Entry().Size > b.Log.Entry().Size
}

// haveRecordsAt reports whether the next batch of some cursor has offsets of a batch that none of them has passed.
func (all cursors) haveRecordsAt(batch *intact.Entry) bool {
	for _, cursor := range all {
		if own := cursor.Peek(); own != nil && own.First <= batch.Last && !own.SubstitutesLostData() {
			return true
		}
	}
	return false
}

func (all cursors) skipUpTo(offset int64) {
	for _, cursor := range all {
		cursor.SkipUpTo(offset)
	}
}

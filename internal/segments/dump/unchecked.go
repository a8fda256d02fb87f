package dump

import (
	"bytes"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file keeps track of unchecked records, so that none of them is taken for an intact one.

// Unchecked describes the unchecked records that a dump has printed from one file.
type Unchecked struct {
	Records int64
	// Offsets has their offsets as they were printed, which may be wrong too.
	Offsets offsets.Spans
	// IsWidened means that Offsets also has offsets between those records, because the exact list was too long.
	IsWidened bool
}

// mostUncheckedSpans limits the length of Unchecked.Offsets.
const mostUncheckedSpans = 20

func (u *Unchecked) add(offset int64) {
	u.Records++
	if n := len(u.Offsets); n > 0 && u.Offsets[n-1].Last == offset-1 { // the usual case, which needs no allocation
		u.Offsets[n-1].Last = offset
		return
	}
	u.Offsets.Add(offsets.Span{First: offset, Last: offset})
	if len(u.Offsets) > mostUncheckedSpans {
		u.closeSmallestGap()
	}
}

func (u *Unchecked) closeSmallestGap() {
	gapBefore := func(i int) int64 { return u.Offsets[i].First - u.Offsets[i-1].Last }
	smallest := 1
	for i := 2; i < len(u.Offsets); i++ {
		if gapBefore(i) < gapBefore(smallest) {
			smallest = i
		}
	}
	u.Offsets[smallest-1].Last = u.Offsets[smallest].Last
	u.Offsets = slices.Delete(u.Offsets, smallest, smallest+1)
	u.IsWidened = true
}

// isUnchecked reports whether a record of the current batch may differ from what the broker wrote.
func (w *renderer) isUnchecked(r *recordbatch.Record) bool { return w.batchIsUnchecked || !r.Valid() }

// leavesOutUnchecked reports whether the flags exclude unchecked records. A consumer gets none of them either.
func (o *Options) leavesOutUnchecked() bool { return o.SkipDamaged || o.Committed }

// markUnchecked marks the record that was just rendered, if its format has a place for that, and notes its offset for
// the warning at the end of the dump. Kafka's text and a format string must stay as they are, because programs parse
// them.
func (r *rendered) markUnchecked(format Format, offset int64) {
	switch format {
	case Overview: // nothing was rendered
		return
	case JSON, Envelope:
		r.text = append(bytes.TrimSuffix(r.text, []byte("}\n")), `,"checked":false}`+"\n"...)
	case Table:
		r.rows[len(r.rows)-1].IsUnchecked = true
	}
	r.unchecked = append(r.unchecked, offset)
}

package replay

import (
	"context"
	"slices"
)

// After a failed append, a follower's log can have a series of batches whose offsets follow again with the records of a
// later leader. Such a copy has two versions of those offsets, and is compared by the version that the result has.

// series are batches of a log that neither a gap nor damage interrupts.
type series struct {
	first int64
	end   extent // the last batch
}

// has reports whether a batch is one of the series, as far as that is in its last segment.
func (s series) has(b extent) bool {
	return b.base == s.end.base && b.position <= s.end.position && b.first >= s.first
}

// mostReplaced limits the series of a log, because each batch is compared with all of them.
const mostReplaced = 64

// seriesFinder finds the batches that were fetched again.
type seriesFinder struct {
	previous, current *series
	replaced          []series
}

func (f *seriesFinder) add(b *batch) {
	if b.isDamage() {
		f.previous = nil
		f.current = nil
		return
	}
	if f.current == nil || b.first != f.current.end.last+1 {
		f.previous = f.current
		f.current = &series{first: b.first, end: b.extent}
		return
	}
	f.current.end = b.extent
	if f.previous == nil || b.last < f.previous.end.last {
		return
	}
	wentBack := f.previous.first <= f.current.first && f.current.first <= f.previous.end.last
	if wentBack && len(f.replaced) < mostReplaced {
		f.replaced = append(f.replaced, series{first: f.current.first, end: f.previous.end})
	}
	f.previous = nil
}

// surveyInput is survey for an input. It reads the copy again, without the refused batches, if the result has a later
// leader's records in their place.
func (t *checker) surveyInput(ctx context.Context, c Copy, index int) (*log, error) {
	l, err := survey(ctx, c, index, t.mayEndAt, nil)
	if err != nil {
		return nil, err
	}
	refused := slices.DeleteFunc(l.replaced, func(s series) bool {
		later, found := t.result.runAbove(s.end.epoch)
		return !found || later.first > s.end.last
	})
	if len(refused) == 0 {
		return l, nil
	}
	return survey(ctx, c, index, t.mayEndAt, refused)
}

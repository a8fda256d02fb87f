package replay

import (
	"context"
)

// A follower's log can have a series of batches whose offsets follow again with other records, for example after a failed
// append. Such a copy has two versions of those offsets, and is compared by the version that the result has.

// series is the part of a segment that a later series overlaps.
type series struct {
	// turn is the first batch of the later series.
	turn extent
	// witness is its batch that reaches the end of the earlier one, or else its last one. If the result has that batch,
	// it has the later version.
	witness batchIdentity
}

type batchIdentity struct {
	first, last int64
	crc         uint32
}

func identityOf(b *batch) batchIdentity { return batchIdentity{b.first, b.last, b.CRC} }

// has reports whether a batch is one of the series.
func (s series) has(b extent) bool {
	return b.base == s.turn.base && b.position < s.turn.position && b.last >= s.turn.first
}

// mostReplaced limits the series of a log, because each batch is compared with all of them.
const mostReplaced = 64

// stretch is batches of a log that neither a gap nor damage interrupts.
type stretch struct {
	first, last int64
	batches     int
}

// seriesFinder finds the batches whose offsets follow again.
type seriesFinder struct {
	// highest is the stretch before the current one that reaches furthest. Either is zero if there is none.
	highest, current stretch
	// wentBack means that the current stretch is the later version of the last series in replaced.
	wentBack bool
	replaced []series
}

func (f *seriesFinder) add(b *batch) {
	continues := !b.isDamage() && f.current.batches > 0 && b.first == f.current.last+1
	if continues {
		if f.wentBack && f.current.last < f.highest.last {
			f.replaced[len(f.replaced)-1].witness = identityOf(b)
		}
		f.current.last = b.last
		f.current.batches++
		return
	}
	// A single batch from which the log doesn't continue may only have a damaged base offset.
	if f.wentBack && f.current.batches == 1 && !b.isDamage() {
		f.replaced = f.replaced[:len(f.replaced)-1]
	}
	if b.isDamage() {
		*f = seriesFinder{replaced: f.replaced}
		return
	}
	if !f.wentBack || f.current.last >= f.highest.last {
		f.highest = f.current
	}
	f.current = stretch{first: b.first, last: b.last, batches: 1}
	f.wentBack = f.highest.has(b.first) && len(f.replaced) < mostReplaced
	if f.wentBack {
		f.replaced = append(f.replaced, series{turn: b.extent, witness: identityOf(b)})
	}
}

func (s stretch) has(offset int64) bool {
	return s.batches > 0 && s.first <= offset && offset <= s.last
}

// surveyInput is survey for an input. It reads the copy again, without the earlier version of some offsets, if the result
// has the later one.
func (t *checker) surveyInput(ctx context.Context, c Copy, index int) (*log, error) {
	l, err := survey(ctx, c, index, t.mayEndAt, nil)
	if err != nil || len(l.replaced) == 0 {
		return l, err
	}
	var refused []series
	for b, err := range t.result.scan(ctx) {
		if err != nil {
			return nil, err
		}
		for _, s := range l.replaced {
			if !b.isDamage() && s.witness == identityOf(b) {
				refused = append(refused, s)
			}
		}
	}
	if refused == nil {
		return l, nil
	}
	return survey(ctx, c, index, t.mayEndAt, refused)
}

package replay

import (
	"context"
	"errors"
	"math"
	"sort"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/window"
)

// sharedBeginning describes the batches at the beginning of a window that are the same before and after the repair.
type sharedBeginning struct {
	// The rest of the window begins with the last of them.
	restOfResult, restOfBefore *part
	open                       map[int64]transaction // after them, by producer
}

var errEndOfShared = errors.New("the result and the replica differ here")

// readShared compares the result with the replica for as long as both have the same consecutive batches. On the way, it
// checks the .txnindex entries of these batches.
func readShared(ctx context.Context, r Repair, span offsets.Span) (shared sharedBeginning, err error) {
	open, err := openAt(r.Before, span.First)
	if err != nil {
		return shared, err
	}
	if r.decidesUnlisted(open, span.First) {
		return shared, errNeedsWholeLogs
	}
	r.Result.part = &part{Span: span}
	r.Before.part = &part{Span: span}
	result, before := newLog(r.Result, 0), newLog(r.Before, 1)
	if err := errors.Join(result.readAborts(), before.readAborts()); err != nil {
		return shared, err
	}
	t := &checker{Repair: r, result: result, beforeRepair: before, inputs: []*log{before}, fetchesFrom: math.MaxInt64}
	toRead := t.logs()
	own, old := result.segments(), before.segments()
	isOneFile := len(own) > 0 && len(old) > 0 && window.IsPrefix(old[0].Log, own[0].Log)
	if isOneFile { // as after a truncation
		toRead = []*log{result}
	}
	transactions := newTransactions(ctx, t, open)
	shared = sharedBeginning{restOfResult: &part{Span: span}, restOfBefore: &part{Span: span}, open: result.ledger.open}
	err = walk(ctx, toRead, func(s *row) error {
		now := s.batch(result)
		if isOneFile {
			if now.base != result.start {
				return errEndOfShared
			}
			s.heads[before.index] = now
		}
		then := s.batch(before)
		if !isShared(now, then) || !result.fitsItsSegment(now) {
			return errEndOfShared
		}
		shared.restOfResult.beginAt(now)
		shared.restOfBefore.beginAt(then)
		return transactions.add(s)
	})
	if errors.Is(err, errEndOfShared) {
		err = nil
	}
	return shared, err
}

func isShared(now, then *batch) bool {
	if now == nil || then == nil || now.IsLegacy() {
		return false
	}
	areConfirmed := now.adjoinsPrevious && then.adjoinsPrevious
	return areConfirmed && now.first == then.first && now.epoch == then.epoch && now.CRC == then.CRC
}

// fitsItsSegment reports whether the names of the files allow the offsets of a batch.
func (l *log) fitsItsSegment(b *batch) bool {
	later := sort.Search(len(l.Segments), func(i int) bool { return l.Segments[i].BaseOffset > b.base })
	return b.first >= b.base && (later == len(l.Segments) || b.last < l.Segments[later].BaseOffset)
}

// decidesUnlisted reports whether the plan decides a transaction that begins before an offset, but isn't among those that
// are open there. A window from that offset on couldn't check the decision.
func (r *Repair) decidesUnlisted(open map[int64]transaction, offset int64) bool {
	listed := make(map[int64]bool, len(open))
	for _, t := range open {
		listed[t.first] = true
	}
	for first := range r.Decided {
		if first < offset && !listed[first] {
			return true
		}
	}
	return false
}

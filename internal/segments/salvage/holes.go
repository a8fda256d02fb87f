package salvage

import (
	"math"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/kafka/broker/isolation"
)

// This file decides which holes of a pass may be losses. A hole that passes for compaction is one too if a transaction has ended in
// it, because the cleaner never removes the marker of records that it leaves.

// hole is a range of offsets for which no replica has a batch.
type hole struct {
	offsets.Span
	damaged bool // there are damaged bytes in its place
	// lost means that it may have had a marker, unlike the result of compaction. It is damaged or unchosen, a file ends too early
	// or is missing, or a transaction seems to have ended in it.
	lost     bool
	unchosen bool // its offsets are those of an unchosenLog
	// inNextLog is how many of its last offsets are skipped by an intact log, so that they are no part of a loss.
	inNextLog int64
	// ended has the open transactions that are over in a producer snapshot after it, or is nil.
	ended evidence.OpenTransactions
	// number counts the earlier holes of the log. Only suspects have it.
	number int
}

func (h hole) isTail() bool { return h.Last == math.MaxInt64 }

// noteHolesBefore passes the offsets between the previous batch and the next one to onHole.
func (p *pass) noteHolesBefore(next *intact.Entry) {
	whole := hole{First: p.end, Last: next.First - 1, damaged: p.droppedMarker || next.AfterLoss}
	whole.lost = whole.damaged || p.merger.MayBeLost(p.end, next)
	isBetweenLogs := whole.First < next.Log.BaseOffset
	if isBetweenLogs && !whole.damaged && len(p.job.Replicas) == 1 {
		whole.inNextLog = next.First - next.Log.BaseOffset
	}
	for _, h := range p.job.separateUnchosen(whole) {
		if h.damaged || h.unchosen {
			clear(p.open) // any of them may have ended there
		}
		h.ended = p.endedIn(h.Span)
		for producer := range h.ended {
			delete(p.open, producer)
		}
		h.lost = h.lost || h.ended != nil || isBetweenLogs && p.mayJoinTransactions(h)
		p.onHole(h)
	}
}

// tail returns the hole after the last batch.
func (p *pass) tail() hole {
	h := hole{First: p.end, Last: math.MaxInt64, damaged: p.droppedMarker || p.merger.TailDamaged(), lost: true}
	if !h.damaged {
		h.ended = p.endedIn(p.job.beforeUnchosen(h.Span))
	}
	return h
}

// endedIn returns the open transactions that are over where a replica's log begins, in a range or directly after it.
func (p *pass) endedIn(span offsets.Span) (ended evidence.OpenTransactions) {
	for i := range p.job.Replicas {
		listing := p.job.Replicas[i].listing()
		if listing == nil || len(p.open) == 0 {
			continue
		}
		for log := range listing.LogsWith(span) {
			base := log.ParsedName.BaseOffset
			if last := listing.OffsetsOf(base).Last; last > span.Last || last >= p.job.aligned.Lineage.Limits[i] {
				break
			}
			for _, producer := range p.open.EndedAfter(listing, base) {
				if ended == nil {
					ended = evidence.OpenTransactions{}
				}
				ended[producer] = p.open[producer]
			}
		}
	}
	return ended
}

// mayJoinTransactions reports whether a new log might give an open transaction the marker of a later one, although no snapshot
// directly after the hole shows that. A Consumer asks this itself, for each transaction.
func (p *pass) mayJoinTransactions(h hole) bool {
	if !p.options.writes || len(p.open) == 0 {
		return false
	}
	if p.unseen == nil {
		p.unseen = p.newUnseenGaps()
	}
	for producer, t := range p.open {
		if p.unseen.interrupt(isolation.Open{Producer: producer, First: t.First}, h) {
			return true
		}
	}
	return p.unseen.err != nil
}

package indexcheck

import (
	"slices"
	"time"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/recordbatch"
)

// An unpaired entry of a .timeindex means either that its partner in the .index is lost, or that the broker was shut
// down there. This file decides whether shutdowns can explain the unpaired entries of a stretch. It follows the broker's
// count of bytes through the log. For example, with batches of 400 bytes and an interval of 1000 bytes, a running broker
// adds entries at every third batch:
//
//	batch       0 1 2 3 4 5 6 7 8 9
//	in step           T     T     T   the .index has lost three entries
//	early         T     T T     T     four shutdowns, each of which restarted the count
//	late                  T       T   a larger interval, or a follower that indexes each fetch once
//
// A shutdown can be in step by chance, so it takes a series of such entries. docs/dev/index-rules.md explains the limits.

const (
	// The odds against a series of shutdowns that are all in step, from which on entries count as lost. A series that
	// has fewer places where it could occur by chance needs lower odds.
	oddsAnywhere  = 1 << 24
	oddsUpToEnd   = 1 << 16 // the series reaches from the last entry of the .index to the end of the log
	oddsWholeFile = 1 << 12 // it also begins at position 0
	// rapidBonus divides the last two odds if the entries follow each other faster than a broker can restart.
	rapidBonus = 1 << 8
	// guessPenalty multiplies them if the interval is guessed too.
	guessPenalty = 1 << 8

	// shortestRestart is less than any broker needs to stop and start again. Producers choose the timestamps, so entries
	// that follow each other faster are no proof by themselves.
	shortestRestart = time.Second
	// mostRapidRestarts and mostRestarts are more shutdowns than one stretch sees without a change of leader.
	mostRapidRestarts = 64
	mostRestarts      = 1000
)

// rhythm compares the time entries of a stretch with the places where a running broker would have added them.
type rhythm struct {
	intervals Spacing // they all give the same entries so far
	isGuess   bool
	ahead     []indexfile.TimeEntry // the entries whose batches are still to come

	countedFrom int64 // the position from which the broker counts bytes
	largest     int64 // timestamp so far
	epoch       int32 // of the previous batch
	step        entryStep

	odds        float64 // of the current series of entries that are in step
	interrupted bool    // some entry was not in step
	sameLeader  int     // entries without a change of leader since the previous one
	notEarly    int     // those among them that are in step or late
	newLeader   int     // the other entries
}

// entryStep is the part of the log since the previous time entry.
type entryStep struct {
	// choices counts the batches that have raised the largest timestamp. A shutdown could have indexed any of them.
	choices   int
	late      bool // a running broker would already have added an entry
	newLeader bool
	// entryEnd is the position after the batch of the next time entry, or 0 until the log has reached that batch.
	entryEnd int64
}

// rhythms tries the topic's interval, and also guesses it, because it may be unknown or may have changed.
type rhythms struct {
	configured rhythm
	// guesses have disjoint ranges of intervals. Each ends at its first entry that is out of step.
	guesses []rhythm
}

// newRhythms prepares for a stretch whose first batch has this leader epoch.
func newRhythms(s *stretch, epoch int32, interval int64, possible Spacing) *rhythms {
	configured := rhythm{intervals: Spacing{interval, interval}, ahead: s.times, countedFrom: s.from, largest: s.timeBefore, epoch: epoch, odds: 1}
	guess := configured
	guess.intervals = possible
	guess.isGuess = true
	return &rhythms{configured, []rhythm{guess}}
}

// batch splits each guess into the intervals with which b gets an entry, and those with which it doesn't. It returns false
// if the .timeindex doesn't match b, and so proves nothing.
func (all *rhythms) batch(b *recordbatch.Batch) bool {
	const mostGuesses = 64
	for i, guess := range all.guesses {
		counted := b.Position - guess.countedFrom
		if isSplit := guess.intervals.Low < counted && counted <= guess.intervals.High; isSplit {
			all.guesses[i].intervals.Low = counted
			guess.intervals.High = counted - 1
			if len(all.guesses) < mostGuesses {
				all.guesses = append(all.guesses, guess)
			}
		}
	}
	for i := range all.guesses {
		all.guesses[i].batch(b)
	}
	all.guesses = slices.DeleteFunc(all.guesses, func(r rhythm) bool { return r.interrupted || r.step.late })
	return all.configured.batch(b)
}

// ruleOutRestarts reports whether the batches so far show that the .index has lost entries.
func (all *rhythms) ruleOutRestarts(s *stretch, logSize int64) bool {
	isTooRegular := func(r rhythm) bool { return r.odds >= r.neededOdds(s, logSize) }
	return all.configured.hasTooManyEntries(s) || isTooRegular(all.configured) || slices.ContainsFunc(all.guesses, isTooRegular)
}

// batch follows LogSegment.append. It returns false if the .timeindex doesn't match b.
func (r *rhythm) batch(b *recordbatch.Batch) bool {
	if b.MaxTimestamp > r.largest {
		if r.step.entryEnd > 0 { // only a shutdown can have indexed the previous largest timestamp
			r.countedFrom = r.step.entryEnd
			r.countEntry(false)
		}
		r.largest = b.MaxTimestamp
		r.step.choices++
	}
	if b.PartitionLeaderEpoch != r.epoch {
		r.step.newLeader = true
		r.epoch = b.PartitionLeaderEpoch
	}
	if len(r.ahead) > 0 && r.ahead[0].Offset <= b.LastOffset() {
		if r.ahead[0].Timestamp != r.largest {
			return false
		}
		r.ahead = r.ahead[1:]
		if len(r.ahead) > 0 { // the last entry is paired
			r.step.entryEnd = b.EndPosition()
		} else {
			r.interrupted = r.interrupted || r.step.late
		}
	}
	if isDue := b.Position-r.countedFrom > r.intervals.High; isDue {
		r.countedFrom = b.Position
		switch {
		case r.step.entryEnd > 0:
			r.countEntry(true)
		case r.step.choices > 0 && len(r.ahead) > 0: // without a new largest timestamp, a broker only adds to the .index
			r.step.late = true
		}
	}
	return true
}

// countEntry ends a step. wasDue means that a running broker would have added its entry too.
func (r *rhythm) countEntry(wasDue bool) {
	step := r.step
	r.step = entryStep{}
	inStep := wasDue && !step.late
	if !inStep {
		r.odds = 1
		r.interrupted = true
	}
	if step.newLeader { // that is what a restart looks like, so the entry is no evidence
		r.newLeader++
		return
	}
	r.sameLeader++
	if wasDue || step.late {
		r.notEarly++
	}
	if inStep {
		r.odds *= float64(step.choices + 1) // the shutdown could also have come later
	}
}

// hasTooManyEntries reports whether the mere number of unpaired entries rules out restarts.
func (r *rhythm) hasTooManyEntries(s *stretch) bool {
	leaderRarelyChanges := r.sameLeader >= mostRapidRestarts && r.sameLeader > 8*r.newLeader
	tooMany := s.unpaired() >= mostRestarts && leaderRarelyChanges
	tooRapid := r.notEarly >= mostRapidRestarts && leaderRarelyChanges && s.isRapid()
	return tooMany || tooRapid
}

func (r *rhythm) neededOdds(s *stretch, logSize int64) float64 {
	if reachesEnd := len(r.ahead) == 0 && !r.interrupted && s.to == logSize; !reachesEnd {
		return oddsAnywhere
	}
	odds := float64(oddsUpToEnd)
	if s.from == 0 {
		odds = oddsWholeFile
	}
	if s.isRapid() {
		odds /= rapidBonus
	}
	if r.isGuess {
		odds *= guessPenalty
	}
	return odds
}

// isRapid reports whether the time entries follow each other faster than a broker can restart, on average.
func (s *stretch) isRapid() bool {
	period := s.times[len(s.times)-1].Timestamp - s.times[0].Timestamp
	return period < int64(s.unpaired())*shortestRestart.Milliseconds()
}

package evidence

import (
	"cmp"
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// This file looks for signs that the log cleaner has worked near a gap. An empty log is no such sign, because a recovery
// also empties a log, if its first batch is damaged. So the search passes over empty logs, as it does over missing ones.

// traces are the signs of compaction in some logs.
type traces struct {
	compacted bool // a batch has fewer records than offsets
	gapped    bool // whole batches are gone from a segment, which damage may have done too
}

func (t traces) any() bool { return t.compacted || t.gapped }

// mostLaterLogs limits the logs after an empty one that are searched for traces, because a quick check must read their headers.
const mostLaterLogs = 8

// visiblyCleaned reports whether the logs show that the cleaner has reached a gap above its checkpointed offset.
//
// If the checkpoint has no offset, an operator may have emptied it. The cleaner works from the start of the log, so a
// trace further on then explains an empty log too, even if the next log has kept all its records:
//
//	[] [] [4 5] [6 . 8] [9]
func (a *stateBuilder) visiblyCleaned(g gap, cleanedTo int64) bool {
	if a.tracesAround(g, cleanedTo).any() {
		return true
	}
	if cleanedTo > 0 || g.before.Log.Size > 0 {
		return false
	}
	later := a.nonEmptyLogs[a.firstLogAfter(g):]
	return a.tracesIn(later[:min(len(later), mostLaterLogs)], 0).any()
}

// tracesAround looks for traces from an offset on, in the nearest log on each side of a gap.
func (a *stateBuilder) tracesAround(g gap, from int64) traces {
	next := a.firstLogAfter(g)
	return a.tracesIn(a.nonEmptyLogs[max(next-1, 0):min(next+1, len(a.nonEmptyLogs))], from)
}

// firstLogAfter returns an index into nonEmptyLogs, which is their number if none follows the gap.
func (a *stateBuilder) firstLogAfter(g gap) int {
	i, _ := slices.BinarySearchFunc(a.nonEmptyLogs, g.after.BaseOffset, func(s *logdir.Segment, base int64) int {
		return cmp.Compare(s.BaseOffset, base)
	})
	return i
}

// tracesIn looks for traces in the logs of some segments, from an offset on.
func (a *stateBuilder) tracesIn(segments []*logdir.Segment, from int64) (t traces) {
	for _, s := range segments {
		if a.SegmentEnds[s.BaseOffset].NextOffset > from && !t.compacted {
			log := a.wholeMap(s)
			t.compacted = log.CompactedAt >= from
			t.gapped = t.gapped || log.HasGapFrom(from)
		}
	}
	return t
}

// wholeMap returns the map of all batches of a log. Unless the caller has read them, it reads their headers once.
func (a *stateBuilder) wholeMap(s *logdir.Segment) logcheck.Map {
	if log, isKnown := a.known.Maps[s.Log.Path]; isKnown {
		return log
	}
	log, wasRead := a.headerMaps[s.Log.Path]
	if !wasRead {
		log = readHeaders(s.Log)
		a.headerMaps[s.Log.Path] = log
	}
	return log
}

// readHeaders returns the map of a log as far as it can be read. Whoever checks the log reports the errors.
func readHeaders(log *logdir.Entry) logcheck.Map {
	base := log.ParsedName.BaseOffset
	f, size, err := log.Open()
	if err != nil {
		return logcheck.NewMap(base)
	}
	defer f.Close()
	walk := logcheck.NewWalk(context.Background(), logcheck.Log{Base: base, Next: -1, Reader: f, Size: size})
	m, _ := walk.Finish(walk.Headers())
	return m
}

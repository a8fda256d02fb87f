package topiclog

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/finding"
)

// Only a replay shows whether a replica is intact, and reading every replica would multiply the time for a healthy
// cluster. So the spares of a log are only read after its own replay has met a fault.

// ReplayBest is Replay for a command that gives a verdict. If a log has faults, and another replica that is as far ahead has
// less, all logs are replayed again, with that replica in its place. begin must return the visitor of an empty state, with
// the Findings that it is given. to only gets the findings of the last replay.
func ReplayBest(ctx context.Context, logs []Log, last int64, begin func(Findings) Visitor, to Findings) ([]Replayed, error) {
	if hasSpares := slices.ContainsFunc(logs, func(l Log) bool { return l.spares != nil }); !hasSpares || !to.AreAssessed() {
		return Replay(ctx, logs, last, begin(to))
	}
	var found []finding.Finding
	done, err := Replay(ctx, logs, last, begin(to.Via(func(f finding.Finding) { found = append(found, f) })))
	isFaulty := map[string]bool{} // by the directory of a replica
	for i := range found {
		if finding.OutcomeOf(&found[i]) != outcome.Fine {
			isFaulty[found[i].Dir()] = true
		}
	}
	hasChanged := false
	for i := range logs {
		if log := &logs[i]; log.spares != nil && isFaulty[filepath.Clean(log.Source.partition.Path)] {
			hasChanged = log.takeBestReplica(ctx, last, to) || hasChanged
		}
	}
	if hasChanged {
		return Replay(ctx, logs, last, begin(to))
	}
	for _, f := range found {
		to.Report(f)
	}
	return done, err
}

// harm is what a replica lacks.
type harm struct {
	worst   outcome.Outcome
	offsets int64
}

func (h harm) isLessThan(other harm) bool {
	return cmp.Or(cmp.Compare(h.worst, other.worst), cmp.Compare(h.offsets, other.offsets)) < 0
}

// takeBestReplica makes the spare with the least harm the source of the log, and reports whether that is an improvement.
func (l *Log) takeBestReplica(ctx context.Context, last int64, like Findings) (hasChanged bool) {
	least := l.harmOf(ctx, l.Source, last, like)
	for _, spare := range l.spares {
		if least.worst == outcome.Fine {
			break
		}
		if h := l.harmOf(ctx, spare, last, like); h.isLessThan(least) {
			l.Source, least, hasChanged = spare, h, true
		}
	}
	return hasChanged
}

// harmOf reads a replica of the log, and rates it as the replay does.
func (l *Log) harmOf(ctx context.Context, replica Source, last int64, like Findings) (h harm) {
	count := like.Via(func(f finding.Finding) {
		if result := finding.OutcomeOf(&f); result != outcome.Fine {
			h.worst = max(h.worst, result)
			h.offsets += max(1, f.Records())
		}
	})
	log := Log{Topic: l.Topic, Source: replica, logStart: l.logStart}
	if _, err := Replay(ctx, []Log{log}, last, Visitor{Findings: count}); err != nil {
		h.worst = outcome.Failed
	}
	return h
}

package serverlog

import (
	"cmp"
	"slices"

	"github.com/kafsck/kafsck/internal/base/order"
)

// ranked returns the causes, the most likely first. Current problems come before all others, and errors of a later run
// before errors of an earlier run. Otherwise the rank decides, and then the order in the log.
func (h *history) ranked() []*Cause {
	for _, c := range h.causes {
		c.Restarted = h.started > c.run
	}
	slices.SortStableFunc(h.causes, func(a, b *Cause) int {
		if a.isCurrentProblem() != b.isCurrentProblem() {
			return order.TrueFirst(a.isCurrentProblem(), b.isCurrentProblem())
		}
		bothAreErrors := max(a.rank(), b.rank()) <= rankSurvived
		if bothAreErrors && a.run != b.run {
			return b.run - a.run
		}
		// The lowest ranks have messages of all levels, so a minor one would otherwise hide a later, more severe one.
		shareLowRank := a.rank() == b.rank() && a.rank() >= rankRoutine
		if shareLowRank && a.level != b.level {
			return cmp.Compare(b.level, a.level)
		}
		return cmp.Or(a.rank()-b.rank(), cmp.Compare(a.order, b.order))
	})
	var causes []*Cause
	for i, c := range h.causes {
		if first := h.causes[0]; i == 0 || c.Kind != ResultOfEarlierError {
			causes = append(causes, c)
		} else if c.run == first.run && first.LogDir == "" {
			// The result of an earlier error isn't listed, but it may name the log dir that the first cause doesn't.
			first.LogDir = c.LogDir
			first.MoreLogDirs = c.MoreLogDirs
		}
	}
	return causes
}

// isCurrentProblem reports whether a message needs attention, and no later startup has succeeded. Even a warning of
// this kind says more than an error that was fixed in the meantime.
func (c *Cause) isCurrentProblem() bool { return !c.Restarted && c.rank() < rankFixedByBroker }

// The ranks of a cause, the most likely first. Those up to rankSurvived are errors. Even a vague error ranks before
// a known warning, because the warning didn't stop the broker.
const (
	rankFatal = iota
	rankError
	rankVague
	rankSignal
	rankLosingRecords
	rankSurvived
	rankWarning
	rankResult
	rankExitMessage
	rankFixedByBroker
	rankUnfinished
	rankRoutine
	rankPassed
	rankPassedRoutine
)

func (c *Cause) rank() int {
	switch {
	case c.Reason == &stoppedWhileLoading:
		return rankSignal
	case c.StopLoss != "": // Kafka logs this as information, but only a broker that is down is more urgent
		return rankLosingRecords
	case c.Reason == &recovering, c.Reason == &loading:
		return rankUnfinished
	case c.Reason == &stoppedWhileStarting: // even if startup still went on
		return rankRoutine
	case c.passed && c.Kind == Routine:
		return rankPassedRoutine
	case c.passed:
		return rankPassed
	case c.Kind == Routine: // the message is common in a healthy cluster
		return rankRoutine
	case c.Reason == &exitMessage: // a message such as "Exiting Kafka", which gives no cause
		return rankExitMessage
	case c.Kind == ResultOfEarlierError:
		return rankResult
	case c.fixedByBroker:
		return rankFixedByBroker
	case (c.survived || c.afterSignal) && c.level == levelError:
		return rankSurvived
	case c.level < levelError:
		return rankWarning
	// Even a vague error of kafka-storage.sh must rank before the startup that follows it, because that startup only
	// reports the missing meta.properties.
	case c.vague() && !c.brokerMayStillStart:
		return rankVague
	case c.fatal:
		return rankFatal
	}
	return rankError
}

package leaderepoch

import (
	"cmp"
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// After a leader change, replicas can have different records at the same offsets. This file picks the replica whose
// history counts (the authority), and finds the offset at which each other replica diverges from it (that replica's
// limit).

// NoLimit is the limit of a log that doesn't diverge from the partition's history.
const NoLimit = math.MaxInt64

// Log is what one replica's files show about the leader epochs of its partition.
type Log struct {
	// Epochs come from its leader-epoch-checkpoint. If there are none, the epochs of Runs are used.
	Epochs History
	// Inferred means that Epochs come from the batches, so damage may hide an epoch.
	Inferred bool
	// Runs are the offset ranges of its intact batches, in order.
	Runs []Run
	// End is the log end that it is known to have reached, if that is past Runs: the last
	// records may be damaged, lost or deleted.
	End int64
}

// Run is a range of offsets, both included, that one leader wrote.
type Run struct {
	First, Last int64
	Epoch       int32 // −1 if the batches have none
}

// Lineage is the history of a partition's leaders, and how far each log follows it.
type Lineage struct {
	// Authority is the index of the log that the others follow.
	Authority int
	// Epochs is the authority's history, with missing epochs filled in from the other logs.
	Epochs History
	// Limits has, for each log, the offset at which it diverges from the authority, or NoLimit.
	Limits []int64
}

// Choose decides which replica's leader epochs are authoritative. It is the log with the latest
// epoch in which a record was written. Below, a digit is a record of that epoch, and a dot is an
// offset that compaction has removed:
//
//	a  0001122      the authority
//	b  000..22      follows it, although its checkpoint lacks epoch 1
//	c  00011        only lags
//	d  00000        diverges at offset 3: it is a former leader
//	e  000          has led epoch 3 without a record; that decides nothing
//
// The order of the logs only matters among those with the same epochs and the same end. There must
// be at least one log.
func Choose(logs []Log) Lineage {
	written := make([]Log, len(logs))
	authority := 0
	for i, l := range logs {
		written[i] = l.normalized().withoutEmptyEpochs()
		if compareAuthority(written[i], written[authority]) > 0 {
			authority = i
		}
	}
	return Follow(written, authority)
}

// Follow compares the logs with logs[authority], for a caller who knows which log leads. Unlike in Choose, an
// epoch without a record counts, because followers truncate to its start.
func Follow(logs []Log, authority int) Lineage {
	leader := logs[authority].normalized()
	for _, l := range logs {
		// Fill in the epochs that the leader's history lacks. No checksum covers the epoch of a batch, so a
		// history that was inferred from batches is never used to correct one from a checkpoint.
		l = l.normalized()
		if leader.Inferred || !l.Inferred {
			leader.Epochs = leader.Epochs.completedBy(l.Epochs)
		}
	}
	lineage := Lineage{Authority: authority, Epochs: leader.Epochs, Limits: make([]int64, len(logs))}
	for i, l := range logs {
		lineage.Limits[i] = NoLimit
		if i != authority {
			lineage.Limits[i] = l.normalized().limit(leader)
		}
	}
	return lineage
}

// Runs returns the runs that the history gives a log which ends before an offset. Use it for
// segments whose batches were not read.
func (h History) Runs(end int64) (runs []Run) {
	for i, e := range h {
		next := end
		if i+1 < len(h) {
			next = min(end, h[i+1].StartOffset)
		}
		if e.StartOffset < next {
			runs = append(runs, Run{e.StartOffset, next - 1, e.Epoch})
		}
	}
	return runs
}

// normalized returns the log with an End, and with Epochs if its batches have any.
func (l Log) normalized() Log {
	if n := len(l.Runs); n > 0 {
		l.End = max(l.End, l.Runs[n-1].Last+1)
	}
	if len(l.Epochs) > 0 {
		return l
	}
	l.Epochs = nil
	l.Inferred = true
	for _, run := range l.Runs {
		if run.Epoch > l.Epochs.Latest() {
			l.Epochs = append(l.Epochs, statefile.EpochEntry{Epoch: run.Epoch, StartOffset: run.First})
		}
	}
	return l
}

// withoutEmptyEpochs drops the epochs that begin at the log end. A broker notes such an epoch
// when it becomes the leader, and forgets it if it follows again before anybody writes.
func (l Log) withoutEmptyEpochs() Log {
	for n := len(l.Epochs); n > 0 && l.Epochs[n-1].StartOffset >= l.End; n-- {
		l.Epochs = l.Epochs[:n-1]
	}
	return l
}

// compareAuthority is positive if a is more authoritative than b. It prefers the later last epoch, then a
// checkpoint over inferred epochs, and then the longer log. The last comparison only breaks ties, so that the
// order of the logs doesn't matter.
func compareAuthority(a, b Log) int {
	return cmp.Or(
		cmp.Compare(a.Epochs.Latest(), b.Epochs.Latest()),
		cmp.Compare(a.reliability(), b.reliability()),
		cmp.Compare(a.End, b.End),
		slices.CompareFunc(b.Epochs, a.Epochs, compareEntries),
	)
}

func (l Log) reliability() int {
	if l.Inferred {
		return 0
	}
	return 1
}

func compareEntries(a, b statefile.EpochEntry) int {
	return cmp.Or(cmp.Compare(a.Epoch, b.Epoch), cmp.Compare(a.StartOffset, b.StartOffset))
}

func (h History) has(epoch int32) bool {
	return slices.ContainsFunc(h, func(e statefile.EpochEntry) bool { return e.Epoch == epoch })
}

// completedBy adds the epochs of another history that h lacks because of retention, compaction or
// damage. That is safe because two logs that share an epoch also share everything before it. If they
// disagree about where an epoch starts, the earlier offset wins, because a follower only notes an epoch
// at the first batch that it fetches.
func (h History) completedBy(other History) History {
	// other[:shared] ends with the latest epoch that both histories have. Later epochs may have diverged.
	shared := len(other)
	for shared > 0 && !h.has(other[shared-1].Epoch) {
		shared--
	}
	all := slices.Concat(h, other[:shared])
	slices.SortFunc(all, compareEntries)
	all = slices.CompactFunc(all, func(a, b statefile.EpochEntry) bool { return a.Epoch == b.Epoch })
	if !Consistent(all) { // the merged start offsets are out of order, so the histories contradict each other
		return h
	}
	return all
}

// limit returns the offset at which l diverges from leader. It works backwards: two logs with the
// same epoch at one offset agree on all offsets before it (KIP-101).
func (l Log) limit(leader Log) int64 {
	limit := int64(NoLimit)
	for _, run := range slices.Backward(l.Runs) {
		// A run that can't be compared counts as agreeing.
		leaderEpoch, known := leader.Epochs.At(run.Last)
		comparable := known && run.Epoch >= 0
		if !comparable || run.Epoch == leaderEpoch {
			return limit
		}
		// The batch's epoch may be damaged, so the log's own history takes precedence.
		if own, known := l.Epochs.At(run.Last); known {
			run.Epoch = own
		}
		switch end := leader.endOf(run); {
		case end > run.Last: // the whole run belongs to the leader's history
			return limit
		case end > run.First: // only the beginning of the run does
			return end
		}
		// None of the run does, so l diverges at its start or earlier.
		limit = run.First
	}
	return limit
}

// endOf takes a run of another log, and returns the offset at which the run's epoch ends in l. It returns 0 if l
// never had that epoch, and NoLimit if the epoch is still going on in l, or damage in l may hide it.
func (l Log) endOf(run Run) int64 {
	// EndOffset is a leader's reply to a follower: the latest epoch up to the given one, and where it ends. For
	// an epoch below all known ones it returns the given epoch, so has must confirm it.
	const endOfLatestEpoch = NoLimit
	if found, end, _ := l.Epochs.EndOffset(run.Epoch, endOfLatestEpoch); found == run.Epoch && l.Epochs.has(found) {
		return end
	}
	if l.mayHaveLost(run) {
		return NoLimit
	}
	return 0
}

// mayHaveLost reports whether l may lack the epoch of another log's run only because it has lost the batches that
// would show it. For example, l has no checkpoint, has epoch 1 up to offset 9, and is damaged from 10 to 19. A run
// with epoch 2 at the offsets 12 to 15 may then belong to the history of l too.
func (l Log) mayHaveLost(run Run) bool {
	lastSeenEpoch, _ := l.Epochs.At(run.Last) // −1 before the first epoch
	overlaps := func(own Run) bool { return own.First <= run.Last && run.First <= own.Last }
	return l.Inferred && run.Epoch > lastSeenEpoch && !slices.ContainsFunc(l.Runs, overlaps)
}

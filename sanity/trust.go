package sanity

// Some checks assume that they have seen every batch. For example, a jump in a producer's sequence
// means nothing after damaged bytes. This file tracks why that assumption fails, so that those checks
// can avoid false alarms.

// distrust is a reason not to draw conclusions from a log.
type distrust uint8

const (
	damaged          distrust = 1 << iota // bytes that are not an intact batch, or could not be read
	disordered                            // batches whose offsets or contents contradict the surrounding ones
	compacted                             // compaction removed records
	startUnread                           // the log doesn't begin with the partition's first record
	tooManyProducers                      // there are more producers than can be followed
)

// trust records the reasons that have come up while a partition is read in order, for three periods. The reader clears
// segment at the start of each segment, and sinceLastBatch after each batch that is intact and in order.
type trust struct {
	partition      distrust // since the first segment that was read
	segment        distrust // since the segment began
	sinceLastBatch distrust // if set, a gap before the next batch is no new fault
}

// addEverywhere adds a reason for distrust to all three periods.
func (t *trust) addEverywhere(d distrust) {
	t.partition |= d
	t.segment |= d
	t.sinceLastBatch |= d
}

// any reports whether d has at least one of the given reasons.
func (d distrust) any(of distrust) bool { return d&of != 0 }

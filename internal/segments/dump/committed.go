package dump

import (
	"fmt"
	"maps"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/segments/salvage"
)

// consumer knows which batches of a partition a read_committed consumer receives.
type consumer = salvage.Consumer

// loadConsumer works out which batches a read_committed consumer gets from the partition v, and stores that in r,
// so that dump --committed prints only those batches. It notes where the consumer skips batches or stops early.
func (r *run) loadConsumer(v *logdir.View) error {
	c, err := salvage.Consume(r.ctx, r.store, v, r.ToOffset)
	if c == nil {
		return err
	}
	r.reportError(err)              // there is a result despite any error, so the dump continues
	for _, l := range c.Misplaced { // intact batches that contradict the other batches
		r.sink.out.Note("note: %s: positions %d to %d are left out: %s", l.File, l.Position, l.EndPosition, l.Message)
	}
	for _, note := range c.ContradictionNotes(r.wantedOffsets()) {
		r.sink.out.Note("note: %s: %s", v.Path, note)
	}
	if c.Last < r.ToOffset {
		reason := "where a transaction is open"
		if situation.Of(v.Partition).InCopy() { // a later segment may have the marker
			reason = "because this copy has no marker for the transaction there"
		}
		r.sink.out.Note("note: %s: a consumer stops at offset %d, %s. To see that transaction, run kafsck transactions", v.Path, max(c.First, v.FirstBase(), c.Last+1), reason)
	}
	if max(v.FirstBase(), r.FromOffset) < c.First {
		r.hiddenDeleted = append(r.hiddenDeleted, DeletedPartition{Path: v.Path, Below: c.First})
	}
	r.consumer = c
	r.consumerOf = v.Partition
	r.served = servedNames(v) // the logs that a broker serves after its next startup
	return v.Unread()         // the errors for files that couldn't be read
}

// reportUnknownOutcomes reports the partitions of which the output has records that may have been aborted.
func (r *run) reportUnknownOutcomes() {
	for _, path := range slices.Sorted(maps.Keys(r.sink.unverified)) {
		message := salvage.UnknownOutcomeError{Records: r.sink.unverified[path]}.Error()
		if r.Format == Formatted { // it has no place for a mark
			message += ". To see which records, use -f table"
		}
		r.reportOmissions(store.Omission{Reason: store.OutcomeUnknown, Path: path, Message: message})
	}
}

// whyNothingIsCommitted returns the end of the note about an empty output, if --committed has left out deleted records.
func (r *run) whyNothingIsCommitted() string {
	if len(r.hiddenDeleted) == 0 {
		return ""
	}
	first := r.hiddenDeleted[0]
	return fmt.Sprintf("; the records before offset %d of %s are deleted", first.Below, first.Path)
}

package replay

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"math"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file is the entry point of the safety check for a repaired log. Check reads the result next to all copies
// of the partition (the inputs), and refuses it if any of them shows that it is wrong. It compares the leader
// epochs (checkHistory), then the batches and transactions (checkBatches), and for a compacted topic the last
// record of each key (checkKeys). "The plan" is the repair plan that the operator sees.

// Repair is the input of Check: a repaired replica (Result), and the copies to compare it with (the
// inputs).
type Repair struct {
	Result Copy
	// Before is the replica as it was. It has no segments if its directory was gone.
	Before Copy
	// Others are the other replicas, the backups, and segments that the operator copied here from other
	// machines.
	Others []Copy

	// Compacted means that any of the copies may have been compacted.
	Compacted bool
	// LogStart is the first offset that consumers may ask for.
	LogStart int64
	// DeletedBelow is the offset below which the records were deleted. It is below LogStart if remote storage has the rest.
	DeletedBelow int64
	// Reach is the offset up to which the result must have every batch that an input has, or Whole. The broker
	// fetches the rest from its leader. But a replica that is InSync must keep its own batches above Reach too.
	Reach int64

	// Changes are offsets that must be checked. The others are skipped if the files prove that they are untouched, or if
	// the result is only Planned. With nil, the whole logs are checked.
	Changes offsets.Spans
	// GivenUp are the offsets that the plan names as lost.
	GivenUp offsets.Spans
	// Decided has the planned outcomes of transactions whose markers may be lost, by first offset.
	Decided map[int64]Outcome
	// PreferredFrom is the offset from which on a Preferred copy overrules the others.
	PreferredFrom int64

	// Scratch makes a file for keys that don't fit into memory. It is nil in a run that only reads.
	Scratch func() (Scratch, error)
	// Passed, if not nil, remembers a result that passed before it was written, so that the check of its files needn't
	// compare the keys again.
	Passed *Passed
}

// Whole is the Reach of a result that must hold all that any input has.
const Whole = math.MaxInt64

// Outcome is the state of a transaction.
type Outcome int

// The outcomes.
const (
	Open Outcome = iota + 1
	Committed
	Aborted
)

// Copy is the files of one copy of a partition.
type Copy struct {
	Path     string
	Segments []logdir.Segment
	// Snapshots are its producer snapshots.
	Snapshots []logdir.Entry
	// Planned takes the place of Segments in a result that isn't written yet.
	Planned *Planned
	// Epochs is the leader-epoch-checkpoint, if it is valid: its entries rise in epoch and offset.
	Epochs []statefile.EpochEntry
	// HighWatermark and CleanedTo (the log cleaner's offset) come from the log dir's checkpoints, or are 0.
	HighWatermark, CleanedTo int64

	Standing Standing
	// Missing are offsets that the copy is known to have lost. It needn't include those in damaged bytes, which
	// Check finds by itself.
	Missing offsets.Spans
	// Healed are the offsets of damaged batches that can be corrected so that their checksums match. Unlike other
	// damage, they can't hide a tombstone or a transaction marker.
	Healed offsets.Spans

	part *part // nil if the whole copy is compared
}

// Planned is a log without files. Its .txnindex can only be checked once it is written.
type Planned struct {
	// Start is the base offset of its first segment.
	Start int64
	// From yields its batches from the one with an offset on.
	From func(offset int64) iter.Seq2[*recordbatch.Batch, error]
}

// Standing says how authoritative a copy is when copies differ.
type Standing int

// The standings.
const (
	// Unknown applies to backups, to followers that merely lag, and to all replicas if there is no metadata.
	Unknown Standing = iota
	// Behind is a replica that can't lead at the next startup, and whose log may have diverged from the leader's.
	// Records that only such a replica has are distrusted, because an election may have discarded them.
	Behind
	// InSync is a replica that may lead at the next startup.
	InSync
	// Preferred is the operator's choice. Where it has no damage, no other input counts.
	Preferred
)

// CopyOf returns a partition directory as the broker's next startup will find it, with complete .swap files in
// place of the segments that they replace.
func CopyOf(p *logdir.Partition) Copy {
	c := Copy{Path: p.Path, Segments: p.AfterSwaps().Segments, Snapshots: p.Snapshots, Epochs: p.ValidEpochs()}
	c.HighWatermark, _ = p.Checkpointed(logdir.KindHighWatermarks)
	c.CleanedTo = situation.CleanedToOf(p).Value
	return c
}

// Check returns nil if the result may replace the replica, and a *Refusal if an input
// proves it wrong. ErrTooManyKeys means that everything else has passed, but the keys are unchecked, because they don't
// fit into memory and r.Scratch is nil. Other errors mean that there are too many copies, or that a file could not be
// read or written.
func Check(ctx context.Context, r Repair) error {
	return check(ctx, r, defaultMemoryLimits)
}

// checker holds the state of one call of Check. Each log is a Copy with what a first pass over it has found: its end
// offset, its damage, its leader epochs and the entries of its .txnindex files.
type checker struct {
	Repair
	result, beforeRepair *log
	inputs               []*log // beforeRepair comes first
	memoryLimits         memoryLimits

	// fetchesFrom is the offset from which the result may lack batches, because the broker will fetch
	// them.
	fetchesFrom int64
	// lastGap is the last offset at which no copy has a record, or −1. A tombstone that all
	// cleaners have removed can't have had a higher offset.
	lastGap int64
	// recordCount is about how many records the logs have together.
	recordCount int64
}

// CheckOthers returns an error if count is more copies than Check can compare a result with.
func CheckOthers(count int) error {
	const mostOthers = maxLogs - 2 // beside the result, and the replica as it was
	if count > mostOthers {
		return fmt.Errorf("exceeds kafsck's limit of %d other copies of a partition; give fewer", mostOthers)
	}
	return nil
}

func check(ctx context.Context, r Repair, limits memoryLimits) error {
	if err := CheckOthers(len(r.Others)); err != nil {
		return err
	}
	r.Result.Standing = r.Before.Standing
	r.Result.Missing = nil
	err := checkWindows(ctx, r)
	if _, refused := errors.AsType[*Refusal](err); refused || errors.Is(err, errNeedsWholeLogs) {
		return checkWholeLogs(ctx, r, limits)
	}
	return err
}

func checkWholeLogs(ctx context.Context, r Repair, limits memoryLimits) error {
	t, err := newChecker(ctx, r)
	if err != nil {
		return err
	}
	t.memoryLimits = limits
	fingerprint := t.result.fingerprint()
	passedBefore := r.Passed.has(fingerprint)
	// A result is checked twice: as a Planned log, and again after it is written. If the batches are the same, only
	// the .txnindex files are new, and without transactions there is nothing in them to check.
	hasTransactions := t.result.hasMarkers || len(t.result.abortsByMarkerOffset) > 0
	if passedBefore && !hasTransactions {
		return nil
	}
	if err := t.surveyInputs(ctx); err != nil {
		return err
	}
	if err := t.compare(ctx, nil); err != nil {
		return err
	}
	if !r.Compacted || passedBefore {
		return nil
	}
	if err := t.checkKeys(ctx); err != nil {
		return err
	}
	r.Passed.note(fingerprint)
	return nil
}

// newChecker reads the result once, to find its damage and its leader epochs.
func newChecker(ctx context.Context, r Repair) (*checker, error) {
	const resultIndex = 0                           // the inputs are numbered from 1
	trustAnyEnd := func(int64) bool { return true } // even that of a last batch after a gap; see mayEndAt
	result, err := survey(ctx, r.Result, resultIndex, trustAnyEnd, nil)
	return &checker{Repair: r, result: result, lastGap: -1}, err
}

func (r *Repair) inputCopies() []Copy { return append([]Copy{r.Before}, r.Others...) }

func (t *checker) surveyInputs(ctx context.Context) error {
	for i, c := range t.inputCopies() {
		input, err := t.surveyInput(ctx, c, i+1)
		if err != nil {
			return err
		}
		t.inputs = append(t.inputs, input)
	}
	t.beforeRepair = t.inputs[0]
	return nil
}

// compare applies all rules but that for keys. open are the replica's transactions before the first batch that is read.
func (t *checker) compare(ctx context.Context, open map[int64]transaction) error {
	if err := t.checkHistory(ctx); err != nil {
		return err
	}
	// The result must be complete up to the required offset, and also up to where it
	// ends or diverges from the partition's leader epochs.
	t.fetchesFrom = max(t.Reach, t.result.endOrDivergence())
	return t.checkBatches(ctx, open)
}

// mayEndAt reports whether to trust an input whose last batch follows a gap and ends at this offset. A flipped
// bit in that batch's base offset would look the same, so it is only trusted if the result ends there too. In a
// compacted log gaps are normal, so any end up to the result's is trusted.
func (t *checker) mayEndAt(end int64) bool {
	if t.Compacted {
		return end <= t.result.end
	}
	return end == t.result.end
}

// planGivesUpAny reports whether the plan names any of the offsets from first to last as lost.
func (t *checker) planGivesUpAny(first, last int64) bool {
	return touches(t.GivenUp, first, last)
}

// mayInheritFrom reports whether the result may keep flaws that Kafka itself caused in this input, such
// as a missed tombstone. That is true for the replica itself, and for the operator's preferred copy.
func (t *checker) mayInheritFrom(input *log) bool {
	return input == t.beforeRepair || input.Standing == Preferred
}

func touches(spans offsets.Spans, first, last int64) bool {
	return len(spans) > 0 && spans.Touches(offsets.Span{First: first, Last: last})
}

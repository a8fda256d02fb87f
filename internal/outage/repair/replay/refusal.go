package replay

import "fmt"

// Refusal is the reason why a repaired log (the result) must not replace the replica. This package finds such
// reasons by comparing the result with each input of the repair: the replica as it was, the other replicas, and
// backups. The input that proves the result wrong is called the witness.
type Refusal struct {
	Kind   Kind
	Offset int64
	// Key is set for KeyLost, KeyBack and TombstoneSkipped.
	Key []byte
	// Producer is set for Ending, Hanging and AbortUnindexed.
	Producer int64
	// Witness is the path of the copy that proves the result wrong.
	Witness string
}

// Kind is the rule that a result breaks.
type Kind int

// The kinds of refusal.
const (
	// Lost: the result lacks a batch of the witness.
	Lost Kind = iota + 1
	// Dropped: the result ends before a batch that the broker would keep without a repair.
	Dropped
	// Conflict: the witness has another batch at the offset, and the leader epochs don't decide.
	Conflict
	// Superseded: the result gains records that a later leader has replaced.
	Superseded
	// Unproven: the result gains records that only replicas out of sync have.
	Unproven
	// KeyLost: in a compacted log, a key lacks its latest value.
	KeyLost
	// KeyBack: a key that a tombstone had deleted has a value again.
	KeyBack
	// TombstoneSkipped: the checkpointed cleaner offset is above a tombstone that the cleaner
	// hasn't applied. The cleaner would remove the tombstone, and keep the value that it deletes.
	TombstoneSkipped
	// Ending: the transaction that begins at the offset has another outcome than in the witness.
	Ending
	// Hanging: the transaction that begins at the offset stays open, but has or may have ended.
	Hanging
	// AbortUnindexed: no .txnindex hides the aborted transaction that begins at the offset.
	AbortUnindexed
)

func (r *Refusal) Error() string {
	switch r.Kind {
	case Lost:
		return fmt.Sprintf("the result would lack offset %d, which is intact in %s", r.Offset, r.Witness)
	case Dropped:
		return fmt.Sprintf("the result would lack offset %d, which the broker would keep in %s without a repair", r.Offset, r.Witness)
	case Conflict:
		return fmt.Sprintf("%s has a different intact batch at offset %d, and the leader epochs don't show which one is right", r.Witness, r.Offset)
	case Superseded:
		return fmt.Sprintf("from offset %d on, the result would have records of a former leader, which conflict with the leader epochs of %s", r.Offset, r.Witness)
	case Unproven:
		return fmt.Sprintf("from offset %d on, the result would have records that may never have been committed: %s could be elected, and has no trace of them", r.Offset, r.Witness)
	case KeyLost:
		return fmt.Sprintf("a key would lose its latest value, which %s has at offset %d", r.Witness, r.Offset)
	case KeyBack:
		return fmt.Sprintf("the key of offset %d would come back, although %s shows that it was deleted", r.Offset, r.Witness)
	case TombstoneSkipped:
		return fmt.Sprintf("the cleaner would remove the tombstone at offset %d, and keep the value that it deletes", r.Offset)
	case Ending:
		return fmt.Sprintf("the transaction of producer %d from offset %d would not end as it does in %s", r.Producer, r.Offset, r.Witness)
	case Hanging:
		return fmt.Sprintf("the transaction of producer %d from offset %d would stay open, although it may have ended in %s", r.Producer, r.Offset, r.Witness)
	case AbortUnindexed:
		return fmt.Sprintf("no .txnindex would hide the aborted transaction of producer %d from offset %d", r.Producer, r.Offset)
	}
	return fmt.Sprintf("the result is wrong at offset %d", r.Offset)
}

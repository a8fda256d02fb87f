package transactions

import (
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
)

// State is the outcome of a transaction.
type State string

// The states.
const (
	Open      State = "open"
	Committed State = "committed"
	Aborted   State = "aborted"
)

// This file has the JSON objects of the report about a partition's transactions and producers. The Type field
// of each is a constant that names the kind of object; its value is in the comment beside the field.

// Transaction is one transaction of a producer in a partition.
type Transaction struct {
	Type          string `json:"type"` // transaction
	Partition     string `json:"partition"`
	ProducerID    int64  `json:"producerId"`
	ProducerEpoch int16  `json:"producerEpoch"`
	FirstOffset   int64  `json:"firstOffset"`
	// LastOffset is the offset of the marker or, for an open transaction, of its last data.
	LastOffset int64 `json:"lastOffset"`
	State      State `json:"state"`
	// AgeMs is the time from its beginning to the largest timestamp of the log;
	// null if its beginning has no time.
	AgeMs *int64 `json:"ageMs"`
	// Began is the timestamp of its beginning. It is only set if AgeMs is.
	Began int64 `json:"-"`
	// CoordinatorEpoch comes from the marker, −1 if there is none.
	CoordinatorEpoch int32 `json:"coordinatorEpoch"`
	Batches          int64 `json:"batches"` // number of data batches
	Records          int64 `json:"records"`
	// FromSnapshot is set if the transaction began before the start of the log. It is the path of the
	// producer snapshot that lists the transaction.
	FromSnapshot *string `json:"fromSnapshot"`
	// Abort is the command that ends an open transaction, unless it was committed, still can be, or an unread log may show that.
	Abort *string `json:"abort"`
	// Decided is the proven outcome of a transaction that is only open because this replica lacks its marker, or else null.
	Decided *State `json:"decided"`
	// Suggested is set instead if only timestamps connect the transaction with an outcome in another log.
	Suggested *State `json:"suggested,omitempty"`
	// EarlierEpoch is set if the first records of an open transaction belong to an earlier one, whose marker is missing.
	EarlierEpoch *int16 `json:"earlierEpoch,omitempty"`
	// Coordinator is only set for an open transaction whose producer is in the given __transaction_state.
	Coordinator *Coordinator `json:"coordinator,omitempty"`

	// mayGetCommit means that other logs show or suggest a commit, whose marker may still arrive.
	mayGetCommit bool
	// isUnexamined means that its coordinator's log may show the outcome, but that kafsck only got a single log or a copy.
	isUnexamined bool
	// unread are the replicas of its coordinator's log that may show an outcome, if none is Decided. After a commit, it only has UnknownDisks.
	unread survey.UnreadCopies
	// nameInRepair is set if kafsck repair writes a marker once --commit or --abort names the transaction.
	nameInRepair *decision.TransactionID
	// nameIfOnlyBroker is set instead if that repair is only right without other brokers, and no file shows whether there are any.
	nameIfOnlyBroker *decision.TransactionID
}

// Ghost is a transaction that the broker considers open because of a producer
// snapshot, although the log has no such open transaction. File is that snapshot.
type Ghost struct {
	Type          string `json:"type"` // ghost
	Partition     string `json:"partition"`
	File          string `json:"file"`
	ProducerID    int64  `json:"producerId"`
	ProducerEpoch int16  `json:"producerEpoch"`
	FirstOffset   int64  `json:"firstOffset"`
	Message       string `json:"message"`
}

// Producer is the state of a producer at the end of the log.
type Producer struct {
	Type                  string `json:"type"` // producer
	Partition             string `json:"partition"`
	ProducerID            int64  `json:"producerId"`
	ProducerEpoch         int16  `json:"producerEpoch"`
	CoordinatorEpoch      int32  `json:"coordinatorEpoch"`
	FirstSequence         int32  `json:"firstSequence"` // of the last batch
	LastSequence          int32  `json:"lastSequence"`
	LastOffset            int64  `json:"lastOffset"`
	LastTimestamp         int64  `json:"lastTimestamp"`
	CurrentTxnFirstOffset int64  `json:"currentTxnFirstOffset"`
}

// Summary is the last object of a partition's report.
type Summary struct {
	Type             string `json:"type"` // transactions-summary
	Partition        string `json:"partition"`
	LogEndOffset     int64  `json:"logEndOffset"`
	LastStableOffset int64  `json:"lastStableOffset"`
	// BlockedBy is the producer whose transaction holds back the last stable
	// offset; null if there is none.
	BlockedBy *int64 `json:"blockedBy"`
	Open      int64  `json:"open"`
	Committed int64  `json:"committed"`
	Aborted   int64  `json:"aborted"`
	Ghosts    int64  `json:"ghosts"`
	// Forgotten is the number of transactions that are open in the log, but unknown to a broker after startup, as
	// after a clean shutdown without producer snapshots. They block no consumer, and aren't counted in Open.
	Forgotten        int64 `json:"forgotten"`
	Producers        int64 `json:"producers"`
	LargestTimestamp int64 `json:"largestTimestamp"`
	Damaged          bool  `json:"damaged"` // whether markers may be missing
}

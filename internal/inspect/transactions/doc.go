// Package transactions reports the transactions in a partition's log: which are
// open, committed or aborted, and which one holds back the last stable offset.
//
// It replays the log as a broker does (package producerstate), but continues after damage, and
// begins without a snapshot, so the result is what the log itself shows. Which transactions are open,
// however, is taken from the broker's predicted state after startup (package startup), because that
// state is what consumers get.
//
// A transaction that began before the
// log's first record is only in a producer snapshot. A ghost is a transaction that the log
// contradicts but the broker considers open, because it trusts a snapshot
// (startup.Prediction.Ghosts).
package transactions

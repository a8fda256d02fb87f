// Package transactions reports the transactions in a partition's log: which are open, committed or aborted, and
// which one holds back the last stable offset.
//
// Begin with read.go.
//
// It has two sources. First it replays the log as a broker does (package producerstate), except that it
// continues after damage and begins without a producer snapshot. That gives what the log itself shows. The list
// of open transactions, however, comes from a simulation of the broker's next startup (package startup), which
// does load a snapshot, because the broker's state decides what consumers get.
//
// The two can differ. A transaction that began before the log's first record is only known from the snapshot. A
// "ghost" is a transaction that has ended according to the log, but that the broker considers open because it
// trusts a snapshot (startup.Prediction.Ghosts).
package transactions

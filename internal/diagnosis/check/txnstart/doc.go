// Package txnstart finds where a transaction began, if the log has a gap between two segments while it looks open.
//
// A replay of the log gives a producer's records the outcome of its next marker. That is a guess if a segment in between
// is gone, because it may have had another marker:
//
//	5  6  | [lost: COMMIT] |  20  21  ABORT
//
// The replay takes this for one aborted transaction, and so hides the committed records 5 and 6. Compaction doesn't explain
// such a gap, because the log cleaner would also have removed aborted records. A gap inside a segment doesn't count: a
// follower gets those when it catches up with a leader that has compacted its log.
//
// A *part* is a series of the producer's batches without such a gap, as 5 to 6 above. A *witness* is a file that the broker
// wrote while it still had the missing offsets: a producer snapshot or a .txnindex after the gap.
package txnstart

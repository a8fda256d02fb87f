// Package isolation decides which records a read_committed consumer gets. It uses the markers in
// the log, so it needs no .txnindex.
//
// A transaction begins with a producer's first record, and ends with its next marker. A consumer
// skips aborted records, and stops at the first transaction that is open.
//
// Compaction complicates this, because the log cleaner can remove the records of a batch and keep its header. It
// does so with a producer's last batch, and with a marker that is no longer needed. An emptied marker no longer
// says commit or abort, so it ends nothing. Each line below shows the batches of one producer: d is a data
// batch, C a commit marker, and a batch in brackets has been emptied.
//
//	d  d  C      committed
//	(d)          nothing is open: the cleaner has removed the records, and later the marker
//	d  (C)       open: a follower was offline while its leader emptied the marker
//	d  (C) d  C  the broker sees one transaction, but nobody knows how the first d ended
//
// The log alone doesn't always show what a broker considers open. A broker doesn't replay the log before its
// newest producer snapshot, so that snapshot decides which transactions are open at its offset. It can
// contradict the table in two ways. A follower that fetched (d) when it was already empty treats it as the start
// of a transaction. And if a snapshot has missed a marker, the transaction stays open although the log has ended
// it.
package isolation

// Package isolation decides which records a read_committed consumer gets. It uses the markers in
// the log, so it needs no .txnindex.
//
// A transaction begins with a producer's first record, and ends with its next marker. A consumer
// skips aborted records, and stops at the first transaction that is open.
//
// The cleaner keeps a producer's last batch, even without its records. Below, d is a batch with
// records, C a commit marker, and a batch in brackets is empty:
//
//	d  d  C      committed
//	(d)          nothing is open: the cleaner has removed the records, and later the marker
//	d  (C)       open: a follower was offline while its leader emptied the marker
//	d  (C) d  C  the broker sees one transaction, but nobody knows how the first d ended
//
// A broker doesn't replay the log before its newest producer snapshot, so that snapshot decides
// which transactions are open at its offset. A follower that fetched (d) does treat it as an open
// transaction, and so does a broker whose snapshot has missed a marker.
package isolation

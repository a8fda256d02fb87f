// Package lookup finds an offset or a timestamp in a partition. It searches twice, and returns every step:
//
//   - The log's search (offset.go, time.go) finds the right record whatever the indexes contain. It tests each entry
//     against the log, scans from position 0 if the entry doesn't fit, and continues after damage.
//   - The broker's search (broker.go) trusts the indexes and the batch headers as Kafka does. It ends with a batch,
//     with nothing, or with a failure.
//
// Begin with lookup.go, which runs both searches for each partition.
//
// compare.go explains a difference between the two answers.
//
// The steps for an offset (UnifiedLog.read, LocalLog.read,
// LogSegment.translateOffset):
//
//   - offsets below the log start offset don't exist;
//   - the segment is the one with the greatest base offset ≤ the target;
//   - its .index returns the largest entry ≤ the target, or none: position 0;
//   - the scan from there stops at the first batch whose last offset ≥ the target;
//   - if the segment has none, the next segment is searched.
//
// The steps for a timestamp (UnifiedLog.fetchOffsetByTimestamp,
// LogSegment.findOffsetByTimestamp, FileRecords.searchForTimestamp):
//
//   - the segment is the first whose largest timestamp ≥ the target; for one
//     without timestamps, the file's modification time is used;
//   - its .timeindex returns the largest entry ≤ the target, or none;
//   - its .index returns the position for that entry's offset, or for the log
//     start offset if that is larger;
//   - the result is the first record from there whose timestamp ≥ the target, at
//     or above the log start offset. This is the order of the log: timestamps may
//     be out of order.
//
// With intact indexes, only these are read: pages of the indexes, headers of the scanned batches, and the batch with
// the record. For a record of a transaction, transaction.go also reads on to its marker.
//
// # Terms
//
// A lookup (l) is one search in a partition, and l.open is the segment that it is searching. Its Result has a Walk for
// each segment that was searched: the search in the .index, and then the scan of the batch headers. A "legacy" batch is
// a message of format v0 or v1.
package lookup

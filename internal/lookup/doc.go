// Package lookup follows the path of a broker from an offset or a timestamp to a
// record: it chooses a segment, searches the index, and scans the log from there.
// It returns every step, so that its counts show the cost for the broker.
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
// A broker trusts its indexes, but this package doesn't: an entry must lead to a
// batch that begins at or below its offset. Otherwise the scan starts at 0 and the
// entry is reported, so the result is right whatever the indexes contain. Only
// these are read: pages of the index, headers of the scanned batches, and the batch
// with the record.
//
// # Terms
//
// A lookup (l) is one search in a partition, and l.open is the segment that it is searching. Its Result has a Walk for
// each segment that was searched: the search in the .index, and then the scan of the batch headers. A "legacy" batch is
// a message of format v0 or v1.
package lookup

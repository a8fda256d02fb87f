// Package logsegment models what a broker does when it recovers a segment:
// LogSegment.recover, with the walk of FileLogInputStream and the only check
// that it makes of a batch, ensureValid. It reads a .log and returns the result
// of the recovery: how many bytes remain, where and why the log is truncated,
// the three indexes, leader epochs, and the producer state.
//
// Begin with segment.go, where [Segment] recovers one log.
//
// It models Kafka and doesn't check the log otherwise. It accepts what Kafka
// accepts (a magic of 3, a wrong record count, records that can't be decoded).
// An exception that Kafka throws is part of the result.
//
//	result, err := logsegment.Segment(file, size, logsegment.Options{BaseOffset: 0, Interval: 4096, …})
//
// # The walk
//
// At each position (FileLogInputStream.nextBatch, since 2.0):
//
//	17 bytes or fewer are left      the end, silently
//	length below 14                 CorruptRecordException
//	the batch would end past the    the end, silently
//	file
//	magic below 2, also negative    a message of v0 or v1
//	magic above 1, also 3 to 127    a batch of v2
//
// Then ensureValid checks that a v2 batch has at least 61 bytes, and that the checksum is right. If the last
// offset is not 0…2³¹−1 above the segment's base offset, LogSegmentOffsetOverflowException is thrown.
//
// Recovery catches CorruptRecordException and InvalidRecordException, and truncates the log at the start of that
// batch. If the cause is a commit or abort marker that can't be decoded, the marker's batch is kept, and the log
// is truncated just after it. Other exceptions are not caught: the log fails to load.
//
// # Index entries
//
// A batch gets an entry in the offset index when its position is more than index.interval.bytes above the position
// of the last batch that got one (position 0 if none has yet). The entry has the last offset of the batch (before
// 2.0: the first one). At the same time, and at the end, the time index gets an entry if the largest timestamp so
// far is larger than in its previous entry. That entry has the last offset of the first batch with this timestamp.
//
// Segment uses one buffer of at most 16 MiB, depending on the size of the
// batches, and memory for the index entries. The size of the log doesn't
// matter.
package logsegment

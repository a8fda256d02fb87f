package topics

// ReaderNeed says where a log must have a record, so that the topic's reader inside the broker gets to the end of that log.
// Kafka's own logs always have one there, but a repair that gives up offsets could leave an empty batch or a gap instead.
type ReaderNeed uint8

// The needs.
const (
	// NoRecord is for a reader that advances batch by batch. Consumers do that, and so do the coordinators of groups and of
	// share groups (GroupMetadataManager.doLoadGroupsAndOffsets and CoordinatorLoaderImpl.load).
	NoRecord ReaderNeed = iota
	// RecordAtEndOfSegment is for the transaction coordinator. Before Kafka 4, it advances only at a record
	// (TransactionStateManager.loadTransactionMetadata). A read never crosses the end of a segment, so it reads an empty
	// batch there again and again. Followers roll their segments independently, so no position in its log is safe.
	RecordAtEndOfSegment
	// RecordAtEndOfLog is for the consumer of __remote_log_metadata, which waits for a record with the log's last offset,
	// unless the log is empty (ConsumerTask.maybeMarkUserPartitionsAsReady). Until then, its broker neither reads nor
	// uploads remote segments, so no record ever follows. It stores no offset, so the offsets of a lost end may be reused.
	RecordAtEndOfLog
)

// ReaderNeeds returns what the reader of the topic needs.
func (t Topic) ReaderNeeds() ReaderNeed {
	switch t {
	case TransactionState:
		return RecordAtEndOfSegment
	case RemoteLogMetadata:
		return RecordAtEndOfLog
	}
	return NoRecord
}

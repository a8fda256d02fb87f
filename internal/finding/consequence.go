package finding

// This file says what a fault means for the broker and its consumers, by its code and by where its file is. Every
// command prints these sentences. A check only replaces one if it has worked out more, such as the number of records
// that a recovery would delete. The effect of a damaged index is worked out for its whole segment; see Harm.

const snapshotIsDropped = "if startup needs it, the broker deletes it, loads the previous snapshot and replays the log; normally only the newest one is needed"

// consequences has the usual consequence of a code, for a file that a broker loads from its own disk.
var consequences = map[Code]string{
	// Records that are lost, or that the next startup deletes.
	RecordsMissing:    "a follower fetches the records again; if this replica leads, new records reuse the lost offsets",
	RecordsUncertain:  "the broker doesn't notice; compare with another replica to see whether the records exist",
	ExpiredEarly:      "the next startup removes those files",
	SegmentsTruncated: "the next startup removes those files, which may be the last copy",
	SegmentRenamed:    "the broker doesn't notice, and consumers skip the gap",
	RetentionDue:      "the broker deletes all its segments about 30 seconds after startup",
	PartitionDelete:   "the broker deletes the directory about a minute after the next startup",
	StrayRecords:      "the broker keeps the directory, but consumers can't read its records",
	LogStartOutdated:  "if this replica leads, consumers that start at the earliest offset get no records",
	RemoteIncomplete:  "if remote storage has the same fault, fetches from this segment may fail",

	// Logs and the order of their batches.
	LogTooLarge:               "the broker does not start, even after a clean shutdown: opening the segment throws KafkaException",
	LogTextConverted:          "the broker treats this as damage, and truncates the log here after an unclean shutdown",
	OffsetBelowBase:           "after an unclean shutdown, the broker does not start: LogSegmentOffsetOverflowException; lookups can't find the batch's records",
	OffsetNotIncreasing:       "if recovery writes an index entry for this batch, it throws InvalidOffsetException and empties the whole segment; otherwise lookups find the wrong batch",
	OffsetOverflow:            "after an unclean shutdown, the broker splits the segment; the log cleaner fails on it",
	OffsetOverlapsNextSegment: "lookups of the shared offsets use the next segment, so nobody reads them from this batch",
	OffsetGap:                 "consumers skip the gap, which is normal if the topic is or was compacted",
	SegmentUndated:            "lookups by time miss the records after this segment, and retention by time stops at it",

	// The content of a batch. Log recovery checks only its size and its checksum, and so keeps it (LogSegment.recover).
	BatchBadCodec:             "recovery keeps the batch; consumers fail with \"Unknown compression type\" and can't continue",
	BatchUnknownAttributes:    "the broker ignores the unknown bits, because it uses only the low seven",
	BatchDecompressFailed:     "recovery keeps the batch; consumers fail to decompress it and can't continue",
	BatchDecompressLimit:      "not checked, because the batch decompresses to more than the limit",
	BatchCountMismatch:        "recovery keeps the batch; consumers fail with InvalidRecordException and can't continue",
	BatchTrailingBytes:        "recovery keeps the batch; consumers fail with InvalidRecordException and can't continue",
	BatchLastOffsetMismatch:   "recovery keeps the batch; lookups of its last offsets find the next batch",
	BatchMaxTimestampMismatch: "retention and lookups by time trust the header, so a lookup may skip the batch or find nothing in it",
	RecordMalformed:           "recovery keeps the batch; consumers fail to read it and can't continue",
	RecordOffsetNotIncreasing: "recovery keeps the batch; consumers get records twice, or not at all",
	ControlMalformed:          "if the broker recovers the log or replays this marker, it fails and does not start, and recovery truncates what follows; read_committed consumers fail here",

	// Leader epochs, producers and transactions.
	EpochMissing:           "if this replica leads, its followers may keep truncating their logs, and never catch up",
	EpochUnknown:           "followers that compare epochs may truncate at the wrong offset",
	EpochDecreased:         "recovery accepts the epoch; followers that compare epochs may truncate at the wrong offset",
	ProducerEpochDecreased: "replaying the log fails in some versions with ProducerFencedException; others use a wrong epoch",
	SequenceGap:            "consumers don't notice; unless the topic is compacted, records may be missing between the two batches",
	SequenceRepeated:       "if the records are the same, consumers get them twice",
	TransactionOpen:        "read_committed consumers can't read past this offset until the transaction ends",
	TransactionAbandoned:   "read_committed consumers stop there, and the producer's next transaction decides the outcome of these records too",
	TransactionGhost:       "the next startup loads the snapshot and finds no marker for the transaction; compaction stops too",

	// Internal topics.
	CoordinatorFails:         "while this broker leads the partition, the consumer groups stored in it don't work",
	CoordinatorHangs:         "before Kafka 4, the transaction coordinator never finishes loading this partition, and its transactional producers time out",
	MetadataGap:              "the node doesn't notice the gap, so it lacks metadata changes that the other nodes have",
	MetadataReference:        "a controller stops at this record at every startup",
	RecordUndecodable:        "the node does not start",
	KRaftCheckpointMalformed: "a controller or broker that loads this snapshot fails to start",

	// Indexes and producer snapshots.
	IndexMissing:         "the next startup recovers the whole segment to rebuild the index; Kafka before 2.3 may use an empty index instead",
	TimeIndexMissing:     Undated[0].Text + "; " + Undated[1].Text,
	TxnIndexEntryMissing: "read_committed consumers get its records, as if it were committed",
	SnapshotCRCMismatch:  snapshotIsDropped,
	SnapshotSize:         snapshotIsDropped,
	SnapshotVersion:      snapshotIsDropped,
	SnapshotMismatch:     "a broker that loads it may accept duplicates or refuse good batches; without the file, it replays the log",
	UploadBlocked:        "as the leader, the broker uploads nothing more of this partition, so the disk fills up",
	SnapshotMissing:      "the broker forgets all producers and open transactions at the next startup, so aborted records can become visible",

	// Other files.
	CheckpointEpochOrder:       "the broker accepts the file, so followers that ask where an epoch ended get a wrong offset and truncate there",
	CheckpointOffsetOutOfRange: "the log would start after its end, so the broker deletes all segments of the partition",
	FileName:                   "the broker ignores it",
	FileOrphan:                 "the broker deletes it at the next startup; if the log was lost, its records are gone",
	OwnerMismatch:              "the broker fails with AccessDeniedException at the next startup, and the log dir goes offline",
	PartitionDuplicate:         "the broker does not start",
	TopicIDMismatch:            "the broker assumes that the partition belongs to another topic with the same name, so it renames it to -stray or fails to load it",
	IOError:                    "not checked",
	Unsupported:                "not checked",
}

// Recode gives a finding another code, with the severity and the consequence of that code.
func (f *Finding) Recode(code Code) {
	f.Code = code
	f.Severity = code.Severity()
	f.Broker = consequences[code]
}

// RestateAsRemote replaces the consequence of a finding that is about a file of a remote segment. A broker neither
// loads nor recovers such a segment, but only downloads its files when a consumer or a follower needs them.
func RestateAsRemote(f *Finding) {
	if consequence := remoteConsequence(f.Code); consequence != "" {
		f.SetConsequence(consequence)
		// These count what a recovery would truncate.
		f.Detail.LostBatches = nil
		f.Detail.LostRecords = nil
	}
}

// remoteConsequence returns what a fault does to a remote segment, or "" if that is the same as for a local one.
func remoteConsequence(code Code) string {
	switch code.Class() {
	case BrokenBytes, BadContent:
		return "if remote storage has the same bytes, consumers may stop here once the local segments have expired"
	case Misplaced:
		return "consumers of this remote segment may skip records, or get them at the wrong offsets"
	}
	switch code {
	case IndexMissing, IndexSize, IndexBeyondLog, IndexStaleTail, IndexPreallocated:
		return "no broker rebuilds a remote index, and fetches from this segment may fail"
	case TimeIndexMissing, TimeIndexSize, TimeIndexStaleTail, TimeIndexPreallocated, TimeIndexLastEntryMissing:
		return "no broker rebuilds a remote index, and lookups by time in this segment may fail or miss records"
	case TxnIndexSize, TxnIndexVersion, TxnIndexNotIncreasing, TxnIndexMismatch, TxnIndexEntryMissing:
		return "read_committed consumers may stop, get records of aborted transactions, or miss committed ones"
	case SnapshotCRCMismatch, SnapshotVersion, SnapshotSize, SnapshotMismatch:
		return "a new replica whose local log begins after this segment may get a wrong producer state"
	case FileOrphan:
		return "if remote storage lacks the log too, consumers can't read its records once the local segments have expired"
	case EpochDecreased, ProducerEpochDecreased:
		return "a broker serves the batch from remote storage as it is"
	}
	return ""
}

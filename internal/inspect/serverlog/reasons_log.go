package serverlog

import "github.com/kafsck/kafsck/internal/finding"

// indexPointsIntoBatch can make a read find any size, and most often 0, because a batch has many fields that begin with zeros.
var indexPointsIntoBatch = Possibility{finding.IndexPositionNotABatch, "An index points into a batch, so the broker reads other bytes as a size. Rebuild the index."}

// logReasons explain messages about the content of segments.
var logReasons = []Reason{
	{
		Kind:  CauseInLogDirs,
		Code:  finding.BatchCRCMismatch,
		Title: "a batch is corrupt, but the message doesn't say how",
		Why:   "The cause depends on who got the message.",
		PossibleCauses: []Possibility{
			{finding.BatchCRCMismatch, "A consumer or a follower got this: the batch is damaged in the log of the partition's leader. Check that broker."},
			{Text: "A producer got this: the broker refused its batch, and didn't write it. The record has no key and the topic is compacted, or the client has a bug."},
		},
		causeIsInException: true,
		recognisedBy: []finding.Message{
			{Exception: "CorruptRecordException"},
			{Exception: "CorruptRecordException", Text: "failed its CRC checksum"},
			{Text: "Encountered corrupt message when fetching"},
			{Text: "CORRUPT_MESSAGE"},
			{Text: "Local: Bad message format"},
			{Text: "failed CRC32C check"},
			{Text: "does not match its CRC"},
			{Text: "Invalid CRC"},
			{Text: "Broker: Invalid message"},
			{Text: "Unexpected error code 2 while fetching"},
		},
	},
	{
		Kind:  CauseInLogDirs,
		Title: "a reader can't decode a batch",
		Why:   "Read the partition with Kafka's console consumer too. If that works, suspect the first reader.",
		PossibleCauses: []Possibility{
			{Text: "The client is too old for the batch's format or codec, or is set to an old protocol version. If the check of the files finds nothing, upgrade the client."},
			{finding.BatchCRCMismatch, "The batch is damaged on the leader."},
		},
		recognisedBy: anyText(
			"CRC didn't match",
			"error decoding packet",
			"is an unknown compression codec",
			"Unknown compression type id",
			"Invalid magic value",
			"Unsupported MagicByte",
			"Dependent block stream is unsupported",
		),
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.BatchDecompressFailed,
		Title: "a batch can't be decompressed",
		Why:   "Read the partition with a current client too. If that works, suspect the first client.",
		PossibleCauses: []Possibility{
			{finding.BatchDecompressFailed, "A producer compressed it wrongly, or it is damaged on the leader."},
			{Text: "The reader's compression library has a bug. If the check of the files finds nothing, upgrade the client or the broker."},
		},
		recognisedBy: anyText(
			"Failed to decompress record stream",
			"FAILED_TO_UNCOMPRESS",
			"[INVALID_CHUNK_SIZE]",
			"Stream frame descriptor corrupted",
			"Stream ended prematurely",
			"Local: Invalid compressed data",
			"Not in GZIP format",
			"Corrupt GZIP trailer",
			"PARSING_ERROR(2)",
			"snappy: corrupt input",
			"Decompression error:",
			"Error while reading message from stream compressed with",
			"Failed to instantiate input stream compressed with",
		),
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.BatchCRCMismatch,
		Title: "a compressed message of the format v0 or v1 can't be unpacked",
		Why:   "A broker unpacks such a message to find its offsets, and doesn't verify its checksum first.",
		PossibleCauses: []Possibility{
			{finding.BatchCRCMismatch, "The message is damaged in the log."},
			{finding.IndexPositionNotABatch, "An index points into a batch, so the broker takes other bytes for such a message. Rebuild the index."},
			{Text: "A producer sent it, and the broker refused it. In that case, the check of the files finds nothing."},
		},
		causeIsInException: true,
		recognisedBy:       anyText("Exception … DeepRecordsIterator"),
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.LogZeroTail,
		Title: "a read finds zeros where it expects a batch",
		Why:   "A size of 0 means that the log has no data there, or that the read began at a wrong position.",
		PossibleCauses: []Possibility{
			{finding.LogZeroTail, "The zeros are at the end of the log. A power loss can leave them there. They are also normal in a preallocated log that is in use or whose broker was killed. Run Kafka's tools only on a copy of such a log."},
			{finding.LogZeroHole, "The zeros are in the middle of the log. Log recovery would delete the intact records after them."},
			indexPointsIntoBatch,
		},
		recognisedBy: []finding.Message{
			{Exception: "CorruptRecordException", Text: "Found record size 0 … smaller than minimum"},
			{Exception: "CorruptRecordException", Text: "Record size 0 … than the minimum record overhead"},
			{Text: "Invalid message size: 0"},
			{Text: "crc could not be retrieved as the record is too small, size = 0"},
			{Text: "Record batch is corrupt (the size 0 "},
			{Text: "Message found with corrupt size (0)"},
			{Text: "Invalid batch size 0 … for"},
		},
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.LogZeroTail,
		Title: "startup truncated a log at a batch without a valid size",
		Why:   "The broker wasn't stopped cleanly, so it recovers its logs. Let it finish. It also rebuilds the indexes that it calls corrupt, which is harmless.",
		PossibleCauses: []Possibility{
			{Text: "A kill, often for lack of memory, or a crash left zeros after the last batch. Cutting them off is harmless. Find out what killed the broker: dmesg, or kubectl describe pod."},
			{finding.RecordsMissing, "The position is in the middle of the log, and the records after it are gone from this replica. A follower fetches them again."},
		},
		recognisedBy: anyText(
			"Record size is smaller than minimum record overhead … Found invalid messages in log segment",
			"Record size is less … than the minimum record overhead … Found invalid messages in log segment",
		),
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.LogTornTail,
		Title: "startup truncated a log at an invalid batch",
		Why:   "A recovery deletes everything from the first invalid batch on. A follower fetches the deleted records again.",
		PossibleCauses: []Possibility{
			{Text: "A crash interrupted the last write. That is harmless."},
			{finding.RecordsMissing, "The damage was in the middle of the log, and the records after it are gone from this replica."},
		},
		causeIsInException: true,
		recognisedBy: anyText(
			"Found invalid messages in log segment",
			"Corruption found in segment",
		),
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.IndexPositionOutOfRange,
		Title: "a read finds no batch where it expects one",
		Why:   "The broker went to a position from the index, or followed the sizes of the batches, and found no valid batch there.",
		PossibleCauses: []Possibility{
			{finding.IndexPositionOutOfRange, "The index points outside the log, or into a batch."},
			{finding.BatchBadSize, "The size of a batch is damaged, or a full disk interrupted its write."},
			{Text: "A follower truncated the log during the read, or a network file system such as GlusterFS showed an old size. In that case, the check of the files finds nothing."},
		},
		causeIsInException: true,
		recognisedBy: []finding.Message{
			{Exception: "EOFException", Text: "Failed to read … log header"},
			{Text: "Failed to read … from file channel … Expected to read"},
			{Text: "Invalid message size"},
			{Text: "Failed to read complete buffer for targetOffset"},
			{Text: "Failed to read record batch at position"},
			{Text: "Failed to load record batch at position"},
			{Text: "Slice from position … exceeds end position"},
			{Text: "The file channel position cannot be negative"},
			{Text: "Invalid position: … in read from"},
			{Text: "Invalid size: … in read from"},
			{Text: "Unexpected EOF while attempting to read the next batch"},
			{Text: "should contain target timestamp"},
		},
	},
	{
		Kind:  CauseInLogDirs,
		Title: "a client asked to fetch a negative number of bytes",
		Why:   "The size in the message is the fetch size that the client sent, and doesn't come from a file.",
		PossibleCauses: []Possibility{
			{Text: "The client's fetch size has overflowed. For example, old releases of Sarama double it whenever a response has no complete batch. Limit the client's fetch size, or upgrade the client."},
			{finding.BatchBadSize, "The batch at the request's fetchOffset has a damaged size, so the client kept raising its fetch size to get all of it."},
		},
		recognisedBy: anyText("Invalid max size … for log read"),
	},
	{
		Kind:         CauseOutsideLogDirs,
		Title:        "Kafka can't read the end of a segment of 2 GiB",
		Why:          "Old releases overflow an integer there, whatever the segment holds. Upgrade, and lower segment.bytes.",
		recognisedBy: anyText("log header … Started read from position 21474836"),
	},
	{
		Kind:  CauseInLogDirs,
		Title: "the JVM ran out of memory while it read a batch",
		Why:   "Kafka trusts the sizes in a batch, and allocates that much memory.",
		PossibleCauses: []Possibility{
			{Text: "The heap is too small for the topic's batches. If the check of the files finds nothing, raise -Xmx in KAFKA_HEAP_OPTS."},
			{finding.RecordMalformed, "A record claims an absurd size."},
			{finding.BatchBadSize, "The size of a batch is damaged."},
		},
		recognisedBy: anyText(
			"OutOfMemoryError: Java heap space … DefaultRecord.read",
			"OutOfMemoryError: Java heap space … FileLogInputStream",
			"OutOfMemoryError: Java heap space … FileMessageSet",
			"OutOfMemoryError: Java heap space … Cleaner.growBuffers",
		),
	},
	{
		Kind:  CauseInLogDirs,
		Title: "Kafka asks for segments in a range that ends before it begins",
		Why:   "That is a bug in old releases; upgrade.",
		PossibleCauses: []Possibility{
			{Text: "At startup: a kill interrupted a compaction, and left a .swap file below the start of the log (KAFKA-7401)."},
			{Text: "While it runs: the log was truncated meanwhile. If the check of the files finds nothing, restart the broker."},
		},
		recognisedBy: anyText("IllegalArgumentException: inconsistent range"),
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.OffsetNotIncreasing,
		Title: "the broker refuses to append offsets that don't increase",
		Why:   "A follower stays out of sync until that is fixed.",
		PossibleCauses: []Possibility{
			{finding.OffsetNotIncreasing, "The leader's log repeats offsets, or one of them is damaged. Check the leader too."},
			{finding.ReplicaDiverged, "This replica ends after the batch that the leader sent: the two differ since a crash or an unclean election."},
		},
		recognisedBy: []finding.Message{
			{Exception: "OffsetsOutOfOrderException", Text: "Out of order offsets found"},
		},
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.BatchBadSize,
		Title: "a batch has an impossible size",
		Why:   "The message doesn't say which size.",
		PossibleCauses: []Possibility{
			{finding.LogZeroTail, "A power loss or a full disk left zeros in the log. If a consumer or a follower got this, check the leader."},
			{finding.BatchBadSize, "The size of a batch is damaged."},
			{finding.IndexPositionNotABatch, "An index points into a batch, or the log was truncated during the read."},
		},
		recognisedBy: anyText(
			"Record size is smaller than minimum record overhead",
			"Record size is less … than the minimum record overhead",
		),
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.BatchBadSize,
		Title: "a read finds a batch with a wrong size",
		Why:   "If a consumer or a follower got this, check the partition's leader. Don't delete the segment: intact records may follow.",
		PossibleCauses: []Possibility{
			{finding.BatchBadSize, "A crash, a full disk or a failing disk damaged the segment."},
			indexPointsIntoBatch,
		},
		recognisedBy: []finding.Message{
			{Exception: "CorruptRecordException", Text: "Found record size … smaller than minimum"},
			{Exception: "CorruptRecordException", Text: "Record size … than the minimum record overhead"},
		},
	},
}

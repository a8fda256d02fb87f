package serverlog

import "github.com/kafsck/kafsck/internal/finding"

// readerReasons are what consumers and Graylog report. Graylog is included because its message journal is a Kafka log.
var readerReasons = []Reason{
	{
		Kind:  CauseInLogDirs,
		Title: "a consumer's offset is outside of the log",
		Why: "Retention deleted records before the consumer group read them, or the topic was recreated or truncated. " +
			"Reset the group with kafka-consumer-groups.sh --reset-offsets, or set auto.offset.reset. " +
			"Raise the retention if consumers lag that far.",
		nextCommand: onLogDirs("see which groups are out of range", "groups"),
		recognisedBy: []finding.Message{
			{Exception: "OffsetOutOfRangeException"},
			{Text: "INFO is out of range for partition"},
			{Text: "OFFSET_OUT_OF_RANGE"},
			{Text: "Offset out of range"},
			{Text: "OffsetOutOfRange"},
			{Text: "offset is outside the range of offsets"},
			{Text: "is not within the range of offsets"},
			{Text: "Some data may have been lost because they are not available in Kafka"},
			{Text: "but we only have log segments"},
			{Text: "Offsets out of range with no configured reset policy"},
			{Text: "Current offset … out of range; reset offset to"},
		},
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "Graylog processes its journal too slowly",
		Why:   "Retention deletes messages that Graylog hasn't read. Check the outputs, or raise message_journal_max_size and message_journal_max_age.",
		recognisedBy: anyText(
			"Read offset … before start of log at",
			"Journal utilization … has gone over",
			"messages deleted from journal",
			"Journal utilization is too high",
		),
	},
	{
		Kind:  CauseInLogDirs,
		Title: "Graylog skips offsets of its journal",
		Why:   "Graylog finds no message at an offset before the journal's end, and tries the next one.",
		PossibleCauses: []Possibility{
			{Text: "A full disk or a power loss has damaged a segment, or one is missing."},
			{Text: "The committed read offset is older than the journal's start. The warnings end when Graylog gets there."},
		},
		recognisedBy: anyText("Couldn't read any messages from offset … but journal has more messages"),
	},
	{
		Kind:       CauseInLogDirs,
		Title:      "a consumer can't read the next batch",
		Why:        "Don't seek past the batch yet: another replica may have it intact.",
		askUserFor: theStackTrace, // only if the entry has no exception
		PossibleCauses: []Possibility{
			{finding.BatchCRCMismatch, "The batch is corrupt on the leader."},
			{Text: "The consumer lacks the library of the batch's codec, or got damaged bytes over the network. In that case, the check of the files finds nothing."},
		},
		causeIsInException: true,
		recognisedBy:       anyText("Received exception when fetching the next record from"),
	},
	{
		Kind:  CauseInLogDirs,
		Title: "a consumer can't decode a record",
		Why:   "The consumer stops at this record until it can decode it, or skips it.",
		PossibleCauses: []Possibility{
			{Text: "A producer wrote the record in another format than the consumer expects. Correct the deserializer, or skip the record."},
			{Text: "The deserializer can't get the schema or the class. Check the schema registry, and its own settings."},
			{finding.BatchCRCMismatch, "The record is damaged. Clients of 0.9 report that with this message."},
		},
		nextCommand: showRecord,
		recognisedBy: []finding.Message{
			{Exception: "RecordDeserializationException", Text: "Error deserializing"},
			{Exception: "SerializationException", Text: "Unknown magic byte"},
			{Text: "Exception caught during Deserialization"},
			{Text: "Failed to deserialize data for topic"},
		},
	},
	{
		Kind:  CauseInLogDirs,
		Title: "a transaction holds back consumers",
		Why:   "An open transaction has an offset commit of the group, or records of the partition.",
		PossibleCauses: []Possibility{
			{Text: "Its producer is still running, or has just died. It ends within transaction.timeout.ms."},
			{Text: "The transaction hangs: its marker was lost, or its coordinator has forgotten it. It stays open until you abort it."},
		},
		nextCommand: onLogDirs("see which transactions are open, and since when", "transactions"),
		recognisedBy: []finding.Message{
			{Text: "INFO still have unstable offsets"},
			{Exception: "UnstableOffsetCommitException"},
			{Text: "UNSTABLE_OFFSET_COMMIT"},
		},
	},
	{
		Kind:        CauseInLogDirs,
		Title:       "a consumer has read records that the log no longer has",
		Why:         "A replica that lacked them became the leader: after an unclean election, or a crash before a flush. Another replica may still have them, until it starts and truncates.",
		nextCommand: compareReplicas,
		recognisedBy: []finding.Message{
			{Exception: "LogTruncationException"},
			{Text: "Truncation detected for partition"},
			{Text: "Partition log truncation detected"},
		},
	},
	{
		Kind:         CauseOutsideLogDirs,
		Title:        "Graylog's journal may outgrow its disk",
		Why:          "Lower message_journal_max_size, or grow the volume. Don't delete the journal: it has messages that aren't processed yet.",
		recognisedBy: anyText("Journal directory … has not enough free space"),
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.BatchCRCMismatch,
		Title: "a consumer got a batch with a wrong checksum",
		Why:   "Read that offset with Kafka's console consumer too. Don't seek past it yet: another replica may have it intact.",
		PossibleCauses: []Possibility{
			{finding.BatchCRCMismatch, "The consumer fails at the same offset every time: the batch is damaged in the log of the leader. Check that broker."},
			{Text: "The read works at the next try: the network or the client's memory changed the bytes, or the log was truncated during the fetch. In that case, the check of the files finds nothing."},
		},
		recognisedBy: anyText("is corrupt (stored crc … for partition … is invalid, cause"),
	},
	{
		Kind:  CauseInLogDirs,
		Title: "Graylog can't use the file with its read offset",
		Why:   "Without graylog2-committed-read-offset, it processes messages again.",
		PossibleCauses: []Possibility{
			{Text: "The disk is full."},
			{finding.OwnerMismatch, "Graylog's user isn't allowed to write the journal."},
		},
		causeIsInException: true,
		recognisedBy: anyText(
			"graylog2-committed-read-offset to disk",
			"Cannot access offset file",
		),
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.JournalReadOffset,
		Title: "Graylog shows the offsets of its journal",
		Why:   "The committed read offset must be between the log's start and its end.",
		PossibleCauses: []Possibility{
			{finding.JournalReadOffset, "The read offset is past the end: a crash or a deletion shortened the journal, and Graylog processes nothing until the log gets there."},
			{Text: "The read offset is within the log, where it belongs."},
		},
		recognisedBy: anyText("Committed read offset:"),
	},
}

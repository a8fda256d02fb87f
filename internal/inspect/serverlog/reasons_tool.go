package serverlog

import "github.com/kafsck/kafsck/internal/finding"

// toolReasons are what kafka-dump-log.sh, kafka-storage.sh and kafka-metadata-shell.sh report.
var toolReasons = []Reason{
	{
		Kind:  CauseInLogDirs,
		Title: "kafka-dump-log.sh finds a time index that differs from its log",
		Why:   "The tool reads every entry of the file, including those that the broker has not used yet.",
		PossibleCauses: []Possibility{
			{Text: "The segment is active, or the broker was killed: the index is preallocated, and the tool reads its zeros as entries. " +
				"That is harmless, and the index timestamp is then 0."},
			{finding.TimeIndexMismatch, "The time index is damaged."},
		},
		recognisedBy: anyText(
			"Found timestamp mismatch in",
			"Found out of order timestamp in",
			"Index timestamp:",
			"The following indexed offsets are not found in the log",
			"Indexed offset: … found log offset",
		),
	},
	{
		Kind:  CauseInLogDirs,
		Title: "kafka-dump-log.sh finds an index that differs from its log",
		Why:   "The tool expects each entry at the last offset of the batch to which it points.",
		PossibleCauses: []Possibility{
			{Text: "A follower or the cleaner wrote one entry for several batches, or the index is preallocated and empty. That is harmless."},
			{finding.IndexOffsetMismatch, "The index is damaged."},
		},
		recognisedBy: anyText(
			"Mismatches in :",
			"Index offset: … log offset:",
		),
	},
	{
		Kind:  CauseInLogDirs,
		Title: "kafka-dump-log.sh finds a gap between offsets",
		Why:   "The tool reports every gap, also a legal one.",
		PossibleCauses: []Possibility{
			{Text: "The topic is compacted. That is harmless."},
			{finding.RecordsMissing, "Records are missing."},
		},
		recognisedBy: anyText(
			"Non-consecutive offsets in",
			"Non-secutive offsets in",
		),
	},
	{
		Kind:  CauseInLogDirs,
		Title: "kafka-dump-log.sh stops before the end of a log",
		Why:   "The rest of the file is not a complete batch.",
		PossibleCauses: []Possibility{
			{Text: "The broker was writing, or --max-bytes ended the read. That is harmless."},
			{finding.LogTornTail, "A crash or a full disk interrupted the last write."},
			{finding.BatchBadSize, "The size of a batch is damaged, and intact records may follow."},
		},
		recognisedBy: anyText("invalid bytes at the end of"),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "kafka-dump-log.sh can't use this file or decoder",
		Why:   "The tool needs the file's original name, and the decoder of its topic. kafsck dump chooses the decoder itself.",
		recognisedBy: anyText(
			"Ignoring unknown file",
			"Failed to decode message … decoder",
			"Failed to load decoder class",
			"NumberFormatException … DumpLogSegments",
			"Missing required argument \"[files]\"",
			"StringIndexOutOfBoundsException … DumpLogSegments$.main",
		),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "kafka-dump-log.sh doesn't find a file",
		Why:   "For an index, it needs the segment's .log beside it, and for a .timeindex its .index too. Old releases also cut the path at its first dot. kafsck dump has neither limit.",
		recognisedBy: anyText(
			"Exception … (No such file or directory) … DumpLogSegments",
			"NoSuchFileException … thread \"main\" … DumpLogSegments",
			"Invalid max index size: -1 … DumpLogSegments",
		),
	},
	{
		Kind:         CauseOutsideLogDirs,
		Title:        "kafka-metadata-shell.sh can't use this file",
		Why:          "The tool needs a finished snapshot or segment, and fails at the active one. kafsck cluster and kafsck dump read both.",
		recognisedBy: anyText("NonWritableChannelException … SnapshotFileReader"),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "kafka-storage.sh needs to know the quorum",
		Why: "For a new disk or a new controller of an existing cluster, add --no-initial-controllers. " +
			"Use --standalone or --initial-controllers only to create a new cluster.",
		// A script may ignore this error and start the broker, so it is reported as a cause of that startup's failure.
		brokerMayStillStart: true,
		recognisedBy:        anyText("you must specify one of the following: --standalone"),
	},
	{
		Kind:  Routine,
		Title: "kafka-storage.sh found a formatted log dir",
		Why: "Container images try to format at every startup and then continue, so look for a later error. In your own script, " +
			"add --ignore-formatted to format only the others. Don't delete meta.properties.",
		recognisedBy: anyText("is already formatted", "log directories are already formatted"),
	},
	{
		Kind:                CauseOutsideLogDirs,
		Title:               "kafka-storage.sh refuses its arguments",
		Why:                 "The tool has formatted nothing. Correct what the message names. All nodes need the same cluster id; kafka-storage.sh random-uuid makes one for a new cluster. Write an id that begins with a dash as --cluster-id=ID.",
		causeIsInException:  true, // the message is general, so a more specific reason for the entry wins
		brokerMayStillStart: true,
		recognisedBy: []finding.Message{
			{Exception: "FormatterException"},
			{Text: "does not appear to be a valid UUID"},
			{Text: "is too long to be decoded as a base64 UUID"},
			{Text: "is not equal to the expected 16 bytes"},
			{Text: "Unknown metadata.version"},
			{Text: "Cannot set kraft.version"},
			{Text: "Unknown release version"},
			{Text: "SCRAM is only supported in"},
			{Text: "You can only use --standalone"},
			{Text: "No available log directories to format"},
			{Text: "Formatting is only supported for clusters in KRaft mode"},
			{Text: "Can't parse feature=level string"},
			{Text: "Unknown feature:"},
			{Text: "Unsupported feature:"},
			{Text: "Must specify a valid KRaft metadata"},
			{Text: "add-scram"},
			{Text: "TerseFailure"},
			{Text: "is not yet stable"},
			{Text: "is too old to be supported"},
			{Text: "kafka-storage: error:"},
		},
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.LogDirUnformatted,
		Title: "kafka-storage.sh info finds a problem in the log dirs",
		Why:   "Don't format a disk that had partitions.",
		PossibleCauses: []Possibility{
			{finding.LogDirUnformatted, "A log dir is new, or its disk isn't mounted."},
			{finding.MetaPropertiesConflict, "The log dirs belong to different nodes or clusters."},
			{finding.ModeMismatch, "The configuration is for KRaft and the log dirs are for ZooKeeper, or the reverse."},
		},
		recognisedBy: anyText(
			"is not formatted.",
			"Metadata for … was … but other directories featured",
			"The kafka configuration file appears to be for … but the directories are formatted for",
			"Mismatched … IDs between storage directories",
		),
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.OwnerMismatch,
		Title: "kafka-storage.sh can't write into a log dir",
		Why:   "The message names the file, and often leaves out the system's reason.",
		PossibleCauses: []Possibility{
			{finding.OwnerMismatch, "The volume belongs to root. " + giveVolume},
			{Text: "The disk is full or read-only."},
		},
		causeIsInException:  true,
		nextCommand:         showOwner, // suggest ls, because kafsck status doesn't recognise an empty log dir
		brokerMayStillStart: true,
		recognisedBy: anyText(
			"Error while writing meta.properties file … bootstrap.checkpoint.tmp",
			"Error while writing meta.properties file … __cluster_metadata-0",
		),
	},
	{
		Kind:         CauseInLogDirs,
		Code:         finding.BatchCRCMismatch,
		Title:        "kafka-dump-log.sh finds a batch with a wrong checksum",
		Why:          "The batch has changed on the disk since it was written. Another replica may have it intact.",
		recognisedBy: anyText("isvalid: false"),
	},
	{
		Kind:         Routine,
		Title:        "kafka-dump-log.sh finds an index without entries",
		Why:          "That is normal for a segment with less than index.interval.bytes of records.",
		recognisedBy: anyText(".index is empty."),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "kafka-dump-log.sh isn't allowed to open a file",
		Why:   "The tool opens indexes, and in old releases logs, for writing. Run it as the broker's user or on a copy; don't change the owner of a log dir for it. kafsck dump only reads.",
		recognisedBy: anyText(
			"(Permission denied) … Exception … DumpLogSegments",
			"AccessDeniedException … Exception … DumpLogSegments",
			"Read-only file system … Exception … DumpLogSegments",
		),
	},
	{
		Kind:                CauseOutsideLogDirs,
		Title:               "kafka-storage.sh gets no cluster id",
		Why:                 "The tool has formatted nothing. The variable with the id is empty, or the id begins with a dash: write --cluster-id=ID.",
		brokerMayStillStart: true,
		recognisedBy:        anyText("argument --cluster-id"),
	},
}

// dumpFailed is the fallback (namesOnlyComponent) for an exception of kafka-dump-log.sh that no other reason matches.
// It has a name because it also replaces a coordinator's decoding error if the tool, and not a broker, printed that.
var dumpFailed = Reason{
	Kind:  CauseInLogDirs,
	Title: "kafka-dump-log.sh can't decode a record",
	Why:   "The tool stops at that record. kafsck dump chooses the decoder itself, and continues after damage.",
	PossibleCauses: []Possibility{
		{Text: "The decoder is for another topic, or the tool is older than the broker that wrote the file. In that case, the check of the files finds nothing."},
		{finding.BatchCRCMismatch, "The segment is damaged."},
	},
	namesOnlyComponent: true,
	recognisedBy:       anyText("Exception … DumpLogSegments"),
}

package serverlog

import "github.com/kafsck/kafsck/internal/finding"

// cleanerReasons are about compaction and retention.
var cleanerReasons = []Reason{
	{
		Kind:       CauseInLogDirs,
		Title:      "the log cleaner has stopped compacting a partition",
		Why:        "The partition isn't compacted until the broker restarts, so it keeps growing.",
		askUserFor: theStackTrace,
		PossibleCauses: []Possibility{
			{finding.BatchCRCMismatch, "A batch is corrupt."},
			{finding.IndexMissing, "A file of a segment has vanished."},
			{Text: "The cleaner hit a bug in Kafka. If the check of the files finds nothing, restart the broker."},
		},
		causeIsInException: true,
		recognisedBy: []finding.Message{
			{Text: "as uncleanable"},
			{Exception: "LogCleaningException"},
			{Text: "Failed to calculate log cleaning stats"},
			{Text: "Failed to read from segment … while loading offset map"},
		},
	},
	{
		Kind:             CauseInLogDirs,
		Title:            "a timestamp in the future stops retention",
		Why:              "A producer wrote a wrong time, often in micro- or nanoseconds. Retention by time keeps that segment and all later ones. kafka-delete-records.sh or retention.bytes deletes them; message.timestamp.after.max.ms refuses such records.",
		nextCommand:      onLogDirs("see which partitions are held back", "usage"),
		recheckInContext: recordTime,
		recognisedBy:     anyText("contains future timestamp"),
	},
	{
		Kind:        CauseInLogDirs,
		Title:       "a compacted topic has records without a key",
		Why:         "These records were written before the topic became compacted. The cleaner deletes them, except in Kafka 0.8, where it stops.",
		nextCommand: onLogDirs("see how far the partitions are compacted", "usage"),
		recognisedBy: anyText(
			"invalid messages during compaction",
			"Found null key in log segment",
		),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "the log cleaner's buffer is too small",
		Why:   "Compaction stops, so the topics grow. Raise log.cleaner.dedupe.buffer.size, or lower log.cleaner.threads. Old releases need room for every offset in the range of a segment, also for those that compaction has removed: if the message counts billions, upgrade.",
		recognisedBy: anyText(
			"offset map is too small",
			"but offset map can fit only",
			"new entry to a full offset map",
			"Unable to build the offset map for segment",
		),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "a batch is larger than the cleaner or a follower may read",
		Why:   "The limit was lowered after the batch was written. Raise max.message.bytes of the topic, and replica.fetch.max.bytes.",
		recognisedBy: anyText(
			"greater than replica.fetch.max.bytes",
			"which exceeds the maximum configured … ReplicaFetcher",
			"exceeded max record … after cleaning",
			"Invalid record size … exceeds the configured maximum record size",
		),
	},
	{
		Kind:  Routine,
		Title: "the log cleaner's checkpoint is outside of the log",
		Why:   "Retention or a truncation removed that offset. The cleaner begins at the start of the log again, which is harmless.",
		recognisedBy: anyText(
			"Resetting first dirty offset",
			"The last checkpoint dirty offset for partition",
		),
	},
	{
		Kind:  CauseInLogDirs,
		Title: "the log cleaner's checkpoint doesn't match the log",
		Why: "Before 0.10 the cleaner stops with this error; upgrade. If the last clean offset isn't 0, " +
			"the topic was truncated or recreated: stop the broker, and move cleaner-offset-checkpoint away.",
		recognisedBy: anyText("Last clean offset is … but segment base offset is"),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "the log cleaner and another thread changed a partition at once",
		Why:   "That is a bug in Kafka, often while a topic is deleted or moved. If compaction has stopped, restart the broker.",
		recognisedBy: anyText(
			"Compaction for partition … cannot be",
			"In-progress partition … cannot be in",
			"State for partition … should exist",
			"currentLog cannot be empty",
			"Invalid log segment range",
			"Illegal request for non-active segments",
		),
	},
	{
		Kind:  CauseInLogDirs,
		Title: "the log cleaner found a batch that is larger than the topic allows",
		Why:   "Compaction stops, so the topic grows.",
		PossibleCauses: []Possibility{
			{Text: "max.message.bytes was lowered after the batch was written, or compression made it larger. If the check of the files finds nothing, raise the limit, and restart the broker."},
			{finding.BatchBadSize, "The size of a batch is damaged."},
		},
		recognisedBy: anyText("This log contains a message larger than maximum allowable size"),
	},
	{
		Kind:       CauseInLogDirs,
		Title:      "the log cleaner's thread has died",
		Why:        "No topic is compacted until the broker restarts, so __consumer_offsets grows.",
		askUserFor: theStackTrace,
		PossibleCauses: []Possibility{
			{finding.BatchCRCMismatch, "A batch is corrupt, and the cleaner dies there again after a restart."},
			{Text: "The cleaner hit a bug in Kafka. If the check of the files finds nothing, restart the broker, and upgrade: since 2.1 it only skips the partition."},
		},
		causeIsInException: true,
		recognisedBy:       anyText("kafka-log-cleaner-thread … Error due to"),
	},
	{
		Kind:         CauseOutsideLogDirs,
		Title:        "the topic doesn't allow the deletion of records",
		Why:          "kafka-delete-records.sh needs delete in the topic's cleanup.policy.",
		recognisedBy: anyText("can not be deleted due to the configured policy"),
	},
	{
		Kind:  Routine,
		Title: "the log cleaner's thread has ended",
		Why: "That is normal when the broker stops. If the broker is still running, nothing is compacted until it restarts: " +
			"an earlier error in log-cleaner.log says why.",
		recognisedBy: anyText("kafka-log-cleaner-thread … Stopped"),
	},
	{
		Kind:     CauseInLogDirs,
		Code:     finding.TimeIndexPreallocated,
		Title:    "retention treats segments as decades old",
		Why:      "The largest timestamp of these segments is 0, so retention deletes them at once. " + suspendRetention,
		StopLoss: suspendRetention,
		PossibleCauses: []Possibility{
			{finding.TimeIndexPreallocated, "It happens after a restart: the .timeindex ends with zeros, because a crash or the file system left it untrimmed. Rebuild the indexes while the broker is stopped."},
			{Text: "A producer writes the timestamp 0. Correct it, or set message.timestamp.type=LogAppendTime."},
		},
		recognisedBy: anyText(
			"largestTime=0)",
			"largestRecordTimestamp=Some(0)",
			"largestRecordTimestamp=0)",
		),
	},
}

const suspendRetention = "Set retention.ms of the topic to -1 until you know why."

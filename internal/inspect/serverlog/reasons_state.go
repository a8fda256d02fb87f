package serverlog

import "github.com/kafsck/kafsck/internal/finding"

// stateReasons are about what a broker derives from its logs: producers, leader epochs, groups and transactions.
var stateReasons = []Reason{
	{
		Kind:               CauseInLogDirs,
		Code:               finding.SnapshotSize,
		Title:              "a producer snapshot can't be loaded",
		Why:                "A crash or a full disk left a .snapshot file empty or damaged. The broker deletes it and reads the log from an earlier one, which only takes time. If startup fails instead, as with Kafka 0.11.0.0, move the file away: no record is in it.",
		causeIsInException: true,
		recognisedBy: anyText(
			"Failed to load producer snapshot from",
			"SchemaException: Error reading field … logs loading",
			"SchemaException: Error reading field … readSnapshot",
		),
	},
	{
		Kind:  CauseInLogDirs,
		Title: "the producers' state doesn't match the log",
		Why: "A producer snapshot or a marker disagrees with the batches in the log. If startup fails because of that, " +
			"move the partition's .snapshot files away: the broker rebuilds them. A follower can also fetch the partition again.",
		nextCommand: onLogDirs("compare the open transactions with the log", "transactions"),
		recognisedBy: anyText(
			"Attempted to complete transaction … which was not started",
			"Producer state must be empty during log initialization",
			"UnknownProducerIdException … logs loading",
			"UnknownProducerIdException … ReplicaFetcher",
			"OutOfOrderSequenceException … logs loading",
			"OutOfOrderSequenceException … ReplicaFetcher",
			"InvalidTxnStateException … logs loading",
			"InvalidTxnStateException … ReplicaFetcher",
			"TransactionCoordinatorFencedException … logs loading",
			"TransactionCoordinatorFencedException … ReplicaFetcher",
			"InvalidProducerEpochException … logs loading",
			"InvalidProducerEpochException … ReplicaFetcher",
			"ProducerFencedException … loading",
			"ProducerFencedException … ReplicaFetcher",
			"ProducerFencedException … loadProducersFromLog",
			"TransactionCoordinatorFencedException … loadProducersFromLog",
			"Attempted to complete a transaction which was not started",
		),
	},
	{
		Kind:  CauseInLogDirs,
		Title: "leader epochs are out of order",
		Why:   "The broker corrects its leader-epoch-checkpoint, and continues.",
		PossibleCauses: []Possibility{
			{Text: "A leader wrote nothing in its epoch, or the topic has an old message format. That is harmless."},
			{finding.CheckpointEpochOrder, "The file is damaged, or belongs to an earlier topic of this name."},
		},
		recognisedBy: anyText(
			"caused truncation of conflicting entries",
			"This implies messages have arrived out of order",
		),
	},
	{
		Kind:             CauseInLogDirs,
		Title:            "a coordinator can't load its partition",
		recheckInContext: coordinatorFails, // kafka-dump-log.sh prints the same errors, and gets another reason
		Why:              "The groups or transactions of that partition don't work on this broker.",
		askUserFor:       theStackTrace, // only if the entry has no exception
		PossibleCauses: []Possibility{
			{finding.BatchCRCMismatch, "A batch of the partition is damaged."},
			{finding.RecordUndecodable, "A client wrote into the internal topic, so a record can't be decoded."},
			{Text: "Kafka has a bug, or a newer release wrote the records. If the check of the files finds nothing, restart the broker, and then try a newer release."},
		},
		causeIsInException: true,
		recognisedBy: anyText(
			"Error loading offsets from",
			"Error loading transactions from transaction log",
			"Failed to load metadata from",
			"Error in loading offsets from",
			"Exception … GroupMetadataManager$.read",
			"Unknown group metadata",
			"Unknown offset schema version",
			"Unknown offset message version",
			"Unexpected message key … while loading offsets",
			"entry key should not be null",
			"Transaction state log's key should not be null",
			"for group metadata message",
			"Exception … TransactionLog$.read",
			"Unknown message key schema version",
		),
	},
	{
		Kind:  CauseInLogDirs,
		Title: "a coordinator skips records that it doesn't know",
		Why:   "The coordinator loads the rest of the partition.",
		PossibleCauses: []Possibility{
			{Text: "A newer release wrote them, and the broker was downgraded. That is harmless unless groups need that release's features."},
			{finding.RecordUndecodable, "A client wrote into the internal topic."},
		},
		recognisedBy: anyText("It could be a left over from an aborted upgrade"),
	},
	{
		Kind:         Routine,
		Title:        "a coordinator needs a larger buffer to load a batch",
		Why:          "The coordinator allocates a larger buffer and continues. You don't need to change any setting.",
		recognisedBy: anyText("with buffer larger … than configured"),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "a coordinator has stale state of a partition",
		Why:   "This broker led the partition before, and didn't unload it. That is a bug in Kafka, and the stale state stays in memory until this broker restarts.",
		recognisedBy: anyText(
			"Unexpected unload of active group",
			"as part of loading metadata at epoch",
			"Unexpected unload of acitve group",
		),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "a coordinator can't write to its partition",
		Why:   "Groups of that partition can't join or commit. The rest of the line says why.",
		PossibleCauses: []Possibility{
			{Text: "RecordTooLargeException: the group's assignment exceeds max.message.bytes of __consumer_offsets. Raise it."},
			{Text: "Too few replicas are in sync, or a log dir is offline. Run kafsck explain on the earlier errors."},
		},
		namesOnlyComponent: true,
		recognisedBy: anyText(
			"Appending metadata message for group … failed due to",
			"Failed to append … tombstones to",
		),
	},
	{
		Kind:         CauseOutsideLogDirs,
		Title:        "the transaction topic has a different number of partitions than before",
		Why:          "Kafka finds a transaction's coordinator by that number. Restart all brokers, so that they agree about it.",
		recognisedBy: anyText("Transaction topic number of partitions has changed"),
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.CoordinatorFails,
		Title: "a record of a coordinator contradicts the records before it",
		Why:   "The groups of that partition don't work while this broker leads it.",
		PossibleCauses: []Possibility{
			{finding.CoordinatorFails, "Compaction removed a record that a later one needs, or this replica missed tombstones. That is a bug in Kafka: upgrade, or let another replica lead."},
			{finding.RecordUndecodable, "A client wrote into the internal topic."},
		},
		causeIsInException: true,
		recognisedBy: anyText(
			"Replaying record … failed",
			"Failed to load metadata from … Replaying record",
		),
	},
	{
		Kind:  CauseInLogDirs,
		Title: "the group coordinator finds two owners of one partition",
		Why: "None of the groups in that partition of __consumer_offsets works until a coordinator has loaded it. " +
			"Kafka 4.0.0, 4.0.1, 4.1.0 and 4.1.1 fail like this on healthy files (KAFKA-19862), so upgrade those to 4.0.2, 4.1.2 or later.",
		PossibleCauses: []Possibility{
			{Text: "The log was compacted while the coordinator loaded it. If the check of the files finds nothing, restart the broker, or let another replica lead."},
			{finding.CoordinatorFails, "This replica has missed records that compaction removed on its leader, so it fails at every load. Let another replica lead."},
		},
		nextCommand: checkForRelease,
		recognisedBy: anyText(
			"because the partition is still owned at epoch",
			"because the partition is still owned at a different epoch",
		),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "the producer state doesn't fit into the heap",
		Why: "A client creates a new idempotent producer for each message, and the broker remembers them all. Raise -Xmx to start, " +
			"correct the client, and lower producer.id.expiration.ms.",
		nextCommand:  findLargeSnapshots,
		recognisedBy: anyText("OutOfMemoryError: Java heap space … ProducerStateManager"),
	},
	{
		Kind:  CauseInLogDirs,
		Title: "the coordinator has skipped a transaction's markers",
		Why:   "It found no leader for some partitions of the transaction, and assumed that they were deleted.",
		PossibleCauses: []Possibility{
			{Text: "The partitions only had no leader for a moment, for example after a crash. That is a bug in Kafka (KAFKA-20734). " +
				"The markers may never arrive, and the transaction then hangs and blocks read_committed consumers."},
			{Text: "The topic really was deleted, and the message is harmless."},
		},
		nextCommand:  onLogDirs("look for a hanging transaction on the brokers that have these partitions", "transactions"),
		recognisedBy: anyText("INFO Couldn't find leader endpoint for partitions"),
	},
}

package serverlog

import "github.com/kafsck/kafsck/internal/finding"

// metadataReasons are about the content of the metadata log.
var metadataReasons = []Reason{
	{
		Kind:        CauseInLogDirs,
		Code:        finding.ReplicaDiverged, // what a check of the files reports for the commonest cause
		Title:       "this node's metadata log differs from the leader's",
		Why:         "The controllers lost records that this node had fetched, and wrote others at the same offsets. Each file may be intact. A node that is only a broker fetches the log again once its copy is moved away.",
		nextCommand: checkAllNodes, // suggests kafsck status on this node's and the controllers' log dirs
		recognisedBy: anyText(
			"Unexpected offset in append to __cluster_metadata",
			"The leader requested truncation to offset",
			"Attempt to truncate to offset … below the current high watermark",
			"Non-monotonic update of high watermark",
			"Non-monotonic update … end offset",
			"non-monotonic update of local end offset",
			"Received request or response with leader … which is inconsistent with current leader",
		),
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.ReplicaDiverged,
		Title: "a metadata record contradicts the records before it",
		Why:   "The node replays the metadata log at every startup, and fails at the same record.",
		PossibleCauses: []Possibility{
			{finding.ReplicaDiverged, "This node's log begins with a different history than the leader's: controllers were added to a static quorum, " +
				"or formatted again, and formed a second quorum."},
			{finding.MetadataReference, "Earlier records are missing or damaged, or a controller has a bug."},
		},
		causeIsInException: true, // so a reason that recognises the exception wins over this one
		nextCommand:        checkAllNodes,
		recognisedBy: anyText(
			"Unable to apply … record at offset",
			"Found duplicate TopicRecord",
			"but the given epoch … did not match the current broker epoch",
			"is not greater than current next Producer ID",
			"IllegalStateException: BUG: directory",
			"The lengths for replicas and directories do not match",
			"Unable to find credential to delete",
			"Unable to delete topic with id",
			"Unable to find partition … TopicDelta",
			"Failed to find existing ACL with ID",
			"TransactionRecord while already in a transaction",
			"without having seen a BeginTransactionRecord",
			"Error generating new metadata image",
			"Exception … Delta.replay(",
			"Exception … ControlManager.replay(",
			"Can't replay a … TransactionRecord at",
			"TransactionRecord cannot appear within a snapshot",
		),
	},
	{
		Kind:               CauseInLogDirs,
		Title:              "the node can't load its metadata log",
		askUserFor:         theStackTrace,
		causeIsInException: true,
		recognisedBy: anyText(
			"Got exception while starting SharedServer",
			"Unhandled fault in MetadataLoader#handle",
			"Error while loading snapshot",
			"Unable to load metadata commits",
			"Uncaught exception while loading broker metadata",
		),
	},
	{
		Kind:        CauseInLogDirs,
		Title:       "a node has lost records of the metadata log",
		Why:         "The node's disk was replaced or restored, or its log was truncated. The node fetches the records again. If a majority of the controllers lost them, they are gone.",
		nextCommand: checkAllNodes,
		recognisedBy: anyText(
			"one of the voters has lost committed data",
			"Detected non-monotonic update of fetch offset",
		),
	},
	{
		Kind:       CauseInLogDirs,
		Code:       finding.MetadataReference,
		Title:      "the node can't replay a metadata record",
		Why:        "The node fails at the same record at every startup.",
		askUserFor: theStackTrace,
		PossibleCauses: []Possibility{
			{finding.MetadataReference, "Earlier records or the snapshot are missing or damaged, or a controller has a bug."},
			{finding.ReplicaDiverged, "This node's log differs from the controllers'. A node that is only a broker fetches it again once its copy is moved away."},
			{Text: "A newer release wrote the record. Run that release."},
		},
		causeIsInException: true,
		nextCommand:        checkAllNodes,
		recognisedBy: anyText(
			"Error loading metadata log record",
			"Unable to handle record … in batch ending at offset",
			"Unknown metadata record type",
			"Error replaying metadata log record",
			"Error replaying record",
			"Unhandled record type",
		),
	},
	{
		Kind:        CauseInLogDirs,
		Title:       "the metadata log ends before its own snapshot",
		Why:         "The log lost its end, as in a crash, or the node truncated committed records. Save the directory. If a majority of the other controllers is running, this node can fetch the log again.",
		nextCommand: checkAllNodes,
		recognisedBy: anyText(
			"Cannot increment the log start offset … __cluster_metadata",
			"create a new in-memory snapshot at epoch … there is already a snapshot",
		),
	},
	{
		Kind:       CauseInLogDirs,
		Title:      "the broker can't apply a change of the metadata",
		Why:        "The broker may serve stale leaders until it restarts.",
		askUserFor: theStackTrace,
		PossibleCauses: []Possibility{
			{Text: "A log dir is offline, or a partition can't be created or opened."},
			{finding.TopicIDMismatch, "A directory has the id of an earlier topic of its name."},
			{Text: "Kafka has a bug. If the check of the files finds nothing, restart the broker."},
		},
		namesOnlyComponent: true, // so this is a fallback: any other reason that matches wins
		recognisedBy: anyText(
			"Error applying topics delta in",
			"Error updating … coordinator with",
			"Uncaught exception while publishing",
			"Unhandled error publishing",
			"Unhandled error initializing",
			"Unable to start fetching … with topic ID",
			"Error publishing broker metadata at",
			"Error applying metadata delta",
			"Encountered metadata publishing fault",
		),
	},
	{
		Kind:  Routine, // the message is common in a healthy cluster
		Title: "the node writes no snapshot of its metadata",
		Why: "The node has this snapshot already, or an earlier fault has turned snapshots off. In that case the metadata log grows: " +
			"give the earlier error to kafsck explain, and restart the node.",
		recognisedBy: anyText(
			"Not generating … because it already exists",
			"because snapshots are disabled",
			"Disabling metadata snapshots until this broker is restarted",
			"Declining to create a new snapshot",
		),
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.KRaftCheckpointMalformed,
		Title: "a file of the metadata log has no batch where one should begin",
		Why:   "The node can't start. Don't delete __cluster_metadata-0 of the only controller, or of a majority: only it knows the topics.",
		PossibleCauses: []Possibility{
			{finding.KRaftCheckpointMalformed, "A power loss or a full disk damaged the newest snapshot."},
			{finding.LogZeroTail, "A power loss or a full disk left zeros in a segment of the metadata log."},
		},
		recognisedBy: anyText(
			"Record size … is less than the minimum … starting SharedServer",
			"Record size … is less than the minimum … Exiting Kafka",
		),
	},
	{
		Kind:               CauseInLogDirs,
		Code:               finding.BatchCRCMismatch,
		Title:              "the metadata log has a corrupt batch",
		Why:                "Save __cluster_metadata-0. If a majority of the other controllers is running, this node can fetch the log again.",
		causeIsInException: true,
		nextCommand:        checkAllNodes,
		recognisedBy: anyText(
			"CorruptRecordException … handleCommit",
			"CorruptRecordException … QuorumController",
			"CorruptRecordException … MetadataLoader",
			"CorruptRecordException … __cluster_metadata",
		),
	},
}

package serverlog

import "github.com/kafsck/kafsck/internal/finding"

// replicaReasons are about replication: fetching, leader changes, and intact logs that differ between nodes.
var replicaReasons = []Reason{
	{
		Kind:  CauseInLogDirs,
		Code:  finding.ReplicaDiverged,
		Title: "this replica has records that its leader lacks",
		Why: "The leader lost records, or a replica that wasn't in sync was elected. This replica may be their last copy. " +
			"Save it first: if unclean elections are enabled, the broker truncates it after startup.",
		nextCommand: compareReplicas,
		recognisedBy: anyText(
			"because log truncation is not allowed",
			"to current leader's latest offset",
			"reset its fetch offset from … 's latest offset",
			"Truncating … below high watermark",
			"reset its fetch offset to … 's latest offset",
		),
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.ReplicaDiverged,
		Title: "this replica's log differs from the leader's",
		Why:   "The leader sent a batch that begins before the end of this log. Each file may be intact.",
		PossibleCauses: []Possibility{
			{finding.ReplicaDiverged, "The leader lost records, and wrote others at the same offsets."},
			{Text: "A truncation or a move of the partition raced with the fetch. The replicas are equal; restart the broker."},
		},
		nextCommand: compareReplicas,
		recognisedBy: []finding.Message{
			{Exception: "UnexpectedAppendOffsetException", Text: "Unexpected offset in append"},
			{Text: "Offset mismatch … fetched offset ="},
		},
	},
	{
		Kind:  Routine,
		Title: "a follower lags so far that its leader no longer has the records that it needs",
		Why:   "Retention deleted those records on the leader. The follower deletes its own log, and fetches from the leader's log start offset.",
		recognisedBy: anyText(
			"Reset fetch offset for partition … leader's start offset",
			"reset fetch offset for partition … leader's start offset",
			"reset its fetch offset from … 's start offset",
			"reset its fetch offset to … 's start offset",
		),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "a follower's offset is outside of its leader's log",
		Why:   "Retention, kafka-delete-records.sh or an election moved the leader's log during the fetch. If the follower stays out of sync, restart its broker.",
		recognisedBy: anyText(
			"OffsetOutOfRangeException … ReplicaFetcher",
			"Current offset … out of range; reset offset to … ReplicaFetcher",
			"but we only have log segments … from follower",
			"OffsetOutOfRangeException … ReplicaAlterLogDirsThread",
			"Cannot increment the log start offset",
			"OffsetOutOfRangeException … rror processing data for partition",
		),
	},
	{
		Kind:  Routine,
		Title: "a follower aligns its log with a new leader",
		Why:   "The follower truncates the records that the leader lacks. That happens at every change of the leader.",
		recognisedBy: anyText(
			"leader replied with an unknown offset",
			"below any replica's tracked epochs",
			"leader epoch is not considered in the OffsetsForLeaderEpoch",
			"Truncating to … has no effect",
			"Truncating to offset",
			"Truncating partition",
			"Truncating log",
			"Error when sending leader epoch request",
		),
	},
	{
		Kind:               CauseInLogDirs,
		Title:              "a follower has stopped fetching a partition",
		Why:                "The follower stays out of sync until the leader changes or the broker restarts. Without an exception, the follower only had an old leader epoch, which is harmless.",
		askUserFor:         theStackTrace, // appended to Why if the entry has no exception
		causeIsInException: true,
		recognisedBy: anyText(
			"Partition … marked as failed",
			"Unexpected error occurred while processing data for partition",
			"Error while processing data for partition",
			"rror processing data for partition", // matches both "Error" and "error"
			"Unexpected error occurred during truncation",
			"Failed to truncate … at offset",
		),
	},
	{
		Kind:               ResultOfEarlierError,
		Title:              "a broker answered with an error that it doesn't explain",
		Why:                "The cause is in that broker's own log, at the same time. For a follower, that broker is the partition's leader.",
		namesOnlyComponent: true,
		recognisedBy: []finding.Message{
			{Exception: "UnknownServerException"},
			{Text: "UNKNOWN_SERVER_ERROR"},
			{Text: "Error for partition … ReplicaFetcher"},
			{Text: "Error getting offset for partition"},
			{Text: "Unknown error fetching data"},
			{Text: "Unknown server error"},
			{Text: "Unknown broker error"},
			{Text: "The server experienced an unexpected error"},
		},
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "a partition has no replica that can become the leader",
		Why:   "All in-sync replicas are down, or the broker came back with another id. Start the broker that was last in sync; if it fails, run kafsck explain on its log. An unclean election loses records, so try that last.",
		recognisedBy: []finding.Message{
			{Exception: "NoReplicaOnlineException"},
			{Text: "Failed to elect leader for partition"},
			{Text: "No broker in ISR"},
			{Text: "from OfflinePartition to OnlinePartition"},
		},
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.TopicIDMismatch,
		Title: "a follower and its leader have different ids for a topic",
		Why:   "That is harmless for a moment while the topic is created or deleted.",
		PossibleCauses: []Possibility{
			{finding.TopicIDMismatch, "If it persists: the topic was recreated, or a tool from before 2.8 changed its id in ZooKeeper, and partition.metadata has the old id."},
			{Text: "One broker has stale metadata. If the check of the files finds nothing, restart that broker."},
		},
		recognisedBy: anyText("INCONSISTENT_TOPIC_ID … This error may be returned transiently"),
	},
	{
		Kind:  CauseInLogDirs,
		Title: "the broker lacks a partition that is assigned to it",
		Why:   "The broker creates the partition empty, and a follower then fetches the records.",
		PossibleCauses: []Possibility{
			{Text: "The partition was just added to the topic, or moved to this broker. That is harmless."},
			{finding.LogDirMissing, "The disk is new, was emptied, or isn't mounted. If it had the only replica, stop the broker and restore it."},
		},
		recognisedBy: anyText("Expected partition … to exist, but it was missing"),
	},
	{
		Kind:  CauseInLogDirs,
		Title: "a replica's high watermark went back",
		Why:   "The broker only warns, and continues.",
		PossibleCauses: []Possibility{
			{Text: "The leader changed or restarted, and knows an older high watermark for a moment. That is harmless."},
			{finding.ReplicaDiverged, "The replica also truncated its log: the leader lacks committed records, after an unclean election or a lost disk."},
		},
		nextCommand:  compareReplicas,
		recognisedBy: anyText("Non-monotonic update of high watermark from (offset="),
	},
	{
		Kind:  Routine,
		Title: "the broker ignores a request from the controller",
		Why:   "The request is older than what the broker knows, or names a leader that is down. That is common after a restart. If partitions stay without a leader, restart the controller.",
		recognisedBy: anyText(
			"gnoring LeaderAndIsr request from",
			"Ignoring StopReplica request",
			"eceived stop replica request from an old controller",
			"but cannot become follower since the new leader",
		),
	},
	{
		Kind:  Routine,
		Title: "a leader doesn't know a follower that fetches from it",
		Why:   "That is harmless during startup or a reassignment. If it persists, check that no broker has changed its id, and restart the leader.",
		recognisedBy: anyText(
			"failed to record follower",
			"While recording the replica LEO",
			"doesn't exist in the leader node",
		),
	},
	{
		Kind:               CauseOutsideLogDirs,
		Title:              "the broker can't tell the controller which log dir has a partition",
		Why:                "The broker tries again. If that persists, check the connection to the controllers, and that metadata.version is at least 3.7-IV2.",
		namesOnlyComponent: true,
		recognisedBy: anyText(
			"handleResponse: … assign",
			"Failed to propagate directory assignments",
			"Controller returned error … for assignment of partition",
			"AssignReplicasToDirsResponse … partition … into directory",
		),
	},
}

package serverlog

import (
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// remoteReasons are about tiered storage.
var remoteReasons = []Reason{
	{
		Kind:               CauseOutsideLogDirs,
		Title:              "the broker can't use its remote storage",
		Why:                "Check the plugin, its credentials and the topic __remote_log_metadata. An interrupted read took longer than the fetch may wait. Local segments stay until they are copied, so the disk may fill.",
		causeIsInException: true, // these messages only say what failed, so a more specific reason takes precedence
		recognisedBy: []finding.Message{
			{Exception: "RemoteStorageException"},
			{Exception: "RemoteResourceNotFoundException"},
			{Text: "Error building remote log auxiliary state"},
			{Text: "Error occurred while copying log segments"},
			{Text: "Error occurred while reading the remote data"},
			{Text: "RemoteLogMetadataManager … Exception"},
			{Text: "Exception … log.remote."},
			{Text: "Unable to fetch data from remote storage"},
			{Text: "Unable to fetch index for segment"},
			{Text: "remote index cache"},
			{Text: "into the cleaner queue because queue is full"},
			{Text: "This entry is marked for cleanup"},
			{Text: "Stopping the server as it encountered a fatal error"},
			{Text: "RemoteLogManager is empty"},
			{Text: "remote storage is not enabled"},
			{Text: "as the remote log storage is disabled"},
			{Text: "does not know the earliest pending upload offset"},
			{Text: "Error occurred while … cleaning up expired entry"},
			{Text: "Current task for … received error but it will be scheduled"},
			{Text: "Error while cleaning segment"},
			{Text: "Error occurred while reading the remote log offset"},
			{Text: "Encountered error while … topic-based RLMM"},
			{Text: "Timed out in initializing the resources"},
			{Text: "Timed out in catching up with the expected offset"},
			{Text: "Encountered error while creating … remote"},
			{Text: "Encountered error while initializing producer/consumer"},
			{Text: "Existing topic partition count"},
			{Text: "INFO Custom metadata size … exceeds configured limit"},
			{Text: "can not be transitioned to target state"},
			{Text: "No resource found for partition"},
			{Text: "Remote log metadata cache is not initialized"},
			{Text: "Couldn't build the state from remote store"},
		},
	},
	{
		Kind:  CauseInLogDirs,
		Title: "the broker can't read its local copy of a remote segment's index",
		Why:   "An interrupted read has closed the file in remote-log-index-cache, and every later read of that segment fails until the broker restarts.",
		recognisedBy: anyText(
			"Failed read position from the transaction index … remote-log-index-cache",
			"Failed to read from the transaction index … remote-log-index-cache",
		),
	},
	{
		Kind:         CauseInLogDirs,
		Title:        "tiered storage needs a producer snapshot that a segment lacks",
		Why:          "Kafka before 2.8 deleted these snapshots, so it can't copy such old segments. Upgrade to a release that makes them again, or wait until retention has deleted the segments.",
		recognisedBy: anyText("\"producerStateSnapshotFile\" is null"),
	},
}

// readingRemote is what a broker logs when it fails to serve a fetch or a lookup from remote storage.
var readingRemote = []string{"while reading the remote data", "while reading the remote log offset"}

// remoteCorrupt replaces a reason about a damaged batch if the broker was reading remote storage.
var remoteCorrupt = Reason{
	Kind:  CauseInLogDirs,
	Title: "the broker found no valid batch in a remote segment",
	Why:   "The local logs aren't involved. The fault is in an uploaded file, or in the broker's copy of one.",
	PossibleCauses: []Possibility{
		{Text: "A corrupt index was uploaded with the segment, so the broker begins to read inside a batch. kafsck rebuild-index writes a new one."},
		{Text: "The broker's copy of that index in remote-log-index-cache is damaged. kafsck status checks those copies."},
		{Text: "The uploaded log itself is damaged."},
	},
	nextCommand: checkDownload,
}

// cachedIndexCorrupt replaces a reason about an index of a local segment, which startup can rebuild, if the index is cached.
var cachedIndexCorrupt = Reason{
	Kind:  CauseInLogDirs,
	Code:  finding.RemoteIndexCached,
	Title: "the broker's copy of a remote segment's index is corrupt",
	Why: "The broker doesn't rebuild this index, and can fail at every startup while the file is there. " +
		"Stop the broker, and delete the files in remote-log-index-cache, which it downloads again. " +
		"If the error returns, the index in remote storage is corrupt too.",
	nextCommand: onLogDirs("check the cached indexes (this changes nothing)", "status", "--full"),
}

func checkDownload(*Place) advice.Step {
	return advice.Do("download the partition's folder from remote storage to BACKUP, and check it",
		advice.Kafsck("sanity-check").With(advice.Placeholder("BACKUP")))
}

package serverlog

import (
	"regexp"

	"github.com/kafsck/kafsck/internal/finding"
)

// failuresOfLogDir are the usual reasons why a broker takes a log dir offline.
var failuresOfLogDir = []Possibility{
	{Text: "The disk is full. kafsck usage LOGDIR shows what you can delete."},
	{finding.OwnerMismatch, "The broker's user isn't allowed to write a file, or has reached its limit of open files or memory maps."},
	{finding.IOError, "The disk fails or is gone, or another program deletes files. Windows and its shares also refuse to rename an open file."},
}

// offlineReasons explain the messages that say that a log dir failed, but not why.
var offlineReasons = []Reason{
	{
		Kind:               CauseInLogDirs,
		Title:              "an operation on a file of the log dir failed",
		recheckInContext:   operationFailed, // lets narrowFailure replace this reason
		askUserFor:         theStackTrace,
		PossibleCauses:     failuresOfLogDir,
		causeIsInException: true, // so a reason that recognises the exception wins over this one
		recognisedBy: anyText(
			"Error while appending records to … in dir",
			"Error while rolling log segment for … in dir",
			"Error while flushing log for … in dir",
			"Error while truncating … in dir",
			"Error while creating log for … in dir",
			"Error while fetching offset by timestamp for … in dir",
			"Error while closing log segments for … in dir",
			"Error while taking producer state snapshot for … in dir",
			"Error while flushing producer state snapshot … in dir",
			"Error while preparing active segment for close … in dir",
			"Exception while reading from … in dir",
			"Exception while increasing log start offset",
			"Error flushing topic",
			"I/O exception in append to log",
			"Error while reading checkpoint file",
			"Error while writing to partition metadata file",
			"Error while trying to delete partition metadata file",
			"Failed to access checkpoint file",
			"Failed to write meta.properties",
			"Error while writing meta.properties",
			"Error while deleting the clean shutdown file",
			"Failed to create or validate data directory",
			"Disk error while locking directory … Exception",
			"Failed to clean up log for",
			"Failed to read from the transaction index",
			"Failed read position from the transaction index",
			"Error while writing the Quorum status",
			"Error … snapshot … temp path =",
			"Error creating snapshot writer",
			"Error creating temporary file, logDir",
			"Unable to Opens a snapshot file",
			"Unable to close snapshot reader",
			"Unable to set file … as read-only",
			"Failed to read records into memory",
			"Unable to create directory … for RemoteIndexCache",
			"Halting due to unrecoverable I/O error",
			"Error while changing replica dir for partition",
			"Error while describing replica in dir",
			"KRaft snapshot file generation error",
			"Encountered error while writing … snapshot",
		),
	},
	{
		Kind:             CauseInLogDirs,
		Title:            "the broker can't write a checkpoint",
		recheckInContext: writeFailed,
		Why:              "The broker writes its checkpoints every few seconds, so they are often the first sign that a log dir fails.",
		askUserFor:       theWholeLog,
		PossibleCauses: []Possibility{
			{Text: "The disk is full. kafsck usage LOGDIR shows what you can delete."},
			{Text: syncsDirectory},
			{finding.OwnerMismatch, "The broker's user isn't allowed to write the log dir or open more files, or the directory or its disk is gone."},
		},
		causeIsInException: true,
		recognisedBy: anyText(
			"Error while writing to checkpoint file",
			"Error while writing to highwatermark file",
			"Error writing to highwatermark file",
			"Disk error while writing … checkpoint",
			"Disk error while writing to recovery point file",
			"Disk error while writing to logStartOffset file",
		),
	},
	{
		Kind:               CauseInLogDirs,
		Title:              "the broker can't load a log dir at startup",
		Why:                "The check of the files names every file that makes startup fail.",
		askUserFor:         theStackTrace,
		causeIsInException: true,
		recognisedBy: anyText(
			"Error while loading log dir",
			"There was an error in one of the threads during logs loading",
			"Error starting LogManager",
		),
	},
	{
		Kind:             ResultOfEarlierError,
		Title:            "a log dir went offline",
		recheckInContext: operationFailed,
		Why:              "This follows from an earlier error of that broker. Give kafsck explain its whole log, from the beginning.",
		PossibleCauses:   failuresOfLogDir,
		recognisedBy: []finding.Message{
			{Exception: "KafkaStorageException"},
			{Text: "all log dirs in … have failed"},
			{Text: "none of the specified log dirs"},
			{Text: "Stopping serving … in dir"},
			{Text: "No checkpoint file for log dir"},
			{Text: "the replica for the partition is offline"},
			{Text: "Disk error while"},
			{Text: "metadata log dir … has failed"},
			{Text: "Encountered I/O error in metadata log directory"},
			{Text: "Stopped serving replicas in dir"},
			{Text: "Stopping cleaning logs in dir"},
			{Text: "are offline due to failure on log directory"},
			{Text: "stopped fetcher for partitions"},
			{Text: "offline due to a previous IO exception"},
			{Text: "Can not create log … offline"},
			{Text: "No log directories available"},
			{Text: "replica for … is offline"},
			{Text: "may be in one of the offline directories"},
			{Text: "potentially offline log directories"},
			{Text: "Halting broker because dir"},
			{Text: "couldn't communicate offline log dir"},
			{Text: "some log directory has failed"},
			{Text: "The memory mapped buffer for log of"},
			{Text: "is in an offline log directory"},
			{Text: "Log directory … is offline"},
			{Text: "Log directory … has failed"},
			{Text: "Error while making broker the … in dir"},
			{Text: "resides in an offline log directory"},
			{Text: "Unable to start fetching … due to a storage error"},
			{Text: "Ignoring stop replica … due to storage exception"},
			{Text: "Unable to propagate … failure"},
			{Text: "is on an offline disk"},
			{Text: "Encountered I/O error in one or more log directories"},
		},
	},
	{
		Kind:               CauseInLogDirs,
		Title:              "the broker couldn't close its logs during shutdown",
		Why:                "The broker wrote no clean-shutdown marker, so the next startup recovers that log dir.",
		askUserFor:         theStackTrace,
		namesOnlyComponent: true, // so this is a fallback: any other reason that matches wins
		recognisedBy:       anyText("one of the threads during LogManager shutdown"),
	},
	{
		Kind:  ResultOfEarlierError,
		Title: "the log dir of the partition's leader is offline",
		Why:   "A client or a follower got this answer from the leader. The first exception in the leader's log says why.",
		PossibleCauses: []Possibility{
			{Text: "The leader's disk is full."},
			{finding.IOError, "Its disk fails, or its user isn't allowed to write a file."},
			{Text: "It runs on Windows or a Windows share, and renamed a file that was open."},
		},
		// The failure is on another broker, so suggest a check of that broker's files.
		nextCommand: checkLeader,
		recognisedBy: anyText(
			"Disk error when trying to access log file",
			"Unexpected error code 56 while fetching",
			"KAFKA_STORAGE_ERROR",
			"KafkaStorageError",
		),
	},
	{
		Kind:             CauseInLogDirs,
		Title:            "the broker can't rename or delete a file",
		recheckInContext: operationFailed,
		askUserFor:       theStackTrace,
		PossibleCauses: []Possibility{
			{Text: "On Windows or a Windows share: Kafka has the file open. Run the broker on Linux, with a block device."},
			{Text: "Another program, such as a job that cleans /tmp, has deleted the file."},
			{finding.OwnerMismatch, "The broker's user isn't allowed to write the directory, or the disk is full or read-only."},
		},
		causeIsInException: true,
		recognisedBy: anyText(
			"Error while deleting … in dir",
			"Error while deleting segments for",
			"Error while renaming dir for … in dir",
			"Error while renaming dir for … in log dir",
			"Exception while deleting … in dir",
			"Exception in deleting",
			"Exception in kafka-delete-logs thread",
			"Failed to change the … file suffix from",
			"Failed to rename log directory from",
			"Failed to rename file",
			"Failed atomic move of",
			"File rename from … failed",
			"Delete of … failed",
			"Error deleting snapshot files",
			"Error renaming snapshot file",
			"Error deleting the log for partition",
			"Failed to delete stray partition",
			"Unable to delete … replica … because we got an unexpected",
			"Error while deleting file",
			"Failed to delete metadata log",
		),
	},
}

var (
	windowsPath   = regexp.MustCompile(`(?:^|\s)(?:[A-Za-z]:[/\\]|\\)[\w.]`)
	temporaryPath = regexp.MustCompile(`\s/tmp/`)
)

// narrowFailure returns a more specific reason than r if the entry, a message with its stack trace, has a path on
// Windows or in /tmp. It returns nil for other entries, and if r is about neither a failed write of a checkpoint
// (writeFailed) nor another failure in a log dir (operationFailed).
func narrowFailure(r *Reason, e *entry) *Reason {
	switch {
	case r.recheckInContext != operationFailed && r.recheckInContext != writeFailed:
		return nil
	case windowsPath.Match(e.text) && r.recheckInContext == writeFailed:
		return &checkpointOnWindows
	case windowsPath.Match(e.text):
		return onWindows.like(r)
	case temporaryPath.Match(e.text):
		return inTmp.like(r)
	}
	return nil
}

// narrowed has two variants of one reason: for the failed operation itself, and for later messages
// that only result from it.
type narrowed struct{ failure, echo Reason }

func newNarrowed(r Reason) *narrowed {
	n := &narrowed{failure: r, echo: r}
	n.failure.Kind, n.failure.causeIsInException = CauseInLogDirs, true
	n.echo.Kind = ResultOfEarlierError
	return n
}

// like returns the variant that replaces r, so that a later message isn't mistaken for the cause.
func (n *narrowed) like(r *Reason) *Reason {
	if r.Kind == ResultOfEarlierError {
		return &n.echo
	}
	return &n.failure
}

var onWindows = newNarrowed(Reason{
	Title:      "a log dir on Windows went offline",
	askUserFor: theWholeLog,
	PossibleCauses: []Possibility{
		{Text: "Retention, compaction or the deletion of a topic renamed a file that Kafka had open, which Windows refuses. Run the broker on Linux, in WSL or in a container."},
		{Text: "The disk is full, or the broker's user isn't allowed to write it."},
	},
})

const syncsDirectory = "It is Kafka 3.0.0 on Windows, and fails at every startup: that release syncs directories, which Windows refuses. Upgrade."

var checkpointOnWindows = Reason{
	Kind:       CauseInLogDirs,
	Title:      "the broker can't write a checkpoint on Windows",
	askUserFor: theWholeLog,
	PossibleCauses: []Possibility{
		{Text: syncsDirectory},
		{Text: "A virus scanner or a second broker has the file open."},
		{Text: "The disk is full, or the broker's user isn't allowed to write it."},
	},
	causeIsInException: true,
}

var inTmp = newNarrowed(Reason{
	Title:      "a log dir in /tmp went offline",
	askUserFor: theWholeLog,
	PossibleCauses: []Possibility{
		{Text: "A job that cleans /tmp, or the end of a test, deleted files while the broker ran. Keep log.dirs out of /tmp."},
		{Text: "The disk is full."},
		{finding.OwnerMismatch, "The broker once ran as another user, who now owns the files."},
	},
})

package serverlog

import (
	"cmp"
	"regexp"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// The same message can have different causes, so this file corrects a match from the rest of the entry.

// inContext corrects a reason if the entry shows that it is about something else. "Failed to decompress record stream"
// is damage when a consumer reads the log, but not when a leader refuses a request. It returns nil if the reason
// doesn't hold.
func inContext(r *Reason, e *entry, shown []byte) *Reason {
	switch {
	case r == &exitMessage && exceptionName.Match(e.text): // such as "Exiting Kafka"
		return nil // the real cause is that exception, which kafsck doesn't recognise
	case r == &recovering && has(e.text, "__cluster_metadata-0"):
		return &recoveringMetadata
	case r.recheckInContext == coordinatorFails && has(e.text, "DumpLogSegments"):
		return &dumpFailed // kafka-dump-log.sh uses the coordinator's decoder, and so prints the same errors
	case r.mayBeAboutOpenFile() && retiresDirectory(e):
		return &directoryStuck
	case r.recheckInContext == openOnWindows && hasAny(e.text, loadingLogs...):
		return &openAtStart // Windows refused to replace an open file, and did so during startup
	case r.Kind != CauseInLogDirs: // the remaining corrections are for reasons that blame the log dirs
		return cmp.Or(narrowFailure(r, e), r)
	case slices.Contains(batchDamage, r.Code) && hasAny(e.text, producing...):
		return &sentCorrupt
	case slices.Contains(batchDamage, r.Code) && hasAny(e.text, fetching...):
		return &fetchedCorrupt
	case slices.Contains(batchDamage, r.Code) && hasAny(e.text, readingRemote...):
		return &remoteCorrupt
	case r.Code.Area() == finding.AreaIndex && has(shown, logdir.RemoteIndexCacheDir):
		return &cachedIndexCorrupt
	}
	foreignFile := foreignFileReason(e, shown)
	switch {
	case foreignFile == nil:
		return cmp.Or(narrowFailure(r, e), r)
	case r.recheckInContext == diskFull:
		return &otherDiskFull
	}
	return foreignFile
}

func (r *Reason) mayBeAboutOpenFile() bool {
	return r.recheckInContext == openOnWindows || r.recheckInContext == accessRefused
}

// renameToRetired matches a rename whose target is a -delete or -stray directory itself, and not a file in one.
var renameToRetired = regexp.MustCompile(` -> .*\.[0-9a-f]{32}-(?:delete|stray)(?:[:\s]|$)`)

// retiresDirectory reports whether an entry is about the directory of a partition that the broker no longer has. A move to
// another disk ends with the same rename, but there the broker still needs the partition.
func retiresDirectory(e *entry) bool {
	return renameToRetired.Match(e.text) && !hasAny(e.text, "ReplaceCurrentWithFuture", "replaceCurrentWithFuture", "ReplicaAlterLogDirs")
}

// foreignFileReason returns the reason for a failure with a file that isn't in a log dir, or nil.
func foreignFileReason(e *entry, shown []byte) *Reason {
	switch {
	case hasAny(e.text, "/kafka-streams/", `\kafka-streams\`, "RocksDBException", "StateDirectory", "state.internals.OffsetCheckpoint"):
		return &streamsState
	case hasAny(e.text, "/version-2/", `\version-2\`, "zookeeper.server.persistence.", "/zookeeper/data "):
		return &zooKeeperFiles
	case outsideFile.Match(shown), hasAny(e.text, "FileAppender", "FileOffsetBackingStore", "getPropsFromArgs", "dub path /etc/"):
		return &fileOutsideLogDirs
	// The entry names another program, and nothing of Kafka's: no class, segment file or checkpoint.
	case hasAny(e.text, otherPrograms...) && !hasAny(e.text, "kafka.", "/0000", "-checkpoint"):
		return &notKafka
	}
	return nil
}

// otherPrograms often run beside Kafka, and get the same errors from the operating system.
var otherPrograms = []string{"org.elasticsearch.", "org.opensearch.", "search/data", "org.apache.flink.", "org.apache.hadoop.", "org.apache.spark.", "org.apache.cassandra."}

// outsideFile matches the path of a logger's file, a key, a library or a configuration. The file name must begin with
// a letter, so that server.log matches but a segment's .log doesn't.
var outsideFile = regexp.MustCompile(`(?:Exception: \S*[/\\]|\s/\S*/)[A-Za-z][\w.-]*\.(?:log|out|jks|p12|pem|key|crt|keytab|conf|jar|so|sh|ya?ml)(?:[\s:']|$)` +
	`|(?:server|kafka|controller|broker|log4j2?|zookeeper|client|admin)\.properties`)

// batchDamage lists the kinds of damage that a broker can find in a request as well as in its log.
var batchDamage = []finding.Code{
	finding.BatchBadSize, finding.BatchBadMagic, finding.BatchBadCodec, finding.BatchCRCMismatch,
	finding.BatchDecompressFailed, finding.BatchCountMismatch, finding.RecordMalformed, finding.LogZeroTail,
}

// appendFailed is what a leader logs when it fails to append a producer's batch.
const appendFailed = "Error processing append operation on partition"

// producing is what leaders and producers log about a request to append.
var producing = []string{
	appendFailed, "ProducerRequest", "ProduceRequest", "produce response", "clients.producer.", "Error when sending message",
	"elivery failed", "Failed to produce", "ProduceException", "appendAsLeader",
}

// fetching is what a follower logs about its leader's answer.
var fetching = []string{"invalid messages during fetch", "Error for partition"}

// loadingLogs are texts which show that the broker was loading its logs at startup. Old releases
// report any error in that phase as a failure to delete the clean shutdown file.
var loadingLogs = []string{"deleting the clean shutdown file", "Error while loading log dir", "logs loading", "LogLoader", "loadSegment"}

// inContext returns the following reasons in place of those that the context rules out. Those with recognisedBy are
// also matched directly.

var sentCorrupt = Reason{
	Kind:  CauseOutsideLogDirs,
	Title: "a producer sent a corrupt batch",
	Why:   "The broker refused the batch, so it isn't in the log.",
	PossibleCauses: []Possibility{
		{Text: "The client or a proxy built or compressed the batch wrongly. Upgrade it, or try another compression.type."},
		{Text: "Before 2.4: the topic is compacted, and the record has no key."},
		{Text: "All clients fail with this codec: the broker's compression library is faulty on this machine. Replace it."},
	},
	recognisedBy: anyText(
		"RecordException … "+appendFailed,
		"KafkaException … "+appendFailed+" … ByteBufferMessageSet",
		"KafkaException … "+appendFailed+" … LogValidator",
		"A possible cause is a corrupted produce request",
		"Possible causes are corrupted produce requests",
	),
}

var fetchedCorrupt = Reason{
	Kind:  CauseInLogDirs,
	Code:  finding.BatchCRCMismatch,
	Title: "a follower got a corrupt batch from its leader",
	Why:   "This broker only fetches the batch, and stays out of sync. Check the broker that the log names as the leader.",
	PossibleCauses: []Possibility{
		{finding.BatchCRCMismatch, "The leader's log is damaged, and the error repeats at the same offset."},
		{Text: "The leader truncated or compacted the log during the fetch. The check finds nothing, and the follower continues."},
		{Text: "It happens with several leaders, at changing offsets: this machine's memory or network changes the bytes. Replace the machine."},
	},
	nextCommand:  checkLeader,
	recognisedBy: anyText("Found invalid messages during fetch"),
}

var openAtStart = Reason{
	Kind:  CauseOutsideLogDirs,
	Title: "Windows can't replace an open file during log recovery at startup",
	Why: "After an unclean shutdown, Kafka deletes or renames files that it has mapped itself, so each startup fails again. " +
		"If the file is an .index or a .timeindex, " +
		"move both indexes of that segment away while the broker is stopped, and startup rebuilds them. To fix it permanently, " +
		"run the broker on Linux, in WSL or in a container, with its log dirs on a Linux file system.",
}

var directoryStuck = Reason{
	Kind:  CauseInLogDirs,
	Title: "the broker can't rename the directory of a partition that it no longer has",
	Why: "The topic was deleted, or the partition was reassigned. Every startup tries the rename again, and fails. " +
		"While the broker is stopped, move the directories of all such partitions out of the log dir, including the empty ones. " +
		"For a deleted topic, these are all directories of that topic. " +
		"Don't delete them, because a broker also gives up its partitions if the cluster's metadata was lost.",
	PossibleCauses: []Possibility{
		{Text: "The log dir is on Windows or on an SMB share, such as Azure Files, which can't rename a directory while Kafka has its files open. " +
			"To fix it permanently, run the broker on Linux, with a block device."},
		{finding.OwnerMismatch, "The broker's user isn't allowed to write the log dir. Correct that instead, and the broker renames the directory itself."},
	},
	nextCommand: onLogDirs("with KRaft, list the directories to move; this leaves out the empty ones",
		"sanity-check", "--depth", "headers", "--notes", "--only", string(finding.PartitionStray)),
}

var fileOutsideLogDirs = Reason{
	Kind:  CauseOutsideLogDirs,
	Title: "the broker can't use a file outside of its log dirs",
	Why:   "Check that the file or its directory exists, and that the broker's user may use it.",
}

var notKafka = Reason{
	Kind:  CauseOutsideLogDirs,
	Title: "a program other than Kafka can't use its files",
	Why:   "Check the path that the message names, and its owner. kafsck reads only Kafka's log dirs.",
}

var otherDiskFull = Reason{
	Kind:  CauseOutsideLogDirs,
	Title: "a disk is full, and the file isn't in a log dir",
	Why: "Run df -h and df -i on the file's directory, and free space there. If a broker shares that disk, " +
		"kafsck usage LOGDIR shows how much of it the broker uses.",
}

var streamsState = Reason{
	Kind:  CauseOutsideLogDirs,
	Title: "Kafka Streams can't use its state directory",
	Why:   "These are the application's files, and not a broker's. Streams restores them from the changelog topics if you move them away while it is stopped.",
	PossibleCauses: []Possibility{
		{Text: "state.dir is missing or not writable, or it is in /tmp and was cleaned. Set it to a permanent directory that the application's user can write."},
		{Text: "Two instances share state.dir, or a thread still holds its lock. Give each instance its own."},
		{Text: "A store is damaged, or Windows can't delete an open file."},
	},
	causeIsInException: true,
	recognisedBy: anyText(
		"doesn't exist and couldn't be created",
		"Failed to write offset checkpoint file to",
		"Failed to lock the state directory",
		"Failed to lock the global state directory",
		"Unable to initialize state, this can happen if multiple instances",
		"Unable to obtain lock as state directory",
		"Error opening store",
		"RocksDBException",
		"TaskCorruptedException",
	),
}

var zooKeeperFiles = Reason{
	Kind:  CauseOutsideLogDirs,
	Title: "ZooKeeper can't load its own files",
	Why:   "These are not Kafka's files, and kafsck doesn't read them. Copy dataDir before you change it: only ZooKeeper knows the topics. If a majority of the ensemble is running, this member can fetch their data again.",
	PossibleCauses: []Possibility{
		{Text: "A full disk or a crash left the newest log or snapshot in version-2 empty or short. Free space, and move an empty file away."},
		{Text: "ZooKeeper's user isn't allowed to write dataDir or dataLogDir."},
		{Text: "There are logs and no snapshot: dataDir wasn't kept together with dataLogDir, or this is an upgrade from 3.4, which needs snapshot.trust.empty=true."},
	},
	causeIsInException: true,
	recognisedBy: anyText(
		"Unable to load database on disk",
		"No snapshot found, but there are log entries",
		"is older than the last zxid",
		"Exception … zookeeper.server.persistence.",
		"Unable to create data directory",
		"Unable to create snap directory",
		"Unable to access datadir",
		"Last transaction was partial",
		"myid file is missing",
		"is less than the current epoch",
		"has invalid magic number",
	),
}

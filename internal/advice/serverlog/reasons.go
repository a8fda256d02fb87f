package serverlog

import (
	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/finding"
)

var unknown = Reason{
	Kind:  Unknown,
	Title: "kafsck doesn't know this message",
	Why:   "It may or may not be about the broker's files.",
}

// outside replaces a reason on the disk if the message is about an outsideFile.
var outside = Reason{
	Kind:  Elsewhere,
	Title: "the broker can't use a file outside of its log dirs",
	Why:   "Check that the file or its directory exists, and that the broker's user may use it.",
}

// otherReasons have no finding code. The messages of all others are in the rows of their codes.
var otherReasons = []Reason{
	{
		Kind:  OnDisk,
		Title: "the disk is full",
		Why:   "The broker can't write, so it takes the log dir offline. Don't delete segments by hand.",
		next:  onLogDir("see what fills the disk, and what you can delete", "usage"),
		logged: []finding.Message{
			{Exception: "IOException", Text: "No space left on device"},
			{Exception: "IOException", Text: "Disk quota exceeded"},
			{Exception: "IOException", Text: "There is not enough space on the disk"},
			{Exception: "InternalError", Text: "a fault occurred in … unsafe memory access"},
		},
	},
	{
		Kind:  OnDisk,
		Title: "a batch is corrupt",
		Why:   "The message doesn't say how. The batch is in this broker's log, or in that of the leader from which it was fetched.",
		logged: []finding.Message{
			{Exception: "CorruptRecordException"},
			{Text: "Encountered corrupt message when fetching"},
			{Text: "Found invalid messages during fetch"},
		},
	},
	{
		Kind:   OnDisk,
		Title:  "an index is corrupt",
		Why:    "After an unclean stop this is common. The broker rebuilds the index from the log, which only takes time.",
		logged: []finding.Message{{Text: "corrupted index"}},
	},
	{
		Kind:  OnDisk,
		Title: "a file of the log dir has vanished",
		Why:   "Another program deletes files while the broker runs, such as a cleaner of /tmp or a rotation of *.log, or a disk was unmounted.",
		logged: []finding.Message{
			{Exception: "NoSuchFileException", Text: "NoSuchFileException … in dir"},
			{Exception: "NoSuchFileException", Text: "NoSuchFileException: / … /0000"},
			{Exception: "FileNotFoundException", Text: "(No such file or directory) … Error while"},
		},
	},
	{
		Kind:  OnDisk,
		Title: "a consumer's offset is outside of the log",
		Why:   "Retention deleted records before the group read them, or the log lost its end.",
		next:  onLogDir("see which groups are out of range", "groups"),
		logged: []finding.Message{
			{Exception: "OffsetOutOfRangeException"},
			{Text: "INFO is out of range for partition"},
			{Text: "OFFSET_OUT_OF_RANGE"},
			{Text: "Offset out of range"},
			{Text: "but we only have log segments"},
		},
	},
	{
		Kind:  OnDisk,
		Title: "a consumer can't decode a record",
		Why:   "The batch is intact, but a producer wrote the record in another format than the consumer expects.",
		next:  onLogDir("find the records that don't fit their schema", "dump", "--only-undecodable"),
		logged: []finding.Message{
			{Exception: "RecordDeserializationException", Text: "Error deserializing"},
			{Exception: "SerializationException", Text: "Unknown magic byte"},
		},
	},
	{
		Kind:   Elsewhere,
		Title:  "another process holds the log dir",
		Why:    "A broker still runs on it, or two brokers share the volume. Stop that process. Don't delete .lock: two brokers would then write the same files.",
		logged: []finding.Message{{Text: "Failed to acquire lock on file .lock"}},
	},
	{
		Kind:  Elsewhere,
		Title: "another program has a file open",
		Why:   "Windows can't rename or delete a file that is open or mapped, and Kafka does both.",
		logged: []finding.Message{
			{Exception: "FileSystemException", Text: "being used by another process"},
			{Text: `AccessDeniedException … :\ …  -> `},
		},
	},
	{
		Kind:   Elsewhere,
		Title:  "the file system is read-only",
		Why:    "The volume is mounted read-only, or the kernel remounted it after an error. Look at dmesg.",
		logged: []finding.Message{{Exception: "FileSystemException", Text: "Read-only file system"}},
	},
	{
		Kind:   Elsewhere,
		Title:  "the broker may not open more files",
		Why:    "Each segment and each connection needs a file descriptor. Raise ulimit -n or LimitNOFILE.",
		logged: []finding.Message{{Exception: "IOException", Text: "Too many open files"}},
	},
	{
		Kind:   Elsewhere,
		Title:  "the broker may not map more indexes",
		Why:    "Each segment needs two memory maps. Raise vm.max_map_count.",
		logged: []finding.Message{{Exception: "OutOfMemoryError", Text: "Map failed"}},
	},
	{
		Kind:   Elsewhere,
		Title:  "the JVM is out of memory",
		Why:    "Raise -Xmx in KAFKA_HEAP_OPTS. A client that speaks TLS to a plain listener can cause this too.",
		logged: []finding.Message{{Exception: "OutOfMemoryError"}},
	},
	{
		Kind:  Elsewhere,
		Title: "the broker can't listen on its address",
		Why:   "Another process has the port, or this machine doesn't have the address. Check listeners.",
		logged: []finding.Message{
			{Exception: "BindException", Text: "Address already in use"},
			{Exception: "BindException", Text: "Socket server failed to bind"},
		},
	},
	{
		Kind:  Elsewhere,
		Title: "the configuration is wrong",
		Why:   "Correct the setting that the message names.",
		logged: []finding.Message{
			{Exception: "ConfigException"},
			{Text: "Missing required configuration"},
			{Text: "IllegalArgumentException … KafkaConfig.validate"},
		},
	},
	{
		Kind:  Elsewhere,
		Title: "a key store or a login can't be loaded",
		Why:   "Check the ssl and sasl settings, and the files that they name.",
		logged: []finding.Message{
			{Text: "Failed to load SSL keystore"},
			{Text: "Exception … Failed to load SSL keystore"},
			{Exception: "LoginException"},
			{Text: "entry in the JAAS configuration"},
		},
	},
	{
		Kind:  Elsewhere,
		Title: "the broker can't reach ZooKeeper",
		Why:   "Check zookeeper.connect, and that the ensemble runs.",
		logged: []finding.Message{
			{Exception: "ZooKeeperClientTimeoutException", Text: "Timed out waiting for connection while in state"},
			{Exception: "ZkTimeoutException", Text: "Unable to connect to zookeeper"},
		},
	},
	{
		Kind:  Elsewhere,
		Title: "the broker's id is still registered",
		Why:   "Another broker has the same id, or the session of the last run hasn't expired. Wait half a minute, and start again.",
		logged: []finding.Message{
			{Exception: "NodeExistsException", Text: "KeeperErrorCode = NodeExists"},
			{Text: "Error while creating ephemeral at /brokers/ids"},
			{Exception: "DuplicateBrokerRegistrationException"},
		},
	},
	{
		Kind:   Elsewhere,
		Title:  "the partition's leader has a corrupt batch",
		Why:    "This broker only fetches it. Run kafsck status --full on the broker that the log names as leaderId.",
		logged: []finding.Message{{Text: "CorruptRecordException … ReplicaFetcher … Error for partition"}},
	},
	{
		Kind:   Elsewhere,
		Title:  "a producer sent a corrupt batch",
		Why:    "The broker refused it, so it isn't in the log. Check the client and the network.",
		logged: []finding.Message{{Text: "RecordException … Error processing append operation on partition"}},
	},
	{
		Kind:  Routine,
		Title: "another node doesn't answer",
		Why:   "It is down, overloaded or not reachable. If it is down, explain its log.",
		logged: []finding.Message{
			{Text: "could not be established"},
			{Exception: "ConnectException", Text: "Connection refused"},
			{Exception: "UnknownHostException"},
			{Exception: "TimeoutException", Text: "errors.TimeoutException"},
			{Text: "was disconnected before the response was read"},
			{Text: "channel manager timed out"},
			{Text: "Timed out heartbeat"},
		},
	},
	{
		Kind:  Routine,
		Title: "a request went to the wrong node",
		Why:   "Leaders move when brokers start and stop, and clients try again. If it lasts, a broker is down or the topic is gone.",
		logged: []finding.Message{
			{Exception: "NotLeaderOrFollowerException"},
			{Exception: "NotLeaderForPartitionException"},
			{Exception: "LeaderNotAvailableException"},
			{Exception: "NotControllerException"},
			{Exception: "NotCoordinatorException"},
			{Exception: "UnknownTopicOrPartitionException"},
			{Exception: "FencedLeaderEpochException"},
			{Text: "LEADER_NOT_AVAILABLE"},
		},
	},
	{
		Kind:  Routine,
		Title: "too few replicas are in sync",
		Why:   "Other brokers are down or lag. Explain their logs.",
		logged: []finding.Message{
			{Exception: "NotEnoughReplicasException"},
			{Exception: "InvalidReplicationFactorException"},
		},
	},
	{
		Kind:  Routine,
		Title: "the broker refused a client's request",
		Why:   "Check the client's settings, credentials and permissions.",
		logged: []finding.Message{
			{Exception: "RecordTooLargeException"},
			{Exception: "InvalidReceiveException"},
			{Exception: "OutOfOrderSequenceException"},
			{Exception: "UnknownProducerIdException"},
			{Exception: "ProducerFencedException"},
			{Exception: "InvalidProducerEpochException"},
			{Exception: "SSLHandshakeException"},
			{Exception: "SaslAuthenticationException", Text: "AuthenticationException"},
			{Exception: "TopicAuthorizationException", Text: "AuthorizationException"},
			{Text: "INFO Failed authentication with"},
		},
	},
	{
		Kind:  Echo,
		Title: "a log dir went offline",
		Why:   "This follows from an earlier error. Give kafsck explain the whole log, from the broker's start.",
		logged: []finding.Message{
			{Exception: "KafkaStorageException"},
			{Text: "all log dirs in … have failed"},
			{Text: "none of the specified log dirs"},
			{Text: "Stopping serving … in dir"},
			{Text: "Error while loading log dir"},
			{Text: "No checkpoint file for log dir"},
			{Text: "the replica for the partition is offline"},
			{Text: "Disk error while"},
			{Text: "metadata log dir … has failed"},
			{Text: "Encountered I/O error in metadata log directory"},
		},
	},
	{
		Kind:  Echo,
		Title: "the broker didn't join the cluster",
		Why:   "The controllers are down, can't be reached, or refuse the broker. Explain their logs.",
		logged: []finding.Message{
			{Text: "unable to register with the controller quorum"},
			{Text: "CancellationException"},
		},
	},
}

func onLogDir(reason string, command ...string) func(advice.Word) advice.Step {
	return func(dir advice.Word) advice.Step { return advice.Do(reason, advice.Kafsck(command...).With(dir)) }
}

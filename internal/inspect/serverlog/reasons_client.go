package serverlog

import "github.com/kafsck/kafsck/internal/finding"

// clientReasons are about requests of clients, as the client or the broker logs them.
var clientReasons = []Reason{
	{
		Kind:  Routine,
		Title: "a topic needs more brokers than are running",
		Why:   "Start the other brokers. With fewer than three brokers, lower offsets.topic.replication.factor, transaction.state.log.replication.factor, or the factor of the topic.",
		recognisedBy: []finding.Message{
			{Exception: "InvalidReplicationFactorException"},
			{Text: "INVALID_REPLICATION_FACTOR"},
			{Text: "does not meet the required replication factor"},
			{Text: "larger than available brokers"},
		},
	},
	{
		Kind:  Routine,
		Title: "a group has no coordinator",
		Why:   "That is normal for a moment after a broker starts or stops. If it persists, describe the topic __consumer_offsets.",
		PossibleCauses: []Possibility{
			{Text: "The topic can't be created: offsets.topic.replication.factor exceeds the number of brokers."},
			{Text: "The leader of the group's partition is down, or its advertised address is wrong."},
			{Text: "The leader is still loading a huge partition, because the cleaner has died. kafsck usage LOGDIR shows that."},
		},
		recognisedBy: []finding.Message{
			{Exception: "CoordinatorNotAvailableException"},
			{Text: "COORDINATOR_NOT_AVAILABLE"},
			{Text: "oordinator not available"}, // matches both "Coordinator" and "coordinator"
			{Text: "coordinator is not available"},
			{Text: "Marking the coordinator … dead"},
			{Text: "is unavailable or invalid"},
			{Text: "COORDINATOR_LOAD_IN_PROGRESS"},
			{Text: "coordinator is loading"},
			{Text: "Coordinator load in progress"},
			{Text: "Local: Waiting for coordinator"},
		},
	},
	{
		Kind:  Routine,
		Title: "a consumer was dropped from its group",
		Why:   "The consumer didn't poll or send a heartbeat in time, or the group rebalanced. Raise max.poll.interval.ms, or lower max.poll.records.",
		recognisedBy: []finding.Message{
			{Exception: "CommitFailedException"},
			{Text: "Commit cannot be completed since the group"},
			{Text: "consumer poll timeout has expired"},
			{Text: "Application maximum poll interval"},
			{Exception: "RebalanceInProgressException"},
			{Text: "UNKNOWN_MEMBER_ID"},
			{Text: "ILLEGAL_GENERATION"},
		},
	},
	{
		Kind:  Routine,
		Title: "a record or a request is larger than a limit",
		Why:   "Raise max.message.bytes of the topic, and the client's max.request.size or fetch size, or send less at once.",
		recognisedBy: []finding.Message{
			{Exception: "RecordTooLargeException"},
			{Exception: "RecordBatchTooLargeException"},
			{Text: "MessageSizeTooLargeException"},
			{Text: "which exceeds the maximum configured"},
			{Text: "MESSAGE_TOO_LARGE"},
			{Text: "larger than the max message size"},
			{Text: "Message was too large"},
			{Text: "Message size too large"},
		},
	},
	{
		Kind:  Routine,
		Title: "a listener got bytes of another protocol",
		Why:   "A size of about 369 million is TLS on a plain listener, and one above a billion is HTTP or other text. A request during the SASL handshake is from a client without SASL. Correct the client's port or security.protocol. Raise socket.request.max.bytes only for a real request.",
		recognisedBy: []finding.Message{
			{Exception: "InvalidReceiveException"},
			{Text: "Invalid receive (size"},
			{Text: "during SASL handshake"},
			{Text: "Error parsing request header"},
		},
	},
	{
		Kind:  Routine,
		Title: "a TLS handshake failed",
		Why:   "Check that both sides speak TLS, trust each other's certificates, and that these have the host's name and haven't expired.",
		recognisedBy: []finding.Message{
			{Exception: "SSLHandshakeException"},
			{Exception: "SslAuthenticationException"},
			{Text: "SSL handshake failed"},
			{Text: "PKIX path"},
			{Text: "Unrecognized SSL message"},
		},
	},
	{
		Kind:  Routine,
		Title: "the broker lacks a producer's last sequence",
		Why:   "Retention or producer.id.expiration.ms removed the state of an idle producer, or a new leader lacks its last batches. Current clients continue by themselves; restart an older one.",
		recognisedBy: []finding.Message{
			{Exception: "UnknownProducerIdException"},
			{Text: "Invalid sequence number"},
			{Text: "Found no record of producerId"},
			{Text: "UNKNOWN_PRODUCER_ID"},
			{Text: "could not locate the producer metadata"},
			// Of this producer, only a transaction marker is left.
			{Text: "-1 (current end sequence number)"},
			{Text: "(incoming seq. number), but expected 0"},
		},
	},
	{
		Kind:  Routine,
		Title: "a producer's batch doesn't continue its sequence",
		Why: "The broker knows the producer, and expected another sequence number. The client has left out a batch that failed or timed out, " +
			"or a new leader lacks its last batches. If the error repeats, create a new producer instance, and look for the first failure in the client's log.",
		recognisedBy: []finding.Message{
			{Exception: "OutOfOrderSequenceException"},
			{Text: "Out of order sequence number"},
			{Text: "out of order sequence number"},
			{Text: "OUT_OF_ORDER_SEQUENCE_NUMBER"},
			{Text: "Invalid sequence number for new epoch"},
		},
	},
	{
		Kind:  Routine,
		Title: "a producer's transaction was aborted, or the producer was fenced",
		Why: "The transaction took longer than transaction.timeout.ms, another producer has the same transactional.id, " +
			"or the id expired while the producer was idle. Create a new producer. " +
			"If that one fails too after a power cut, " + lockedOutText + ".",
		nextCommand: onLogDirs("only in that case, check whether the producer is locked out (this changes nothing)", "status", "--full"),
		recognisedBy: []finding.Message{
			{Exception: "ProducerFencedException"},
			{Exception: "InvalidProducerEpochException"},
			{Exception: "InvalidTxnStateException"},
			{Exception: "TransactionCoordinatorFencedException"},
			{Exception: "InvalidPidMappingException"},
			{Text: "not currently assigned to its transactional id"},
			{Text: "attempted an operation with an old epoch"},
			{Text: "attempted to produce with an old epoch"},
			{Text: "newer producer with the same transactionalId"},
		},
	},
	{
		Kind:  CauseInLogDirs,
		Title: "a transactional producer got no answer from its coordinator",
		Why:   "Before it answers, the coordinator must load __transaction_state, and end the producer's previous transaction.",
		PossibleCauses: []Possibility{
			{Text: "The producer can't reach the coordinator, or __transaction_state has too few replicas in sync."},
			{Text: "After a power cut, " + lockedOutText + "."},
			{Code: finding.CoordinatorHangs, Text: "The coordinator never finishes loading its log."},
		},
		recognisedBy: []finding.Message{{Text: "while awaiting InitProducerId"}},
	},
	{
		Kind:  Routine,
		Title: "a fetch session has expired",
		Why:   "The client opens a new one. If that is frequent, raise max.incremental.fetch.session.cache.slots.",
		recognisedBy: anyText(
			"FETCH_SESSION_ID_NOT_FOUND",
			"INVALID_FETCH_SESSION_EPOCH",
		),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "a client lacks a compression codec",
		Why:   "Install the codec's library, or a build of the client that has it.",
		recognisedBy: []finding.Message{
			{Text: "Decompression (codec … Not implemented"},
			{Text: "decompression unsupported"},
			{Text: "compression not implemented"},
			{Exception: "UnsupportedCodecError"},
		},
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "an application's own topic must be compacted",
		Why:   "Set cleanup.policy=compact on the topic with kafka-configs.sh. Until then, retention deletes its schemas, configs or offsets.",
		recognisedBy: anyText(
			"retention policy of the schema topic",
			"is required to have 'cleanup.policy=compact'",
		),
	},
	{
		Kind:         CauseOutsideLogDirs,
		Title:        "two threads use one consumer",
		Why:          "Give each thread of the application its own consumer.",
		recognisedBy: anyText("ConcurrentModificationException … is not safe for multi-threaded access"),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "a client or a topic has an old message format",
		Why:   "That format has no headers or transactions, and the broker converts batches for old consumers in its heap. Upgrade the client, set its protocol version, or raise message.format.version.",
		recognisedBy: []finding.Message{
			{Text: "does not support record headers"},
			{Text: "OutOfMemoryError … downConvert"},
			{Text: "UNSUPPORTED_FOR_MESSAGE_FORMAT"},
			{Exception: "UnsupportedForMessageFormatException"},
		},
	},
	{
		Kind:               CauseOutsideLogDirs,
		Title:              "a peer speaks another version of the protocol",
		Why:                "Upgrade the older side, or set the client's protocol version to the broker's. During an upgrade, keep inter.broker.protocol.version until all brokers are new.",
		causeIsInException: true, // the texts only say what failed, so a known cause in the entry takes precedence
		recognisedBy: anyText(
			"Error getting request for apiKey",
			"Error reading field … NetworkClient",
			"Invalid version for API key",
			"Wrong request type",
			"Unexpected api key",
			"Exception … ApiKeys.forId",
			"InvalidRequestException … kafka.network.",
		),
	},
	{
		Kind:  Routine,
		Title: "the cluster refuses a topic's name",
		Why:   "The name is illegal, or the topic exists or is still being deleted. A deletion waits for all brokers with a replica, and needs delete.topic.enable.",
		recognisedBy: []finding.Message{
			{Exception: "TopicExistsException"},
			{Exception: "InvalidTopicException"},
			{Text: "marked for deletion"},
		},
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "Debezium's schema history is gone",
		Why:   "Its topic was deleted, or retention emptied it. Set retention.ms and retention.bytes of that topic to -1, and let the connector recover the schema.",
		recognisedBy: anyText(
			"history topic or its content is fully or partially missing",
			"history topic is missing",
		),
	},
}

const lockedOutText = "the coordinator may have lost the producer's latest epochs. The producer is then locked out, and needs a new transactional.id"

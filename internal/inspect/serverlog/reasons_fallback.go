package serverlog

import "github.com/kafsck/kafsck/internal/finding"

// fallbackReasons are for unknown exceptions. The classes in the entry show which component failed.
// They all set namesOnlyComponent, so any other matching reason takes precedence. Unless a reason has a nextCommand,
// its Kind decides what comes next: CauseInLogDirs suggests a check of the files, which may or may not be at fault.
var fallbackReasons = []Reason{
	{
		Kind:  CauseInLogDirs,
		Title: "Kafka's log storage code threw an exception",
		Why:   "kafsck doesn't know this exception.",
		PossibleCauses: []Possibility{
			{Text: "A segment, an index or a checkpoint is damaged. The check of the files names it."},
			{Text: "Kafka has a bug. If the check of the files finds nothing, restart the broker, and look for the message in Kafka's issues."},
		},
		namesOnlyComponent: true,
		recognisedBy: anyText(
			"Exception … kafka.log.",
			"Exception … kafka.storage.internals.",
			"Exception … kafka.common.record.",
			"Error processing fetch with max size",
			"Error processing fetch operation",
			"Error when processing fetch request for partition",
			"Error while responding to offset request",
			"Error processing delete records operation",
		),
	},
	{
		Kind:  CauseInLogDirs,
		Title: "Kafka's metadata code threw an exception",
		Why:   "kafsck doesn't know the exception, or the text lacks it.",
		PossibleCauses: []Possibility{
			{Text: "Kafka has a bug. If the check of the files finds nothing, restart the node, and upgrade if it fails again."},
			{Text: "This node's metadata log is damaged, or differs from the controllers' log."},
		},
		namesOnlyComponent: true,
		nextCommand:        checkAllNodes,
		recognisedBy: anyText(
			"Exception … org.apache.kafka.controller.",
			"Exception … org.apache.kafka.image.",
			"Exception … org.apache.kafka.timeline.",
			"Exception … org.apache.kafka.raft.",
			"Exception … org.apache.kafka.snapshot.",
			"Unexpected error in raft IO thread",
			"failed with unknown server exception",
			"exception while … leadership",
			"exception while completing controller activation",
		),
	},
	{
		Kind:               CauseInLogDirs,
		Title:              "a file is missing",
		Why:                "kafsck can't tell from the text whether it belongs to a log dir. If it doesn't, correct the path or the mount.",
		namesOnlyComponent: true,
		recognisedBy: anyText(
			"NoSuchFileException",
			"FileNotFoundException",
			"No such file or directory",
		),
	},
	{
		Kind:               CauseInLogDirs,
		Title:              "access to a file was denied",
		Why:                "kafsck can't tell from the text whether it belongs to a log dir. Check the owner and the mode of the path.",
		namesOnlyComponent: true,
		nextCommand:        checkOwners,
		recognisedBy:       anyText("Permission denied"),
	},
	failureOf("a Kafka Streams application", "org.apache.kafka.streams.", "io.confluent.ksql."),
	failureOf("Kafka Connect", "org.apache.kafka.connect."),
	failureOf("a schema registry", "io.confluent.kafka.schemaregistry."),
	failureOf("a ZooKeeper server", "org.apache.zookeeper.server."),
	failureOf("Strimzi's operator", "io.strimzi.operator."),
	failureOf("a client", "clients.consumer.", "clients.producer.", "clients.admin.", "springframework.kafka.", "org.apache.spark.", "org.apache.flink.", "io.debezium."),
	{
		Kind:               CauseOutsideLogDirs,
		Title:              "the broker failed to handle a connection or a request",
		Why:                "kafsck doesn't know this exception. Most often a client sent something that the broker can't parse: check its version, port and security.protocol.",
		namesOnlyComponent: true,
		recognisedBy:       anyText("Exception … kafka.network.Processor"),
	},
	{
		Kind:       CauseInLogDirs,
		Title:      "a leader didn't append a producer's batch",
		askUserFor: theStackTrace, // requested only if the entry has no exception
		PossibleCauses: []Possibility{
			{Text: "Too few replicas are in sync, or the batch or its sequence is invalid, so the broker refused to write it."},
			{Text: "The disk is full, or the log dir is offline."},
		},
		namesOnlyComponent: true,
		recognisedBy:       anyText("Error processing append operation on"),
	},
	{
		Kind:               CauseInLogDirs,
		Title:              "a periodic task of the broker failed",
		Why:                "Retention, flushes and checkpoints are such tasks, and run again later.",
		askUserFor:         theStackTrace,
		namesOnlyComponent: true,
		recognisedBy:       anyText("Uncaught exception in scheduled task"),
	},
}

// exitMessage is the reason for the generic message with which a broker exits. It isn't used if the entry names an
// exception, because the text then does give the cause, even if kafsck doesn't know it.
var exitMessage = Reason{
	Kind:               ResultOfEarlierError,
	Title:              "the broker exited, and the text doesn't say why",
	Why:                "The cause is the exception below this line, or an earlier error. Give kafsck explain the whole log.",
	namesOnlyComponent: true,
	recognisedBy: anyText(
		"Fatal error during",
		"Exiting Kafka",
		"Halting Kafka",
		"Encountered fatal fault: caught exception",
	),
}

// failureOf returns the reason for an unknown exception of a program, which has these Java packages.
func failureOf(program string, packages ...string) Reason {
	r := Reason{
		Kind:  CauseOutsideLogDirs,
		Title: program + " failed, and not a broker",
		Why: "kafsck doesn't know this message. Look at the last \"Caused by\" of the trace. " +
			"If a broker logged an error at the same time, give that to kafsck explain.",
		namesOnlyComponent: true,
	}
	for _, name := range packages {
		r.recognisedBy = append(r.recognisedBy, finding.Message{Text: "Exception … " + name})
	}
	return r
}

package standalone

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/segments/salvage/metadata"
)

// This file has the text files that go with the log dir: the configurations of the standalone broker and of
// MirrorMaker, and a README.

// The addresses are local, and differ from the addresses of a normal broker, which may run
// on the same machine.
const (
	address    = "127.0.0.1:19092"
	controller = "127.0.0.1:19093"
)

// The names of the files for people.
const (
	serverProperties = "server.properties"
	mirrorProperties = "mirror.properties"
	readmeText       = "README.txt"
)

// properties formats a properties file from a comment and alternating keys and values. It escapes less than
// Java, so that addresses stay readable and can be replaced.
func properties(comment string, pairs ...string) []byte {
	var list []statefile.Property
	for i := 0; i < len(pairs); i += 2 {
		list = append(list, statefile.Property{Key: pairs[i], Value: pairs[i+1]})
	}
	return []byte(comment + readable.Replace(string(statefile.AppendProperties(nil, list))))
}

// readable removes the backslashes before ":", "=", "#" and "!". The first pair keeps an escaped backslash as it
// is, so that its second half isn't mistaken for the start of another escape.
var readable = strings.NewReplacer(`\\`, `\\`, `\:`, ":", `\=`, "=", `\#`, "#", `\!`, "!")

// server returns the configuration of the broker. Neither records nor offsets of
// groups expire, and nothing is compacted.
func server(path string) []byte {
	return properties("# A Kafka broker on salvaged partitions, for this machine only. See README.txt.\n",
		"process.roles", "broker,controller",
		"node.id", strconv.Itoa(node),
		"controller.quorum.voters", fmt.Sprintf("%d@%s", node, controller),
		"controller.listener.names", "CONTROLLER",
		"listeners", "PLAINTEXT://"+address+",CONTROLLER://"+controller,
		"log.dirs", path,
		"log.retention.ms", "-1",
		"log.cleaner.min.compaction.lag.ms", "9223372036854775807",
		"offsets.retention.minutes", "2147483647",
		"auto.create.topics.enable", "false",
		"offsets.topic.replication.factor", "1",
		"transaction.state.log.replication.factor", "1",
		"transaction.state.log.min.isr", "1",
		"share.coordinator.state.topic.replication.factor", "1",
		"share.coordinator.state.topic.min.isr", "1",
	)
}

// notMirrored are names that MirrorMaker treats as internal (ReplicationPolicy.isInternalTopic).
// Since 4.0 it copies some that end with internal.
var notMirrored = regexp.MustCompile(`^(__|[.])|[.-]internal$`)

// mirrored returns the topics that every release of MirrorMaker copies, and those that it may skip because of
// their names. Kafka's own internal topics are in neither list.
func mirrored(list []metadata.Topic) (copied, left []string) {
	for _, t := range list {
		switch {
		case topics.IsInternal(t.Name):
		case notMirrored.MatchString(t.Name):
			left = append(left, t.Name)
		default:
			copied = append(copied, t.Name)
		}
	}
	return copied, left
}

// mirror returns the configuration of MirrorMaker. It differs from the defaults in these ways:
//
//   - topics.exclude is narrower, because the default leaves out topics such as "orders.replica".
//   - It reads with read_committed, or else aborted records would arrive as ordinary ones.
//   - The replication factors are -1, which means the target's default.
//   - offset.lag.max is 0, so that a group at the end of a topic stays there. By default it would go back
//     by up to 100 records.
func mirror(names []string) []byte {
	return properties("# Copies the salvaged topics into another cluster. Replace TARGET:9092. See README.txt.\n",
		"clusters", "rescued,target",
		"rescued.bootstrap.servers", address,
		"target.bootstrap.servers", "TARGET:9092",
		"rescued->target.enabled", "true",
		"rescued->target.topics", strings.ReplaceAll(strings.Join(names, ","), ".", "[.]"), // they are patterns
		"rescued->target.topics.exclude", "__.*",
		"target->rescued.enabled", "false",
		"rescued.consumer.isolation.level", "read_committed",
		"replication.policy.class", "org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
		"replication.factor", "-1",
		"offset-syncs.topic.replication.factor", "-1",
		"checkpoints.topic.replication.factor", "-1",
		"offset.storage.replication.factor", "-1",
		"status.storage.replication.factor", "-1",
		"config.storage.replication.factor", "-1",
		"sync.group.offsets.enabled", "true",
		"offset.lag.max", "0",
		"emit.heartbeats.enabled", "false",
		"heartbeats.topic.replication.factor", "-1", // this topic is created in any case
	)
}

// readme returns the instructions for people. KAFKA is a placeholder for the
// directory of a release. left are the topics that MirrorMaker doesn't copy.
func readme(left []string, hasLostStart bool) []byte {
	check := ""
	if hasLostStart {
		check = `The first records of some partitions may have been deleted on purpose, and the broker
would serve them again. Decide about them first, and go on when this command says yes:

    kafsck status .

`
	}
	note := ""
	if len(left) > 0 {
		note = fmt.Sprintf(`
MirrorMaker treats these topics as internal, and doesn't copy them: %q.
Create them in the other cluster, and salvage them again with --for LOGDIR.
`, left)
	}
	return fmt.Appendf(nil, `This directory is the log dir of a standalone Kafka broker. The broker needs no other
node, listens only on %[1]s, and deletes nothing. Unpack Kafka 3.9 or newer
anywhere, and run these commands here; KAFKA is where you unpacked it.

%[3]sStart the broker:

    KAFKA/bin/kafka-server-start.sh server.properties

Look at a topic:

    KAFKA/bin/kafka-topics.sh --bootstrap-server %[1]s --list
    KAFKA/bin/kafka-console-consumer.sh --bootstrap-server %[1]s --from-beginning --topic TOPIC

Copy the topics into another cluster: in mirror.properties, replace TARGET:9092 with the
address of one of its brokers, and remove topics that you don't want. Then run

    KAFKA/bin/connect-mirror-maker.sh mirror.properties

It copies all committed records with keys, values, headers and timestamps. Offsets can
differ from those here. The offsets of consumer groups follow a minute later: a group
that had read everything continues at the end, but others may read some records again. The
command runs until you stop it: do that when the topics and groups are there. The new
topics delete nothing until you set their retention.
%[2]s
If a topic stops before its end, a transaction was left open. This prints its producer,
and the command that ends it:

    kafsck transactions .

The partitions don't fit into the log dir of another broker as they are. For that,
salvage them again with --for LOGDIR.
`, address, note, check)
}

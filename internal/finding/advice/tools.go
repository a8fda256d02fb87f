package advice

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/base/text"
)

// Tools builds the commands of Kafka's own tools, in the form that a release takes. The zero
// value is for the newest release.
type Tools struct {
	// Oldest is the oldest release that the cluster may run.
	Oldest kafkaversion.Version
	// Local means that the commands run on a broker's machine, and need no placeholder for it.
	Local bool
}

// LeadersFile is the name that advice gives to the saved output of DescribeTopics.
const LeadersFile = "topics.txt"

// zooKeeper is the broker's setting zookeeper.connect.
var zooKeeper = Placeholder("ZOOKEEPER-CONNECT")

func (t Tools) mayBeBefore(release ...int) bool {
	return t.Oldest != kafkaversion.Version{} && t.Oldest.Before(release...)
}

// viaBroker begins a command that connects to a broker.
func (t Tools) viaBroker(tool string) Command {
	if t.Local {
		return Run(tool, "--bootstrap-server", "localhost:9092")
	}
	return Run(tool, "--bootstrap-server").With(Placeholder("HOST:PORT"))
}

func viaZooKeeper(tool string) Command { return Run(tool, "--zookeeper").With(zooKeeper) }

// DescribeTopics lists each partition with its leader and its replicas.
func (t Tools) DescribeTopics() Command {
	if t.mayBeBefore(2, 2) {
		return viaZooKeeper("kafka-topics.sh").Args("--describe")
	}
	return t.viaBroker("kafka-topics.sh").Args("--describe")
}

// DescribeTopic is DescribeTopics for one topic.
func (t Tools) DescribeTopic(topic string) Command { return t.DescribeTopics().Flag("--topic", topic) }

// DescribeQuorum lists how far each controller has replicated the metadata log.
func (t Tools) DescribeQuorum() Command {
	return t.viaBroker("kafka-metadata-quorum.sh").Args("describe", "--replication")
}

// RemoveController takes a voter out of a dynamic quorum.
func (t Tools) RemoveController(node int32, directoryID Word) Command {
	command := t.viaBroker("kafka-metadata-quorum.sh").Args("remove-controller").Flag("--controller-id", text.Int(node))
	if isPlaceholder := directoryID.text == ""; isPlaceholder {
		return command.Args("--controller-directory-id").With(directoryID)
	}
	return command.Flag("--controller-directory-id", directoryID.text) // unlike With, Flag allows for a leading dash
}

// AddController makes a running controller a voter. It must be run on that controller's machine,
// because the tool reads its configuration and its meta.properties.
func (t Tools) AddController(config Word) Command {
	return t.viaBroker("kafka-metadata-quorum.sh").Args("--command-config").With(config).Args("add-controller")
}

func (t Tools) configuresViaZooKeeper() bool { return t.mayBeBefore(2, 5) }

func (t Tools) topicConfigs(topic string) Command {
	command := t.viaBroker("kafka-configs.sh")
	if t.configuresViaZooKeeper() {
		command = viaZooKeeper("kafka-configs.sh")
	}
	return command.Args("--entity-type", "topics").Flag("--entity-name", topic)
}

// ShowSettings lists the settings of a topic. ZooKeeper knows only the topic's own.
func (t Tools) ShowSettings(topic string) Command {
	if t.configuresViaZooKeeper() {
		return t.topicConfigs(topic).Args("--describe")
	}
	return t.topicConfigs(topic).Args("--describe", "--all")
}

// Configure gives a topic a setting, such as "retention.ms=1000".
func (t Tools) Configure(topic, setting string) Command {
	return t.topicConfigs(topic).Args("--alter", "--add-config", setting)
}

// ElectUncleanly lets a replica lead that isn't in sync. caution is a warning to append to the instruction
// for this command, or "" if there is none.
func (t Tools) ElectUncleanly(topic string, partition int32) (command Command, caution string) {
	if t.mayBeBefore(2, 4) {
		caution = "; this release has unclean elections only as a setting of the topic, so turn it off again once there is a leader"
		return t.Configure(topic, "unclean.leader.election.enable=true"), caution
	}
	command = t.viaBroker("kafka-leader-election.sh").Args("--election-type", "unclean")
	return command.Flag("--topic", topic).Flag("--partition", text.Int(partition)), ""
}

// DeleteRecords has the running brokers delete the records before an offset.
func (t Tools) DeleteRecords(topic string, partition int32, before int64) Command {
	offsets := Run("echo", fmt.Sprintf(`{"version":1,"partitions":[{"topic":%q,"partition":%d,"offset":%d}]}`, topic, partition, before))
	tool := t.viaBroker("kafka-delete-records.sh").Args("--offset-json-file")
	if t.mayBeBefore(2, 5) { // the tool can't read a pipe
		const file = "delete-records.json"
		return offsets.With(redirectTo).Args(file).With(and).With(tool...).Args(file)
	}
	return offsets.With(pipe).With(tool...).Args("/dev/stdin")
}

// OpenTransaction is what identifies a transaction to a broker.
type OpenTransaction struct {
	Topic            string
	Partition        int32
	FirstOffset      int64
	ProducerID       int64
	ProducerEpoch    int16
	CoordinatorEpoch int32 // of the producer's last marker, −1 if there is none
}

// Abort returns the step that aborts a transaction. Brokers before 3.0 can't look up the
// producer by the first offset.
func (t Tools) Abort(reason string, open OpenTransaction) Step {
	abort := Command{Literal("abort")}.givingUp(Loss{ByAbort, fmt.Sprintf("%s-%d", open.Topic, open.Partition), open.FirstOffset})
	command := t.viaBroker("kafka-transactions.sh").With(abort...).Flag("--topic", open.Topic).Flag("--partition", text.Int(open.Partition))
	if !t.mayBeBefore(3, 0) {
		return Do(reason, command.Flag("--start-offset", text.Int(open.FirstOffset)))
	}
	command = command.Flag("--producer-id", text.Int(open.ProducerID)).Flag("--producer-epoch", text.Int(open.ProducerEpoch))
	command = command.Flag("--coordinator-epoch", text.Int(max(0, open.CoordinatorEpoch)))
	return Do(reason+"; take the tool from Kafka 3.0 or newer", command)
}

// FindHanging lists the transactions of a partition that no coordinator will end. Brokers before 3.0 can't answer that.
func (t Tools) FindHanging(topic string, partition int32) (command Command, surelySupported bool) {
	command = t.viaBroker("kafka-transactions.sh").Args("find-hanging").Flag("--topic", topic).Flag("--partition", text.Int(partition))
	return command, !t.mayBeBefore(3, 0)
}

// ResetOffsets begins the command that moves the offsets of a consumer group.
func (t Tools) ResetOffsets(group string) Command {
	return t.viaBroker("kafka-consumer-groups.sh").Flag("--group", group).Args("--reset-offsets")
}

// ResetShareOffsets is ResetOffsets for a share group.
func (t Tools) ResetShareOffsets(group string) Command {
	return t.viaBroker("kafka-share-groups.sh").Flag("--group", group).Args("--reset-offsets")
}

// DescribeShareOffsets lists the start offsets of all share groups.
func (t Tools) DescribeShareOffsets() Command {
	return t.viaBroker("kafka-share-groups.sh").Args("--describe", "--all-groups", "--offsets")
}

// UpgradeFeatures raises the features of a KRaft cluster to those of a release.
func (t Tools) UpgradeFeatures(to kafkaversion.Version) Command {
	return t.viaBroker("kafka-features.sh").Args("upgrade", "--release-version", to.Name())
}

//go:build kafka || recipes

package oracle

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

// Create creates topics and writes records, and returns when all replicas are in sync.
func (cl *Cluster) Create(topics []Topic, records ...Produce) {
	cl.tb.Helper()
	cl.consume(BrokerOpts{InSync: true, Create: topics, Produce: records, Topics: []string{topics[0].Name}})
}

// KillNode ends a broker that isn't the only controller with SIGKILL.
func (cl *Cluster) KillNode(i int) { cl.nodes[i].kill() }

// Delete deletes a topic.
func (cl *Cluster) Delete(topic string) {
	cl.tb.Helper()
	cl.administer(func(ctx context.Context, client *kgo.Client) error {
		r := kmsg.NewPtrDeleteTopicsRequest()
		r.TopicNames = []string{topic}
		answer, err := r.RequestWith(ctx, client)
		if err != nil {
			return err
		}
		if answer.Topics[0].ErrorCode == kerr.UnknownTopicOrPartition.Code {
			return nil // an attempt that timed out has deleted it
		}
		return kerr.ErrorForCode(answer.Topics[0].ErrorCode)
	})
}

// Placement has the brokers of partition 0 of each topic, the preferred leader first.
type Placement map[string][]int32

// Topics returns the names of the topics in order.
func (p Placement) Topics() []string { return slices.Sorted(maps.Keys(p)) }

// CreateOn creates topics with one partition each. It doesn't wait for their leaders.
func (cl *Cluster) CreateOn(placement Placement, config map[string]string) {
	cl.tb.Helper()
	r := kmsg.NewPtrCreateTopicsRequest()
	for _, name := range placement.Topics() {
		topic := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: -1, ReplicationFactor: -1}
		topic.ReplicaAssignment = []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: placement[name]}}
		for key, value := range config {
			topic.Configs = append(topic.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: &value})
		}
		r.Topics = append(r.Topics, topic)
	}
	cl.administer(func(ctx context.Context, client *kgo.Client) error {
		answer, err := r.RequestWith(ctx, client)
		if err != nil {
			return err
		}
		for _, topic := range answer.Topics {
			if topic.ErrorCode != kerr.TopicAlreadyExists.Code { // an attempt that timed out has created it
				err = cmp.Or(err, kerr.ErrorForCode(topic.ErrorCode))
			}
		}
		return err
	})
}

// Move gives partition 0 of a topic to some brokers, and returns when the first of them leads it.
func (cl *Cluster) Move(topic string, replicas ...int32) {
	cl.tb.Helper()
	cl.MoveAll(Placement{topic: replicas})
}

// MoveAll is Move for several topics at once.
func (cl *Cluster) MoveAll(placement Placement) {
	cl.tb.Helper()
	r := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	for topic, replicas := range placement {
		partitions := []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: replicas}}
		r.Topics = append(r.Topics, kmsg.AlterPartitionAssignmentsRequestTopic{Topic: topic, Partitions: partitions})
	}
	cl.administer(func(ctx context.Context, client *kgo.Client) error {
		answer, err := r.RequestWith(ctx, client)
		if err != nil {
			return err
		}
		err = kerr.ErrorForCode(answer.ErrorCode)
		for _, topic := range answer.Topics {
			err = cmp.Or(err, kerr.ErrorForCode(topic.Partitions[0].ErrorCode))
		}
		return err
	})
	cl.administer(func(ctx context.Context, client *kgo.Client) error { return elect(ctx, client, placement) })
}

// elect asks for the preferred leaders, and returns an error unless the replicas are as wanted by now.
func elect(ctx context.Context, client *kgo.Client, placement Placement) error {
	election := kmsg.NewPtrElectLeadersRequest()
	r := kmsg.NewPtrMetadataRequest()
	for topic := range placement {
		election.Topics = append(election.Topics, kmsg.ElectLeadersRequestTopic{Topic: topic, Partitions: []int32{0}})
		r.Topics = append(r.Topics, kmsg.MetadataRequestTopic{Topic: &topic})
	}
	if _, err := election.RequestWith(ctx, client); err != nil {
		return err
	}
	answer, err := r.RequestWith(ctx, client.SeedBrokers()[0])
	if err != nil {
		return err
	}
	for _, topic := range answer.Topics {
		replicas := placement[*topic.Topic]
		isPlaced := func(p kmsg.MetadataResponseTopicPartition) bool {
			return p.Partition == 0 && p.Leader == replicas[0] && slices.Equal(p.Replicas, replicas)
		}
		if !slices.ContainsFunc(topic.Partitions, isPlaced) {
			return fmt.Errorf("%s is not yet led by broker %d: %+v", *topic.Topic, replicas[0], topic.Partitions)
		}
	}
	return nil
}

// AwaitInSync returns when all replicas of all topics are in sync. Unlike StartNode, it reads no records.
func (cl *Cluster) AwaitInSync() {
	cl.tb.Helper()
	lags := func(p kmsg.MetadataResponseTopicPartition) bool { return p.Leader < 0 || len(p.ISR) < len(p.Replicas) }
	var lagging []string
	defer func() {
		if lagging != nil { // Wait has ended the test
			cl.tb.Logf("these topics are not in sync: %s", lagging)
			cl.logWarnings()
		}
	}()
	Wait(cl.tb, "all replicas are in sync", func() bool {
		lagging = cl.topicsWith(lags)
		return lagging == nil
	})
}

// Leaderless returns the topics that have a partition without a leader.
func (cl *Cluster) Leaderless() []string {
	cl.tb.Helper()
	return cl.topicsWith(func(p kmsg.MetadataResponseTopicPartition) bool { return p.Leader < 0 })
}

// AwaitLeadersOnNewDisk restarts a broker while partitions have no leader, as repair advises. The controller only holds
// an election when the broker is unfenced, which may be before it has learned that the replicas are on the new disk.
func (cl *Cluster) AwaitLeadersOnNewDisk(broker int32) {
	cl.tb.Helper()
	const patience = 5 * time.Second // a needless restart does no harm
	node := int(broker) - 1
	Wait(cl.tb, "every partition has a leader", func() bool {
		Wait(cl.tb, "the broker is unfenced", func() bool { return cl.Leaderless() == nil || cl.IsActive(broker) })
		for began := time.Now(); time.Since(began) < patience; time.Sleep(100 * time.Millisecond) {
			if cl.Leaderless() == nil {
				return true
			}
		}
		cl.tb.Logf("broker %d restarts, because these topics have no leader: %s", broker, cl.Leaderless())
		cl.StopNode(node)
		cl.LaunchNode(node)
		return false
	})
}

// IsActive reports whether the first broker lists a broker for its clients.
func (cl *Cluster) IsActive(broker int32) bool {
	cl.tb.Helper()
	return slices.ContainsFunc(cl.metadata().Brokers, func(b kmsg.MetadataResponseBroker) bool { return b.NodeID == broker })
}

// topicsWith returns the topics that have such a partition, according to the first broker.
func (cl *Cluster) topicsWith(is func(kmsg.MetadataResponseTopicPartition) bool) (topics []string) {
	cl.tb.Helper()
	for _, topic := range cl.metadata().Topics {
		if slices.ContainsFunc(topic.Partitions, is) {
			topics = append(topics, *topic.Topic)
		}
	}
	return topics
}

// metadata asks the first broker for all brokers and topics.
func (cl *Cluster) metadata() (answer *kmsg.MetadataResponse) {
	cl.tb.Helper()
	cl.administer(func(ctx context.Context, client *kgo.Client) (err error) {
		answer, err = kmsg.NewPtrMetadataRequest().RequestWith(ctx, client.SeedBrokers()[0])
		return err
	})
	return answer
}

// Configure changes a setting of a topic.
func (cl *Cluster) Configure(topic, key, value string) {
	cl.tb.Helper()
	r := kmsg.NewPtrIncrementalAlterConfigsRequest()
	change := []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: key, Op: kmsg.IncrementalAlterConfigOpSet, Value: &value}}
	r.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic, Configs: change}}
	cl.administer(func(ctx context.Context, client *kgo.Client) error {
		answer, err := r.RequestWith(ctx, client)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(answer.Resources[0].ErrorCode)
	})
}

// DeleteRecords advances the log start of partition 0 of each topic to an offset. It doesn't wait for the followers.
func (cl *Cluster) DeleteRecords(logStarts map[string]int64) {
	cl.tb.Helper()
	r := kmsg.NewPtrDeleteRecordsRequest()
	r.TimeoutMillis = 100
	for topic, offset := range logStarts {
		partitions := []kmsg.DeleteRecordsRequestTopicPartition{{Offset: offset}}
		r.Topics = append(r.Topics, kmsg.DeleteRecordsRequestTopic{Topic: topic, Partitions: partitions})
	}
	cl.administer(func(ctx context.Context, client *kgo.Client) error {
		answer, err := r.RequestWith(ctx, client)
		if err != nil {
			return err
		}
		for _, topic := range answer.Topics {
			if code := topic.Partitions[0].ErrorCode; code != kerr.RequestTimedOut.Code { // only the leader has done it yet
				err = cmp.Or(err, kerr.ErrorForCode(code))
			}
		}
		return err
	})
}

// LogStart returns the log start offset that the leader of partition 0 of a topic reports.
func (cl *Cluster) LogStart(topic string) (offset int64) {
	cl.tb.Helper()
	const earliest = -2
	cl.administer(func(ctx context.Context, client *kgo.Client) error {
		found, err := listOffsets(ctx, client, map[string]int64{topic: earliest})
		offset = found[topic]
		return err
	})
	return offset
}

// MoveToDisk asks a single broker to move partition 0 of a topic to another of its log dirs. It doesn't wait for the move.
func (cl *Cluster) MoveToDisk(topic, logDir string) {
	cl.tb.Helper()
	r := kmsg.NewPtrAlterReplicaLogDirsRequest()
	topics := []kmsg.AlterReplicaLogDirsRequestDirTopic{{Topic: topic, Partitions: []int32{0}}}
	r.Dirs = []kmsg.AlterReplicaLogDirsRequestDir{{Dir: logDir, Topics: topics}}
	cl.administer(func(ctx context.Context, client *kgo.Client) error {
		answer, err := r.RequestWith(ctx, client)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(answer.Topics[0].Partitions[0].ErrorCode)
	})
}

// administer repeats a request until it succeeds.
func (cl *Cluster) administer(request func(context.Context, *kgo.Client) error) {
	cl.tb.Helper()
	// Later versions identify topics by their ids.
	client, err := kgo.NewClient(kgo.SeedBrokers(cl.Address()), kgo.MaxVersions(kversion.V2_7_0()))
	if err != nil {
		cl.tb.Fatal(err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(cl.tb.Context(), Patience)
	defer cancel()
	for err := request(ctx, client); err != nil; err = request(ctx, client) {
		select {
		case <-ctx.Done():
			cl.tb.Fatal("kafka cluster: ", err)
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// ProduceWhileDown writes records without waiting for the brokers that don't run.
func (cl *Cluster) ProduceWhileDown(list ...Produce) {
	cl.tb.Helper()
	cl.consume(BrokerOpts{Produce: list})
}

// CreateWhileDown creates a topic without waiting for the brokers that don't run.
func (cl *Cluster) CreateWhileDown(topic Topic) {
	cl.tb.Helper()
	cl.consume(BrokerOpts{Create: []Topic{topic}, Topics: []string{topic.Name}})
}

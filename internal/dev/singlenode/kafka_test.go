//go:build kafka && unix

package singlenode

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// committedOffsets returns how many offsets a coordinator serves for a group, once none of them is in an open transaction.
func (n *node) committedOffsets(address, group string) (count int) {
	client, err := kgo.NewClient(kgo.SeedBrokers(address))
	n.must(err)
	defer client.Close()
	request := kmsg.NewPtrOffsetFetchRequest()
	request.Group, request.RequireStable = group, true
	oracle.Wait(n.T, "the coordinator serves "+group, func() bool {
		response, err := request.RequestWith(n.Context(), client)
		if err != nil || response.ErrorCode != 0 {
			return false
		}
		count = 0
		for _, topic := range response.Topics {
			for _, partition := range topic.Partitions {
				err = errors.Join(err, kerr.ErrorForCode(partition.ErrorCode))
				count++
			}
		}
		return err == nil
	})
	return count
}

// commitAndRead lets a producer commit one record in a partition, and returns the offsets that a consumer gets from an offset on.
func (n *node) commitAndRead(address, transactionalID, partition string, from int64) (written int64, read []int64) {
	name, _ := logdir.ParsePartitionDir(partition)
	ctx, cancel := context.WithTimeout(n.Context(), oracle.Patience)
	defer cancel()
	client, err := kgo.NewClient(
		kgo.SeedBrokers(address), kgo.TransactionalID(transactionalID), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{name.Topic: {name.Partition: kgo.NewOffset().At(from)}}),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	n.must(err)
	defer client.Close()
	record := &kgo.Record{Topic: name.Topic, Partition: name.Partition, Value: []byte("after the repair")}
	n.must(client.BeginTransaction())
	n.must(client.ProduceSync(ctx, record).FirstErr())
	n.must(client.EndTransaction(ctx, kgo.TryCommit))
	for !slices.Contains(read, record.Offset) && ctx.Err() == nil {
		for _, r := range client.PollFetches(ctx).Records() {
			read = append(read, r.Offset)
		}
	}
	return record.Offset, read
}

func TestABrokerConfirmsTheAdviceAfterACleanShutdown(t *testing.T) {
	n := newNode(t, stopped)
	n.loseMarkerAfterCompactedPart()
	n.forgetOpenTransaction()
	n.loseEndOfMetadata()
	n.followAdvice()

	up := oracle.Open(t).ClusterUp(oracle.BrokerOpts{}, n.dir)
	if n.committedOffsets(up.Address(), "eos-48-30") == 0 {
		t.Error("the group whose marker was lost has no offsets")
	}
	const forgottenRecord = 58
	if written, read := n.commitAndRead(up.Address(), "tx-eos-0-6", outLog(0), forgottenRecord); !slices.Equal(read, []int64{written}) {
		t.Errorf("the producer has committed offset %d, but a consumer gets %v", written, read)
	}
}

func TestABrokerConfirmsTheAdviceAfterACrash(t *testing.T) {
	n := newNode(t, killed)
	n.loseIndexedAbort()
	// The zeros begin inside a batch before the topics were created, and no index shows that the log was longer.
	n.zeroFrom(n.newest(metadataLog), 800)
	n.remove(n.dir + "/" + metadataLog + "/00000000000000000000.index")
	n.remove(n.dir + "/" + metadataLog + "/00000000000000000000.timeindex")
	batches := n.batches("in-0")
	n.followAdvice()

	up := oracle.Open(t).ClusterUp(oracle.BrokerOpts{}, n.dir)
	if served := up.Read("in")["in-0"]; served.Records != batches[len(batches)-1].last+1 {
		t.Errorf("the topic has lost records: %+v", served)
	}
	if n.committedOffsets(up.Address(), "eos-46-43") == 0 {
		t.Error("the group whose abort marker was lost has no offsets")
	}
}

// This needs a broker of its own, because any other accident would prove a power cut.
func TestABrokerServesACommitWhoseMarkerWasLostWithoutATrace(t *testing.T) {
	n := newNode(t, killed)
	partition, last := n.loseCommitBeforeNextTransaction()
	var state struct {
		Coordinator struct{ TransactionalID string }
	}
	for line := range strings.Lines(n.run("transactions", "--format", "json", filepath.Join(n.dir, partition))) {
		if strings.Contains(line, fmt.Sprintf(`"producerId":%d,`, last.producer)) {
			n.must(json.Unmarshal([]byte(line), &state))
		}
	}
	n.followAdvice()

	// The restarted producer makes its coordinator abort the ongoing transaction.
	up := oracle.Open(t).ClusterUp(oracle.BrokerOpts{}, n.dir)
	if _, read := n.commitAndRead(up.Address(), state.Coordinator.TransactionalID, partition, last.offset); !slices.Contains(read, last.offset) {
		t.Errorf("offset %d was committed, but a consumer gets %v", last.offset, read)
	}
}

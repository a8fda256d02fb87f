package chaos

import (
	"encoding/binary"
	"math"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// This file has the last transaction of a Coordinated cluster, whose commit raises the epoch as in Kafka 4.

const (
	lastProducer      = 7
	lastProducerEpoch = 3
)

// addLastTransaction appends a committed transaction of the lastProducer.
func (d *Day) addLastTransaction(h *history) {
	epoch := h.batches[len(h.batches)-1].LeaderEpoch
	data := dataBatch(d.dice, int64(len(h.records)), epoch)
	h.add(data.WithProducer(lastProducer, lastProducerEpoch, 0).WithAttributes(batchtest.AttrTransactional))
	offset := int64(len(h.records))
	h.batches = append(h.batches, batchtest.Marker(offset, epochMs+offset, lastProducer, lastProducerEpoch+1, true, 0).WithEpoch(epoch))
	h.records = append(h.records, record{marker: true})
}

func (h *history) add(b batchtest.Batch) {
	h.batches = append(h.batches, b)
	for _, r := range b.Records {
		h.records = append(h.records, record{key: string(r.Key), value: string(r.Value)})
	}
}

// addCoordinator gives each broker a replica of the coordinator's log, which has that transaction.
func (d *Day) addCoordinator() {
	h := new(history)
	for i, state := range []batchtest.Record{
		storedState("Empty", lastProducerEpoch), storedState("Ongoing", lastProducerEpoch), storedState("PrepareCommit", lastProducerEpoch+1), storedState("CompleteCommit", lastProducerEpoch+1),
	} {
		h.add(batchtest.NewBatch(int64(i), epochMs, state))
	}
	p := &Partition{Topic: topics.TransactionState.String(), history: h, committed: int64(len(h.records))}
	if d.topicIDs {
		p.id = d.newID()
	}
	d.Partitions = append(d.Partitions, p)
	for _, n := range d.Nodes {
		disk := pick(d.dice, n.disks)
		replica := &Replica{Path: filepath.Join(disk.path, p.Name()), InSync: true, partition: p, disk: disk, log: p.batches, divergence: math.MaxInt64}
		p.Replicas = append(p.Replicas, replica)
		disk.replicas = append(disk.replicas, replica)
		d.writeReplica(replica, len(p.batches))
	}
}

// storedState returns a TransactionLogValue of version 1.
func storedState(state string, epoch uint16) batchtest.Record {
	partitions := "\x01" // an empty array
	if state == "Ongoing" || state == "PrepareCommit" {
		partitions = "\x02\x04txn\x02\x00\x00\x00\x00\x00"
	}
	value := binary.BigEndian.AppendUint64([]byte{0, 1}, lastProducer)
	value = binary.BigEndian.AppendUint16(value, epoch)
	value = binary.BigEndian.AppendUint32(value, 60_000) // the timeout
	value = append(value, byte(slices.Index(topics.TransactionStates[:], state)))
	value = append(value, partitions...)
	value = binary.BigEndian.AppendUint64(value, epochMs) // the update
	value = binary.BigEndian.AppendUint64(value, epochMs) // the start
	value = append(value, 1, 2, 2, 0, 2)                  // the tagged field with transaction version 2
	return batchtest.KV("\x00\x00\x00\x03job", string(value))
}

// LoseLastCommit lets all brokers of a Coordinated cluster lose power. The last transaction loses its marker in every replica, and
// only one broker keeps the commit in its copy of the coordinator's log.
func (d *Day) LoseLastCommit() {
	d.StopAll(false)
	txn, coordinator := d.Partitions[1], d.Partitions[2]
	cut := func(r *Replica, batches int) {
		s := &site{Day: d, replica: r, logs: raw.Files(r.Path, ".log")}
		for range batches {
			s.inActiveLog(func(log []byte) []byte {
				all, _ := split(log)
				return log[:all[len(all)-1].position]
			})
		}
	}
	for _, r := range txn.Replicas {
		if r.InSync {
			cut(r, 1)
		}
	}
	keeper := txn.Replicas[0].Node()%int32(len(d.Nodes)) + 1 // the next broker after the leader
	for _, r := range coordinator.Replicas {
		if r.Node() != keeper {
			cut(r, 2)
		}
	}
	d.Faults = append(d.Faults, "a power cut takes the last commit")
	d.takeStock()
}

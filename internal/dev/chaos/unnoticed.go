package chaos

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// This file has accidents after which a broker starts without an error, although one in-sync replica lacks records that
// the others have. They are lost everywhere once that replica leads.

// DeleteBeginning deletes the oldest segments of an in-sync replica, as an operator does whose disk is full. The broker
// may just have been deleting a segment below the log start itself. It returns nil if no log is long enough.
func (d *Day) DeleteBeginning() *Replica {
	r := d.pickInSync(func(r *Replica) bool { return len(r.closedLogsWithRecords()) > 0 })
	if r == nil {
		return nil
	}
	s := &site{Day: d, replica: r, logs: raw.Files(r.Path, ".log")}
	last := raw.BaseOf(pick(d.dice, r.closedLogsWithRecords()))
	hasExpired := raw.BaseOf(s.logs[1]) <= r.partition.LogStart
	for _, file := range raw.Files(r.Path, "") {
		switch base := raw.BaseOf(file); {
		case hasExpired && base == raw.BaseOf(s.logs[0]):
			d.check(os.Rename(file, file+".deleted"))
		case base <= last:
			s.remove(file)
		}
	}
	d.Faults = append(d.Faults, fmt.Sprintf("the segments up to %d are deleted: %s", last, strings.TrimPrefix(r.Path, d.Root)))
	d.takeStock()
	return r
}

// closedLogsWithRecords returns the logs before the newest that reach past the log start.
func (r *Replica) closedLogsWithRecords() (found []string) {
	logs := raw.Files(r.Path, ".log")
	for i := 1; i < len(logs); i++ {
		if raw.BaseOf(logs[i]) > r.partition.LogStart {
			found = append(found, logs[i-1])
		}
	}
	return found
}

// CrashAll kills all brokers, whose checkpoints and indexes are then older than the last batches.
func (d *Day) CrashAll() {
	for _, p := range d.Partitions {
		p.committed = min(p.committed, p.uncheckpointedFrom())
		for _, r := range p.Replicas {
			s := &site{Day: d, replica: r, logs: raw.Files(r.Path, ".log")}
			newest := s.logs[len(s.logs)-1]
			s.write(raw.Beside(newest, ".index"), nil)
			s.write(raw.Beside(newest, ".timeindex"), nil)
			s.remove(raw.Beside(newest, ".txnindex"))
			s.remove(filepath.Join(r.Path, batchtest.FileName(r.end, ".snapshot")))
			r.unflushed = r.end - raw.BaseOf(newest)
		}
	}
	for _, n := range d.Nodes {
		for _, disk := range n.disks {
			d.check(os.RemoveAll(filepath.Join(disk.path, raw.CleanMarker)))
			d.writeLogDir(disk, false)
		}
	}
	d.Faults = append(d.Faults, "all brokers have crashed")
}

// uncheckpointedFrom returns where the last few batches begin, which no leader epoch, cleaner or log start mentions.
func (p *Partition) uncheckpointedFrom() int64 {
	const fewBatches = 4
	from := p.End()
	for i := len(p.batches) - 1; i >= len(p.batches)-fewBatches && p.batches[i].LeaderEpoch == p.batches[i-1].LeaderEpoch; i-- {
		from = p.batches[i].BaseOffset
	}
	for _, r := range p.Replicas {
		from = max(from, r.cleanedTo, p.LogStart)
	}
	return from
}

// TearEnd follows CrashAll. It lets an in-sync replica end in a part of a batch, in zeros or in noise, above all checkpoints. It
// returns nil if no log has a batch there.
func (d *Day) TearEnd() *Replica {
	r := d.pickInSync(func(r *Replica) bool { return len(r.uncheckpointed()) > 0 })
	if r == nil {
		return nil
	}
	s := &site{Day: d, replica: r, logs: raw.Files(r.Path, ".log"), batch: pick(d.dice, r.uncheckpointed())}
	s.log = s.logs[len(s.logs)-1]
	s.data = raw.Read(s.log)
	const unusualZeros = 20 // more than a batch may end in
	at := s.batch.position + 1 + d.dice.IntN(len(s.batch.data)-unusualZeros)
	switch d.dice.IntN(4) {
	case 0:
		s.data = s.data[:at]
	case 1:
		clear(s.data[at:])
	case 2:
		clear(s.data[s.batch.position:])
	case 3: // what the disk had stored there earlier
		copy(s.data[s.batch.position:], batchtest.Noise(uint64(at), len(s.data)-s.batch.position))
	}
	d.Faults = append(d.Faults, fmt.Sprintf("the end is torn at offset %d: %s", s.batch.first, strings.TrimPrefix(s.write(s.log, s.data), d.Root)))
	d.takeStock()
	return r
}

// uncheckpointed returns the batches of the newest log that are above the high watermark, and that another replica has too.
func (r *Replica) uncheckpointed() []stored {
	logs := raw.Files(r.Path, ".log")
	batches, _ := split(raw.Read(logs[len(logs)-1]))
	return slices.DeleteFunc(batches, func(b stored) bool {
		hasBatch := func(o *Replica) bool { return o != r && o.InSync && o.end > b.last }
		return b.first < r.partition.committed || !slices.ContainsFunc(r.partition.Replicas, hasBatch)
	})
}

// pickInSync returns a random in-sync replica that fits, and isn't the only one in sync. It returns nil if there is none.
func (d *Day) pickInSync(fits func(*Replica) bool) *Replica {
	var all []*Replica
	for _, p := range d.Partitions {
		inSync := slices.DeleteFunc(slices.Clone(p.Replicas), func(r *Replica) bool { return !r.InSync })
		if len(inSync) > 1 {
			all = append(all, slices.DeleteFunc(inSync, func(r *Replica) bool { return !fits(r) })...)
		}
	}
	return pick(d.dice, all)
}

// LacksRecords reports whether startup leaves the replica without a batch that it had, and that some replica still needs.
func (r *Replica) LacksRecords() bool {
	p := r.partition
	l := p.Load(r.Path)
	for offset := range min(r.end, r.divergence) {
		if _, has := l.has[offset]; !has && p.needs(offset) {
			return true
		}
	}
	return l.End() < r.end
}

// DescribeWithout returns what kafka-topics.sh --describe prints while all brokers but one are running, and in sync.
func (d *Day) DescribeWithout(stopped int32) string {
	list := func(ids []int32) string { return strings.ReplaceAll(strings.Trim(fmt.Sprint(ids), "[]"), " ", ",") }
	var out strings.Builder
	for _, p := range d.Partitions {
		state, id, configs := p.state(), "", "min.insync.replicas=1,retention.ms=-1"
		if d.topicIDs {
			id = fmt.Sprintf("TopicId: %s\t", cluster.UUID(p.id))
		}
		if p.Compacted {
			configs = "min.insync.replicas=1,cleanup.policy=compact"
		}
		running := slices.DeleteFunc(slices.Clone(state.Replicas), func(node int32) bool { return node == stopped })
		fmt.Fprintf(&out, "Topic: %s\t%sPartitionCount: 1\tReplicationFactor: %d\tConfigs: %s\n", p.Topic, id, len(state.Replicas), configs)
		fmt.Fprintf(&out, "\tTopic: %s\tPartition: 0\tLeader: %d\tReplicas: %s\tIsr: %s\n", p.Topic, running[0], list(state.Replicas), list(running))
	}
	return out.String()
}

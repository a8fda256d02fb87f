package elections_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/chaos"
	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/dev/exits"
	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

const (
	clusterID  = "MkU3OEVBNTcwNTJENDM2Qg"
	subject    = 1 // the harmed broker
	controller = 9 // is on another machine
	picture    = "ab|cd|ef"
)

// topic has one partition, in one of the controller's states.
type topic struct {
	name  string
	id    cluster.UUID
	state *row
	harm  harm
}

// day is three brokers with one topic for each of many states, so that one run judges them all.
type day struct {
	*testing.T
	root string
	// clean means that all brokers have stopped cleanly, and stale that the metadata on their disks
	// is from a time when the subject was out of sync.
	clean, stale, zooKeeper bool
	topics                  []topic
}

func (d *day) check(err error) {
	if d.Helper(); err != nil {
		d.Fatal(err)
	}
}

func (d *day) logDir(broker int32) string { return filepath.Join(d.root, fmt.Sprint("b", broker)) }

func (d *day) replica(broker int32, t topic) string {
	return filepath.Join(d.logDir(broker), t.name+"-0")
}

func (d *day) add(s *row, h harm) {
	n := len(d.topics) + 1
	d.topics = append(d.topics, topic{fmt.Sprint("t", n), cluster.UUID{0: 7, 14: byte(n >> 8), 15: byte(n)}, s, h})
}

// lay writes the log dirs of some brokers, and harms the subject.
func (d *day) lay(brokers ...int32) (dirs []string) {
	d.root = chaos.TempDir(d)
	for _, broker := range brokers {
		d.writeBroker(broker)
		dirs = append(dirs, d.logDir(broker))
	}
	for _, t := range d.topics {
		t.harm.strike(d, d.replica(subject, t))
	}
	return dirs
}

func (d *day) writeBroker(broker int32) {
	dir := batchtest.LogDir{NodeID: int(broker), ClusterID: clusterID, DirectoryID: diskOf(broker), Clean: d.clean}
	var watermarks, recoveryPoints []batchtest.TopicPartitionOffset
	for _, t := range d.topics {
		if !slices.Contains(t.state.Brokers(), broker) {
			continue
		}
		p := drawn.Partition(picture)
		p.Topic = t.name
		p.TopicID = t.id
		dir.Partitions = append(dir.Partitions, p)
		line := batchtest.TopicPartitionOffset{Topic: t.name, Offset: p.NextOffset()}
		if t.harm.losesLines && broker == subject {
			continue
		}
		flushed := line
		if !d.clean { // the checkpoint is some seconds old
			line.Offset -= 2
		}
		if t.harm.unflushed {
			flushed = line
		}
		recoveryPoints = append(recoveryPoints, flushed)
		watermarks = append(watermarks, line)
	}
	dir.Files = map[string][]byte{
		raw.HighWatermarks: batchtest.OffsetCheckpoint(watermarks...),
		raw.RecoveryPoints: batchtest.OffsetCheckpoint(recoveryPoints...),
	}
	if d.zooKeeper {
		dir.Files["meta.properties"] = fmt.Appendf(nil, "version=0\nbroker.id=%d\ncluster.id=%s\n", broker, clusterID)
	}
	d.check(dir.Write(d.logDir(broker)))
	if !d.zooKeeper {
		_, err := d.metadataLog().Write(d.logDir(broker))
		d.check(err)
	}
}

func diskOf(broker int32) [16]byte { return [16]byte{0: 9, 15: byte(broker)} }

func (d *day) metadataLog() *batchtest.Partition {
	const release40 = 25
	records := []cluster.Record{cluster.FeatureRecord("metadata.version", release40)}
	for broker := int32(1); broker <= 3; broker++ {
		disk := diskOf(broker)
		r := message.Named(message.Metadata(), "RegisterBrokerRecord").New(3)
		r.Get("brokerId").Int = int64(broker)
		r.Get("brokerEpoch").Int = 7
		r.Get("incarnationId").Bytes = disk[:]
		message.SetUUIDs(r.Get("logDirs"), [][16]byte{disk})
		records = append(records, r)
	}
	for _, t := range d.topics {
		records = append(records, cluster.TopicRecord(t.name, t.id), d.partitionRecord(t))
		if t.state.Unclean {
			records = append(records, cluster.TopicConfigRecord(t.name, "unclean.leader.election.enable", "true"))
		}
	}
	voters := []int32{controller}
	election := batchtest.ControlRecord(batchtest.ControlLeaderChange, batchtest.LeaderChange(controller, voters, voters))
	log := batchtest.NewSegment(0, batchtest.ControlBatch(0, 1<<42, election).WithEpoch(1))
	for i, r := range records {
		log.Add(batchtest.NewBatch(int64(i+1), 1<<42, batchtest.Record{Value: topics.AppendFramed(nil, &r)}).WithEpoch(1))
	}
	state := fmt.Appendf(nil, `{"clusterId":"","leaderId":%d,"leaderEpoch":1,"votedId":-1,"appliedOffset":0,"currentVoters":[{"voterId":%[1]d}],"data_version":0}`, controller)
	return &batchtest.Partition{Topic: "__cluster_metadata", TopicID: [16]byte{15: 1}, Segments: []*batchtest.Segment{log}, Files: map[string][]byte{"quorum-state": state}}
}

func (d *day) partitionRecord(t topic) cluster.Record {
	s := *t.state.State
	if d.stale {
		s.ISR = slices.DeleteFunc(slices.Clone(s.Brokers()), func(b int32) bool { return b == subject })
		s.Leader = s.ISR[0]
		s.ELR = nil
		s.LastKnownELR = nil
	}
	var disks [][16]byte
	for _, broker := range s.Brokers() {
		disks = append(disks, diskOf(broker))
	}
	r := message.Named(message.Metadata(), "PartitionRecord").New(2)
	r.Get("partitionId").Int = 0
	r.Get("topicId").Bytes = t.id[:]
	r.Get("leader").Int = int64(s.Leader)
	r.Get("leaderEpoch").Int = 1
	r.Get("partitionEpoch").Int = 1
	r.Get("replicas").SetInts(s.Brokers())
	r.Get("isr").SetInts(s.ISR)
	r.Get("eligibleLeaderReplicas").SetInts(s.ELR)
	r.Get("lastKnownElr").SetInts(s.LastKnownELR)
	message.SetUUIDs(r.Get("directories"), disks)
	return r
}

// leaders saves the answer of the running cluster, and returns the flag that gives it.
func (d *day) leaders() []string {
	var answer strings.Builder
	for _, t := range d.topics {
		answer.WriteString(t.state.Describe(t.name, t.id.String()))
	}
	path := filepath.Join(d.root, "topics.txt")
	d.check(os.WriteFile(path, []byte(answer.String()), 0o600))
	return []string{"--leaders", path}
}

// line has the keys of the JSON lines that the law looks at.
type line struct{ Type, Code, Why, Partition, Action, Start, Reason string }

func (d *day) run(args ...string) (lines []line) {
	d.Helper()
	var out, errs bytes.Buffer
	if exit := cmd.Run(d.Context(), append(args, "--format", "json"), cmd.Streams{Out: &out, Err: &errs}); !exits.HasAnswered(exit, out.Bytes()) {
		d.Fatalf("%s: exit %d: %s", args[0], exit, &errs)
	}
	for text := range bytes.Lines(out.Bytes()) {
		var l line
		d.check(json.Unmarshal(text, &l))
		lines = append(lines, l)
	}
	return lines
}

// isWhole reports whether the subject has every batch of a topic.
func (d *day) isWhole(t topic) bool {
	var has, wants []byte
	for _, log := range raw.Files(d.replica(subject, t), ".log") {
		has = append(has, raw.Read(log)...)
	}
	for _, s := range drawn.Partition(picture).Segments {
		wants = append(wants, s.Data...)
	}
	return bytes.Equal(has, wants)
}

// contents returns the bytes of each file of the subject.
func (d *day) contents() map[string]string {
	all := make(map[string]string)
	d.check(filepath.WalkDir(d.logDir(subject), func(path string, _ fs.DirEntry, err error) error {
		all[path] = string(raw.Read(path))
		return err
	}))
	return all
}

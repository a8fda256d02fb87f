package usage

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

const day = 24 * time.Hour

// scene is a stopped broker with the log dirs "data" and "other". The second has the groups and the metadata.
type scene struct {
	*testing.T
	root      string
	zooKeeper bool
	settings  string            // further lines of server.properties
	files     map[string][]byte // replaces files of the log dirs, with KRaft
	replicas  []int32           // of the next topics
	metadata  []cluster.Record
	commits   []batchtest.Record
}

func newScene(t *testing.T) *scene {
	return &scene{T: t, root: t.TempDir(), replicas: []int32{1}, metadata: []cluster.Record{cluster.FeatureRecord("metadata.version", 21)}}
}

func (s *scene) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *scene) at(path string) string { return filepath.Join(s.root, path) }

func (s *scene) write(path string, content []byte) {
	s.must(os.MkdirAll(filepath.Dir(s.at(path)), 0o700))
	s.must(os.WriteFile(s.at(path), content, 0o600))
}

func (s *scene) touch(pattern string, at time.Time) {
	paths, _ := filepath.Glob(s.at(pattern))
	for _, path := range paths {
		s.must(os.Chtimes(path, at, at))
	}
}

// tenRecords returns a batch in the leader epoch base/10.
func tenRecords(base int64, age time.Duration) batchtest.Batch {
	b := batchtest.NewBatch(base, captured.Add(-age).UnixMilli(), make([]batchtest.Record, 10)...)
	b.LeaderEpoch = int32(base / 10)
	return b
}

// topic adds a topic with the segments 0, 10 and 20. A setting has the form key=value.
func (s *scene) topic(name string, age time.Duration, settings ...string) {
	id := cluster.UUID{1, byte(len(s.metadata))}
	p := batchtest.Partition{Topic: name, TopicID: id}
	for _, base := range []int64{0, 10, 20} {
		p.Segments = append(p.Segments, batchtest.NewSegment(base, tenRecords(base, age)))
	}
	_, err := p.Write(s.at("data"))
	s.must(err)
	s.touch("data/"+name+"-0/*", captured.Add(-age))
	s.metadata = append(s.metadata, cluster.TopicRecord(name, id), cluster.PartitionRecord(id, 0, &cluster.Partition{Replicas: s.replicas, ISR: s.replicas, Leader: 1}))
	for _, setting := range settings {
		key, value, _ := strings.Cut(setting, "=")
		s.metadata = append(s.metadata, cluster.TopicConfigRecord(name, key, value))
	}
}

// commit gives the group "g" an offset.
func (s *scene) commit(topic string, offset int64) {
	key := fmt.Appendf(nil, "\x00\x01\x00\x01g\x00%c%s\x00\x00\x00\x00", len(topic), topic)
	value := append(binary.BigEndian.AppendUint64([]byte{0, 3}, uint64(offset)), "\xff\xff\xff\xff\x00\x00"...) // no epoch and no metadata
	s.commits = append(s.commits, batchtest.Record{Key: key, Value: binary.BigEndian.AppendUint64(value, uint64(captured.UnixMilli()))})
}

// open writes the rest of the broker, which was stopped two days ago, and opens "data" as kafsck usage --free does.
func (s *scene) open() *store.Store {
	const clusterID = "MkU3OEVBNTcwNTJENDM2Qk"
	for i, name := range []string{"data", "other"} {
		dir := batchtest.LogDir{NodeID: 1, ClusterID: clusterID, DirectoryID: [16]byte{9, byte(i)}, Clean: true, Files: s.files}
		if name == "other" && s.commits != nil {
			commits := batchtest.NewSegment(0, batchtest.NewBatch(0, captured.UnixMilli(), s.commits...))
			dir.Partitions = []*batchtest.Partition{{Topic: "__consumer_offsets", Segments: []*batchtest.Segment{commits}}}
		}
		if s.zooKeeper {
			dir.Files = map[string][]byte{"meta.properties": []byte("version=0\nbroker.id=1\ncluster.id=" + clusterID + "\n")}
		}
		s.must(dir.Write(s.at(name)))
	}
	s.touch("*/*-checkpoint", captured.Add(-2*day+time.Millisecond))
	config := "broker.id=1\nzookeeper.connect=localhost\n"
	if !s.zooKeeper {
		config = "node.id=1\nprocess.roles=broker,controller\n"
		s.write("other/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint", cluster.AppendCheckpoint(nil, 0, 1, s.metadata))
	}
	dirs := filepath.ToSlash(s.at("other") + "," + s.at("data"))
	s.write("server.properties", []byte(config+s.settings+"offsets.topic.num.partitions=1\nlog.dirs="+dirs+"\n"))
	return storetest.With(s, store.Options{Config: s.at("server.properties"), ConfigDirs: true}, s.at("data"))
}

func (s *scene) scan() *Report {
	r, err := Scan(s.Context(), s.open(), Options{Now: captured, Propose: true, LastResorts: true})
	s.must(err)
	return r
}

// proposals returns everything that may be deleted.
func (s *scene) proposals() []Proposal {
	list, _, err := s.scan().Free(1 << 40)
	s.must(err)
	return list
}

// proposes checks the topics of the proposals. A star marks one that is Kept.
func (s *scene) proposes(want string) {
	s.Helper()
	var got []string
	for _, p := range s.proposals() {
		name := strings.TrimSuffix(p.Partition, "-0")
		if p.Kept {
			name += "*"
		}
		got = append(got, name)
	}
	if strings.Join(got, " ") != want {
		s.Errorf("got %v, want %s", got, want)
	}
}

// listT lists the partition t-0.
func (s *scene) listT() *logdir.Partition {
	return storetest.Open(s, s.at("data/t-0")).Targets()[0].Partition
}

package survey

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/disk/statefile/described"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// This file builds the small clusters that the tests read. Paths are relative to the cluster:
// "1/t-0" is the replica of broker 1.

const (
	clusterID      = "MkU3OEVBNTcwNTJENDM2Qg"
	watermarks     = "replication-offset-checkpoint"
	recoveryPoints = "recovery-point-offset-checkpoint"
	cleanerOffsets = "cleaner-offset-checkpoint"
	epochsFile     = "/t-0/leader-epoch-checkpoint"
	metadataDir    = "/" + evidence.MetadataDir
)

var (
	topicID = statefile.UUID{7}
	otherID = statefile.UUID{8}
)

// site is a cluster on disk, and what the operator gives to kafsck.
type site struct {
	*drawn.Cluster
	Sources
	options store.Options
	depth   facts.Depth
}

// step changes a site before it is read.
type step = func(*site)

// example is a row of a table: the pictures of the brokers' replicas, what happens to them, and the result.
type example struct {
	name, pictures string
	steps          []step
	want           string
}

func after(steps ...step) []step { return steps }

// newSite makes one crashed ZooKeeper broker for each picture, and applies the steps.
func newSite(t *testing.T, pictures string, steps ...step) *site {
	s := &site{Cluster: drawn.New(t, strings.Fields(pictures)...), depth: facts.Full}
	s.apply(steps...)
	return s
}

func (s *site) apply(steps ...step) {
	for _, change := range steps {
		change(s)
	}
}

func (s *site) at(path string) string { return filepath.Join(s.Root, path) }

func (s *site) open(paths []string) *store.Store {
	opened, err := store.Open(s.Context(), paths, s.options)
	s.Must(err)
	s.Cleanup(func() { s.Must(opened.Close()) })
	return opened
}

func (s *site) try() (*Cluster, error) {
	return Read(s.Context(), s.open(s.Dirs), s.Sources, facts.Options{Depth: s.depth})
}

func (s *site) survey() *Cluster {
	c, err := s.try()
	s.Must(err)
	return c
}

// checkExamples reads each example, and compares one aspect of the result. A refusal gives "error".
func checkExamples(t *testing.T, aspect func(*Cluster) string, examples []example) {
	t.Helper()
	for _, e := range examples {
		got := "error"
		c, err := newSite(t, e.pictures, e.steps...).try()
		if err == nil {
			got = aspect(c)
		}
		if got != e.want {
			t.Errorf("%s: got %q, want %q (error: %v)", e.name, got, e.want, err)
		}
	}
}

// drawnPartition returns t-0.
func drawnPartition(c *Cluster) *Partition {
	isDrawn := func(p *Partition) bool { return p.Name.String() == "t-0" && p.Name.Marker == logdir.NoMarker }
	return c.Partitions[slices.IndexFunc(c.Partitions, isDrawn)]
}

// flags has properties by their names. It prints as the sorted names of those that hold.
type flags map[string]bool

func (f flags) String() string {
	return strings.Join(slices.DeleteFunc(slices.Sorted(maps.Keys(f)), func(name string) bool { return !f[name] }), " ")
}

// digits lists offsets, all of which are small: "013".
func digits(spans offsets.Spans) string {
	var all strings.Builder
	for _, span := range spans {
		for offset := span.First; offset <= span.Last; offset++ {
			all.WriteString(text.Int(offset))
		}
	}
	return all.String()
}

// problems lists the problem of each replica as "broker:code".
func problems(c *Cluster) string {
	all := flags{}
	for _, p := range c.Report.Problems {
		all[fmt.Sprintf("%d:%s", p.LogDir.Evidence.NodeID(), p.Code)] = true
	}
	return all.String()
}

func write(path, content string) step {
	return func(s *site) {
		s.Must(os.MkdirAll(filepath.Dir(s.at(path)), 0o755))
		s.Must(os.WriteFile(s.at(path), []byte(content), 0o600))
	}
}

func eachMatch(pattern string, do func(path string) error) step {
	return func(s *site) {
		paths, _ := filepath.Glob(s.at(pattern))
		if len(paths) == 0 {
			s.Fatalf("nothing matches %s", pattern)
		}
		for _, path := range paths {
			s.Must(do(path))
		}
	}
}

func remove(pattern string) step { return eachMatch(pattern, os.RemoveAll) }

func touch(pattern string, at time.Time) step {
	return eachMatch(pattern, func(path string) error { return os.Chtimes(path, at, at) })
}

func copyDir(from, to string) step {
	return func(s *site) { s.Must(os.CopyFS(s.at(to), os.DirFS(s.at(from)))) }
}

func together(steps ...step) step { return func(s *site) { s.apply(steps...) } }

// marked returns the path of a directory that a broker has renamed, for example to -future.
func marked(dir, marker string) string {
	return dir + "/t-0.0123456789abcdef0123456789abcdef-" + marker
}

func logAt(node int, base int64) string {
	return fmt.Sprintf("%d/t-0/%s", node, batchtest.FileName(base, ".log"))
}

func appendTo(path, content string) step {
	return func(s *site) { write(path, string(s.Read(s.at(path)))+content)(s) }
}

func deleteSegment(node int, base int64) step {
	return remove(strings.TrimSuffix(logAt(node, base), "log") + "*")
}

// damage destroys the batch at an offset beyond repair.
func damage(node int, offset int64) step {
	return func(s *site) { s.Edit(node, offset, func(b []byte) { copy(b[100:], batchtest.Noise(1, 300)) }) }
}

// flip changes one bit of a batch, which its checksum can correct.
func flip(node int, offset int64) step {
	return func(s *site) { s.Edit(node, offset, func(b []byte) { b[100] ^= 1 }) }
}

func checkpoint(node int, file string, offset int64) step {
	return write(fmt.Sprint(node, "/", file), fmt.Sprintf("0\n1\nt 0 %d\n", offset))
}

func clean(node int) step {
	return write(fmt.Sprint(node, "/.kafka_cleanshutdown"), `{"version":0,"brokerEpoch":7}`)
}

func withID(dir string, id statefile.UUID) step {
	return write(dir+"/partition.metadata", string(batchtest.PartitionMetadata(id)))
}

// replaceDisk leaves only the meta.properties of a broker.
func replaceDisk(node int) step { return remove(fmt.Sprint(node, "/[^m]*")) }

func quick(s *site) { s.depth = facts.Quick }

// only gives just these paths.
func only(paths ...string) step {
	return func(s *site) {
		s.Dirs = nil
		for _, path := range paths {
			s.Dirs = append(s.Dirs, s.at(path))
		}
	}
}

func from(path string) step { return func(s *site) { s.From = append(s.From, s.at(path)) } }

func prefer(path string) step { return func(s *site) { s.Prefer = append(s.Prefer, s.at(path)) } }

// digested gives the digest of a log dir instead of its files.
func digested(dir string) step {
	return func(s *site) {
		b, err := Inventory(s.Context(), s.open([]string{s.at(dir)}))
		s.Must(err)
		s.Remote = append(s.Remote, b)
		s.Dirs = slices.DeleteFunc(s.Dirs, func(path string) bool { return path == s.at(dir) })
	}
}

// leaders gives a --leaders file in which brokers 0, 1 and 2 have t-0.
func leaders(leader int32, isr ...int32) step { return describe("t", topicID, leader, isr...) }

// describe adds a topic with one partition to the --leaders file.
func describe(topic string, id statefile.UUID, leader int32, isr ...int32) step {
	return func(s *site) {
		if s.Leaders == nil {
			s.Leaders = &described.Cluster{Topics: map[string]*described.Topic{}, HasSummaries: true}
		}
		line := &described.Partition{Topic: topic, Leader: leader, Lists: &described.Lists{Replicas: nodes(0, 1, 2), ISR: isr}}
		s.Leaders.Topics[topic] = &described.Topic{
			Name: topic, ID: id, PartitionCount: 1, Configs: map[string]string{}, Partitions: map[int32]*described.Partition{0: line},
		}
	}
}

// The following steps change what the --leaders file says about t-0.

func assigned(replicas ...int32) step {
	return func(s *site) { s.Leaders.Partition("t", 0).Replicas = replicas }
}

func inELR(s *site)             { s.Leaders.Partition("t", 0).ELR = nodes(0) }
func noSummary(s *site)         { s.Leaders.Topics["t"].PartitionCount = 0 }
func uncleanOn(s *site)         { s.Leaders.Topics["t"].Configs["unclean.leader.election.enable"] = "true" }
func compactOn(s *site)         { s.Leaders.Topics["t"].Configs["cleanup.policy"] = "compact,delete" }
func savedAt(at time.Time) step { return func(s *site) { s.Leaders.Saved = at } }

// diskID returns the directory id of one of a node's disks. Disk 0 is the one with its replica.
func diskID(node, disk int) statefile.UUID { return statefile.UUID{9, byte(node), byte(disk)} }

func format(dir string, node, disk int) step {
	return write(dir+"/meta.properties", string(batchtest.MetaProperties(node, clusterID, diskID(node, disk))))
}

// kraft turns all brokers into KRaft nodes. By their metadata, each has a replica, and some are in sync.
func kraft(leader int32, isr ...int32) step {
	return func(s *site) {
		state := &cluster.Partition{Leader: leader, ISR: isr}
		for node := range s.Dirs {
			state.Replicas = append(state.Replicas, int32(node))
			state.Directories = append(state.Directories, diskID(node, 0))
		}
		for node := range s.Dirs {
			dir := text.Int(node)
			s.apply(format(dir, node, 0), write(metadataLog(node), ""), withID(dir+metadataDir, statefile.UUID{15: 1}))
			s.apply(write(dir+metadataDir+"/leader-epoch-checkpoint", "0\n1\n1 0\n"))
		}
		s.apply(record(cluster.FeatureRecord("metadata.version", 21), cluster.TopicRecord("t", topicID), cluster.PartitionRecord(topicID, 0, state)))
	}
}

func metadataLog(node int) string {
	return fmt.Sprint(node, metadataDir, "/", batchtest.FileName(0, ".log"))
}

// record appends to the metadata log of every node.
func record(records ...cluster.Record) step {
	return func(s *site) {
		for node := range s.Dirs {
			s.apply(recordOn(node, records...))
		}
	}
}

func recordOn(node int, records ...cluster.Record) step {
	return func(s *site) {
		log := s.Read(s.at(metadataLog(node)))
		var next int64
		for b, err := range recordbatch.Headers(bytes.NewReader(log), int64(len(log)), 0) {
			s.Must(err)
			next = b.LastOffset() + 1
		}
		log, _ = cluster.AppendRecords(log, next, 1, 1000, records)
		stem := strings.TrimSuffix(metadataLog(node), "log")
		s.apply(write(stem+"log", string(log)), write(stem+"index", ""), write(stem+"timeindex", ""))
	}
}

var (
	compactedTopic = record(cluster.TopicConfigRecord("t", "cleanup.policy", "compact"))
	uncleanTopic   = record(cluster.TopicConfigRecord("t", "unclean.leader.election.enable", "true"))
)

func damageMetadata(node int) step {
	return func(s *site) {
		log := s.Read(s.at(metadataLog(node)))
		copy(log[len(log)-12:], "overwritten!")
		s.apply(write(metadataLog(node), string(log)))
	}
}

// register records that a broker has some disks.
func register(node int, disks ...int) step {
	var ids []statefile.UUID
	for _, disk := range disks {
		ids = append(ids, diskID(node, disk))
	}
	r := message.Named(message.Metadata(), "RegisterBrokerRecord").New(3)
	r.Get("brokerId").Int = int64(node)
	r.Get("incarnationId").Bytes = otherID[:]
	message.SetUUIDs(r.Get("logDirs"), ids)
	return record(r)
}

// voters writes the members of a static quorum into the quorum-state of every node.
func voters(ids ...int32) step {
	var list []string
	for _, id := range ids {
		list = append(list, fmt.Sprintf(`{"voterId":%d}`, id))
	}
	state := fmt.Sprintf(`{"clusterId":"","leaderId":%d,"leaderEpoch":1,"votedId":-1,"appliedOffset":0,"currentVoters":[%s],"data_version":0}`,
		ids[0], strings.Join(list, ","))
	return func(s *site) {
		for node := range s.Dirs {
			s.apply(write(fmt.Sprint(node, metadataDir, "/quorum-state"), state))
		}
	}
}

// configure gives the --config of node 0. In the settings, ~ is the directory of the cluster.
func configure(settings string) step {
	return func(s *site) {
		lines := strings.NewReplacer(" ", "\n", "~", filepath.ToSlash(s.Root)).Replace("node.id=0 log.dirs=~/0 " + settings)
		s.apply(write("server.properties", lines))
		s.options.Config = s.at("server.properties")
		s.options.ConfigDirs = true
	}
}

const (
	asBroker     = "process.roles=broker controller.quorum.voters=9@h:1 "
	asController = "process.roles=controller controller.quorum.voters=0@h:1,1@h:2,2@h:3 "
	asBoth       = asController + "process.roles=broker,controller "
)

// quorumRuns gives a --quorum file in which controllers 1 and 2 run without controller 0.
func quorumRuns(s *site) { s.Quorum = quorumOf(running(1), running(2), down(0)) }

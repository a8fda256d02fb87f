// Package scenes builds whole brokers in the situations that decide whether they may start. The tests of status and of
// the commands share them.
package scenes

import (
	"context"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/base/clock"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// The ids, paths and settings that scenes use.
const (
	OtherID      = "ZmllbGQtY2FzZXMtaWQtMQ"
	Snapshot     = "data/" + evidence.MetadataDir + "/00000000000000000000-0000000000.checkpoint"
	FirstLog     = "/00000000000000000000.log"
	quorumState  = "/" + evidence.MetadataDir + "/quorum-state"
	tieredEpochs = "d1/coldtx-0/leader-epoch-checkpoint"
	stray        = "data/orders-0.0123456789abcdef0123456789abcdef-stray"

	Combined   = "process.roles=broker,controller node.id=1 controller.quorum.voters=1@h:1 "
	brokerOnly = "process.roles=broker node.id=1 controller.quorum.voters=9@h:1 "
	ZooKeeper  = "broker.id=1 zookeeper.connect=h:1 "
)

// The topic id of a new scene, and the time of its records.
var (
	OrdersID = cluster.UUID{1, 2, 3}
	Written  = time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC)
)

// Scene is a directory with log dirs, and what the operator says about them.
type Scene struct {
	*testing.T
	Root  string
	Given []string // the PATHs, relative to Root
	Now   time.Time
	store.Options
}

// New has the log dir "data" of a single KRaft node that was stopped cleanly.
func New(t *testing.T) *Scene {
	t.Helper()
	s := &Scene{T: t, Root: t.TempDir(), Given: []string{"data"}, Now: Written.Add(time.Hour), ConfigDirs: true}
	segment := func(base int64) *batchtest.Segment {
		return batchtest.NewSegment(base, batchtest.NewBatch(base, Written.UnixMilli(), batchtest.KV("a", "1"), batchtest.KV("b", "2")))
	}
	orders := &batchtest.Partition{Topic: "orders", TopicID: OrdersID, Segments: []*batchtest.Segment{segment(0), segment(2)}}
	dir := batchtest.LogDir{NodeID: 1, ClusterID: "MkU3OEVBNTcwNTJENDM2Qk", DirectoryID: [16]byte{9, 9}, Clean: true, Partitions: []*batchtest.Partition{orders}}
	s.Must(dir.Write(s.At("data")))
	s.WriteMetadata(21, ordersOn(1)...)
	return s
}

func ordersOn(node int32) []cluster.Record {
	p := &cluster.Partition{Replicas: []int32{node}, ISR: []int32{node}, Leader: node}
	return []cluster.Record{cluster.TopicRecord("orders", OrdersID), cluster.PartitionRecord(OrdersID, 0, p)}
}

// Context returns the test's context, with a clock that shows s.Now.
func (s *Scene) Context() context.Context { return clock.At(s.T.Context(), s.Now) }

// Must ends the test at an error.
func (s *Scene) Must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// At returns the full path of a file in the scene.
func (s *Scene) At(path string) string { return filepath.Join(s.Root, path) }

// Remove deletes a file or a directory.
func (s *Scene) Remove(path string) { s.Must(os.RemoveAll(s.At(path))) }

// Rename moves a file or a directory.
func (s *Scene) Rename(from, to string) { s.Must(os.Rename(s.At(from), s.At(to))) }

// Read returns the content of a file.
func (s *Scene) Read(path string) string {
	data, err := os.ReadFile(s.At(path))
	s.Must(err)
	return string(data)
}

// Write writes a file, and creates its directory.
func (s *Scene) Write(path, content string) {
	s.Must(os.MkdirAll(filepath.Dir(s.At(path)), 0o755))
	s.Must(os.WriteFile(s.At(path), []byte(content), 0o644))
}

// EditMeta replaces a regular expression in the meta.properties of a log dir.
func (s *Scene) EditMeta(dir, pattern, with string) {
	s.Write(dir+"/meta.properties", regexp.MustCompile(pattern).ReplaceAllString(s.Read(dir+"/meta.properties"), with))
}

// Captured replaces the scene by log dirs of real brokers.
func (s *Scene) Captured(state, below string, paths ...string) {
	s.useCapture(filepath.Join(fixture.State(s.T, state, below), below), paths)
}

// Incident replaces the scene by log dirs from testdata/incidents.
func (s *Scene) Incident(name string, paths ...string) {
	s.useCapture(fixture.Incident(s.T, name), paths)
}

func (s *Scene) useCapture(root string, paths []string) {
	now, err := fixture.TimeAfterCapture(root)
	s.Must(err)
	s.Root = root
	s.Given = paths
	s.Now = now
}

// WriteMetadata gives "data" a metadata snapshot with a metadata.version and records.
func (s *Scene) WriteMetadata(level int16, records ...cluster.Record) {
	s.Write(Snapshot, string(cluster.AppendCheckpoint(nil, 0, 1, slices.Insert(records, 0, cluster.FeatureRecord("metadata.version", level)))))
}

// Configure writes and uses a server.properties. Spaces separate the settings.
func (s *Scene) Configure(settings string, dirs ...string) {
	for i := range dirs {
		dirs[i] = filepath.ToSlash(s.At(dirs[i]))
	}
	s.Write("server.properties", strings.ReplaceAll(settings, " ", "\n")+"\nlog.dirs="+strings.Join(dirs, ","))
	s.Config = s.At("server.properties")
}

// NewDisk adds the formatted log dir "new".
func (s *Scene) NewDisk() {
	s.Write("new/meta.properties", s.Read("data/meta.properties"))
	s.EditMeta("new", "directory.id=.*", "directory.id="+OtherID)
}

func (s *Scene) migrated() {
	s.EditMeta("data", "version=1", "version=0")
	s.EditMeta("data", "node.id", "broker.id")
}

func (s *Scene) withoutMetadata() { s.Remove("data/" + evidence.MetadataDir) }

// ofGraylog replaces the log dir by a journal with one message, at offset 0.
func (s *Scene) ofGraylog(readOffset string) {
	s.Remove("data")
	log, err := os.ReadFile(fixture.Copy(s.T, "legacy/0.9.0.1/closed/none-0") + FirstLog)
	s.Must(err)
	s.Write("data/messagejournal-0"+FirstLog, string(log[:12+binary.BigEndian.Uint32(log[8:])]))
	s.Write("data/recovery-point-offset-checkpoint", "0\n1\nmessagejournal 0 1\n")
	s.Write("data/graylog2-committed-read-offset", readOffset)
}

// OfZooKeeper turns "data" into the log dir of a broker with ZooKeeper.
func (s *Scene) OfZooKeeper() {
	s.migrated()
	s.EditMeta("data", "directory.id=.*", "")
	s.withoutMetadata()
}

func (s *Scene) tiered() { s.Captured("tiered", "a", "d1") }

// voters configures a node that was the only voter.
func (s *Scene) voters(list string) {
	s.Write("data"+quorumState, `{"clusterId":"","leaderId":1,"leaderEpoch":1,"votedId":-1,"appliedOffset":0,"currentVoters":[{"voterId":1}],"data_version":0}`)
	s.Configure(Combined+"controller.quorum.voters="+list, "data")
}

// forgetful has three controllers. Only the second and the third remember the leader.
func (s *Scene) forgetful(leader int, paths ...string) {
	s.Captured("kraft", "a/clean", paths...)
	s.Remove("n1" + quorumState)
	for _, node := range []string{"n2", "n3"} {
		s.Write(node+quorumState, fmt.Sprintf(`{"leaderId":%d,"leaderEpoch":99,"votedId":-1,"votedDirectoryId":"AAAAAAAAAAAAAAAAAAAAAA","data_version":1}`, leader))
	}
}

func (s *Scene) tornTail() {
	const log = "data/orders-0/00000000000000000002.log"
	s.Write(log, s.Read(log)+string(batchtest.OneRecord(4)[:65]))
}

// Open opens the given paths.
func (s *Scene) Open() *store.Store {
	var paths []string
	for _, path := range s.Given {
		paths = append(paths, s.At(path))
	}
	opened, err := store.Open(s.Context(), paths, s.Options)
	s.Must(err)
	return opened
}

// Glob returns the matching paths, relative to the scene.
func (s *Scene) Glob(pattern string) []string {
	paths, err := filepath.Glob(s.At(pattern))
	s.Must(err)
	for i := range paths {
		paths[i], err = filepath.Rel(s.Root, paths[i])
		s.Must(err)
	}
	return paths
}

// AppendNoOps adds batches with so many records to a node's metadata log, in its last epoch.
func (s *Scene) AppendNoOps(node string, timestamp int64, counts ...int) {
	path := node + "/" + evidence.MetadataDir + FirstLog
	log := []byte(s.Read(path))
	last := log
	for size := 0; size < len(last); size = 12 + int(binary.BigEndian.Uint32(last[8:])) {
		last = last[size:]
	}
	next := int64(binary.BigEndian.Uint64(last)) + int64(binary.BigEndian.Uint32(last[23:])) + 1
	for _, count := range counts {
		noOps := slices.Repeat([]batchtest.Record{{Value: []byte{1, 20, 0, 0}}}, count)
		log = batchtest.NewBatch(next, timestamp, noOps...).WithEpoch(int32(binary.BigEndian.Uint32(last[12:]))).Append(log)
		next += int64(count)
	}
	s.Write(path, string(log))
}

// Commit adds __consumer_offsets with one group for each offset of orders-0, and assigns that
// partition to some brokers.
func (s *Scene) Commit(replicas []int32, offsets ...int64) {
	id := cluster.UUID{4, 5, 6}
	segment := batchtest.NewSegment(0)
	for i, offset := range offsets {
		key := slices.Concat([]byte{0, 1, 0, 1, 'a' + byte(i)}, []byte("\x00\x06orders\x00\x00\x00\x00"))
		value := append(binary.BigEndian.AppendUint64([]byte{0, 3}, uint64(offset)), "\xff\xff\xff\xff\x00\x00"...) // no epoch and no metadata
		value = binary.BigEndian.AppendUint64(value, uint64(Written.UnixMilli()))
		segment.Add(batchtest.NewBatch(int64(i), Written.UnixMilli(), batchtest.Record{Key: key, Value: value}))
	}
	_, err := (&batchtest.Partition{Topic: "__consumer_offsets", TopicID: id, Segments: []*batchtest.Segment{segment}}).Write(s.At("data"))
	s.Must(err)
	on := func(replicas ...int32) *cluster.Partition {
		return &cluster.Partition{Replicas: replicas, ISR: replicas, Leader: 1}
	}
	s.WriteMetadata(21,
		cluster.TopicRecord("orders", OrdersID), cluster.PartitionRecord(OrdersID, 0, on(replicas...)),
		cluster.TopicRecord("__consumer_offsets", id), cluster.PartitionRecord(id, 0, on(1)))
}

package chaos

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// Names of files.
const (
	topicIDFile = "partition.metadata"
	metadataDir = "__cluster_metadata-0"
)

const clusterID = "MkU3OEVBNTcwNTJENDM2Qg"

// Shape is what a cluster of three brokers has, beyond plain and transactional topics.
type Shape struct {
	Compacted bool // topics that each broker has cleaned to another point
	Diverged  bool // replicas with the batches of a former leader
	ZooKeeper bool // no metadata log, and on odd seeds no topic ids
	TwoDisks  bool
	Quorum    bool // all nodes are controllers, not only the first
	// Lived adds what a busy cluster collects: followers that are in sync but lack the last
	// uncommitted batches, epochs without records, and what deleted or moved partitions leave.
	Lived bool
	// Purged lets DeleteRecords move each log start: into a batch, to the start of a segment, or to the end of the log.
	// It can't be combined with Compacted, Diverged or Lived.
	Purged bool
	// OneReplica gives each partition a single replica. It can't be combined with Diverged.
	OneReplica bool
	// Coordinated adds __transaction_state, which knows the last transaction. It can't be combined with Compacted, Diverged or Lived.
	Coordinated bool
}

// Day is a generated, stopped cluster into which faults can be injected.
type Day struct {
	Shape
	Root       string
	Nodes      []*Node
	Partitions []*Partition
	Faults     []string // what has happened to it

	tb       testing.TB
	dice     *rand.Rand
	topicIDs bool
	metadata []byte // the log of the controllers
}

// Node is a broker.
type Node struct {
	ID    int32
	disks []*disk // the first has the metadata log
}

type disk struct {
	path     string
	id       [16]byte
	node     *Node
	replicas []*Replica
	// stale are the entries of deleted topics of the same name in cleaner-offset-checkpoint.
	stale []batchtest.TopicPartitionOffset
}

// Dirs returns the node's log dirs.
func (n *Node) Dirs() (paths []string) {
	for _, d := range n.disks {
		paths = append(paths, d.path)
	}
	return paths
}

// Dirs returns the log dirs of all nodes.
func (d *Day) Dirs() (paths []string) {
	for _, n := range d.Nodes {
		paths = append(paths, n.Dirs()...)
	}
	return paths
}

// Node returns the id of the replica's broker.
func (r *Replica) Node() int32 { return r.disk.node.ID }

// New writes a healthy cluster below root.
func New(tb testing.TB, root string, seed uint64, shape Shape) *Day {
	d := &Day{Shape: shape, Root: root, tb: tb, dice: rand.New(rand.NewPCG(seed, 28)), topicIDs: !shape.ZooKeeper || seed%2 == 0}
	for id := range int32(3) {
		n := &Node{ID: id + 1}
		for len(n.disks) == 0 || shape.TwoDisks && len(n.disks) == 1 {
			n.disks = append(n.disks, &disk{path: filepath.Join(root, fmt.Sprintf("n%d%c", n.ID, 'a'+len(n.disks))), id: d.newID(), node: n})
		}
		d.Nodes = append(d.Nodes, n)
	}
	d.addPartition("plain", false, shape.Compacted)
	d.addPartition("txn", true, shape.Compacted)
	if shape.Coordinated {
		d.addCoordinator()
	}
	clean := d.dice.IntN(2) == 0
	for _, n := range d.Nodes {
		for _, disk := range n.disks {
			d.writeLogDir(disk, clean)
		}
	}
	if !shape.ZooKeeper {
		d.writeMetadata()
	}
	d.takeStock()
	return d
}

func (d *Day) writeLogDir(disk *disk, clean bool) {
	checkpoint := func(offset func(*Replica) int64, entries ...batchtest.TopicPartitionOffset) []byte {
		for _, r := range disk.replicas {
			if at := offset(r); at > 0 {
				entries = append(entries, batchtest.TopicPartitionOffset{Topic: r.partition.Topic, Offset: at})
			}
		}
		return batchtest.OffsetCheckpoint(entries...)
	}
	files := map[string][]byte{
		raw.RecoveryPoints: checkpoint(func(r *Replica) int64 { return r.end - r.unflushed }),
		raw.HighWatermarks: checkpoint(func(r *Replica) int64 { return min(r.end, r.divergence, r.partition.committed) }),
		raw.LogStarts:      checkpoint(func(r *Replica) int64 { return r.partition.LogStart }),
		raw.CleanerOffsets: checkpoint(func(r *Replica) int64 { return r.cleanedTo }, disk.stale...),
	}
	if d.ZooKeeper {
		files["meta.properties"] = fmt.Appendf(nil, "version=0\nbroker.id=%d\ncluster.id=%s\n", disk.node.ID, clusterID)
	}
	dir := batchtest.LogDir{NodeID: int(disk.node.ID), ClusterID: clusterID, DirectoryID: disk.id, Clean: clean, Files: files}
	d.check(dir.Write(disk.path))
}

func (d *Day) newID() (id [16]byte) {
	binary.BigEndian.PutUint64(id[1:], d.dice.Uint64())
	return id
}

func (d *Day) check(err error) {
	if d.tb.Helper(); err != nil {
		d.tb.Fatal(err)
	}
}

// pick returns a random element, or the zero value if there is none.
func pick[T any](r *rand.Rand, from []T) (one T) {
	if len(from) > 0 {
		one = from[r.IntN(len(from))]
	}
	return one
}

package aged

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/chaos"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/raw"
)

const metadataDir = "__cluster_metadata-0"

// Cluster is the log dirs of all nodes in a directory that a test may change.
type Cluster struct {
	Copy
	Truth
	Root string
	// Replicas are the directories in use of each partition, as they were before any fault.
	Replicas map[string][]*Replica
	// Faults is what has happened to it.
	Faults []string

	tb   testing.TB
	ctx  context.Context
	dirs map[int32][]string
}

// Replica is a directory of a partition.
type Replica struct {
	Node      int32
	Partition string
	Path      string

	cluster *Cluster
	// restored is the backup that has replaced it, or nil.
	restored *Log
}

// Lay writes a copy into a new temporary directory.
func (c Copy) Lay(tb testing.TB) *Cluster {
	tb.Helper()
	return c.layFiles(tb, filesBelow(tb, c.Life, c.Name))
}

// LayNode is Lay for a test that reads the files of only one node. The other nodes get their
// directories, which show where the replicas are, but no files.
func (c Copy) LayNode(tb testing.TB, node int32) *Cluster {
	tb.Helper()
	id := strconv.Itoa(int(node))
	isFileOfOtherNode := func(f file) bool {
		nodeName, _, _ := strings.Cut(f.name, "/")
		return !f.isDir && !strings.HasSuffix(nodeName, id)
	}
	return c.layFiles(tb, slices.DeleteFunc(filesBelow(tb, c.Life, c.Name), isFileOfOtherNode))
}

func (c Copy) layFiles(tb testing.TB, files []file) *Cluster {
	tb.Helper()
	root := filepath.Join(chaos.TempDir(tb), "cluster")
	lay(tb, files, root)
	cluster := Open(tb, root)
	cluster.Copy, cluster.Truth = c, c.truth(tb)
	cluster.ctx = fixture.AfterCapture(tb, root)
	return cluster
}

var inUse = regexp.MustCompile(`-\d+$`)

// Open returns the cluster in a directory. The log dirs are NODE/data*, and the name of a
// node ends with the one digit of its id.
func Open(tb testing.TB, root string) *Cluster {
	tb.Helper()
	c := &Cluster{Root: root, Replicas: map[string][]*Replica{}, tb: tb, ctx: tb.Context(), dirs: map[int32][]string{}}
	dirs, err := filepath.Glob(filepath.Join(root, "*", "data*"))
	c.check(err)
	for _, dir := range dirs {
		name := filepath.Dir(dir)
		node, err := strconv.ParseInt(name[len(name)-1:], 10, 32)
		c.check(err)
		c.dirs[int32(node)] = append(c.dirs[int32(node)], dir)
		entries, err := os.ReadDir(dir)
		c.check(err)
		for _, e := range entries {
			if e.IsDir() && inUse.MatchString(e.Name()) && e.Name() != metadataDir {
				c.Replicas[e.Name()] = append(c.Replicas[e.Name()], &Replica{Node: int32(node), Partition: e.Name(), Path: filepath.Join(dir, e.Name()), cluster: c})
			}
		}
	}
	return c
}

// RunContext returns the context for running kafsck on the cluster. For a recorded one, its clock shows that day.
func (c *Cluster) RunContext() context.Context { return c.ctx }

// NodeIDs returns the ids of all nodes.
func (c *Cluster) NodeIDs() []int32 { return slices.Sorted(maps.Keys(c.dirs)) }

// Dirs returns the log dirs of some nodes, or of all.
func (c *Cluster) Dirs(nodes ...int32) (dirs []string) {
	if nodes == nil {
		nodes = c.NodeIDs()
	}
	for _, node := range nodes {
		dirs = append(dirs, c.dirs[node]...)
	}
	return dirs
}

// Names returns the names of all partitions but the metadata log.
func (c *Cluster) Names() []string { return slices.Sorted(maps.Keys(c.Replicas)) }

// Replica returns a node's directory of a partition.
func (c *Cluster) Replica(node int32, partition string) *Replica {
	c.tb.Helper()
	i := slices.IndexFunc(c.Replicas[partition], func(r *Replica) bool { return r.Node == node })
	if i < 0 {
		c.tb.Fatalf("node %d has no %s", node, partition)
	}
	return c.Replicas[partition][i]
}

// Relist finds the replicas that a repair or a broker has created again in another log dir.
func (c *Cluster) Relist() {
	for name, replicas := range c.Replicas {
		for _, r := range replicas {
			for _, dir := range c.dirs[r.Node] {
				if path := filepath.Join(dir, name); !raw.Exists(r.Path) && raw.Exists(path) {
					r.Path = path
				}
			}
		}
	}
}

// Crashed reports whether the node of a path was copied without a clean shutdown.
func (c *Cluster) Crashed(path string) bool {
	for _, dir := range c.Dirs() {
		if path == dir || strings.HasPrefix(path, dir+string(filepath.Separator)) {
			return !raw.Exists(filepath.Join(dir, raw.CleanMarker))
		}
	}
	return false
}

// TopicID returns the content of partition.metadata, which distinguishes a topic from earlier
// topics of the same name.
func (r *Replica) TopicID() string {
	return string(raw.Read(filepath.Join(r.Path, "partition.metadata")))
}

func (c *Cluster) check(err error) {
	if c.tb.Helper(); err != nil {
		c.tb.Fatal(err)
	}
}

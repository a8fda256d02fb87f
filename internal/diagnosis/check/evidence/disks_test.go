package evidence

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// sketchedDisk has one partition of each topic. Those in loaded also have a recovery point. An id of 0 means none.
type sketchedDisk struct {
	node, id       byte
	loaded, copied string
}

func (s sketchedDisk) write(t *testing.T, path string) *logdir.Dir {
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	must(os.Mkdir(path, 0o755))
	for topic := range strings.FieldsSeq(s.loaded + " " + s.copied) {
		must(os.Mkdir(filepath.Join(path, topic+"-0"), 0o755))
	}
	var lines []batchtest.TopicPartitionOffset
	for topic := range strings.FieldsSeq(s.loaded) {
		lines = append(lines, batchtest.TopicPartitionOffset{Topic: topic})
	}
	meta := fmt.Appendf(nil, "version=0\nbroker.id=%d\ncluster.id=c\n", s.node)
	if s.id != 0 {
		meta = batchtest.MetaProperties(int(s.node), "c", [16]byte{9, s.id})
	}
	must(os.WriteFile(filepath.Join(path, "meta.properties"), meta, 0o644))
	must(os.WriteFile(filepath.Join(path, "recovery-point-offset-checkpoint"), batchtest.OffsetCheckpoint(lines...), 0o644))
	return logdir.Disk.ListLogDir(path)
}

func TestGroupByBroker(t *testing.T) {
	type disks = []sketchedDisk
	first := sketchedDisk{node: 1, id: 1, loaded: "a", copied: logdir.MetadataTopic}
	second := sketchedDisk{node: 1, id: 2, loaded: "b"}
	third := sketchedDisk{node: 1, id: 3, loaded: "c"}
	for name, c := range map[string]struct {
		disks      disks // named by their positions
		configured []string
		want       string
	}{
		"one broker":              {disks: disks{first, second, third}, want: "012"},
		"two brokers":             {disks: disks{first, {node: 2, id: 4}, second}, want: "02 1"},
		"a duplicate":             {disks: disks{second, {node: 1, id: 3, loaded: "b"}}, want: "01"},
		"a backup":                {disks: disks{first, second, third, third}, want: "01 2 3"},
		"a backup of the first":   {disks: disks{first, first, second}, want: "0 1 2"},
		"two metadata logs":       {disks: disks{first, {node: 1, id: 4, copied: logdir.MetadataTopic}}, want: "0 1"},
		"a backup, configured":    {disks: disks{first, second, second}, configured: []string{"0", "2"}, want: "02 1"},
		"two backups, configured": {disks: disks{first, second, first, second}, configured: []string{"0", "1"}, want: "01 23"},
		"twins in log.dirs":       {disks: disks{second, second}, configured: []string{"0", "1"}, want: "01"},
		"left out of log.dirs":    {disks: disks{first, second, third}, configured: []string{"0", "1"}, want: "012"},
		"another node's disk":     {disks: disks{first, {node: 2, id: 4}, third}, configured: []string{"0", "1"}, want: "012"},

		"no ids, a duplicate":        {disks: disks{{loaded: "a"}, {copied: "a"}}, want: "01"},
		"no ids, a backup":           {disks: disks{{loaded: "a"}, {loaded: "b"}, {loaded: "b"}}, want: "0 1 2"},
		"no ids, an older backup":    {disks: disks{{loaded: "a b c d"}, {loaded: "a b c"}}, want: "0 1"},
		"no ids, run without a disk": {disks: disks{{loaded: "a b c"}, {loaded: "b c"}}, want: "01"},
		"no ids, empty disks":        {disks: disks{{}, {}}, want: "01"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			var dirs []*logdir.Dir
			for i, disk := range c.disks {
				dirs = append(dirs, disk.write(t, fmt.Sprint(i)))
			}
			var config *statefile.ServerProperties
			if c.configured != nil {
				config = &statefile.ServerProperties{LogDirs: c.configured, MetadataLogDir: c.configured[0]}
			}
			g := GroupByBroker(dirs, config, func() Clusters { return nil })
			var groups []string
			for _, d := range dirs {
				var group strings.Builder
				for _, disk := range g.DisksOf(d) {
					group.WriteString(disk.Path)
				}
				groups = append(groups, group.String())
			}
			slices.Sort(groups)
			if got := strings.Join(slices.Compact(groups), " "); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestTwoMetadataLogsAreTwoNodesUnlessBothDisksAreListed(t *testing.T) {
	t.Chdir(t.TempDir())
	a := sketchedDisk{node: 1, id: 1, copied: logdir.MetadataTopic}.write(t, "a")
	b := sketchedDisk{node: 1, id: 2, copied: logdir.MetadataTopic}.write(t, "b")
	registration := &cluster.Broker{LogDirs: []statefile.UUID{{9, 1}, {9, 2}}}
	registered := Clusters{{Result: &cluster.Result{Image: &cluster.Image{Brokers: map[int32]*cluster.Broker{1: registration}}}}}
	configured := &statefile.ServerProperties{LogDirs: []string{"a", "b"}, MetadataLogDir: "a"}
	for name, c := range map[string]struct {
		clusters Clusters
		config   *statefile.ServerProperties
		want     bool
	}{
		"nothing lists both": {want: true},
		"a registration":     {clusters: registered},
		"the configuration":  {config: configured},
	} {
		g := GroupByBroker([]*logdir.Dir{a, b}, c.config, func() Clusters { return c.clusters })
		if got := g.areWholeNodes(a, b); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

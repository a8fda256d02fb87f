package evidence

import (
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

func TestANewDiskOnlyTakesTheMetadataOfItsOwnNode(t *testing.T) {
	// Each node has registered only its old disk.
	brokers := map[int32]*cluster.Broker{
		1: {ID: 1, LogDirs: []statefile.UUID{{9, 1}}},
		2: {ID: 2, LogDirs: []statefile.UUID{{9, 2}}},
	}
	metadata := &Cluster{Result: &cluster.Result{ClusterID: new("c"), Image: &cluster.Image{Brokers: brokers}}}
	for name, c := range map[string]struct {
		old  sketchedDisk
		want bool
	}{
		"the same node": {sketchedDisk{node: 1, id: 1}, true},
		"another node":  {sketchedDisk{node: 2, id: 2}, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			dirs := []*logdir.Dir{sketchedDisk{node: 1, id: 3}.write(t, "new"), c.old.write(t, "old")}
			d := &Dir{
				Listing:        dirs[0],
				MetaProperties: new(dirs[0].Meta().Value),
				Broker:         Broker{Dirs: dirs, HasAllDirsFromConfig: true},
				setup:          Setup{Dirs: dirs, Clusters: Clusters{metadata}},
			}
			if got := d.clusterOfBroker() == metadata; got != c.want {
				t.Errorf("got %v", got)
			}
		})
	}
}

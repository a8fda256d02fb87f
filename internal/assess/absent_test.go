package assess

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/store"
	"github.com/kafsck/kafsck/internal/store/storetest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestMissingPartitions(t *testing.T) {
	const zooKeeper, kraft = "version=0\nbroker.id=1\n", "version=1\nnode.id=1\ncluster.id=c\n"
	const uncertain = "[] [t-1]"
	const proven = `["up to 30 offsets are lost, because the partition's directory is missing"] []`
	for _, c := range []struct {
		name, meta string
		end        int64
		filter     logdir.Filter
		change     func(dir string) error
		want       string
	}{
		{"with ZooKeeper", zooKeeper, 30, logdir.Filter{}, nil, proven},
		{"without the metadata log", kraft, 30, logdir.Filter{}, nil, uncertain},
		{"not chosen", kraft, 30, logdir.Filter{Partitions: []int32{0}}, nil, "[] []"},
		{"never had a record", kraft, 0, logdir.Filter{}, nil, "[] []"},
		{"only a high watermark", kraft, 30, logdir.Filter{}, func(dir string) error {
			return os.Remove(filepath.Join(dir, "recovery-point-offset-checkpoint"))
		}, "[] []"},
		{"only a recovery point", kraft, 30, logdir.Filter{}, func(dir string) error {
			return os.Remove(filepath.Join(dir, "replication-offset-checkpoint"))
		}, "[] []"},
		{"being deleted", kraft, 30, logdir.Filter{}, func(dir string) error {
			return os.Mkdir(filepath.Join(dir, "t-1.0123456789abcdef0123456789abcdef-delete"), 0o700)
		}, "[] []"},
	} {
		checkpoint := batchtest.OffsetCheckpoint(
			batchtest.TopicPartitionOffset{Topic: "t", Offset: 1},
			batchtest.TopicPartitionOffset{Topic: "t", Partition: 1, Offset: c.end},
		)
		present := &batchtest.Partition{Topic: "t", Segments: []*batchtest.Segment{batchtest.NewSegment(0, batchtest.NewBatch(0, 1, batchtest.KV("k", "v")))}}
		files := map[string][]byte{
			"meta.properties":                  []byte(c.meta),
			"recovery-point-offset-checkpoint": checkpoint,
			"replication-offset-checkpoint":    checkpoint,
		}
		dir := t.TempDir()
		must(t, (&batchtest.LogDir{Partitions: []*batchtest.Partition{present}, Clean: true, Files: files}).Write(dir))
		if c.change != nil {
			must(t, c.change(dir))
		}
		s := storetest.With(t, store.Options{Filter: c.filter}, dir)
		absence := In(s).Absent(Needs{ListsRecords: true})
		var messages []string
		for _, f := range absence.Lost {
			message, _, _ := strings.Cut(f.Message, ";")
			messages = append(messages, message)
			if path := finding.ShownPath(&f); path != filepath.Join(dir, "t-1") {
				t.Errorf("%s: the finding names %s", c.name, path)
			}
		}
		var lacking []string
		for _, o := range absence.Unproven {
			lacking = append(lacking, filepath.Base(o.Path))
		}
		if got := fmt.Sprintf("%q %v", messages, lacking); got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

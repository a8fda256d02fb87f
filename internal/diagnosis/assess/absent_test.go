package assess

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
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

func TestWhoNeedsAPartitionWithoutLog(t *testing.T) {
	dir, replica := t.TempDir(), t.TempDir()
	write(t, filepath.Join(dir, "meta.properties"), "version=0\nbroker.id=1\n")
	write(t, filepath.Join(dir, ".kafka_cleanshutdown"), "")
	must(t, os.Mkdir(filepath.Join(dir, "t-0"), 0o755))
	writeCheckpoints(t, dir, 30, 30)
	write(t, filepath.Join(replica, "meta.properties"), "version=0\nbroker.id=2\n")
	write(t, filepath.Join(replica, "t-0", batchtest.FileName(0, ".log")), string(batchtest.OneRecord(0)))
	alone, both := []string{dir}, []string{dir, replica}
	for name, c := range map[string]struct {
		paths  []string
		needs  Needs
		isLost bool
	}{
		"everything":            {alone, Needs{}, true},
		"other partitions":      {alone, Needs{Partitions: func(logdir.PartitionDir) bool { return false }}, false},
		"its first offset":      {alone, Needs{Offsets: &offsets.Span{First: 0, Last: 0}}, true},
		"its last offset":       {alone, Needs{Offsets: &offsets.Span{First: 29, Last: 40}}, true},
		"later offsets":         {alone, Needs{Offsets: &offsets.Span{First: 30, Last: 40}}, false},
		"every replica":         {both, Needs{}, true},
		"any of two replicas":   {both, Needs{AnyReplica: true}, false},
		"there is no other one": {alone, Needs{AnyReplica: true}, true},
	} {
		if lost := In(storetest.Open(t, c.paths...)).Absent(c.needs).Lost; (len(lost) > 0) != c.isLost {
			t.Errorf("%s: got %v", name, lost)
		}
	}
}

// The only segment of t-0 has just become due, so retention may have deleted its log while the running broker was being packed.
func TestOnlyAListOfRecordsLacksWhatMayBeLost(t *testing.T) {
	const defaultRetention = 7 * 24 * time.Hour
	began := time.Unix(1e9, 0)
	checkpoint := batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "t", Offset: 30})
	timeIndex := batchtest.AppendTimeIndex(nil, 0, batchtest.TimeEntry{Timestamp: began.Add(-defaultRetention).UnixMilli(), Offset: 29})
	files := fstest.MapFS{
		"logs":                               {Mode: fs.ModeDir | 0o755, ModTime: began},
		"logs/meta.properties":               {Data: []byte("version=0\nbroker.id=1\n"), ModTime: began},
		"logs/replication-offset-checkpoint": {Data: checkpoint, ModTime: began.Add(time.Minute)},
		"logs/t-0/" + batchtest.FileName(0, ".timeindex"): {Data: timeIndex, ModTime: began.Add(-time.Hour)},
	}
	var packed bytes.Buffer
	w := tar.NewWriter(&packed)
	must(t, errors.Join(w.AddFS(files), w.Close()))
	archive := write(t, filepath.Join(t.TempDir(), "logs.tar"), packed.String())
	for listsRecords, want := range map[bool][]finding.Code{true: {finding.RecordsUncertain}, false: nil} {
		var got []finding.Code
		for _, f := range In(storetest.With(t, store.Options{Archives: true}, archive)).Absent(Needs{ListsRecords: listsRecords}).Lost {
			got = append(got, f.Code)
		}
		if !slices.Equal(got, want) {
			t.Errorf("ListsRecords is %v: got %v, want %v", listsRecords, got, want)
		}
	}
}

package remotelog

import (
	"cmp"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

var everyOffset = offsets.Between(0, math.MaxInt64)

func libraryOf(t *testing.T, count int32, paths ...string) *Library {
	fsys := logdir.NewFS(t.Context(), logdir.FSOptions{})
	var dirs []*logdir.Dir
	for _, path := range paths {
		dirs = append(dirs, fsys.ListLogDir(path))
	}
	return NewLibrary(t.Context(), dirs, count)
}

func keyOf(t *testing.T, partitionDir string) Key {
	p, err := logdir.NewFS(t.Context(), logdir.FSOptions{}).Partition(partitionDir)
	if err != nil {
		t.Fatal(err)
	}
	return Key{p.TopicID().Value, p.ParsedName.Partition}
}

// The reference is the remote store itself, whose file names have the base offset and the id of each segment.
func TestStoredSegmentsAreThoseInTheRemoteStore(t *testing.T) {
	root := fixture.Incident(t, "tiered")
	folders, _ := filepath.Glob(filepath.Join(root, "store", "*"))
	if len(folders) == 0 {
		t.Fatal("the remote store is empty")
	}
	for _, count := range []int32{2, 0} {
		library := libraryOf(t, count, filepath.Join(root, "b1"), filepath.Join(root, "b2"))
		for _, folder := range folders {
			name := regexp.MustCompile(`^[a-z]+-\d+`).FindString(filepath.Base(folder))
			catalog := library.Catalog(keyOf(t, filepath.Join(root, "b2", name)), Broker{})
			var got, want []string
			for _, s := range catalog.Segments {
				got = append(got, fmt.Sprintf("%020d-%s.log has %d bytes", s.Offsets.First, s.ID, s.Size))
			}
			logs, _ := filepath.Glob(filepath.Join(folder, "*.log"))
			for _, log := range logs {
				want = append(want, fmt.Sprintf("%s has %d bytes", filepath.Base(log), len(readFile(t, log))))
			}
			slices.Sort(got)
			if !slices.Equal(got, want) || !slices.Equal(catalog.Complete, everyOffset) {
				t.Errorf("%s: complete for %v with\n%q, but the store has\n%q", name, catalog.Complete, got, want)
			}
		}
	}
}

func TestHomeIsWhereKafkaWrites(t *testing.T) {
	seen := 0
	for _, dir := range []string{
		filepath.Join(fixture.Incident(t, "tiered"), "b2"),
		filepath.Join(fixture.Incident(t, "zk-tiered"), "b2"),
		filepath.Join(fixture.State(t, "tiered", "a/d1"), "a/d1"),
	} {
		library := libraryOf(t, 0, dir)
		for _, replica := range library.replicas {
			for key := range replica.read().partitions {
				seen++
				if home := Home(key, int32(len(library.replicas))); home != replica.partition {
					t.Errorf("%v: %d, but Kafka wrote to %d", key, home, replica.partition)
				}
			}
		}
	}
	if seen < 10 {
		t.Errorf("only %d partitions were compared", seen)
	}
}

func TestOnlyAnUndamagedReplicaIsComplete(t *testing.T) {
	for name, damage := range map[string]func(log []byte) []byte{
		"a flipped bit":    func(log []byte) []byte { log[len(log)/2] ^= 1; return log },
		"a torn end":       func(log []byte) []byte { return log[:len(log)-1] },
		"no batches":       func([]byte) []byte { return nil },
		"no first batches": func(log []byte) []byte { return log[batchSize(log):] },
	} {
		root := fixture.Incident(t, "store-down")
		b1, b2 := filepath.Join(root, "b1"), filepath.Join(root, "b2")
		key := keyOf(t, filepath.Join(b2, "orders-0"))
		log := filepath.Join(b2, fmt.Sprintf("__remote_log_metadata-%d", Home(key, 2)), logdir.FileName(0, logdir.KindLog))
		if err := os.WriteFile(log, damage(readFile(t, log)), 0o644); err != nil {
			t.Fatal(err)
		}
		if alone := libraryOf(t, 2, b2).Catalog(key, Broker{}); alone.Complete != nil {
			t.Errorf("%s: complete for %v", name, alone.Complete)
		}
		both := libraryOf(t, 2, b2, b1).Catalog(key, Broker{})
		if !slices.Equal(both.Complete, everyOffset) || !slices.Equal(both.Uploaded(), offsets.Between(0, 1440)) {
			t.Errorf("%s: with another replica, complete for %v with %v", name, both.Complete, both.Uploaded())
		}
	}
}

// In this incident, the brokers were shut down in the order 2, 3, 1. Broker 1 was then the last one in sync.
func TestALaggingReplicaOnlyProvesUploads(t *testing.T) {
	root := fixture.Incident(t, "store-down")
	logDir := func(node int32) string { return filepath.Join(root, fmt.Sprint("b", node)) }
	key := keyOf(t, filepath.Join(logDir(2), "orders-0"))
	upToLastUpload := offsets.Between(0, 1440)
	for name, c := range map[string]struct {
		broker, replicaOn int32
		change            func(Broker)
		want              offsets.Spans
	}{
		"its own replica was in sync until the shutdown": {broker: 2, replicaOn: 2, want: everyOffset},
		"it was the last one in sync":                    {broker: 1, replicaOn: 1, want: everyOffset},
		"the other broker ran for longer":                {broker: 2, replicaOn: 3, want: everyOffset},
		"the other broker stopped earlier":               {broker: 3, replicaOn: 2, want: upToLastUpload},
		"it has run again without catching up": {
			broker: 2, replicaOn: 2, change: func(b Broker) { b.Metadata.Brokers[2].Epoch++ }, want: upToLastUpload,
		},
		"the other replica is eligible to lead": {
			broker: 3, replicaOn: 2, change: func(b Broker) { b.Topic.Partitions[Home(key, 2)].ELR = []int32{2} }, want: everyOffset,
		},
	} {
		broker := brokerAt(t, logDir(c.broker), c.broker)
		if c.change != nil {
			c.change(broker)
		}
		got := libraryOf(t, 2, logDir(c.replicaOn)).Catalog(key, broker)
		if !slices.Equal(got.Complete, c.want) || !slices.Equal(got.Uploaded(), upToLastUpload) {
			t.Errorf("%s: complete for %v, with %v", name, got.Complete, got.Uploaded())
		}
	}
}

func brokerAt(t *testing.T, logDir string, node int32) Broker {
	p, err := logdir.NewFS(t.Context(), logdir.FSOptions{}).Partition(filepath.Join(logDir, logdir.MetadataTopic+"-0"))
	if err != nil {
		t.Fatal(err)
	}
	own, err := cluster.Newest(t.Context(), p, func(f finding.Finding) { t.Log(f) })
	if err != nil {
		t.Fatal(err)
	}
	topicID := keyOf(t, filepath.Join(logDir, "__remote_log_metadata-0")).TopicID
	return Broker{Node: node, Metadata: own.Image, Topic: own.Topics[topicID]}
}

func batchSize(log []byte) int { return 12 + int(log[10])<<8 + int(log[11]) }

func TestStates(t *testing.T) {
	for _, c := range []struct {
		states []int64
		want   string
	}{
		{[]int64{copyStarted}, "not uploaded"},
		{[]int64{copyFinished}, "stored"},
		{[]int64{copyFinished, copyFinished}, "stored"},
		{[]int64{copyFinished, deleteStarted}, "deleted"},
		{[]int64{copyFinished, deleteStarted, deleteFinished}, "deleted"},
		{[]int64{deleteStarted, deleteFinished}, "not uploaded"},
	} {
		id := statefile.UUID{1}
		u := uploads{unfinished: map[statefile.UUID]Segment{id: {ID: id}}, indexOf: map[statefile.UUID]int{}}
		for _, state := range c.states {
			u.setState(id, state)
		}
		got := ""
		for _, s := range u.finished {
			got += map[bool]string{false: "stored", true: "deleted"}[s.Deleted]
		}
		if got = cmp.Or(got, "not uploaded"); got != c.want {
			t.Errorf("%v: %s, want %s", c.states, got, c.want)
		}
	}
}

func readFile(t *testing.T, path string) []byte {
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

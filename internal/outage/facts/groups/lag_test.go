package groups

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

var topicID = statefile.UUID{1}

// writeBroker writes a log dir. Its partition t-0 begins at offset 10, and has one record for each timestamp.
func writeBroker(t *testing.T, node int, timestamps ...int64) (root string) {
	t.Helper()
	segment := batchtest.NewSegment(10)
	for i, timestamp := range timestamps {
		segment.Add(batchtest.NewBatch(10+int64(i), timestamp, batchtest.Record{}))
	}
	dir := batchtest.LogDir{NodeID: node, ClusterID: "MkU3OEVBNTcwNTJENDM2Qk", DirectoryID: [16]byte{9, byte(node)}, Clean: true}
	if timestamps != nil {
		dir.Partitions = []*batchtest.Partition{{Topic: "t", TopicID: topicID, Segments: []*batchtest.Segment{segment}}}
	}
	root = t.TempDir()
	if err := dir.Write(root); err != nil {
		t.Fatal(err)
	}
	return root
}

func writeFile(t *testing.T, path string, content []byte) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, content, 0o600)); err != nil {
		t.Fatal(err)
	}
}

// continuesAt returns where a group continues in each of its partitions that the log dir has.
func continuesAt(t *testing.T, root string, g Group) (offsets []int64) {
	t.Helper()
	newConsumedTopics(storetest.Open(t, root)).addProgress(t.Context(), []Group{g})
	for _, p := range g.Progress() {
		offsets = append(offsets, p.Now().At)
	}
	return offsets
}

func TestWhichOffsetsAreComparedWithTheLog(t *testing.T) {
	root := writeBroker(t, 1, 0, 0)
	deletedID := statefile.UUID{2}
	for name, c := range map[string]struct {
		commits []Offset
		shares  []ShareOffset
		want    []int64
	}{
		"a commit":                         {commits: []Offset{{Topic: "t", TopicID: &topicID, Offset: 11}}, want: []int64{11}},
		"a commit in a deleted topic":      {commits: []Offset{{Topic: "t", TopicID: &deletedID, Offset: 11}}},
		"a commit in an open transaction":  {commits: []Offset{{Topic: "t", Offset: 11, Pending: true}}},
		"a negative offset":                {commits: []Offset{{Topic: "t", Offset: -1}}},
		"a share group at the end":         {shares: []ShareOffset{{Topic: "t", TopicID: topicID, StartOffset: 12}}, want: []int64{12}},
		"a share group past the end":       {shares: []ShareOffset{{Topic: "t", TopicID: topicID, StartOffset: 13}}, want: []int64{10}},
		"a share group in a deleted topic": {shares: []ShareOffset{{Topic: "t", TopicID: deletedID, StartOffset: 12}}},
	} {
		if got := continuesAt(t, root, Group{Offsets: c.commits, ShareOffsets: c.shares}); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
	writeFile(t, filepath.Join(root, "t-0", "partition.metadata"), nil)
	if continuesAt(t, root, Group{Offsets: []Offset{{Topic: "t", TopicID: &topicID}}}) == nil {
		t.Error("a partition without a topic id must be matched by its name")
	}
}

// The group has committed an offset past the end, at time 5.
func TestAFewWrongTimestampsDoNotHideWhereTheLogWasCut(t *testing.T) {
	for name, c := range map[string]struct {
		timestamps []int64
		want       int64
	}{
		"a new log with old times in the middle": {timestamps: []int64{9, 1, 1, 1, 9}, want: 10},
		"an old log that begins in the future":   {timestamps: []int64{9, 1, 1, 1, 1}, want: 15},
		"a record at the time of the commit":     {timestamps: []int64{1, 5, 9}, want: 12},
	} {
		g := Group{Offsets: []Offset{{Topic: "t", Offset: 99, CommitTimestamp: 5}}}
		if got := continuesAt(t, writeBroker(t, 1, c.timestamps...), g); got[0] != c.want {
			t.Errorf("%s: got %v, want %d", name, got, c.want)
		}
	}
}

func TestWhenAnotherReplicaMayBeLonger(t *testing.T) {
	const unreplicated = "offsets.topic.replication.factor=1"
	for name, c := range map[string]struct {
		replicas     []int32 // nil without a metadata log
		others       []string
		settings     string
		hasAllGroups bool
		mayLag       bool
	}{
		"the only replica":                    {replicas: []int32{1}},
		"both replicas":                       {replicas: []int32{1, 2}, others: []string{writeBroker(t, 2, 0)}},
		"one of two replicas":                 {replicas: []int32{1, 2}, mayLag: true},
		"another disk of the second broker":   {replicas: []int32{1, 2}, others: []string{writeBroker(t, 2)}, mayLag: true},
		"the only copy of all groups":         {settings: unreplicated, hasAllGroups: true},
		"the only copy of some groups":        {settings: unreplicated, mayLag: true},
		"one of several copies of all groups": {hasAllGroups: true, mayLag: true},
	} {
		root := writeBroker(t, 1, 0)
		if c.replicas != nil {
			metadata := cluster.AppendCheckpoint(nil, 0, 1, []cluster.Record{
				cluster.FeatureRecord("metadata.version", 21),
				cluster.TopicRecord("t", topicID),
				cluster.PartitionRecord(topicID, 0, &cluster.Partition{Replicas: c.replicas, ISR: c.replicas, Leader: 1}),
			})
			writeFile(t, filepath.Join(root, "__cluster_metadata-0", "00000000000000000000-0000000000.checkpoint"), metadata)
		}
		config := filepath.Join(t.TempDir(), "server.properties")
		writeFile(t, config, []byte("node.id=1\nprocess.roles=broker\n"+c.settings))
		consumed := newConsumedTopics(storetest.With(t, store.Options{Config: config}, append([]string{root}, c.others...)...))
		consumed.hasAllGroups = c.hasAllGroups
		g := Group{Offsets: []Offset{{Topic: "t", Offset: 99}}}
		consumed.addProgress(t.Context(), []Group{g})
		if got := g.Progress()[0].MayLag; got != c.mayLag {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

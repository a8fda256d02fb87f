package transactions

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// lacksCommit is a single broker whose coordinator has committed the transaction at offset 0 of a topic.
type lacksCommit struct {
	topic   string
	batches []batchtest.Entry
	clean   bool
	// omitsPartition leaves out the record that lists the partitions of the transaction.
	omitsPartition bool
	// laterStates follow the commit in __transaction_state.
	laterStates []batchtest.Record
}

// write returns the path of the topic's partition.
func (c lacksCommit) write(t *testing.T) string {
	id := [16]byte{7}
	metadata := batchtest.NewSegment(0)
	for i, r := range []cluster.Record{
		cluster.FeatureRecord("metadata.version", 14),
		cluster.TopicRecord(c.topic, id),
		cluster.PartitionRecord(id, 0, &cluster.Partition{Replicas: []int32{1}, ISR: []int32{1}, Leader: 1}),
	} {
		metadata.Add(batchtest.NewBatch(int64(i), 1, batchtest.Record{Value: topics.AppendFramed(nil, &r)}))
	}
	commit := []batchtest.Record{coordinatorState("Ongoing", 3), preparedCommit(c.topic), coordinatorState("CompleteCommit", 4)}
	if c.omitsPartition {
		commit = slices.Delete(commit, 1, 2)
	}
	states := batchtest.NewBatch(0, 1, slices.Concat(commit, c.laterStates)...)
	dir := batchtest.LogDir{NodeID: 1, ClusterID: "MkU3OEVBNTcwNTJENDM2Qk", DirectoryID: [16]byte{9}, Clean: c.clean, Partitions: []*batchtest.Partition{
		{Topic: c.topic, TopicID: id, Segments: []*batchtest.Segment{batchtest.NewSegment(0, c.batches...)}},
		{Topic: "__transaction_state", Segments: []*batchtest.Segment{batchtest.NewSegment(0, states)}},
		{Topic: "__cluster_metadata", TopicID: [16]byte{15: 1}, Segments: []*batchtest.Segment{metadata}},
	}}
	root := t.TempDir()
	if err := dir.Write(root); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(root, c.topic+"-0")
}

// preparedCommit is a coordinatorState that includes partition 0 of a topic.
func preparedCommit(topic string) batchtest.Record {
	const partitionsAt = 17
	state := coordinatorState("PrepareCommit", 4)
	partitions := append([]byte{2, byte(len(topic) + 1)}, topic+"\x02\x00\x00\x00\x00\x00"...)
	state.Value = slices.Concat(state.Value[:partitionsAt], partitions, state.Value[partitionsAt+1:])
	return state
}

// adviceFor returns the instructions and commands of all steps for a partition.
func adviceFor(t *testing.T, partition string) (all string) {
	for r, err := range Read(t.Context(), storetest.Open(t, partition), false) {
		if err != nil {
			t.Fatal(err)
		}
		if r.OpenList[0].Abort != nil {
			t.Errorf("a script would run %s", *r.OpenList[0].Abort)
		}
		first := r.NextStep(false)
		for _, step := range append([]advice.Step{first}, first.Later...) {
			all += step.Instruction + ": " + step.Line() + "\n"
		}
	}
	return all
}

func TestACommittedTransactionIsOnlyAbortedIfNoRepairWritesItsMarker(t *testing.T) {
	first, marker := data(0, 1, 1), batchtest.Marker(1, 1, 1, 4, true, 0)
	plain := func(offset int64) batchtest.Batch { return batchtest.NewBatch(offset, 1, batchtest.KV("k", "v")) }
	committedOffset := first
	committedOffset.Records = []batchtest.Record{{
		Key:   []byte("\x00\x01\x00\x01g\x00\x01t\x00\x00\x00\x00"),
		Value: append(binary.BigEndian.AppendUint64([]byte{0, 2}, 104), make([]byte, 10)...),
	}}
	longID := batchtest.Record{Key: append([]byte{0, 0, 0x40, 0}, strings.Repeat("x", 0x4000)...)}
	large := slices.Repeat([]batchtest.Record{longID}, 1+topiclog.QuickLimit/0x4000)

	type batches = []batchtest.Entry
	for name, c := range map[string]struct {
		broker lacksCommit
		change func(partition string)
		want   []string
		aborts bool
	}{
		"after a crash":          {broker: lacksCommit{topic: "pay", batches: batches{first, plain(1)}}, want: []string{"kafsck repair --commit pay-0:0 "}},
		"after a clean shutdown": {broker: lacksCommit{topic: "pay", batches: batches{first}, clean: true}, want: []string{"kafsck repair --commit pay-0:0 "}},
		"the coordinator's log is large": {
			broker: lacksCommit{topic: "pay", batches: batches{first}, clean: true, laterStates: large},
			want:   []string{"kafsck repair --commit pay-0:0 "},
		},
		"the marker is damaged": {
			broker: lacksCommit{topic: "pay", batches: batches{first, marker, plain(2)}},
			change: func(partition string) {
				path := raw.Files(partition, ".log")[0]
				log := raw.Read(path)
				clear(log[len(first.Encode()):][:len(marker.Encode())])
				if err := os.WriteFile(path, log, 0o600); err != nil {
					t.Fatal(err)
				}
			},
			want: []string{"kafsck status"},
		},
		"the broker is running": {
			broker: lacksCommit{topic: "pay", batches: batches{first}},
			change: func(partition string) { locktest.Hold(t, filepath.Dir(partition)) },
			want:   []string{"find-hanging", "stop the broker"},
		},
		"no record shows that the coordinator has sent this marker": {
			broker: lacksCommit{topic: "pay", batches: batches{first}, omitsPartition: true},
			want:   []string{"--producer-id 1 --from-offset 0 ", "produce the records"},
			aborts: true,
		},
		"nobody can produce committed offsets again": {
			broker: lacksCommit{topic: "__consumer_offsets", batches: batches{committedOffset}, omitsPartition: true},
			want:   []string{"--group g --reset-offsets --topic t:0 --to-offset 104 --execute"},
			aborts: true,
		},
	} {
		partition := c.broker.write(t)
		if c.change != nil {
			c.change(partition)
		}
		got := adviceFor(t, partition)
		lacks := func(text string) bool { return !strings.Contains(got, text) }
		if slices.ContainsFunc(c.want, lacks) || lacks(" abort --topic") == c.aborts {
			t.Errorf("%s:\n%s", name, got)
		}
	}
}

// moveInto moves a directory into a new one, and returns its new path.
func moveInto(t *testing.T, parent, dir string) string {
	moved := filepath.Join(parent, filepath.Base(dir))
	if err := errors.Join(os.MkdirAll(parent, 0o700), os.Rename(dir, moved)); err != nil {
		t.Fatal(err)
	}
	return moved
}

// reportOn returns the report on the first of some paths.
func reportOn(t *testing.T, paths ...string) *Report {
	for r, err := range Read(t.Context(), storetest.Open(t, paths...), false) {
		if err != nil {
			t.Fatal(err)
		}
		return r
	}
	return nil
}

func TestACopyOfTheCoordinatorsLogShowsTheCommit(t *testing.T) {
	partition := lacksCommit{topic: "pay", batches: []batchtest.Entry{data(0, 1, 1)}, clean: true}.write(t)
	logDir, fetched := filepath.Dir(partition), t.TempDir()
	moveInto(t, filepath.Join(fetched, "2"), filepath.Join(logDir, "__transaction_state-0"))

	r := reportOn(t, partition, fetched)
	want := advice.Kafsck("repair", "--commit", "pay-0:0", "--from").Paths(fetched, logDir).Line()
	if got := r.NextStep(false).Line(); !r.OpenList[0].wasCommitted() || got != want {
		t.Errorf("in its log dir: %s", got)
	}

	lone := moveInto(t, t.TempDir(), partition)
	if step := reportOn(t, lone, fetched).NextStep(false); !strings.Contains(step.Why, "other logs show a commit") {
		t.Errorf("a lone copy: %+v", step)
	}
}

func TestACopiedPartitionIsCheckedInItsLogDirsBeforeAnAbort(t *testing.T) {
	partition := lacksCommit{topic: "pay", batches: []batchtest.Entry{data(0, 1, 1)}, clean: true}.write(t)
	got := adviceFor(t, moveInto(t, t.TempDir(), partition))
	for _, want := range []string{"kafsck transactions --partition pay-0 LOGDIR\n", "no other log dir is left to check, abort"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing from:\n%s", want, got)
		}
	}
}

func TestCopiesWithoutAnOutcomeAreNotAskedForAgain(t *testing.T) {
	partition := lacksCommit{topic: "pay", batches: []batchtest.Entry{data(0, 1, 2)}, clean: true}.write(t) // of another producer
	logDir, fetched := filepath.Dir(partition), t.TempDir()
	moveInto(t, filepath.Join(fetched, "2"), filepath.Join(logDir, "__transaction_state-0"))
	moveInto(t, t.TempDir(), filepath.Join(logDir, "__cluster_metadata-0")) // so that there may be other brokers

	r := reportOn(t, partition, fetched)
	later := r.NextStep(false).Later
	if r.OpenList[0].Abort != nil || len(later) != 2 || later[0].Line() != "" || !strings.HasPrefix(later[1].Instruction, "only if your copies") {
		t.Errorf("%+v", later)
	}
}

// withZooKeeper takes away all that shows the replicas of a partition, and returns its path.
func withZooKeeper(t *testing.T, partition string) string {
	logDir := filepath.Dir(partition)
	moveInto(t, t.TempDir(), filepath.Join(logDir, "__cluster_metadata-0"))
	if err := os.WriteFile(filepath.Join(logDir, "meta.properties"), []byte("version=0\nbroker.id=1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return partition
}

func TestAHangingCommitHasAWayOutWithoutOtherBrokers(t *testing.T) {
	for want, omitsPartition := range map[string]bool{"kafsck repair --commit pay-0:0 ": false, " abort --topic pay ": true} {
		broker := lacksCommit{topic: "pay", batches: []batchtest.Entry{data(0, 1, 1)}, clean: true, omitsPartition: omitsPartition}
		step := reportOn(t, withZooKeeper(t, broker.write(t))).NextStep(false)
		alone := step.More[slices.IndexFunc(step.More, func(s advice.Step) bool { return s.IsChoice })]
		if step.Line() != "" || !strings.HasPrefix(alone.Why+alone.Instruction, "if there are no other brokers or log dirs") {
			t.Errorf("a command has no condition: %+v", step)
		}
		if !slices.ContainsFunc(step.More, func(s advice.Step) bool { return strings.Contains(s.Line(), want) }) {
			t.Errorf("no %q in %+v", want, step)
		}
	}
}

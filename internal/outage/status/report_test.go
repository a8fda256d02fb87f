package status_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/status"
)

// read returns the status of log dirs.
func read(t *testing.T, depth facts.Depth, dirs ...string) *status.Report {
	t.Helper()
	s, err := store.Open(t.Context(), dirs, store.Options{Workers: 2})
	if err != nil {
		t.Fatal(err)
	}
	r, err := status.Read(t.Context(), s, repair.Options{}, facts.Options{Depth: depth})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// Log dirs of real brokers have no problems, whatever the brokers were doing,
// except for damaged ones and topics that had just been deleted.
func TestStates(t *testing.T) {
	dirs := 0
	for _, name := range fixture.States(t) {
		for _, dir := range fixture.LogDirs(t, fixture.State(t, name)) {
			if strings.Contains(dir, "stray-before") {
				continue // created by hand
			}
			dirs++
			r := read(t, facts.Quick, dir)
			torn := strings.HasPrefix(filepath.Base(filepath.Dir(dir)), "torn") // a restart doesn't bring its marker back
			// That copy is from the first minute, when no checkpoint hid the records that Kafka Streams had purged.
			lacksLogStarts := name == "groups" && filepath.Base(filepath.Dir(dir)) == "live"
			if (torn || lacksLogStarts) != (r.State == status.Damaged) || len(r.Unread) > 0 {
				t.Errorf("%s: %s, unread %v", dir, r.State, r.Unread)
			}
			for _, p := range r.Problems {
				isExpected := torn || p.Code == finding.PartitionDelete || lacksLogStarts && p.Code == finding.LogStartLost
				if !isExpected {
					t.Errorf("%s: %s: %s", dir, p.Partition, p.Code)
				}
				if p.Action == advice.Unclassified || p.Action == "" || p.Why == "" {
					t.Errorf("%s: %s: %s: nothing to do", dir, p.Partition, p.Code)
				}
			}
		}
	}
	if dirs < 40 {
		t.Errorf("only %d log dirs", dirs)
	}
}

// stopped returns the log dirs of three brokers after a clean stop.
func stopped(t *testing.T) []string {
	t.Helper()
	nodes, err := filepath.Glob(filepath.Join(fixture.State(t, "kraft"), "a", "clean", "n*"))
	if err != nil || len(nodes) != 3 {
		t.Fatalf("%v, %v", nodes, err)
	}
	return nodes
}

// The advice for one damaged replica depends on who was in sync, and on whether the
// start reads the damage.
func TestAdvice(t *testing.T) {
	// Three brokers after a clean stop. Their metadata shows which of them leads a
	// partition.
	nodes := stopped(t)
	if r := read(t, facts.Quick, nodes...); r.Start != facts.Yes || len(r.Problems) > 0 || r.Replicas < 9 {
		t.Errorf("start %s (%s), problems %v, %d partitions", r.Start, r.Reason, r.Problems, r.Replicas)
	}
	// Without its metadata log, a controller marks every partition as stray.
	meta := filepath.Join(nodes[1], evidence.MetadataDir)
	if err := os.Rename(meta, filepath.Join(t.TempDir(), "away")); err != nil {
		t.Fatal(err)
	}
	if r := read(t, facts.Quick, nodes...); r.Start != facts.Later || len(r.Problems) > 0 || !strings.Contains(r.Reason, "__cluster_metadata-0 of node 2") {
		t.Errorf("without a metadata log: start %s (%s), problems %v", r.Start, r.Reason, r.Problems)
	}
}

// A broker that has lost a whole partition starts with an empty copy of it. If it
// leads, the others lose their records too.
func TestAbsentPartition(t *testing.T) {
	nodes := stopped(t)
	for _, name := range []string{"three-0", "replication-offset-checkpoint", "recovery-point-offset-checkpoint", "log-start-offset-checkpoint"} {
		remove(t, filepath.Join(nodes[0], name))
	}
	if r := read(t, facts.Quick, nodes...); r.Start != facts.Later || len(r.Problems) != 1 || r.Problems[0].Code != finding.ReplicaIncomplete {
		t.Errorf("start %s: %s", r.Start, r.Reason)
	}
}

// A log dir and a partition in it are one log dir, however their paths are written.
func TestPartitionOfDir(t *testing.T) {
	node := stopped(t)[0]
	alone := read(t, facts.Quick, node)
	r := read(t, facts.Quick, filepath.Join(node, "three-0"), node+string(filepath.Separator))
	if r.Start != facts.Yes || len(r.Dirs) != 1 || r.Replicas != alone.Replicas {
		t.Errorf("start %s: %s; %d log dirs, %d partitions", r.Start, r.Reason, len(r.Dirs), r.Replicas)
	}
}

// What could not be read is never a reason to start.
func TestUnreadable(t *testing.T) {
	node := stopped(t)[0]
	partition := filepath.Join(node, "three-0")
	remove(t, partition)
	if err := os.Symlink(filepath.Join(node, "not-mounted"), partition); err != nil {
		t.Skip(err)
	}
	if r := read(t, facts.Quick, node); len(r.Unread) == 0 || r.Start == facts.Yes {
		t.Errorf("start %s, unread %v", r.Start, r.Unread)
	}
}

func remove(t *testing.T, path string) {
	t.Helper()
	if err := os.RemoveAll(path); err != nil {
		t.Fatal(err)
	}
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// A follower that has all records of the leader, and those that the leader lost, is
// the better copy, although only the leader was in sync.
func TestFollowerHasMore(t *testing.T) {
	nodes := stopped(t)
	logs, err := filepath.Glob(filepath.Join(nodes[0], "three-0", "*.log"))
	if err != nil || len(logs) < 2 {
		t.Fatal(logs, err)
	}
	write(t, logs[len(logs)-1], "")
	r := read(t, facts.Quick, nodes...)
	if len(r.Problems) != 1 || r.Problems[0].Action != advice.ToRestore || r.Problems[0].Holder < 2 || !strings.Contains(r.Problems[0].Step.Line(), "--topic three --partition 0") {
		t.Errorf("%+v", r.Problems)
	}
	// Without the proof that records are missing, only the others show that it ends too
	// early.
	for _, name := range []string{"three-0/00000000000000000257.index", "three-0/00000000000000000257.timeindex", "three-0/00000000000000000297.snapshot",
		"replication-offset-checkpoint", "recovery-point-offset-checkpoint"} {
		remove(t, filepath.Join(nodes[0], name))
	}
	if r := read(t, facts.Quick, nodes...); r.Start != facts.Later || len(r.Problems) != 1 || !strings.HasPrefix(r.Next.Line(), "kafsck repair ") {
		t.Errorf("start %s (%s), first %v, problems %v", r.Start, r.Reason, r.Next, r.Problems)
	}
}

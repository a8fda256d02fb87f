//go:build kafka && unix

package advice

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/recordbatch"
)

// Clusters whose controller lost its disk come back with every record, by the
// commands that rebuild-metadata prints: from a copy of the metadata log on a
// broker, from a copy older than a topic, and from the partitions alone.
func TestClusterComesBack(t *testing.T) {
	k := oracle.Open(t)
	base := t.TempDir()
	a, b := filepath.Join(base, "a"), filepath.Join(base, "b")
	up := k.ClusterUp(oracle.BrokerOpts{
		Format: true, Create: []oracle.Topic{{Name: "pair", Partitions: 2, Replicas: 2}, {Name: "late", Partitions: 1}},
		Produce: []oracle.Produce{{Topic: "pair", Count: 500}, {Topic: "late", Count: 300}},
	}, a, b)
	want := up.Read("pair", "late")
	up.Kill()
	const metadataLog = "__cluster_metadata-0"
	cut := func(dir, partition string, from func(*recordbatch.Batch) bool) {
		cutLogBefore(t, filepath.Join(dir, partition, "00000000000000000000.log"), from)
	}
	// With all replicas in sync and killed, the replica that registers last would
	// lead.
	shorten := func(dir string) {
		cut(dir, "pair-0", func(b *recordbatch.Batch) bool { return b.LastOffset() >= 450 })
	}
	for name, lose := range map[string]func(a, b string){
		"a copy of before late": func(_, b string) {
			cut(b, metadataLog, func(b *recordbatch.Batch) bool { return bytes.Contains(b.Data, []byte("late")) })
		},
		"no copy": func(_, b string) {
			shorten(b)
			remove(t, filepath.Join(b, metadataLog))
		},
		"no copy and stray directories": func(a, b string) {
			remove(t, filepath.Join(b, metadataLog))
			for _, dir := range []string{filepath.Join(a, "pair-0"), filepath.Join(b, "pair-0"), filepath.Join(b, "pair-1")} {
				if err := os.Rename(dir, dir+".0123456789abcdef0123456789abcdef-stray"); err != nil {
					t.Fatal(err)
				}
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			if err := os.CopyFS(dir, os.DirFS(base)); err != nil {
				t.Fatal(err)
			}
			a, b := filepath.Join(dir, "a"), filepath.Join(dir, "b")
			remove(t, filepath.Join(a, metadataLog))
			lose(a, b)
			stdout, stderr, code := cmdtest.Run(t, "rebuild-metadata", a, b, "--out-dir", filepath.Join(dir, "out"), "--format", "json")
			if code != cmdtest.ExitOK {
				t.Fatalf("exit %d: %s", code, stderr)
			}
			follow(t, stdout)
			if _, err := os.Stat(filepath.Join(a, metadataLog)); err != nil {
				// No file names the controller any more; its operator does.
				if err := os.CopyFS(filepath.Join(a, metadataLog), os.DirFS(filepath.Join(dir, "out", metadataLog))); err != nil {
					t.Fatal(err)
				}
			}
			back := oracle.Open(t).ClusterUp(oracle.BrokerOpts{}, a, b)
			if diff := cmp.Diff(want, back.Read("pair", "late")); diff != "" {
				t.Errorf("-before +after:\n%s", diff)
			}
		})
	}
}

func remove(t *testing.T, path string) {
	t.Helper()
	if err := os.RemoveAll(path); err != nil {
		t.Fatal(err)
	}
}

// cutLogBefore truncates a log before the first batch for which from returns true.
func cutLogBefore(t *testing.T, file string, from func(*recordbatch.Batch) bool) {
	t.Helper()
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for b, err := range recordbatch.NewScanner(bytes.NewReader(data), int64(len(data)), recordbatch.Options{}).Batches() {
		if err != nil {
			t.Fatal(err)
		}
		if from(b) {
			if err := os.Truncate(file, b.Position); err != nil {
				t.Fatal(err)
			}
			return
		}
	}
	t.Fatalf("%s: nothing to cut", file)
}

// follow carries out the steps of a summary, as if pasted into a shell.
func follow(t *testing.T, stdout []byte) {
	t.Helper()
	lines := strings.Split(strings.TrimSpace(string(stdout)), "\n")
	var summary struct{ Steps []string }
	if err := json.Unmarshal([]byte(lines[len(lines)-1]), &summary); err != nil {
		t.Fatalf("%v: %s", err, lines[len(lines)-1])
	}
	carryOut(t, []byte(strings.Join(summary.Steps, "\n")), "")
}

// A dynamic quorum comes back with its members if a copy is left. Without one, the
// cluster starts with controller.quorum.voters, and the printed commands restore
// its features, including the dynamic quorum.
func TestDynamicQuorumComesBack(t *testing.T) {
	k := oracle.Open(t)
	base := t.TempDir()
	a, b := filepath.Join(base, "a"), filepath.Join(base, "b")
	up := k.ClusterUp(oracle.BrokerOpts{
		Format: true, Dynamic: true, Create: []oracle.Topic{{Name: "pair", Partitions: 1, Replicas: 2}},
		Produce: []oracle.Produce{{Topic: "pair", Count: 500}},
	}, a, b)
	want := up.Read("pair")
	same := func(what string) {
		t.Helper()
		if diff := cmp.Diff(want, up.Read("pair")); diff != "" {
			t.Errorf("%s: -before +after:\n%s", what, diff)
		}
	}
	rebuild := func(out string, more ...string) []byte {
		t.Helper()
		stdout, stderr, code := cmdtest.Run(t, append([]string{"rebuild-metadata", a, b, "--out-dir", filepath.Join(base, out)}, more...)...)
		if code != cmdtest.ExitOK {
			t.Fatalf("exit %d: %s", code, stderr)
		}
		return stdout
	}

	up.Kill()
	remove(t, filepath.Join(a, "__cluster_metadata-0"))
	follow(t, rebuild("copy", "--format", "json"))
	up = k.ClusterUp(oracle.BrokerOpts{Dynamic: true}, a, b)
	same("from a copy")

	up.Kill()
	remove(t, filepath.Join(a, "__cluster_metadata-0"))
	remove(t, filepath.Join(b, "__cluster_metadata-0"))
	printed := rebuild("none")
	if err := os.CopyFS(filepath.Join(a, "__cluster_metadata-0"), os.DirFS(filepath.Join(base, "none", "__cluster_metadata-0"))); err != nil {
		t.Fatal(err)
	}
	up = k.ClusterUp(oracle.BrokerOpts{}, a, b)
	_, advice, found := strings.Cut(string(printed), "kafka-features.sh")
	if !found {
		t.Fatalf("no command enables the features:\n%s", printed)
	}
	arguments, _, _ := strings.Cut(advice, "\n")
	carryOut(t, []byte("kafka-features.sh"+strings.Replace(arguments, "HOST:PORT", up.Address(), 1)), k.Tools())
	up.Stop()
	up = k.ClusterUp(oracle.BrokerOpts{Dynamic: true}, a, b)
	same("without a copy")
}

// The brokers may start in any order. In Kafka 3.9, a follower only looks for its leader when the partition changes, so
// it would never fetch from one that registers later.
func TestFollowerStartsBeforeItsLeader(t *testing.T) {
	const release, topic = "3.9.1", "pair"
	k := oracle.Open(t)
	base := t.TempDir()
	controller, late, early := filepath.Join(base, "1"), filepath.Join(base, "2"), filepath.Join(base, "3")
	up := k.ClusterUp(oracle.BrokerOpts{Release: release, Format: true}, controller, late, early)
	up.CreateOn(oracle.Placement{topic: {2, 3}, "on-early": {3}}, nil)
	up.Produce(oracle.Produce{Topic: topic, Count: 100})
	up.Kill()
	for _, dir := range []string{controller, late, early} {
		remove(t, filepath.Join(dir, "__cluster_metadata-0"))
	}
	stdout, stderr, code := cmdtest.Run(t, "rebuild-metadata", controller, late, early, "--kafka-version", release,
		"--config", up.Config(0), "--out-dir", filepath.Join(base, "out"), "--format", "json")
	if code != cmdtest.ExitOK {
		t.Fatalf("exit %d: %s", code, stderr)
	}
	follow(t, stdout)

	back := k.ClusterUp(oracle.BrokerOpts{Release: release, Later: []int{1}, Topics: []string{"on-early"}}, controller, late, early)
	back.StartNode(1)
	back.ProduceWhileDown(oracle.Produce{Topic: topic, Count: 100})
	logOf := func(dir string) []byte {
		log, err := os.ReadFile(filepath.Join(dir, topic+"-0", "00000000000000000000.log"))
		if err != nil {
			t.Fatal(err)
		}
		return log
	}
	if first, second := logOf(early), logOf(late); !bytes.Equal(first, second) {
		t.Errorf("the replicas differ: they have %d and %d bytes", len(first), len(second))
	}
}

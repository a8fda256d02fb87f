//go:build kafka && unix

package advice

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
)

// serves starts a broker on the log dir and returns what it serves.
func serves(t *testing.T, k *oracle.Client, logDir string) map[string]oracle.Served {
	t.Helper()
	r := k.BrokerCheck(logDir, oracle.BrokerOpts{Topics: []string{"many", "eight"}})
	if !r.OK {
		t.Fatalf("%+v\n%s", r.Failure, strings.Join(r.Warnings, "\n"))
	}
	return r.Partitions
}

// The start deletes only the directory marked -delete.
func deletionTrial(t *testing.T, k *oracle.Client, logDir string) {
	deleted := filepath.Join(logDir, "odd-0.0123456789abcdef0123456789abcdef-delete")
	move(t, filepath.Join(logDir, "odd-0"), deleted)
	if stdout, _, code := cmdtest.Run(t, "status", "--accept-deletion", "odd-0", logDir); code != cmdtest.ExitOK {
		t.Errorf("status doesn't say yes:\n%s", stdout)
	}
	up := k.BrokerUp(logDir, oracle.BrokerOpts{Topics: []string{"many"}, Properties: map[string]string{"log.segment.delete.delay.ms": "100", "log.initial.task.delay.ms": "100"}})
	oracle.Wait(t, "the directory is deleted", func() bool {
		_, err := os.Stat(deleted)
		return err != nil
	})
	up.Stop()
	if got := serves(t, k, logDir)["many-0"]; got.Records != 2250 {
		t.Errorf("%+v", got)
	}
}

// A broker doesn't start if its log dir contains a foreign directory. Once that is
// removed, it starts.
func strangeDirTrial(t *testing.T, k *oracle.Client, logDir string) {
	strange := filepath.Join(logDir, "old backup")
	if err := os.Mkdir(strange, 0o755); err != nil {
		t.Fatal(err)
	}
	if r := k.BrokerCheck(logDir, oracle.BrokerOpts{Topics: []string{"many"}}); r.OK {
		t.Error("it starts beside a strange directory")
	}
	move(t, strange, filepath.Join(t.TempDir(), "away"))
	if got := serves(t, k, logDir)["many-0"]; got.Records != 2250 {
		t.Errorf("%+v", got)
	}
}

// A broker serves a badly restored log dir after the steps for each of its faults. They
// share one start, which takes the most time.
func restoredTrial(t *testing.T, k *oracle.Client, logDir string) {
	first := t.TempDir()
	required := regexp.MustCompile(`(?m)^(version|node.id|cluster.id)=.*\n`)
	change(t, filepath.Join(logDir, "meta.properties"), func(b []byte) []byte {
		own := regexp.MustCompile(`(?m)^directory.id=.*\n`).Find(b)
		b = bytes.Join(required.FindAll(b, -1), nil)
		if err := os.WriteFile(filepath.Join(first, "meta.properties"), b, 0o600); err != nil {
			t.Fatal(err)
		}
		return append(b, own...)
	})
	move(t, filepath.Join(logDir, "odd-0"), filepath.Join(t.TempDir(), "stray"))
	move(t, filepath.Join(logDir, "__cluster_metadata-0", "00000000000000000232-0000000001.checkpoint"), filepath.Join(t.TempDir(), "damaged"))
	r := k.BrokerCheck(logDir, oracle.BrokerOpts{Topics: []string{"many"}, Properties: map[string]string{
		"log.dirs": first + "," + logDir, "metadata.log.dir": logDir, "log.retention.ms": "-1", "log.initial.task.delay.ms": "0",
	}})
	if !r.OK || r.Partitions["many-0"].Records != 2250 {
		t.Errorf("%+v", r)
	}
}

// twoDirs returns the two log dirs of a broker, and its settings for them.
func twoDirs(t *testing.T) (one, other string, properties map[string]string) {
	t.Helper()
	root := filepath.Join(fixture.State(t, "jbod", "a/moving-deleted-stopped"), "a/moving-deleted-stopped")
	one, other = filepath.Join(root, "d1"), filepath.Join(root, "d2")
	return one, other, map[string]string{"log.dirs": one + "," + other, "metadata.log.dir": one}
}

// stays returns what a broker with two log dirs serves of a topic that is in both.
func stays(t *testing.T, k *oracle.Client, one string, properties map[string]string) (got [2]int64, ok bool) {
	t.Helper()
	r := k.BrokerCheck(one, oracle.BrokerOpts{Topics: []string{"stay"}, Properties: properties})
	if !r.OK {
		t.Log(r.Failure, r.Warnings)
	}
	a, b := r.Partitions["stay-0"], r.Partitions["stay-1"]
	return [2]int64{a.Records, b.Records}, r.OK && a.Error == nil && b.Error == nil
}

// With the topic's id copied from another partition, the log dir loads again.
func partitionMetadataTrial(t *testing.T, k *oracle.Client, _ string) {
	one, other, properties := twoDirs(t)
	broken := filepath.Join(other, "stay-0", "partition.metadata")
	whole := change(t, broken, func([]byte) []byte { return []byte("version: 0\n") })
	id, err := os.ReadFile(filepath.Join(one, "stay-1", "partition.metadata"))
	if err != nil || !bytes.Equal(id, whole) {
		t.Fatalf("%v\n%s%s", err, id, whole)
	}
	if l := k.Load(filepath.Dir(broken), oracle.LoadOpts{LogOpts: small, Clean: true}); l.Loaded {
		t.Error("the partition is loaded without the topic's id")
	}
	change(t, broken, func([]byte) []byte { return id })
	if got, ok := stays(t, k, one, properties); !ok || got[0] == 0 || got[1] == 0 {
		t.Error(got, ok)
	}
}

// With a meta.properties copied from the other log dir, the broker starts on both.
func metaPropertiesTrial(t *testing.T, k *oracle.Client, _ string) {
	one, other, properties := twoDirs(t)
	file := filepath.Join(other, "meta.properties")
	change(t, file, func(b []byte) []byte { return bytes.Replace(b, []byte("cluster.id="), []byte("clusterid="), 1) })
	model, err := os.ReadFile(filepath.Join(one, "meta.properties"))
	if err != nil {
		t.Fatal(err)
	}
	line := func(b []byte, name string) []byte {
		return b[bytes.Index(b, []byte(name)):][:bytes.IndexByte(b[bytes.Index(b, []byte(name)):], '\n')]
	}
	change(t, file, func(b []byte) []byte {
		return bytes.Replace(model, line(model, "directory.id="), line(b, "directory.id="), 1)
	})
	if got, ok := stays(t, k, one, properties); !ok || got[0] == 0 || got[1] == 0 {
		t.Error(got, ok)
	}
}

// A partition in two log dirs keeps the broker from starting until one copy is
// moved away.
func duplicateTrial(t *testing.T, k *oracle.Client, _ string) {
	one, other, properties := twoDirs(t)
	twice := filepath.Join(one, "stay-0")
	if err := os.CopyFS(twice, os.DirFS(filepath.Join(other, "stay-0"))); err != nil {
		t.Fatal(err)
	}
	if _, ok := stays(t, k, one, properties); ok {
		t.Error("the broker starts with a partition in two log dirs")
	}
	move(t, twice, filepath.Join(t.TempDir(), "away"))
	if got, ok := stays(t, k, one, properties); !ok || got[0] == 0 || got[1] == 0 {
		t.Error(got, ok)
	}
}

// A broker whose other checkpoints are malformed starts once they are moved away.
func checkpointsAwayTrial(t *testing.T, k *oracle.Client, logDir string) {
	for _, name := range []string{"replication-offset-checkpoint", "recovery-point-offset-checkpoint", "cleaner-offset-checkpoint"} {
		change(t, filepath.Join(logDir, name), func(b []byte) []byte { return make([]byte, len(b)) })
	}
	if r := k.BrokerCheck(logDir, oracle.BrokerOpts{Topics: []string{"many"}}); r.OK && r.Partitions["many-0"].Records == 2250 {
		t.Error("malformed checkpoints make no difference")
	}
	for _, name := range []string{"replication-offset-checkpoint", "recovery-point-offset-checkpoint", "cleaner-offset-checkpoint"} {
		move(t, filepath.Join(logDir, name), filepath.Join(t.TempDir(), name))
	}
	if got := serves(t, k, logDir)["many-0"]; got.Records != 2250 {
		t.Errorf("%+v", got)
	}
}

// Deleted records stay deleted after log-start-offset-checkpoint was repaired.
func checkpointTrial(t *testing.T, k *oracle.Client, _ string) {
	logDir := filepath.Join(fixture.State(t, "deleterecords", "a/stopped/d1"), "a/stopped/d1")
	file := filepath.Join(logDir, "log-start-offset-checkpoint")
	whole := change(t, file, func(b []byte) []byte { return bytes.Replace(b, []byte("0\n"), []byte("0x\n"), 1) })
	starts := func(dir string) map[string]int64 {
		r := k.BrokerCheck(dir, oracle.BrokerOpts{})
		got := map[string]int64{}
		for name, p := range r.Partitions {
			got[name] = p.BeginningOffset
		}
		return got
	}
	malformed := filepath.Join(t.TempDir(), "malformed")
	if err := os.CopyFS(malformed, os.DirFS(logDir)); err != nil {
		t.Fatal(err)
	}
	change(t, file, func([]byte) []byte { return whole })
	want := map[string]int64{}
	for _, l := range strings.Split(string(whole), "\n")[2:] {
		if f := strings.Fields(l); len(f) == 3 {
			want[f[0]+"-"+f[1]], _ = strconv.ParseInt(f[2], 10, 64)
		}
	}
	got := starts(logDir)
	for name, offset := range want {
		if _, there := got[name]; there {
			same(t, "start of "+name, offset, got[name])
		}
	}
	if cmp.Equal(got, starts(malformed)) {
		t.Error("a malformed checkpoint makes no difference")
	}
}

// replaceDisk puts an empty, formatted directory in the place of a broker's log dir.
func replaceDisk(t *testing.T, k *oracle.Client, logDir string) {
	t.Helper()
	move(t, logDir, logDir+".lost")
	carryOut(t, fmt.Appendf(nil, `cd '%[1]s.lost'
grep ^node.id meta.properties >config
cat >>config <<END
process.roles=broker
controller.listener.names=CONTROLLER
controller.quorum.voters=99@127.0.0.1:1
log.dirs=%[1]s
END
kafka-storage.sh format --ignore-formatted -c config -t "$(sed -n s/^cluster.id=//p meta.properties)"`, logDir), k.Tools())
}

// A follower fetches a lost partition again from its leader, and then a whole lost disk.
func refetchTrial(t *testing.T, k *oracle.Client, _ string) {
	base := t.TempDir()
	a, b := filepath.Join(base, "a"), filepath.Join(base, "b")
	up := k.ClusterUp(oracle.BrokerOpts{
		Format: true, Create: []oracle.Topic{{Name: "pair", Partitions: 1, Replicas: 2}}, Produce: []oracle.Produce{{Topic: "pair", Count: 500}},
	}, a, b)
	want := up.Read("pair")
	up.StopNode(1)
	log := filepath.Join("pair-0", "00000000000000000000.log")
	change(t, filepath.Join(b, log), func(b []byte) []byte { b[len(b)/2] ^= 1; return b })
	move(t, filepath.Join(b, "pair-0"), filepath.Join(base, "away"))
	up.StartNode(1)
	same(t, "records", want, up.Read("pair"))
	up.StopNode(1)
	replaceDisk(t, k, b)
	up.StartNode(1)
	same(t, "records", want, up.Read("pair"))
	up.Stop()
	whole, err := os.ReadFile(filepath.Join(a, log))
	if err != nil {
		t.Fatal(err)
	}
	change(t, filepath.Join(b, log), func(fetched []byte) []byte {
		if !bytes.Equal(whole, fetched) {
			t.Error("the replicas differ")
		}
		return fetched
	})
}

// A controller without its metadata log fetches it from the others.
func controllerTrial(t *testing.T, k *oracle.Client, _ string) {
	base := t.TempDir()
	third := filepath.Join(base, "c", "__cluster_metadata-0")
	up := k.ClusterUp(oracle.BrokerOpts{Quorum: true, Format: true, Create: []oracle.Topic{{Name: "known", Partitions: 1, Replicas: 3}}},
		filepath.Join(base, "a"), filepath.Join(base, "b"), filepath.Join(base, "c"))
	up.StopNode(2)
	change(t, filepath.Join(third, "quorum-state"), func([]byte) []byte { return []byte("{") })
	move(t, third, filepath.Join(t.TempDir(), "away"))
	up.StartNode(2)
	up.Kill() // in a clean stop the last one would wait for the others
	if stdout, _, code := cmdtest.Run(t, "cluster", third); code != cmdtest.ExitOK || !bytes.Contains(stdout, []byte("known")) {
		t.Errorf("exit %d\n%s", code, stdout)
	}
}

// consume reads n records of partition 0, starting at from, and returns how many it
// got.
func consume(t *testing.T, address, topic string, from int64, n int) (records int) {
	t.Helper()
	cl, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: kgo.NewOffset().At(from)}}))
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	ctx, cancel := context.WithTimeout(t.Context(), oracle.Patience)
	defer cancel()
	for records < n {
		fetches := cl.PollFetches(ctx)
		records += fetches.NumRecords()
		if fetches.Err() != nil {
			break
		}
	}
	return records
}

// Consumers that start after a damaged batch get all records from there on.
func goOnTrial(t *testing.T, k *oracle.Client, logDir string) {
	change(t, filepath.Join(logDir, "codec-none-0", "00000000000000000000.log"), func(b []byte) []byte { b[600000] ^= 1; return b })
	up := k.BrokerUp(logDir, oracle.BrokerOpts{Topics: []string{"many"}})
	const first, last = 1825, 1835 // as sanity-check reports
	same(t, "records from the damaged batch on", 0, consume(t, up.Address, "codec-none", first, 1))
	same(t, "records after it", 6000-last-1, consume(t, up.Address, "codec-none", last+1, 6000-last-1))
}

// The command that transactions prints ends a hanging transaction.
func abortTrial(t *testing.T, k *oracle.Client, _ string) {
	logDir := filepath.Join(t.TempDir(), "data")
	up := k.BrokerUp(logDir, oracle.BrokerOpts{Format: true, Create: []oracle.Topic{{Name: "held", Partitions: 1}}})
	cl, err := kgo.NewClient(kgo.SeedBrokers(up.Address), kgo.TransactionalID("gone"), kgo.TransactionTimeout(10*time.Minute))
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	if err := errors.Join(cl.BeginTransaction(), cl.ProduceSync(t.Context(), &kgo.Record{Topic: "held", Value: []byte("open")}).FirstErr()); err != nil {
		t.Fatal(err)
	}
	plain, err := kgo.NewClient(kgo.SeedBrokers(up.Address))
	if err != nil {
		t.Fatal(err)
	}
	defer plain.Close()
	if err := plain.ProduceSync(t.Context(), &kgo.Record{Topic: "held", Value: []byte("after")}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	// Beside the coordinator's log, kafsck would see that the transaction doesn't hang.
	alone := filepath.Join(t.TempDir(), "held-0")
	if err := os.CopyFS(alone, os.DirFS(filepath.Join(logDir, "held-0"))); err != nil {
		t.Fatal(err)
	}
	stdout, _, _ := cmdtest.Run(t, "transactions", alone)
	command := regexp.MustCompile(`kafka-transactions\.sh .*abort .*`).Find(stdout)
	if command == nil {
		t.Fatalf("no command in\n%s", stdout)
	}
	carryOut(t, regexp.MustCompile(`--bootstrap-server \S+`).ReplaceAll(command, []byte("--bootstrap-server "+up.Address)), k.Tools())
	same(t, "committed records", 1, consume(t, up.Address, "held", 0, 1))
}

// After the printed command, the owner of the log dir can use files that were
// restored as root.
func ownerTrial(t *testing.T, _ *oracle.Client, logDir string) {
	if os.Getuid() != 0 {
		t.Skip("only root can give files away")
	}
	const owner = 12345
	if err := filepath.WalkDir(logDir, func(path string, _ fs.DirEntry, err error) error {
		return errors.Join(err, os.Chown(path, owner, owner), os.Chmod(path, 0o700))
	}); err != nil {
		t.Fatal(err)
	}
	restored := filepath.Join(logDir, "many-0", "00000000000000000000.log")
	if err := os.Chown(restored, 0, 0); err != nil {
		t.Fatal(err)
	}
	stdout, _, _ := cmdtest.Run(t, "status", logDir)
	command := regexp.MustCompile(`(?m)^next: (chown .*)$`).FindSubmatch(stdout)
	if command == nil {
		t.Fatalf("no command in\n%s", stdout)
	}
	carryOut(t, command[1], "")
	info, err := os.Stat(restored)
	if err != nil {
		t.Fatal(err)
	}
	same(t, "owner", uint32(owner), info.Sys().(*syscall.Stat_t).Uid)
}

// The partitions of a disk that has left log.dirs are served from the one that was filled.
func lostDiskTrial(t *testing.T, k *oracle.Client, _ string) {
	one, other, properties := twoDirs(t)
	want, ok := stays(t, k, one, properties)
	if !ok || want[0] == 0 {
		t.Fatal(want, ok)
	}
	properties["log.dirs"] = one
	config := filepath.Join(t.TempDir(), "server.properties")
	if err := os.WriteFile(config, []byte("log.dirs="+one+"\nmetadata.log.dir="+properties["metadata.log.dir"]), 0o644); err != nil {
		t.Fatal(err)
	}
	works(t, "repair", "--config", config, "--from", other, "--fill", one, "--apply", "--keep-in", t.TempDir())
	// A partition was moving between the two disks.
	moving, _ := filepath.Glob(filepath.Join(one, "*-future"))
	for _, future := range moving {
		if said, _, _ := cmdtest.Run(t, "status", "--config", config); !bytes.Contains(said, []byte("mv "+future)) {
			t.Fatalf("%s", said)
		}
		move(t, future, filepath.Join(t.TempDir(), "away"))
	}
	k.BrokerCheck(one, oracle.BrokerOpts{Properties: properties, Topics: []string{"none"}}) // it tells the controller the new directories
	if got, ok := stays(t, k, one, properties); !ok || got[0] != want[0] || got[1] != want[1] {
		t.Errorf("%v (%v), before the loss %v", got, ok, want)
	}
}

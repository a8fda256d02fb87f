//go:build kafka

package aged_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
	"github.com/kafsck/kafsck/internal/dev/chaos"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/oracle"
)

// The laws of the fixtures hold for a life that nobody has seen before. It ends under load,
// with two brokers killed, and one away while its partitions were deleted and moved.
func TestFreshLife(t *testing.T) {
	root := filepath.Join(chaos.TempDir(t), "cluster")
	opts := oracle.BusyOpts()
	configOf := func(name string) map[string]string {
		return opts.Create[slices.IndexFunc(opts.Create, func(t oracle.Topic) bool { return t.Name == name })].Config
	}
	opts.Create = append(opts.Create, oracle.Topic{Name: "again", Partitions: 1, Config: configOf("compacted")}, oracle.Topic{Name: "gone", Partitions: 1}, oracle.Topic{Name: "moved", Partitions: 1})
	for i := range opts.Create {
		opts.Create[i].Replicas = 3
	}
	opts.Produce = []oracle.Produce{{Topic: "again", Count: 200, Codec: "none"}, {Topic: "gone", Count: 20, Codec: "none"}, {Topic: "moved", Count: 20, Codec: "none"}}
	up := oracle.Open(t).ClusterUp(opts, filepath.Join(root, "1", "data"), filepath.Join(root, "2", "data"), filepath.Join(root, "3", "data"))
	up.Produce(oracle.Produce{Topic: "again", Count: 200, Codec: "none"}) // rolls, so that the cleaner has work

	// A leader that stops under load may have batches that no other replica gets. If the new leader's log start
	// then falls inside one of them, Kafka 4.4's former leader doesn't rejoin. So broker 3 never leads plain-0,
	// whose records the writers delete, and retention pauses while it is away.
	up.Move("plain", 1, 2, 3)
	stop := keepBusy(t, up, filepath.Join(root, "1", "data"))
	up.Configure("short", "retention.bytes", "-1")
	up.Move("compacted", 3, 2, 1)
	up.StopNode(2)
	up.Delete("again")
	stop()
	up.StartNode(2)
	up.Configure("short", "retention.bytes", configOf("short")["retention.bytes"])
	up.Create([]oracle.Topic{{Name: "again", Partitions: 1, Replicas: 3}}, oracle.Produce{Topic: "again", Count: 5, Codec: "none"})

	stop = keepBusy(t, up, filepath.Join(root, "1", "data"))
	up.Move("transactions", 2, 3, 1)
	up.StopNode(2)
	up.Delete("gone")
	up.Move("moved", 1, 2)
	up.KillNode(1)
	stop()
	up.Kill()
	checkLaws(t, aged.Open(t, root))
}

// keepBusy starts the writers, and returns when one more transaction was aborted in a log dir
// and its cleaner has moved on. So a life has the same events on a fast and on a loaded machine.
func keepBusy(t *testing.T, up *oracle.Cluster, logDir string) (stop func()) {
	abortedBefore, cleanedBefore := abortBytes(logDir), cleanerEntry(logDir)
	stop = up.Busy()
	t.Cleanup(stop)
	oracle.Wait(t, "an abort", func() bool { return abortBytes(logDir) > abortedBefore })
	oracle.Wait(t, "a pass of the cleaner", func() bool { return cleanerEntry(logDir) != cleanedBefore })
	return stop
}

// abortBytes returns the size of all transaction indexes of transactions-0.
func abortBytes(logDir string) (size int64) {
	indexes, _ := filepath.Glob(filepath.Join(logDir, "transactions-0", "*.txnindex"))
	for _, index := range indexes {
		if info, err := os.Stat(index); err == nil {
			size += info.Size()
		}
	}
	return size
}

// cleanerEntry returns the line of compacted-0 in the cleaner's checkpoint, or "" before its first pass.
func cleanerEntry(logDir string) string {
	checkpoint, _ := os.ReadFile(filepath.Join(logDir, "cleaner-offset-checkpoint"))
	return regexp.MustCompile(`(?m)^compacted 0 [1-9]\d*$`).FindString(string(checkpoint))
}

// Real brokers start on a repaired cluster, and each replica leads in turn. A consumer gets
// what the judge reads in that replica, and the judge still passes the partitions.
func TestBrokersAgree(t *testing.T) {
	states := []string{"diverged", "killed", "unclean", "one", "clean"}
	for seed := range fixture.Seeds(t, 1) {
		each := aged.Copy{Life: aged.Elections, Name: states[seed%uint64(len(states))]}
		t.Run(each.Name, func(t *testing.T) {
			d := randomDay(t, each, 100+seed, 8)
			if d.mend(); !t.Failed() {
				d.askBrokers()
			}
		})
	}
}

func (d *day) askBrokers() {
	// One of the three controllers is enough to serve the metadata.
	var roots []string
	for _, node := range []int32{7, 1, 2, 3} {
		roots = append(roots, strings.Join(d.Dirs(node), ","))
	}
	up := oracle.Open(d.T).ClusterUp(oracle.BrokerOpts{Properties: map[string]string{"log.cleaner.enable": "false"}}, roots...)
	served := map[int32]map[string]oracle.Served{}
	for _, leader := range []int32{1, 2, 3} {
		var topics []string
		for name, j := range d.judges {
			if i := slices.Index(j.Replicas, leader); i >= 0 {
				topics = append(topics, strings.TrimSuffix(name, "-0"))
				up.Move(topics[len(topics)-1], slices.Concat(j.Replicas[i:], j.Replicas[:i])...)
			}
		}
		served[leader] = up.Read(topics...)
	}
	up.Kill()
	d.Relist()
	for name, j := range d.judges {
		for _, node := range j.Replicas {
			got, log := served[node][name], d.Replica(node, name).Load()
			want := slices.DeleteFunc(log.Committed(), func(r aged.Record) bool { return r.Offset < got.BeginningOffset || r.Offset >= got.EndOffset })
			if got.Digest != chaos.Digest(want) {
				d.Errorf("%s: while broker %d leads, a consumer gets %d records, not the %d of the judge: %+v", name, node, got.Records, len(want), got)
			}
		}
		j.MayLead = j.Replicas
	}
	d.judge()
}

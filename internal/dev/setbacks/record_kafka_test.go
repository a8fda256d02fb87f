//go:build kafka

package setbacks

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/oracle"
)

var update = flag.Bool("update", false, "record the cluster again")

// The indexes of two brokers in an oracle.Cluster. Broker 1 is the controller, and never stops.
const (
	broker2 = 1
	broker3 = 2
)

// Broker 2 is the last one in sync for a topic on the brokers 2 and 3 if broker 3 has stopped before it.
var (
	tieredTopics = oracle.Placement{"orders": {2, 3, 1}, "events": {3, 1, 2}, "pair": {2, 3}, "erased": {3, 2}, "single": {2}}
	plainTopics  = oracle.Placement{"plain": {2, 3, 1}, "plainpair": {2, 3}}
)

func TestRecord(t *testing.T) {
	if !*update {
		t.Skip("it only runs with -update")
	}
	r := newRecorder(t)
	cluster := r.cluster
	allTopics := slices.Concat(tieredTopics.Topics(), plainTopics.Topics())

	ledger := cluster.FillTiered(tieredTopics)
	plain := cluster.TieredConfig()
	delete(plain, "remote.storage.enable")
	delete(plain, "local.retention.bytes")
	cluster.CreateOn(plainTopics, plain)
	ledger.Write(4, allTopics...)
	cluster.AwaitTiering(tieredTopics.Topics()...)
	cluster.StopNode(broker3)
	cluster.StopNode(broker2)
	r.copyBroker2(firstStop)

	cluster.LaunchNode(broker3)
	cluster.StartNode(broker2)
	cluster.DeleteRecords(map[string]int64{"erased": 50, "plainpair": 30})
	r.writeUntilStoreFails(ledger, allTopics)
	cluster.StopNode(broker2)
	ledger.Write(1, "orders", "pair", "plain")
	r.copyCluster(follower)

	r.restoreStore()
	cluster.StartNode(broker2)
	r.writeUntilStoreFails(ledger, allTopics)
	cluster.StopNode(broker3)
	cluster.StopNode(broker2)
	r.copyCluster(lastInSync)

	cluster.Kill()
	must(r.T, fixture.Pack(filepath.Join(fixture.Root(), "incidents", archiveName+".tar.zst"), r.copies))
}

type recorder struct {
	*testing.T
	cluster      *oracle.Cluster
	tools        string // the directory with Kafka's scripts
	live, copies string
}

func newRecorder(t *testing.T) *recorder {
	kafka := oracle.Open(t)
	r := &recorder{T: t, tools: kafka.Tools(), live: t.TempDir(), copies: t.TempDir()}
	must(r.T, os.Mkdir(r.store(), 0o755))
	var brokers []string
	for node := 1; node <= 3; node++ {
		brokers = append(brokers, strings.Join(disksOf(r.live, node), ","))
	}
	properties := map[string]string{"transaction.state.log.replication.factor": "3", "log.index.size.max.bytes": "1200"}
	r.cluster = kafka.ClusterUp(oracle.BrokerOpts{Format: true, RemoteStore: r.store(), Properties: properties}, brokers...)
	return r
}

func (r *recorder) store() string         { return filepath.Join(r.live, remoteStore) }
func (r *recorder) detachedStore() string { return r.store() + ".detached" }

// writeUntilStoreFails leaves each tiered log with segments that are only remote, segments that are both remote and
// local, and closed segments that aren't uploaded, because a regular file has taken the place of the remote store.
func (r *recorder) writeUntilStoreFails(ledger *oracle.Ledger, topics []string) {
	ledger.Write(6, topics...)
	r.cluster.AwaitTiering(tieredTopics.Topics()...)
	must(r.T, os.Rename(r.store(), r.detachedStore()))
	must(r.T, os.WriteFile(r.store(), nil, 0o644))
	ledger.Write(3, topics...)
}

func (r *recorder) restoreStore() {
	must(r.T, os.Remove(r.store()))
	must(r.T, os.Rename(r.detachedStore(), r.store()))
}

func (r *recorder) copyBroker2(stop string) {
	must(r.T, copyTree(filepath.Join(r.copies, stop, brokerDir(2)), filepath.Join(r.live, brokerDir(2))))
}

// copyCluster also copies what the others have, and saves the leaders. Nothing is being written to a topic then.
func (r *recorder) copyCluster(stop string) {
	r.copyBroker2(stop)
	to := filepath.Join(r.copies, stop)
	must(r.T, copyTree(filepath.Join(to, remoteStore), filepath.Join(r.detachedStore(), "kafka-tiered-storage")))
	for _, node := range []int{1, 3} {
		from := filepath.Join(r.live, brokerDir(node))
		if !r.cluster.Runs(node - 1) {
			must(r.T, copyTree(filepath.Join(to, brokerDir(node)), from))
			continue
		}
		logs, err := filepath.Glob(filepath.Join(from, "*", "*", "*.log"))
		must(r.T, err)
		for _, log := range logs {
			if !strings.Contains(log, metadataLog) {
				must(r.T, copyTree(strings.Replace(log, r.live, to, 1), log))
			}
		}
	}
	describe := exec.Command(filepath.Join(r.tools, "kafka-topics.sh"), "--bootstrap-server", r.cluster.Address(), "--describe")
	leaders, err := describe.Output()
	if err != nil {
		r.Fatal("kafka-topics.sh: ", err)
	}
	must(r.T, os.WriteFile(filepath.Join(to, leadersFile), leaders, 0o644))
}

//go:build kafka && unix

package incidents

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/oracle"
)

// Unlike the readers of two other internal topics (see topics.ReaderNeed), the share coordinator gets past an empty placeholder.
func TestShareCoordinatorLoadsARepairedLog(t *testing.T) {
	k := oracle.Open(t)
	t.Setenv("PATH", k.Tools()+string(os.PathListSeparator)+os.Getenv("PATH"))
	p := &page{t: t, dir: t.TempDir()}
	dir := filepath.Join(p.dir, "data")
	properties := map[string]string{"share.coordinator.state.topic.num.partitions": "1"}
	cluster := k.ClusterUp(oracle.BrokerOpts{Format: true, Properties: properties}, dir)
	cluster.Create([]oracle.Topic{{Name: "jobs", Partitions: 1}}, records("jobs", 1)...)
	p.shell("kafka-share-groups.sh --bootstrap-server " + cluster.Address() + " --reset-offsets --group workers --topic jobs --to-earliest --execute")
	consume := func() {
		t.Helper()
		output := p.shell("kafka-console-share-consumer.sh --bootstrap-server " + cluster.Address() +
			" --group workers --topic jobs --max-messages 5 --timeout-ms 240000 2>&1")
		if !strings.Contains(output, "total of 5 messages") {
			t.Fatal(output)
		}
	}
	consume()
	cluster.StopNode(0)

	log := newest(t, filepath.Join(dir, "__share_group_state-0"))
	states := read(t, log)
	write(t, log, states[:len(states)-inLastValue])
	p.shell("kafsck repair --apply --keep-in kept " + dir)
	if batches := strings.Split(strings.TrimSpace(p.shell("kafsck dump "+log)), "\n"); !strings.Contains(batches[len(batches)-1], "count: 0 ") {
		t.Fatalf("the log doesn't end in an empty placeholder: %q", batches)
	}
	p.mayStart(dir)
	cluster.StartNode(0)
	cluster.Produce(records("jobs", 1)...)
	consume()

	// If all of a partition's state is lost, the advice of kafsck groups finds that partition, and revives it.
	cluster.StopNode(0)
	write(t, log, nil)
	p.shell("kafsck repair --apply --keep-in kept-again --accept-loss __share_group_state-0 " + dir)
	p.mayStart(dir)
	steps := strings.ReplaceAll(p.shell("kafsck groups "+dir+" 2>&1"), "HOST:PORT", cluster.Address())
	cluster.StartNode(0)
	described := p.shell(p.find(steps, `(kafka-share-groups.sh \S+ \S+ --describe .*? --offsets)`))
	if start := p.find(described, `workers jobs 0 (\S+)`); start != "-" {
		t.Errorf("the start offset is %s", start)
	}
	p.shell(p.find(steps, `(kafka-share-groups.sh \S+ \S+ --group .*? --execute)`))
	consume()
}

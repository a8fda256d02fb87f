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
}

//go:build kafka && unix

package usage_test

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/inspect/usage"
)

type (
	settings = map[string]string
	// choices are the values that each key may get.
	choices map[string][]string
)

// The records are 30 days old, so that a day deletes them and 60 days don't.
const day, twoMonths = "86400000", "5184000000"

var (
	ofTopic = choices{
		"retention.ms": {"-1", "0", day, twoMonths}, "retention.bytes": {"-1", "1", "1000000"},
		"cleanup.policy": {"delete", "compact", "compact,delete"},
	}
	ofFile = choices{
		"log.retention.ms": {"-1", day, "${env:KAFSCK_FOREVER}"}, "log.retention.minutes": {"-1", "1440"}, "log.retention.hours": {"-1", "24"},
		"log.retention.bytes": {"-1", "1"}, "log.cleanup.policy": {"delete", "${env:KAFSCK_POLICY}"},
	}
	// A controller takes keys and values that a broker ignores or refuses.
	ofBrokers = choices{
		"log.retention.ms": {"-1", "0", day, day, day, twoMonths, "soon"}, "log.retention.minutes": {"-1", "1440"}, "log.retention.hours": {"-1", "24"},
		"log.retention.bytes": {"-1", "1"}, "log.cleanup.policy": {"delete", "compact"}, "retention.ms": {day},
	}
	ofNeighbours = choices{
		"log.local.retention.ms": {"-2", "1000", twoMonths}, "log.local.retention.bytes": {"1000"},
		"num.io.threads": {"8", "100"}, "log.cleaner.threads": {"1", "9"}, "log.segment.bytes": {"1"},
	}
	keepAll = settings{"retention.ms": "-1", "retention.bytes": "-1"}
)

// draw sets each key with a chance of one in n.
func (c choices) draw(dice *rand.Rand, n int) settings {
	s := settings{}
	for _, key := range slices.Sorted(maps.Keys(c)) {
		if dice.IntN(n) == 0 {
			s[key] = c[key][dice.IntN(len(c[key]))]
		}
	}
	return s
}

var starts = flag.Int("starts", 2, "the number of brokers, each with another server.properties")

// Whatever the settings in each layer: what Free deletes without a loss, a broker deletes too.
func TestBrokerDeletesWhatFreeDeletes(t *testing.T) {
	t.Setenv("KAFSCK_FOREVER", "-1")
	t.Setenv("KAFSCK_POLICY", "compact")
	const rounds = 15
	dice := rand.New(rand.NewPCG(1, 2))
	files := []settings{{"log.retention.hours": "24"}}
	for len(files) < *starts {
		files = append(files, ofFile.draw(dice, 2))
	}
	var deleted, kept int
	for _, file := range files {
		n := start(t, file)
		for range rounds {
			proposed := n.round(dice)
			deleted, kept = deleted+proposed, kept+len(topics)-proposed
		}
		n.broker.Kill()
	}
	if t.Logf("%d partitions had segments to delete, %d had none", deleted, kept); min(deleted, kept) < rounds {
		t.Error("the settings are too one-sided")
	}
}

// topics get drawn settings, but the first has none of its own. The canary shows that the
// broker has them.
var topics = []string{"a", "b", "c", "d"}

const canary = "canary"

// node is a running broker and controller.
type node struct {
	*testing.T
	broker             *oracle.Live
	client, controller *kgo.Client
	dir, config        string
	set                map[resource]settings
	keys               int // how many were used; no two records have the same
}

type resource struct {
	kind kmsg.ConfigResourceType
	name string
}

func topic(name string) resource { return resource{kmsg.ConfigResourceTypeTopic, name} }

var thisBroker, allBrokers = resource{kmsg.ConfigResourceTypeBroker, "1"}, resource{kmsg.ConfigResourceTypeBroker, ""}

func start(t *testing.T, file settings) *node {
	t.Logf("server.properties has %v", file)
	home, err := os.MkdirTemp("/dev/shm", "kafsck-test") // each new segment waits for the disk
	if err != nil {
		home = t.TempDir()
	}
	t.Cleanup(func() { _ = os.RemoveAll(home) })
	n := &node{T: t, dir: filepath.Join(home, "data"), config: filepath.Join(home, "server.properties"), set: map[resource]settings{}}
	o := oracle.BrokerOpts{Format: true, Properties: settings{
		"log.initial.task.delay.ms": "0", "log.retention.check.interval.ms": "100", "log.index.size.max.bytes": "1024", "log.segment.delete.delay.ms": "3600000",
		// The cleaner applies retention to compacted topics. It must compact nothing.
		"log.cleaner.backoff.ms": "100", "log.cleaner.min.cleanable.ratio": "1",
		"config.providers": "env", "config.providers.env.class": "org.apache.kafka.common.config.provider.EnvVarConfigProvider",
	}}
	for _, name := range append(topics, canary) {
		o.Create = append(o.Create, oracle.Topic{Name: name, Partitions: 1, Config: settings{"internal.segment.bytes": "1000"}})
	}
	var controller string
	o.Prepare = func(c *exec.Cmd) error {
		path := c.Args[len(c.Args)-1]
		old, err := os.ReadFile(path)
		n.must(err)
		properties := strings.Replace(string(old), "log.retention.ms=-1\n", "", 1)
		for key, value := range file {
			properties += key + "=" + value + "\n"
		}
		_, controller, _ = strings.Cut(properties, "CONTROLLER://")
		controller, _, _ = strings.Cut(controller, "\n")
		n.must(os.WriteFile(n.config, []byte(properties), 0o600))
		return os.WriteFile(path, []byte(properties), 0o600)
	}
	n.broker = oracle.Open(t).BrokerUp(n.dir, o)
	n.client, n.controller = n.connect(n.broker.Address), n.connect(controller)
	return n
}

func (n *node) must(err error) {
	n.Helper()
	if err != nil {
		n.Fatal(err)
	}
}

func (n *node) connect(address string) *kgo.Client {
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerLinger(0), kgo.DisableIdempotentWrite())
	n.must(err)
	n.Cleanup(client.Close)
	return client
}

// configure replaces the drawn settings of a resource through the controller, which may
// refuse them.
func (n *node) configure(r resource, s settings) {
	var changes []kmsg.IncrementalAlterConfigsRequestResourceConfig
	for key := range n.set[r] {
		if _, stays := s[key]; !stays {
			changes = append(changes, kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Op: kmsg.IncrementalAlterConfigOpDelete})
		}
	}
	for key, value := range s {
		changes = append(changes, kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Value: &value})
	}
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{ResourceType: r.kind, ResourceName: r.name, Configs: changes}}
	response, err := request.RequestWith(n.Context(), n.controller.SeedBrokers()[0])
	n.must(err)
	if kerr.ErrorForCode(response.Resources[0].ErrorCode) == nil {
		n.set[r] = s
	}
}

// fill adds old records to a topic, each in a segment of its own.
func (n *node) fill(name string, records int) {
	ctx, cancel := context.WithTimeout(n.Context(), oracle.Patience)
	defer cancel()
	for range records {
		n.keys++
		r := &kgo.Record{Topic: name, Key: fmt.Appendf(nil, "%019d", n.keys), Value: make([]byte, 600), Timestamp: time.Now().AddDate(0, 0, -30)}
		n.must(n.client.ProduceSync(ctx, r).FirstErr())
	}
}

// settle returns when the broker has all settings so far.
func (n *node) settle() {
	n.configure(topic(canary), settings{"retention.ms": "-1", "retention.bytes": "-1", "cleanup.policy": "delete"})
	n.fill(canary, 1)
	n.configure(topic(canary), settings{"retention.ms": "1", "retention.bytes": "-1", "cleanup.policy": "delete"})
	oracle.Wait(n.T, "retention", func() bool {
		logs, _ := filepath.Glob(filepath.Join(n.dir, canary+"-0", "*.log"))
		return !slices.ContainsFunc(logs, func(log string) bool { info, err := os.Stat(log); return err != nil || info.Size() > 0 })
	})
}

func (n *node) copy(pattern, to string) {
	paths, _ := filepath.Glob(filepath.Join(n.dir, pattern))
	n.must(os.MkdirAll(to, 0o755))
	if out, err := exec.Command("cp", append(paths, to)...).CombinedOutput(); err != nil {
		n.Fatalf("%v: %s", err, out)
	}
}

// round draws all dynamic settings. kafsck gets them with the segments from before, and the
// result is the number of topics from which it deletes some.
func (n *node) round(dice *rand.Rand) (proposed int) {
	for _, name := range topics {
		n.configure(topic(name), keepAll)
	}
	// A broker that refuses settings keeps those before them, until it restarts.
	for _, r := range []resource{thisBroker, allBrokers, thisBroker} {
		n.configure(r, nil)
	}
	n.settle()
	copied := filepath.Join(n.TempDir(), "data")
	n.copy("meta.properties", copied)
	for _, name := range topics {
		n.fill(name, 2)
		n.copy(name+"-0/*.log", filepath.Join(copied, name+"-0"))
		n.copy(name+"-0/partition.metadata", filepath.Join(copied, name+"-0"))
	}
	for _, r := range []resource{allBrokers, thisBroker} {
		s := ofBrokers.draw(dice, 4)
		maps.Copy(s, ofNeighbours.draw(dice, 12))
		n.configure(r, s)
	}
	n.configure(topic(topics[0]), nil)
	for _, name := range topics[1:] {
		n.configure(topic(name), ofTopic.draw(dice, 3))
	}
	n.copy("__cluster_metadata-0/*.log", filepath.Join(copied, "__cluster_metadata-0"))

	report, err := usage.Scan(n.Context(), storetest.With(n.T, store.Options{Config: n.config}, copied), usage.Options{Now: time.Now(), Propose: true})
	n.must(err)
	list, _, err := report.Free(1 << 40)
	n.must(err)
	for _, p := range slices.DeleteFunc(list, func(p usage.Proposal) bool { return p.Loses }) {
		proposed++
		last := filepath.Join(n.dir, p.Partition, filepath.Base(p.Files[len(p.Files)-1]))
		what := fmt.Sprintf("the broker deletes %s, which is due by %+v; the settings are %v", last, p.Settings, n.set)
		oracle.Wait(n.T, what, func() bool { _, err := os.Stat(last); return err != nil })
	}
	return proposed
}

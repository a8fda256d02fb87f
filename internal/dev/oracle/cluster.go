//go:build kafka || recipes

package oracle

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// Cluster is several running brokers; the first one is also the controller.
type Cluster struct {
	tb      testing.TB
	client  *Client
	nodes   []*broker
	options []BrokerOpts // options of each node
	// existing are the topics that ZooKeeper had at startup. Its controller tells the brokers about each
	// other before it tells them about the topics, so a broker that is up may still list no topic.
	existing []string
}

// ClusterUp starts a broker on each log dir, and returns when the records of opts
// are written and all replicas are in sync. With opts.Format it first formats the
// log dirs, for the nodes 1, 2 and so on. A broker with several disks has commas
// between its log dirs. The brokers are killed at the end of the test.
func (c *Client) ClusterUp(opts BrokerOpts, roots ...string) *Cluster {
	c.tb.Helper()
	cluster := &Cluster{tb: c.tb, client: c}
	properties := maps.Clone(opts.Properties)
	if properties == nil {
		properties = map[string]string{}
	}
	var voters []string
	ports, err := FreePorts(2 * len(roots))
	if err != nil {
		c.tb.Fatal(err)
	}
	if opts.Quorum {
		for i := range roots {
			voters = append(voters, fmt.Sprintf("%d@127.0.0.1:%d", i+1, ports[2*i+1]))
		}
		opts.initialControllers = withDirectoryIDs(voters)
	}
	for i, root := range roots {
		o := opts
		o.Properties = maps.Clone(properties)
		if opts.Format {
			o.Properties["node.id"] = strconv.Itoa(i + 1)
		}
		if opts.Quorum {
			o.ports, o.Properties["controller.quorum.voters"] = ports[2*i:2*i+2], strings.Join(voters, ",")
		} else if i == 0 {
			o.ports = ports[:2] // the others find their controller there after it has restarted
		} else {
			o.Properties["process.roles"], o.Properties["controller.quorum.voters"] = "broker", cluster.nodes[0].voter
		}
		cluster.options = append(cluster.options, o)
		if slices.Contains(opts.Later, i) {
			cluster.nodes = append(cluster.nodes, stoppedBroker(root))
		} else {
			cluster.nodes = append(cluster.nodes, cluster.start(root, o))
		}
	}
	opts.InSync = opts.Later == nil
	cluster.consume(opts)
	return cluster
}

// withDirectoryIDs returns voters as kafka-storage.sh takes them.
func withDirectoryIDs(voters []string) string {
	var entries []string
	for i, voter := range voters {
		entries = append(entries, fmt.Sprintf("%s:directory%012dA", voter, i+1))
	}
	return strings.Join(entries, ",")
}

// Join starts one more broker on a formatted log dir, with the options of the first node, which
// must be the only controller. It doesn't wait for the broker to become ready.
func (cl *Cluster) Join(root string) {
	cl.tb.Helper()
	o := cl.options[0]
	o.Format, o.Properties = false, maps.Clone(o.Properties)
	o.ports = nil
	o.Properties["process.roles"], o.Properties["controller.quorum.voters"] = "broker", cl.nodes[0].voter
	delete(o.Properties, "node.id")
	cl.options = append(cl.options, o)
	cl.nodes = append(cl.nodes, cl.start(root, o))
}

func (cl *Cluster) start(root string, o BrokerOpts) *broker {
	cl.tb.Helper()
	b, err := cl.client.startBroker(root, o)
	if err != nil {
		cl.tb.Fatalf("kafka broker on %s: %v", root, err)
	}
	cl.tb.Cleanup(cl.Kill) // all at once, so that none reacts while the files of another are being kept
	return b
}

// PID returns the id of a broker's process.
func (cl *Cluster) PID(i int) int { return cl.nodes[i].cmd.Process.Pid }

// Config returns the path of a broker's server.properties.
func (cl *Cluster) Config(i int) string { return cl.nodes[i].config() }

// Runs reports whether a broker is still running.
func (cl *Cluster) Runs(i int) bool { return cl.nodes[i].running() }

// StopNode cleanly stops a broker. The first one has the index 0.
func (cl *Cluster) StopNode(i int) {
	cl.tb.Helper()
	if _, err := cl.nodes[i].stop(); err != nil {
		cl.tb.Fatal(err)
	}
}

// StartNode restarts a broker after StopNode, and returns when all replicas are in
// sync.
func (cl *Cluster) StartNode(i int) {
	cl.tb.Helper()
	cl.LaunchNode(i)
	cl.consume(BrokerOpts{InSync: true})
}

// LaunchNode restarts a broker, and waits for nothing.
func (cl *Cluster) LaunchNode(i int) {
	cl.tb.Helper()
	o := cl.options[i]
	o.Format = false
	cl.nodes[i] = cl.start(cl.nodes[i].root, o)
}

// Produce writes more records, and returns when all replicas have them.
func (cl *Cluster) Produce(list ...Produce) {
	cl.tb.Helper()
	cl.consume(BrokerOpts{InSync: true, Produce: list})
}

func (cl *Cluster) consume(opts BrokerOpts) map[string]Served {
	cl.tb.Helper()
	opts.existing = cl.existing
	r := new(BrokerReport)
	running := slices.DeleteFunc(slices.Clone(cl.nodes), func(b *broker) bool { return !b.running() })
	if err := cl.client.consume(r, opts, running...); err != nil || !r.OK {
		cl.logWarnings()
		cl.tb.Fatalf("kafka cluster: %v %v", err, r.Failure)
	}
	return r.Partitions
}

// logWarnings adds the last warnings of each broker to the test's output.
func (cl *Cluster) logWarnings() {
	for _, b := range cl.nodes {
		lines, _ := warnings(b.log, b.root)
		cl.tb.Logf("%s:\n%v", b.root, lines[max(0, len(lines)-20):])
	}
}

// Warnings returns what a broker has logged at WARN or above since its last startup.
func (cl *Cluster) Warnings(i int) []string {
	cl.tb.Helper()
	lines, err := warnings(cl.nodes[i].log, cl.nodes[i].root)
	if err != nil {
		cl.tb.Fatal(err)
	}
	return lines
}

// Address returns the address for clients.
func (cl *Cluster) Address() string { return cl.nodes[0].address }

// Read reads topics as BrokerCheck does, by partition.
func (cl *Cluster) Read(topics ...string) map[string]Served {
	cl.tb.Helper()
	return cl.consume(BrokerOpts{Topics: topics, ReadCommitted: true})
}

// Stop cleanly stops all brokers, the controller last.
func (cl *Cluster) Stop() {
	cl.tb.Helper()
	for _, b := range slices.Backward(cl.nodes) {
		if _, err := b.stop(); err != nil {
			cl.tb.Fatal(err)
		}
	}
}

// Kill ends all brokers with SIGKILL.
func (cl *Cluster) Kill() {
	for _, b := range cl.nodes {
		b.kill()
	}
}

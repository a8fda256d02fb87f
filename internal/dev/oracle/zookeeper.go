//go:build kafka || recipes

package oracle

import (
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/dev/failure"
)

// ZooKeeperUp is ClusterUp for release 3.9.1, with a new ZooKeeper that has these nodes.
// Their values must have no spaces.
func (c *Client) ZooKeeperUp(opts BrokerOpts, znodes map[string]string, roots ...string) *Cluster {
	c.tb.Helper()
	opts.Release = "3.9.1"
	h, err := c.harnessFor(opts)
	if err != nil {
		c.tb.Fatal(err)
	}
	address := c.zooKeeper(h)
	all := map[string]string{}
	for name := range znodes {
		for ; name != "/"; name = path.Dir(name) {
			all[name] = znodes[name]
		}
	}
	if len(all) > 0 {
		c.createZnodes(h, address, all)
	}
	properties := map[string]string{"zookeeper.connect": address, "zookeeper.connection.timeout.ms": "60000"}
	maps.Copy(properties, opts.Properties)
	opts.Properties, opts.InSync = properties, true
	cluster := &Cluster{tb: c.tb, client: c}
	for name := range all {
		if path.Dir(name) == "/brokers/topics" {
			cluster.existing = append(cluster.existing, path.Base(name))
		}
	}
	for _, root := range roots {
		cluster.options = append(cluster.options, opts)
		cluster.nodes = append(cluster.nodes, cluster.start(root, opts))
	}
	cluster.consume(opts)
	return cluster
}

// createZnodes runs ZooKeeper's shell. The server accepts connections before it serves requests, and drops the early
// ones. The shell goes on after a command has failed, so its exit code doesn't show that all znodes exist.
func (c *Client) createZnodes(h harness, address string, znodes map[string]string) {
	c.tb.Helper()
	var script strings.Builder
	for _, name := range slices.Sorted(maps.Keys(znodes)) {
		fmt.Fprintln(&script, "create", name, znodes[name])
	}
	shell := exec.Command(h.java, h.jvmArgs("org.apache.zookeeper.ZooKeeperMain", "-server", address, "-waitforconnection")...)
	shell.Stdin = strings.NewReader(script.String() + "quit\n")
	out, err := shell.CombinedOutput()
	if created := strings.Count(string(out), "Created /"); err != nil || created != len(znodes) {
		c.tb.Fatalf("ZooKeeper's shell created %d of %d znodes: %v\n%s", created, len(znodes), err, tail(out, 4000))
	}
}

// zooKeeper starts a server on the loopback address until the end of the test.
func (c *Client) zooKeeper(h harness) (address string) {
	c.tb.Helper()
	ports, err := FreePorts(1)
	if err != nil {
		c.tb.Fatal(err)
	}
	dir := c.tb.TempDir()
	failure.Keep(c.tb, dir)
	config := filepath.Join(dir, "zoo.cfg")
	settings := fmt.Appendf(nil, "dataDir=%s\nclientPortAddress=127.0.0.1\nclientPort=%d\nadmin.enableServer=false\nforceSync=no\npreAllocSize=16\n", dir, ports[0])
	server := exec.CommandContext(c.tb.Context(), h.java, h.jvmArgs("org.apache.zookeeper.server.ZooKeeperServerMain", config)...)
	if err = os.WriteFile(config, settings, 0o600); err == nil {
		err = server.Start()
	}
	if err != nil {
		c.tb.Fatal(err)
	}
	c.tb.Cleanup(func() { _ = server.Wait() })
	address = fmt.Sprint("127.0.0.1:", ports[0])
	Wait(c.tb, "ZooKeeper listens", func() bool {
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	})
	return address
}

//go:build kafka || recipes

package oracle

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
)

var voterID = regexp.MustCompile(`\d+@`)

// quickProperties save the time that a broker otherwise spends on waiting, and on clearing 128 MiB for its cleaner.
var quickProperties = map[string]string{
	// A broker that was killed can only register again after its session has expired. On a busy machine, a shorter one
	// expires while the broker runs.
	"broker.session.timeout.ms":      "6000",
	"broker.heartbeat.interval.ms":   "500",
	"replica.fetch.backoff.ms":       "100",
	"reconnect.backoff.max.ms":       "100",
	"log.cleaner.dedupe.buffer.size": "8388608",
}

// brokerProperties returns the configuration of a combined broker and controller
// that keeps old data: nothing expires, nothing is compacted, no topic is created
// automatically. So it treats a capture alike on any day, although it uses the real clock.
func brokerProperties(root string, ports []int, opts BrokerOpts) []byte {
	id := nodeID(root)
	client := fmt.Sprintf("127.0.0.1:%d", ports[0])
	controller := fmt.Sprintf("127.0.0.1:%d", ports[1])
	p := map[string]string{
		"process.roles":                                    "broker,controller",
		"node.id":                                          id,
		"controller.quorum.voters":                         id + "@" + controller,
		"listeners":                                        "PLAINTEXT://" + client + ",CONTROLLER://" + controller,
		"advertised.listeners":                             "PLAINTEXT://" + client,
		"controller.listener.names":                        "CONTROLLER",
		"log.dirs":                                         root,
		"offsets.topic.replication.factor":                 "1",
		"offsets.topic.num.partitions":                     "2",
		"transaction.state.log.replication.factor":         "1",
		"transaction.state.log.min.isr":                    "1",
		"transaction.state.log.num.partitions":             "2",
		"share.coordinator.state.topic.replication.factor": "1",
		"share.coordinator.state.topic.min.isr":            "1",
		"group.initial.rebalance.delay.ms":                 "0",
		"log.retention.ms":                                 "-1",
		"offsets.retention.minutes":                        "50000000",
		"log.cleaner.backoff.ms":                           "3600000",
		"log.initial.task.delay.ms":                        "3600000",
		"auto.create.topics.enable":                        "false",
	}
	maps.Copy(p, quickProperties)
	if opts.RemoteStore != "" {
		maps.Copy(p, tieredProperties(opts.RemoteStore))
	}
	maps.Copy(p, opts.Properties)
	if opts.Dynamic {
		p["controller.quorum.bootstrap.servers"] = voterID.ReplaceAllString(p["controller.quorum.voters"], "")
		delete(p, "controller.quorum.voters")
	}
	if p["zookeeper.connect"] != "" {
		maps.DeleteFunc(p, func(key, _ string) bool { return key == "process.roles" || strings.HasPrefix(key, "controller.") })
	}
	if !strings.Contains(p["process.roles"], "controller") {
		p["listeners"] = "PLAINTEXT://" + client
	}
	var b bytes.Buffer
	for _, k := range slices.Sorted(maps.Keys(p)) {
		fmt.Fprintf(&b, "%s=%s\n", k, p[k])
	}
	return b.Bytes()
}

// nodeID returns the node id of the log dir, or of several with commas between them.
func nodeID(root string) string {
	root, _, _ = strings.Cut(root, ",")
	b, err := os.ReadFile(filepath.Join(root, "meta.properties"))
	if err == nil {
		for line := range strings.Lines(string(b)) {
			if key, id, _ := strings.Cut(strings.TrimSpace(line), "="); key == "node.id" || key == "broker.id" {
				return id
			}
		}
	}
	return "1"
}

// FreePorts returns unused loopback ports, and reserves them against other tests until this process ends. The ports are
// below the ephemeral range, so that no client connection can take one before the broker listens on it.
func FreePorts(n int) (ports []int, err error) {
	for len(ports) < n {
		port := 10_000 + rand.IntN(20_000)
		if err := reservePort(port); err == nil {
			ports = append(ports, port)
		} else if !errors.Is(err, syscall.EADDRINUSE) {
			return nil, err
		}
	}
	return ports, nil
}

// reservations keeps the sockets of reservePort open.
var reservations struct {
	sync.Mutex
	sockets []net.PacketConn
}

// reservePort binds the UDP port with the number of a free TCP port. Kafka only uses TCP, so that marks the port as taken
// for other tests and processes, also while its broker is stopped.
func reservePort(port int) error {
	address := fmt.Sprintf("127.0.0.1:%d", port)
	socket, err := net.ListenPacket("udp4", address)
	if err != nil {
		return err
	}
	l, err := net.Listen("tcp4", address)
	if err != nil {
		return errors.Join(err, socket.Close())
	}
	reservations.Lock()
	defer reservations.Unlock()
	reservations.sockets = append(reservations.sockets, socket)
	return l.Close()
}

//go:build kafka || recipes

package oracle

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// BrokerOpts configure a broker and what to do with it.
type BrokerOpts struct {
	// Release is the broker's release, from 3.9 on, if it differs from KafkaVersion.
	Release string
	// RemoteStore turns tiered storage on. It is the directory in which Kafka's LocalTieredStorage keeps the uploads.
	RemoteStore string
	// Format formats the log dir first; formatting it again is harmless.
	Format bool
	// Create lists the topics to create, Produce the records to write.
	Create  []Topic
	Produce []Produce
	// Unclean removes the clean-shutdown marker before startup. Segments below the checkpointed
	// recovery point are then still not scanned; NoRecoveryPoint removes that checkpoint as well.
	Unclean         bool
	NoRecoveryPoint bool
	// Dynamic stores the quorum in the metadata log (kraft.version 1) instead of
	// controller.quorum.voters.
	Dynamic bool
	// Properties are added to the broker's configuration.
	Properties map[string]string
	// Advertise returns the address that the broker advertises to clients; nil
	// means its own.
	Advertise func(address string) (string, error)
	// Prepare, if not nil, changes the command that starts the broker. Its last argument
	// is the server.properties.
	Prepare func(*exec.Cmd) error
	// Topics limits what is read back; all topics if empty.
	Topics []string
	// ReadCommitted reads as a consumer with isolation.level=read_committed.
	ReadCommitted bool
	// Quorum makes each node of a cluster a controller, with Format.
	Quorum bool
	// Later are the indexes of the nodes of a cluster that wait for StartNode.
	Later []int
	ports []int
	// initialControllers are the voters of a quorum that is also Dynamic.
	initialControllers string
	// InSync waits until all replicas are in sync.
	InSync bool
	// existing are topics to wait for, even if the broker doesn't list them yet.
	existing []string
	// classList is a file in which the broker lists the classes that it loads.
	classList string
}

func (o BrokerOpts) release() string { return cmp.Or(o.Release, KafkaVersion()) }

// Topic is a topic to create.
type Topic struct {
	Name       string
	Partitions int
	Replicas   int // 1 if 0
	Config     map[string]string
}

// Produce is a number of small records for partition 0 of a topic, with keys
// k0, k1..., values "value 0"..., and timestamps from 1,700,000,000,000 on.
type Produce struct {
	Topic string
	Count int
	// Codec is none, gzip, snappy, lz4 or zstd.
	Codec string
}

// BrokerReport describes what a broker did on a log dir.
type BrokerReport struct {
	// OK means that the broker started and answered all requests; Partitions has
	// the records it served.
	OK      bool
	Failure *Error
	// AliveAtEnd means that the broker was still running when it was stopped; Exit is 143 after a
	// clean shutdown.
	AliveAtEnd    bool
	Exit          int
	CleanShutdown bool
	Partitions    map[string]Served
	// Warnings are the lines the broker logged at WARN or above, each with the
	// exception line that followed it; the log dir appears as <root>.
	Warnings []string
}

// Served is a partition as read by a consumer from the beginning.
type Served struct {
	BeginningOffset int64  `json:"beginningOffset"`
	EndOffset       int64  `json:"endOffset"`
	ReachedEnd      bool   `json:"reachedEnd"`
	Position        int64  `json:"position"`
	Records         int64  `json:"records"`
	FirstOffset     *int64 `json:"firstOffset"`
	LastOffset      *int64 `json:"lastOffset"`
	// Digest is the SHA-256 over every record's offset and timestamp (8 bytes
	// each, big-endian) and its key and value (4 bytes of length, -1 for null,
	// then the bytes).
	Digest string `json:"digest"`
	Error  *Error `json:"error"`
}

// BrokerCheck starts a single-node broker (KRaft, loopback ports) on the log dir
// root, reads partitions from beginning to end, and stops it. The broker changes
// root: pass a copy.
func (c *Client) BrokerCheck(root string, opts BrokerOpts) *BrokerReport {
	c.tb.Helper()
	r, err := c.brokerCheck(root, opts)
	if err != nil {
		c.tb.Fatalf("kafka broker on %s: %v", root, err)
	}
	return r
}

func (c *Client) brokerCheck(root string, opts BrokerOpts) (*BrokerReport, error) {
	b, err := c.startBroker(root, opts)
	if err != nil {
		return nil, err
	}
	defer b.kill()
	r := new(BrokerReport)
	if err := c.consume(r, opts, b); err != nil {
		return nil, err
	}
	r.AliveAtEnd = b.running()
	if r.Exit, err = b.stop(); err != nil {
		return nil, err
	}
	_, err = os.Stat(filepath.Join(b.root, ".kafka_cleanshutdown"))
	r.CleanShutdown = err == nil
	r.Warnings, err = warnings(b.log, b.root)
	return r, err
}

// consume uses the harness as the client of all running brokers.
func (c *Client) consume(r *BrokerReport, opts BrokerOpts, brokers ...*broker) error {
	pids := map[string]int{}
	for _, b := range brokers {
		pids[b.advertised] = b.cmd.Process.Pid
	}
	fields := map[string]any{"bootstrap": brokers[0].address, "brokers": pids, "timeoutMs": Patience.Milliseconds()}
	if opts.ReadCommitted {
		fields["isolation"] = "read_committed"
	}
	if opts.InSync {
		fields["inSync"] = true
	}
	if len(opts.Topics) > 0 {
		fields["topics"] = opts.Topics
	}
	if len(opts.existing) > 0 {
		fields["existing"] = opts.existing
	}
	var create, produce []string
	for _, t := range opts.Create {
		spec := fmt.Sprintf("%s:%d/%d", t.Name, t.Partitions, max(1, t.Replicas))
		for _, k := range slices.Sorted(maps.Keys(t.Config)) {
			spec += ":" + k + "=" + t.Config[k]
		}
		create = append(create, spec)
	}
	for _, p := range opts.Produce {
		produce = append(produce, fmt.Sprintf("%s:%d:%s", p.Topic, p.Count, p.Codec))
	}
	fields["create"], fields["produce"] = create, produce
	var result struct {
		Partitions map[string]Served `json:"partitions"`
	}
	patient := *c
	patient.Timeout = 2 * Patience // the harness observes the deadline itself
	err := patient.Ask("consume", fields, nil, &result)
	if errors.As(err, &r.Failure) {
		return nil
	}
	r.OK, r.Partitions = err == nil, result.Partitions
	return err
}

// format formats a log dir, or several with commas between them. more are flags of Kafka's tool.
func (h harness) format(root, properties string, more ...string) error {
	for dir := range strings.SplitSeq(root, ",") {
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return err
		}
	}
	args := append([]string{"kafka.tools.StorageTool", "format", "--ignore-formatted", "-t", "MkU3OEVBNTcwNTJENDM2Qk", "-c", properties}, more...)
	out, err := exec.Command(h.java, h.jvmArgs(args...)...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("format: %w\n%s", err, tail(out, 4000))
	}
	return nil
}

func removeIfThere(dir, name string) error {
	err := os.Remove(filepath.Join(dir, name))
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return err
}

// warnings returns the warnings in the broker's log.
func warnings(log, root string) ([]string, error) {
	b, err := os.ReadFile(log)
	if err != nil {
		return nil, err
	}
	var out []string
	wanted := false
	for line := range strings.Lines(string(b)) {
		line = strings.ReplaceAll(strings.TrimRight(line, "\n"), root, "<root>")
		level, _, _ := strings.Cut(line, " ")
		switch {
		case level == "WARN" || level == "ERROR" || level == "FATAL":
			wanted = true
			out = append(out, line)
		case level == "INFO" || level == "DEBUG":
			wanted = false
		case wanted && !strings.HasPrefix(line, "\t"):
			out = append(out, line)
			wanted = false
		}
	}
	return out, nil
}

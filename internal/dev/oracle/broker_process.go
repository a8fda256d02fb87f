//go:build kafka || recipes

package oracle

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/kafsck/kafsck/internal/dev/failure"
)

// broker is a running broker process.
type broker struct {
	cmd     *exec.Cmd
	done    chan struct{}
	ending  atomic.Bool // it is being stopped: connections may break from here on
	root    string      // the log directory
	tmp     string      // its other files
	log     string      // its output
	address string      // where it listens for clients
	// advertised is the address that it gives to clients.
	advertised string
	voter      string // its entry in the quorum's voters, if it is a controller
}

// stoppedBroker returns a broker that has yet to be started.
func stoppedBroker(root string) *broker {
	b := &broker{done: make(chan struct{}), root: root}
	close(b.done)
	return b
}

// startBroker prepares the log directory and starts a broker on it. It doesn't wait
// for the broker to become ready. At the end of the test the broker is killed, and if
// the test has failed, its log dirs, configuration and output are kept.
func (c *Client) startBroker(root string, opts BrokerOpts) (_ *broker, err error) {
	b := &broker{done: make(chan struct{})}
	if b.root, err = filepath.Abs(root); err != nil {
		return nil, err
	}
	if b.tmp, err = os.MkdirTemp("", "kafsck-broker-"); err != nil {
		return nil, err
	}
	b.log = filepath.Join(b.tmp, "broker.log")
	c.tb.Cleanup(func() { _ = os.RemoveAll(b.tmp) })
	failure.Keep(c.tb, append(strings.Split(b.root, ","), b.config(), b.log)...)
	if err = c.launch(b, opts); err != nil {
		return nil, err
	}
	c.tb.Cleanup(b.kill)
	return b, nil
}

// harnessFor returns the harness that has the jars for a broker with these options.
func (c *Client) harnessFor(opts BrokerOpts) (h harness, err error) {
	h = c.server.harness
	if opts.release() != KafkaVersion() {
		if h, err = buildEarlier(opts.release()); err != nil {
			return harness{}, err
		}
	}
	if opts.classList != "" {
		h.args = slices.Concat(h.args, []string{"-XX:DumpLoadedClassList=" + opts.classList})
	} else if h, err = c.withClassArchive(h, opts.release()); err != nil {
		return harness{}, err
	}
	if opts.RemoteStore == "" {
		return h, nil
	}
	return h.withLocalTieredStorage(opts.release())
}

func (c *Client) launch(b *broker, opts BrokerOpts) error {
	h, err := c.harnessFor(opts)
	if err != nil {
		return err
	}
	ports := opts.ports
	if ports == nil {
		if ports, err = FreePorts(2); err != nil {
			return err
		}
	}
	b.address = "127.0.0.1:" + strconv.Itoa(ports[0])
	b.advertised = b.address
	b.voter = nodeID(b.root) + "@127.0.0.1:" + strconv.Itoa(ports[1])
	properties := b.config()
	more := map[string]string{}
	maps.Copy(more, opts.Properties)
	if opts.Advertise != nil {
		if b.advertised, err = opts.Advertise(b.address); err != nil {
			return err
		}
		more["advertised.listeners"] = "PLAINTEXT://" + b.advertised
	}
	opts.Properties = more
	if err := os.WriteFile(properties, brokerProperties(b.root, ports, opts), 0o600); err != nil {
		return err
	}
	if opts.Format {
		var quorum []string
		switch {
		case opts.Dynamic && opts.Properties["process.roles"] == "broker":
			quorum = []string{"--no-initial-controllers"}
		case opts.Dynamic && opts.Quorum:
			quorum = []string{"--initial-controllers", opts.initialControllers}
		case opts.Dynamic:
			quorum = []string{"--standalone"}
		}
		if err := h.format(b.root, properties, quorum...); err != nil {
			return err
		}
	}
	if opts.Unclean {
		err = errors.Join(err, removeIfThere(b.root, ".kafka_cleanshutdown"))
	}
	if opts.NoRecoveryPoint {
		err = errors.Join(err, removeIfThere(b.root, "recovery-point-offset-checkpoint"))
	}
	if err != nil {
		return err
	}
	out, err := os.Create(b.log)
	if err != nil {
		return err
	}
	defer out.Close() // the child process has its own
	b.cmd = exec.Command(h.java, h.jvmArgs("-Djava.io.tmpdir="+b.tmp,
		"oracle.Oracle", "broker", "--parent", strconv.Itoa(os.Getpid()), properties)...)
	b.cmd.Stdout, b.cmd.Stderr = out, out
	if opts.Prepare != nil {
		if err := opts.Prepare(b.cmd); err != nil {
			return err
		}
	}
	if err := b.cmd.Start(); err != nil {
		return err
	}
	go func() {
		_ = b.cmd.Wait() // only the exit status matters
		close(b.done)
	}()
	return nil
}

// config returns the path of its server.properties.
func (b *broker) config() string { return filepath.Join(b.tmp, "server.properties") }

func (b *broker) running() bool {
	select {
	case <-b.done:
		return false
	default:
		return true
	}
}

// stop cleanly stops the broker and returns its exit status.
func (b *broker) stop() (exit int, err error) {
	b.ending.Store(true)
	if b.running() {
		_ = b.cmd.Process.Signal(syscall.SIGTERM)
	}
	select {
	case <-b.done:
		return b.cmd.ProcessState.ExitCode(), nil
	case <-time.After(Patience):
		return 0, fmt.Errorf("the broker did not stop within %v", Patience)
	}
}

// kill ends the process like a power failure, except that the page cache is kept.
func (b *broker) kill() {
	b.ending.Store(true)
	if b.running() {
		_ = b.cmd.Process.Kill()
		<-b.done
	}
}

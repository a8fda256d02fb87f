//go:build kafka && linux

package incidents

import (
	"context"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/dev/shells"
)

// TestRescueOfDeletedLogs deletes files beside a broker whose producer never stops. It follows the printed advice on a
// host, and with BusyBox in a container, and then stops the broker without the advice.
func TestRescueOfDeletedLogs(t *testing.T) {
	busybox := shells.BusyBox(t)
	p := &page{t: t, dir: t.TempDir(), blocks: procedures(t)[deletedLogPage]}
	logDir := filepath.Join(p.dir, "data")
	inContainer := false
	opts := oracle.BrokerOpts{
		Format: true,
		Create: []oracle.Topic{
			{Name: "log", Partitions: 1}, {Name: "segment", Partitions: 1}, {Name: "directory", Partitions: 1},
			{Name: "rolling", Partitions: 1, Config: map[string]string{"internal.segment.bytes": "20000"}},
		},
		Prepare: func(c *exec.Cmd) error {
			if inContainer {
				return asFirstProcess(c)
			}
			return nil
		},
	}
	up := oracle.Open(t).ClusterUp(opts, logDir)
	const deleteFiles = "rm data/log-0/*.log data/segment-0/0* data/rolling-0/*.log"
	// lostAfter deletes files, lets stop end the broker, and counts the acknowledged records that its successor lacks.
	lostAfter := func(name, deletion string, stop func()) (lost int64) {
		producer := startProducer(t, up.Address(), "log", "segment", "directory", "rolling")
		producer.await(300)
		p.shell(deletion)
		producer.await(300)
		stop()
		ends := producer.close()
		up.StartNode(0)
		var acknowledged int64
		for topic, end := range ends {
			acknowledged += end
			lost += max(0, end-up.Read(topic)[topic+"-0"].Records)
		}
		t.Logf("%s: %d of %d acknowledged records are lost", name, lost, acknowledged)
		return lost
	}
	printedCommand := func(screen string, pid int) string {
		return p.find(screen, `next: (sh -c '.*') PID `) + " " + strconv.Itoa(pid)
	}

	lost := lostAfter("on a host", deleteFiles+"; rm -r data/directory-0", func() {
		p.shell(printedCommand(p.next("LOGDIR="+logDir), up.PID(0)))
		up.StopNode(0)
		p.follow(p.next("LOGDIR="+logDir), "OUT", "kept")
		p.mayStart(logDir)
		inContainer = exec.Command("unshare", "--pid", "--fork", "--mount-proc", "true").Run() == nil // for the next broker
	})
	lost += lostAfter("with BusyBox", deleteFiles, func() {
		screen := p.shell("kafsck status data")
		c := busybox.Command(t, printedCommand(screen, up.PID(0)))
		if inContainer {
			env := c.Env
			c = exec.Command("nsenter", "--target", strconv.Itoa(up.PID(0)), "--pid", "--mount", busybox.Program, "-c", printedCommand(screen, 1))
			c.Env = env
		}
		said, err := c.CombinedOutput() // in a container, the shell is killed
		t.Logf("in a container: %t; %v\n%s", inContainer, err, said)
		up.StopNode(0) // the broker is then started without a check, as a supervisor would do
		inContainer = false
	})
	if lost > 0 {
		t.Errorf("the rescue has lost %d records", lost)
	}
	if lostAfter("without the rescue", deleteFiles, func() { up.StopNode(0) }) == 0 {
		t.Error("nothing is lost without the rescue either")
	}
	if len(p.blocks) > 0 {
		t.Errorf("not carried out: %q", p.blocks)
	}
}

// asFirstProcess makes a broker the process 1 of a PID namespace, as in a container. When it exits, the kernel kills all
// other processes there.
func asFirstProcess(c *exec.Cmd) (err error) {
	parent := slices.Index(c.Args, "--parent") // it can't see the test's process
	c.Args = slices.Concat([]string{"sh", "-c", `mount -t proc proc /proc && exec "$@"`, "sh"}, slices.Delete(c.Args, parent, parent+2))
	c.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID, Unshareflags: syscall.CLONE_NEWNS, Pdeathsig: syscall.SIGKILL}
	c.Path, err = exec.LookPath("sh")
	return err
}

// busyProducer writes to partition 0 of some topics with acks=all, until it is closed.
type busyProducer struct {
	t       *testing.T
	stop    func()
	mutex   sync.Mutex
	ends    map[string]int64 // the offset after the last acknowledged record of each topic
	records int
}

func startProducer(t *testing.T, address string, topics ...string) *busyProducer {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.RequiredAcks(kgo.AllISRAcks()), kgo.ProducerLinger(0),
		kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	b := &busyProducer{t: t, ends: map[string]int64{}}
	b.stop = sync.OnceFunc(func() {
		cancel()
		running.Wait()
		client.Close()
	})
	t.Cleanup(b.stop)
	running.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(10 * time.Millisecond) {
			for _, topic := range topics {
				client.Produce(ctx, &kgo.Record{Topic: topic, Value: []byte(strings.Repeat("v", 100))}, b.count)
			}
		}
	})
	return b
}

func (b *busyProducer) count(r *kgo.Record, err error) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	if err == nil {
		b.ends[r.Topic] = max(b.ends[r.Topic], r.Offset+1)
		b.records++
	}
}

// await returns when the broker has acknowledged some more records.
func (b *busyProducer) await(more int) {
	acknowledged := func() int {
		b.mutex.Lock()
		defer b.mutex.Unlock()
		return b.records
	}
	want := acknowledged() + more
	oracle.Wait(b.t, "acknowledged records", func() bool { return acknowledged() >= want })
}

func (b *busyProducer) close() (ends map[string]int64) {
	b.stop()
	b.mutex.Lock()
	defer b.mutex.Unlock()
	return maps.Clone(b.ends)
}

//go:build kafka && linux

package incidents

import (
	"context"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kafsck/kafsck/internal/dev/oracle"
)

// accident is something that happens to the partition of a topic beside a running broker.
type accident struct {
	topic  string
	config map[string]string
	// script runs in the log dir. $log is the partition's newest log.
	script string
}

// Only copytruncate leaves a file that isn't a prefix of the broker's, so the log goes into the output directory.
var (
	copyTruncate = accident{topic: "copytruncate", script: `cp $log $log.1 && : >$log && mv $log.1 $log`}
	deletions    = []accident{
		{topic: "log", script: `rm $log`},
		{topic: "segment", script: `rm segment-0/0*`},
		{topic: "directory", script: `rm -r directory-0`},
		{topic: "rolling", config: map[string]string{"internal.segment.bytes": "20000"}, script: `rm rolling-0/*.log`},
		{topic: "preallocated", config: map[string]string{"preallocate": "true", "segment.bytes": "8388608"}, script: `rm $log`},
		{topic: "compressed", script: `mv $log $log.1 && : >$log && rm $log.1`},
		{topic: "earlier", script: `head -c 1000 $log >copy && mv copy $log`},
		// An older backup is unpacked. If its indexes stay, the next broker's retention deletes the partition.
		{topic: "restored", config: map[string]string{"retention.ms": "86400000", "index.interval.bytes": "1"},
			script: `for file in $log ${log%log}index ${log%log}timeindex; do head -c 24 $file >copy && mv copy $file; done`},
	}
)

// rescueScene is a cluster whose last broker loses logs.
type rescueScene struct {
	*page
	up     *oracle.Cluster
	node   int
	logDir string
}

// newRescueScene starts a broker on each log dir, with a topic for each accident.
func newRescueScene(p *page, opts oracle.BrokerOpts, accidents []accident, logDirs ...string) *rescueScene {
	opts.Format = true
	opts.Properties = map[string]string{"log.initial.task.delay.ms": "0", "log.retention.check.interval.ms": "50"}
	for _, a := range accidents {
		opts.Create = append(opts.Create, oracle.Topic{Name: a.topic, Partitions: 1, Replicas: len(logDirs), Config: a.config})
	}
	node := len(logDirs) - 1
	return &rescueScene{page: p, up: oracle.Open(p.t).ClusterUp(opts, logDirs...), node: node, logDir: logDirs[node]}
}

// lostAfter lets the accidents happen beside a producer that never stops. It lets stop end the broker, starts the next one,
// and counts the acknowledged records that this lacks.
func (s *rescueScene) lostAfter(accidents []accident, stop func(*busyProducer)) (lost int64) {
	var topics []string
	for _, a := range accidents {
		topics = append(topics, a.topic)
	}
	producer := startProducer(s.t, s.up.Address(), topics...)
	producer.awaitEach(75)
	// The broker pauses, because copytruncate itself drops what is written between its two steps.
	s.signal(syscall.SIGSTOP)
	for _, a := range accidents {
		s.shell(`cd "$LOGDIR" && log=$(ls `+a.topic+`-0/*.log | tail -n 1) && `+a.script, "LOGDIR="+s.logDir)
	}
	s.signal(syscall.SIGCONT)
	producer.awaitEach(75)
	stop(producer)
	ends := producer.close()
	s.up.StartNode(s.node)
	served := s.up.Read(topics...)
	for topic, end := range ends {
		missing := max(0, end-served[topic+"-0"].Records)
		s.t.Logf("%s: %d of %d acknowledged records are lost", topic, missing, end)
		lost += missing
	}
	return lost
}

func (s *rescueScene) signal(signal syscall.Signal) {
	if err := syscall.Kill(s.up.PID(s.node), signal); err != nil {
		s.t.Fatal(err)
	}
}

// advisedRescue returns the command that status prints, with a directory for OUT.
func (s *rescueScene) advisedRescue(output string) string {
	command := s.find(s.shell("kafsck status "+s.logDir), `next: (kafsck repair --rescue --apply --keep-in OUT \S+)`)
	return strings.Replace(command, "OUT", output, 1)
}

// runningRescue is a rescue that has told the operator to stop the broker.
type runningRescue struct {
	*exec.Cmd
	// next is the command that it has named for the time after the shutdown.
	next string
}

// startRescue runs a script that ends with a rescue, after a wrapper such as nsenter.
func (s *rescueScene) startRescue(script string, wrapper ...string) runningRescue {
	s.t.Helper()
	words := append(wrapper, "sh", "-c", "cd "+s.dir+" && exec "+script)
	c := exec.CommandContext(s.t.Context(), words[0], words[1:]...)
	c.Env = append(os.Environ(), "LOGDIR="+s.logDir, "OUT="+filepath.Join(s.dir, "rescued"))
	screen := filepath.Join(s.t.TempDir(), "screen")
	out, err := os.Create(screen)
	if err != nil {
		s.t.Fatal(err)
	}
	defer out.Close()
	c.Stdout = out
	c.Stderr = out
	if err := c.Start(); err != nil {
		s.t.Fatal(err)
	}
	var said []byte
	defer func() { s.t.Logf("%s\n%s", script, said) }()
	afterShutdown := regexp.MustCompile(`(?s)now stop the broker.*\n +(kafsck .*)\n$`)
	oracle.Wait(s.t, "the rescue allows the shutdown", func() bool {
		said, _ = os.ReadFile(screen)
		return afterShutdown.Match(said)
	})
	return runningRescue{Cmd: c, next: string(afterShutdown.FindSubmatch(said)[1])}
}

// stopAndFollowScreens stops the broker, and does what kafsck says from then on, until it allows the startup.
func (s *rescueScene) stopAndFollowScreens(rescue runningRescue) {
	s.t.Helper()
	s.up.StopNode(s.node)
	_ = rescue.Wait() // the exit code is 3 if a repair must follow
	const mostCommands = 5
	command := rescue.next
	for count := 1; ; count++ {
		screen := s.shell(strings.Replace(command, "OUT", filepath.Join(s.t.TempDir(), "kept"), 1))
		if strings.Contains(screen, "start?  yes") {
			break
		}
		command = s.find(strings.ReplaceAll(screen, "\n", " | "), `next: (kafsck [^|]*)`)
		if count == mostCommands || strings.Contains(command, "--accept-loss") {
			s.t.Fatalf("the screens lead to %s", command)
		}
	}
}

// wantNoDamage is for the time after the next startup, which rebuilds the indexes that were deleted with a log.
func (s *rescueScene) wantNoDamage() {
	s.t.Helper()
	if report := s.shell("kafsck sanity-check " + s.logDir + " 2>&1; echo exit $?"); !strings.HasSuffix(report, "exit 0\n") {
		s.t.Error("sanity-check finds damage")
	}
}

// deleteLock moves and then removes .lock, after which kafsck must still know that the broker runs.
func (s *rescueScene) deleteLock() {
	s.t.Helper()
	for _, script := range []string{"mv .lock lock.bak", "mv lock.bak ../.lock", "rm ../.lock", "touch .lock"} {
		s.shell("cd " + s.logDir + " && " + script)
		s.find(s.shell("kafsck status "+s.logDir), `(start\? no: a broker is running)`)
		s.find(s.shell("! kafsck rebuild-index --in-place --all "+s.logDir+" 2>&1"), `(a broker holds the \.lock)`)
	}
}

// TestRescueOfDeletedLogs follows the page on a host, where .lock was deleted too. It then runs the advised rescue in a
// container, whose next broker starts without a check, and at last stops the broker without the advice.
func TestRescueOfDeletedLogs(t *testing.T) {
	p := &page{t: t, dir: t.TempDir(), blocks: procedures(t)[deletedLogPage]}
	inContainer := false
	opts := oracle.BrokerOpts{Prepare: func(c *exec.Cmd) error {
		if inContainer {
			return asFirstProcess(c)
		}
		return nil
	}}
	all := append(slices.Clone(deletions), copyTruncate)
	s := newRescueScene(p, opts, all, filepath.Join(p.dir, "data"))
	s.deleteLock()

	lost := s.lostAfter(all, func(producer *busyProducer) {
		if len(p.blocks) != 1 {
			t.Fatalf("the page has the commands %q", p.blocks)
		}
		interrupted := s.startRescue(p.blocks[0])
		_ = interrupted.Process.Signal(os.Interrupt)
		_ = interrupted.Wait()
		producer.awaitEach(20)
		rescue := s.startRescue(p.blocks[0])
		producer.awaitEach(150) // so that one topic rolls
		s.stopAndFollowScreens(rescue)
		inContainer = exec.Command("unshare", "--pid", "--fork", "--mount-proc", "true").Run() == nil // for the next broker
	})
	s.wantNoDamage()
	lost += s.lostAfter(deletions, func(*busyProducer) {
		var wrapper []string
		if inContainer {
			wrapper = []string{"nsenter", "--target", strconv.Itoa(s.up.PID(0)), "--pid", "--mount"}
		}
		rescue := s.startRescue(s.advisedRescue("unused"), wrapper...)
		s.up.StopNode(0)
		t.Logf("in a container: %t; the rescue ends with %v", inContainer, rescue.Wait())
		inContainer = false
	})
	s.wantNoDamage()
	if lost > 0 {
		t.Errorf("the rescue has lost %d records", lost)
	}
	if s.lostAfter(deletions[:1], func(*busyProducer) { s.up.StopNode(0) }) == 0 {
		t.Error("nothing is lost without the rescue either")
	}
}

// The broker's disk has room for the producer, but not for the copies.
func TestRescueOnANearlyFullDisk(t *testing.T) {
	p := &page{t: t, dir: t.TempDir()}
	logDir := filepath.Join(p.dir, "data")
	p.shell("mkdir data")
	if out, err := exec.Command("mount", "-t", "tmpfs", "-o", "size=12m", "tmpfs", logDir).CombinedOutput(); err != nil {
		t.Skipf("this test needs root, to mount a small disk: %v: %s", err, out)
	}
	t.Cleanup(func() { _ = exec.Command("umount", "-l", logDir).Run() })
	accidents := []accident{deletions[0], deletions[1], {topic: "events", script: `rm $log`}}
	s := newRescueScene(p, oracle.BrokerOpts{}, accidents, logDir)
	produceUntilRefused(t, s.up, 70)
	lost := s.lostAfter(accidents, func(producer *busyProducer) {
		rescue := s.startRescue(s.advisedRescue("rescued"))
		producer.awaitEach(20)
		s.stopAndFollowScreens(rescue)
	})
	s.wantNoDamage()
	if lost > 0 {
		t.Errorf("the rescue has lost %d records", lost)
	}
}

// The second of two brokers follows some of the partitions, and leads the others.
func TestRescueOfAFollower(t *testing.T) {
	p := &page{t: t, dir: t.TempDir()}
	accidents := deletions
	s := newRescueScene(p, oracle.BrokerOpts{InSync: true}, accidents, filepath.Join(p.dir, "1"), filepath.Join(p.dir, "2"))
	lost := s.lostAfter(accidents, func(producer *busyProducer) {
		rescue := s.startRescue(s.advisedRescue("rescued"))
		producer.awaitEach(20)
		s.up.StopNode(s.node)
		if err := rescue.Wait(); err != nil {
			t.Errorf("the rescue ends with %v", err)
		}
	})
	s.up.Stop()
	if report := p.shell("kafsck compare 1 2 && kafsck sanity-check 1 2 2>&1; echo exit $?"); lost > 0 || !strings.HasSuffix(report, "exit 0\n") {
		t.Errorf("%d records are lost, or the replicas differ", lost)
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
	t      *testing.T
	stop   func()
	mutex  sync.Mutex
	ends   map[string]int64 // the offset after the last acknowledged record of each topic
	topics []string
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
	b := &busyProducer{t: t, topics: topics, ends: map[string]int64{}}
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
	}
}

// awaitEach returns when the broker has acknowledged some more records of each topic.
func (b *busyProducer) awaitEach(more int64) {
	before := b.snapshot()
	oracle.Wait(b.t, "acknowledged records", func() bool {
		now := b.snapshot()
		return !slices.ContainsFunc(b.topics, func(topic string) bool { return now[topic] < before[topic]+more })
	})
}

func (b *busyProducer) close() (ends map[string]int64) {
	b.stop()
	return b.snapshot()
}

func (b *busyProducer) snapshot() (ends map[string]int64) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	return maps.Clone(b.ends)
}

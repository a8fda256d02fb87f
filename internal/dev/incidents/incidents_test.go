//go:build kafka && unix

package incidents

import (
	"encoding/binary"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kafsck/kafsck/internal/dev/oracle"
)

// cluster has two brokers, a and b, and goes through all incidents.
type cluster struct {
	k     *oracle.Client
	up    *oracle.Cluster
	a, b  string // log dirs; the controller is in a
	pages map[string][]string
	want  map[string]got // the records before the incident
}

// got is what a consumer reads from a partition. The digest covers offsets,
// timestamps, keys and values.
type got struct {
	records int64
	digest  string
}

func (c *cluster) read() map[string]got {
	partitions := map[string]got{}
	for name, p := range c.up.Read("pair", "alone", "oops") {
		partitions[name] = got{p.Records, p.Digest}
	}
	return partitions
}

// deletedLogPage is followed by TestRescueOfDeletedLogs.
const deletedLogPage = "A segment deleted by hand"

// TestIncidents follows each page of docs/incidents.md. All pages use the same
// cluster, since starting one takes the most time.
func TestIncidents(t *testing.T) {
	c := &cluster{k: oracle.Open(t), pages: procedures(t)}
	base := t.TempDir()
	c.a, c.b = filepath.Join(base, "a"), filepath.Join(base, "b")
	small := map[string]string{"internal.segment.bytes": "1000"}
	t.Cleanup(func() { _ = exec.Command("umount", c.b).Run() }) // see fill; it comes after the brokers' cleanups
	c.up = c.k.ClusterUp(oracle.BrokerOpts{
		Format: true, Create: []oracle.Topic{
			{Name: "pair", Partitions: 2, Replicas: 2, Config: small}, {Name: "alone", Partitions: 1, Config: small}, {Name: "oops", Partitions: 2, Replicas: 2},
			{Name: "old", Partitions: 1, Replicas: 2, Config: map[string]string{"retention.ms": "1000", "segment.bytes": "1048576"}},
		},
		Produce: slices.Concat(records("pair", 6), records("alone", 6), records("oops", 2)),
	}, c.a, c.b)
	c.want = c.read()
	t.Setenv("PATH", c.k.Tools()+string(os.PathListSeparator)+os.Getenv("PATH"))
	for _, incident := range []struct {
		page  string
		carry func(*cluster, *page)
	}{
		{"Keep a broker from starting", (*cluster).keptStopped},
		{"A hanging transaction", (*cluster).hangingTransaction},
		{"A consumer group reset by mistake", (*cluster).groupReset},
		{"A group out of range", (*cluster).groupOutOfRange},
		{"The cluster id doesn't match", (*cluster).otherClusterID},
		{"A damaged replica", (*cluster).damagedReplica},
		{"A volume set back to a snapshot", (*cluster).restoredVolume},
		{"The disk is full", (*cluster).fullDisk},
		{"Who owns the files", (*cluster).wrongOwner},
		{"A topic deleted by mistake", (*cluster).deletedTopic},
		{"The only copy is damaged", (*cluster).onlyCopy},
		{"The controllers are lost", (*cluster).lostControllers},
	} {
		began := time.Now()
		p := &page{dir: base, blocks: c.pages[incident.page]}
		delete(c.pages, incident.page)
		if !t.Run(incident.page, func(t *testing.T) {
			p.t = t
			incident.carry(c, p)
			if len(p.blocks) > 0 {
				t.Errorf("not carried out: %q", p.blocks)
			}
		}) {
			t.FailNow() // the next page needs the cluster
		}
		t.Logf("%s: %v", incident.page, time.Since(began).Round(time.Second))
	}
	for title := range singleBroker {
		delete(c.pages, title)
	}
	delete(c.pages, metadataPage)
	delete(c.pages, deletedLogPage)
	delete(c.pages, readOffsetPage)
	delete(c.pages, "Repair the journal") // testdata/script/graylog.txtar has its commands
	if len(c.pages) > 0 {
		t.Errorf("pages that nobody follows: %v", c.pages)
	}
}

// records returns batches of 50 records.
func records(topic string, batches int) []oracle.Produce {
	return slices.Repeat([]oracle.Produce{{Topic: topic, Count: 50, Codec: "none"}}, batches)
}

// unchanged compares what consumers read with what they read before.
func (c *cluster) unchanged(t *testing.T) {
	t.Helper()
	if diff := cmp.Diff(c.want, c.read(), cmp.AllowUnexported(got{})); diff != "" {
		t.Errorf("-before +after:\n%s", diff)
	}
}

func (c *cluster) dirs() string { return "LOGDIRS=" + c.a + " " + c.b }

// restart starts both brokers on their log dirs.
func (c *cluster) restart() {
	c.up = c.k.ClusterUp(oracle.BrokerOpts{}, c.a, c.b)
}

// keptStopped checks the condition that the page writes with systemd itself, below
// another root.
func (c *cluster) keptStopped(p *page) {
	if _, err := exec.LookPath("systemd-analyze"); err != nil {
		p.t.Log("no systemd here")
		p.blocks = nil
		return
	}
	p.blocks[0] = strings.NewReplacer("/etc/", "etc/", "systemctl", ": systemctl").Replace(p.blocks[0])
	p.next()
	written := p.shell("cat etc/systemd/system/kafka.service.d/stopped.conf")
	condition, found := strings.CutPrefix(written, "[Unit]\n")
	if !found || !strings.Contains(p.shell("systemd-analyze condition '"+strings.TrimSpace(condition)+"' || echo never"), "never") {
		p.t.Errorf("the unit would start: %s", written)
	}
}

func (c *cluster) hangingTransaction(p *page) {
	before := c.want["pair-0"]
	cl, err := kgo.NewClient(kgo.SeedBrokers(c.up.Address()), kgo.TransactionalID("gone"), kgo.TransactionTimeout(10*time.Minute), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		p.t.Fatal(err)
	}
	if err := cl.BeginTransaction(); err != nil {
		p.t.Fatal(err)
	}
	if err := cl.ProduceSync(p.t.Context(), &kgo.Record{Topic: "pair", Value: []byte("not committed")}).FirstErr(); err != nil {
		p.t.Fatal(err)
	}
	cl.Close()
	c.up.Produce(records("pair", 1)...)
	if stuck := c.read()["pair-0"]; stuck != before {
		p.t.Fatalf("the transaction holds nothing: %+v", stuck)
	}
	p.next("LOGDIR=" + c.a)
	// Beside the coordinator's log, kafsck would see that the transaction doesn't hang.
	alone := p.t.TempDir()
	p.shell("cp -r " + c.a + "/pair-0 " + alone)
	p.follow(p.next("LOGDIR="+alone, "PARTITION=pair-0"), "HOST:PORT", c.up.Address())
	c.want = c.read()
	if now := c.want["pair-0"].records; now != before.records+50 {
		p.t.Errorf("%d records after %d", now, before.records)
	}
}

// awaitNextMillisecond returns a timestamp that is later than that of everything which a broker has acknowledged.
func awaitNextMillisecond(t *testing.T) int64 {
	last := time.Now().UnixMilli()
	oracle.Wait(t, "the clock advances", func() bool { return time.Now().UnixMilli() > last })
	return time.Now().UnixMilli()
}

func (c *cluster) groupReset(p *page) {
	commit := func(offsets ...int64) {
		oracle.Wait(p.t, "the offsets are committed", func() bool {
			err := oracle.Commit(p.t.Context(), c.up.Address(), "billing", "pair", "", offsets...)
			if err != nil && !kerr.IsRetriable(err) {
				p.t.Fatal(err)
			}
			return err == nil
		})
	}
	commit(70, 0)
	before := awaitNextMillisecond(p.t)
	awaitNextMillisecond(p.t)
	commit(3, 0)
	logDir := c.a
	if state := p.next("GROUP=billing", "BROKER="+c.up.Address()); !strings.Contains(state, "(1)") {
		logDir = c.b
	}
	p.next("GROUP=billing", "LOGDIR="+logDir)
	p.follow(p.next("GROUP=billing", "LOGDIR="+logDir, "TIME="+strconv.FormatInt(before, 10)), "HOST:PORT", c.up.Address())
	if now := p.shell("kafsck groups --group billing --format csv " + logDir); now != "pair,0,70\npair,1,0\n" {
		p.t.Errorf("the group is at %s", now)
	}
}

func (c *cluster) groupOutOfRange(p *page) {
	if err := oracle.Commit(p.t.Context(), c.up.Address(), "billing", "oops", "", 5000, 0); err != nil {
		p.t.Fatal(err)
	}
	p.follow(p.next("GROUP=billing", c.dirs()), "HOST:PORT", c.up.Address())
	if now := p.shell("kafsck groups --group billing --format csv a b"); now != "oops,0,100\noops,1,0\npair,0,70\npair,1,0\n" {
		p.t.Errorf("the group is at %s", now)
	}
}

func (c *cluster) otherClusterID(p *page) {
	c.up.StopNode(1)
	const other = "AAAAAAAAAAAAAAAAAAAAAg"
	file := filepath.Join(c.b, "meta.properties")
	id := strings.TrimSpace(p.shell("sed -n s/^cluster.id=//p " + file))
	write(p.t, file, []byte(strings.Replace(string(read(p.t, file)), id, other, 1)))
	if shown := p.next(c.dirs()); !strings.Contains(shown, id) || !strings.Contains(shown, other) {
		p.t.Errorf("not both ids: %s", shown)
	}
	p.next("LOGDIR="+c.b, "ID="+id, p.out())
	// The next page starts it.
}

// same compares the two replicas of a partition.
func (c *cluster) same(p *page, partition string) {
	p.t.Helper()
	if result := p.shell("kafsck compare " + filepath.Join(c.a, partition) + " " + filepath.Join(c.b, partition)); !strings.Contains(result, "the same records") {
		p.t.Error(result)
	}
}

func (c *cluster) damagedReplica(p *page) {
	// The other broker keeps running.
	c.up.StopNode(1)
	flip(p.t, filepath.Join(c.b, "pair-0"), 0)
	p.next("BROKER=" + c.up.Address())
	if done := p.next("LOGDIR="+c.b, p.out()); !regexp.MustCompile(`pair-0 +restore offsets`).MatchString(done) {
		p.t.Fatalf("a replica that its checksums heal isn't filled: %s", done)
	}
	c.up.StartNode(1)
	c.unchanged(p.t)
	// Both were killed. The controller's replica is damaged, so the broker with the
	// good one can't be elected.
	c.up.Kill()
	c.same(p, "pair-0")
	flip(p.t, filepath.Join(c.a, "pair-0"), 1)
	p.next(c.dirs(), p.out())
	p.mayStart(c.a, c.b)
	c.restart()
	c.unchanged(p.t)
}

func (c *cluster) restoredVolume(p *page) {
	c.up.StopNode(1)
	snapshot := filepath.Join(p.t.TempDir(), "b")
	replace(p.t, snapshot, c.b)
	c.up.StartNode(1)
	c.up.Produce(records("pair", 2)...)
	c.want = c.read()
	c.up.StopNode(1)
	replace(p.t, c.b, snapshot)
	if waiting := p.next("BROKER=" + c.up.Address()); strings.Contains(waiting, "Topic: pair") {
		p.t.Errorf("pair has no leader: %s", waiting)
	}
	c.up.StartNode(1)
	c.unchanged(p.t)

	c.up.Kill()
	replace(p.t, c.b, snapshot)
	p.next(c.dirs(), p.out())
	p.mayStart(c.a, c.b)
	c.restart()
	c.unchanged(p.t)
}

func (c *cluster) fullDisk(p *page) {
	if !c.fill(p) {
		// A partially written batch, and a segment that the broker was deleting.
		c.up.Kill()
		log := newest(p.t, filepath.Join(c.b, "pair-1"))
		batch := read(p.t, newest(p.t, filepath.Join(c.b, "pair-0")))
		write(p.t, log, append(read(p.t, log), batch[:min(len(batch), 100)]...))
		write(p.t, log+".deleted", batch)
	}
	config := p.config("process.roles=broker", "node.id=2", "log.retention.ms=-1", "log.dirs="+c.b)
	p.next("LOGDIR="+c.b, config)
	// It is chance whether the broker's last write to its metadata log still fits.
	if endsInsideBatch(read(p.t, newest(p.t, filepath.Join(c.b, "__cluster_metadata-0")))) {
		p.find(p.shell("cat free.sh"), `(__cluster_metadata-0)`)
		p.shell(`kafsck usage --free 10GB --config "$CONFIG" --metadata "$OTHER" "$LOGDIR" > free.sh`, "LOGDIR="+c.b, "OTHER="+c.a, config)
	}
	if freed := p.shell("cat free.sh"); !strings.Contains(freed, "\nrm ") {
		p.t.Errorf("nothing can go: %s", freed)
	}
	p.next()
	if _, err := exec.LookPath("mke2fs"); err != nil {
		p.blocks = p.blocks[1:]
	} else {
		p.shell("truncate -s 8M volume && mke2fs -q volume")
		p.next("DEVICE=volume")
	}
	p.next("LOGDIR="+c.b, config)
	if c.up.Runs(0) {
		c.up.StartNode(1)
		c.unchanged(p.t)
		p.shell("mount -o remount,size=1g b")
		c.up.Kill() // the next page starts it
	}
}

func endsInsideBatch(log []byte) bool {
	const lengthPosition, lengthEnd = 8, 12
	position := 0
	for position+lengthEnd <= len(log) {
		position += lengthEnd + int(binary.BigEndian.Uint32(log[position+lengthPosition:]))
	}
	return position != len(log)
}

// fill fills the volume of b until the broker stops. It returns false if this user
// can't mount a volume.
func (c *cluster) fill(p *page) bool {
	c.up.StopNode(1)
	made, err := exec.Command("sh", "-ec", `cp -a --sparse=always "$1" "$1.copy"
		mount -t tmpfs -o size=$(($(du -sk "$1" | cut -f1) + 12000))k tmpfs "$1"
		cp -a --sparse=always "$1.copy/." "$1"`, "", c.b).CombinedOutput()
	c.up.StartNode(1)
	if err != nil {
		p.t.Logf("no volume of its own, so the end of a full one is put together: %s", made)
		return false
	}
	cl, err := kgo.NewClient(kgo.SeedBrokers(c.up.Address()), kgo.ProducerBatchCompression(kgo.NoCompression()))
	if err != nil {
		p.t.Fatal(err)
	}
	defer cl.Close()
	value := make([]byte, 500_000)
	oracle.Wait(p.t, "the broker stops", func() bool {
		r := &kgo.Record{Topic: "old", Value: value, Timestamp: time.UnixMilli(1_700_000_000_000)}
		if err := cl.ProduceSync(p.t.Context(), r).FirstErr(); err != nil {
			p.t.Fatal(err)
		}
		return !c.up.Runs(1)
	})
	return true
}

func (c *cluster) wrongOwner(p *page) {
	if os.Getuid() != 0 {
		p.next("LOGDIR=" + c.b) // nothing to find: only root can change the owner
	} else {
		p.shell("chown -R 4321:4321 b && chown -R 0:0 b/pair-0")
		p.follow(p.next("LOGDIR="+c.b), "OUT", filepath.Join(p.t.TempDir(), "out"))
		if wrong := p.shell("find b ! -user 4321"); wrong != "" {
			p.t.Errorf("not the broker's: %s", wrong)
		}
		p.shell("chown -R 0:0 b")
	}
	c.restart()
	c.unchanged(p.t)
}

func (c *cluster) deletedTopic(p *page) {
	p.shell("kafka-topics.sh --bootstrap-server " + c.up.Address() + " --delete --topic oops")
	oracle.Wait(p.t, "the topic is deleted", func() bool {
		found, _ := filepath.Glob(filepath.Join(c.a, "oops-*-delete"))
		return len(found) == 2
	})
	c.up.Kill()
	saved := "SAVED=" + filepath.Join(p.t.TempDir(), "saved")
	p.next(c.dirs(), "TOPIC=oops", saved)
	c.restart()
	p.next("BROKER="+c.up.Address(), "TOPIC=oops")
	c.up.Stop()
	again := p.blocks
	for _, dir := range []string{c.a, c.b} {
		p.blocks = again
		p.follow(p.next("LOGDIR="+dir, saved, p.out()))
	}
	c.restart()
	c.unchanged(p.t)
}

func (c *cluster) onlyCopy(p *page) {
	c.up.Kill()
	dir := c.a
	if _, err := os.Stat(filepath.Join(c.b, "alone-0")); err == nil {
		dir = c.b
	}
	// A single wrong bit can be corrected, an overwritten batch can't.
	flip(p.t, filepath.Join(dir, "alone-0"), 0)
	logs := logsOf(p.t, filepath.Join(dir, "alone-0"))
	data := read(p.t, logs[2])
	clear(data[61:min(len(data), 1000)])
	write(p.t, logs[2], data)
	p.next("LOGDIR="+dir, p.out())
	c.restart()
	now := c.read()["alone-0"]
	if before := c.want["alone-0"]; now.records != before.records-50 {
		p.t.Errorf("%d records after %d", now.records, before.records)
	}
	c.want["alone-0"] = now
	c.unchanged(p.t)
}

func (c *cluster) lostControllers(p *page) {
	c.up.Kill()
	if err := os.RemoveAll(filepath.Join(c.a, "__cluster_metadata-0")); err != nil {
		p.t.Fatal(err)
	}
	p.shell("rm -rf a/*-delete b/*-delete") // of an earlier page; these brokers delete late
	p.next(c.dirs())
	p.follow(p.next(c.dirs(), p.out()))
	p.mayStart(c.a, c.b)
	c.restart()
	c.unchanged(p.t)
}

// logsOf returns the logs of a partition, the oldest first.
func logsOf(t *testing.T, dir string) []string {
	t.Helper()
	logs, err := filepath.Glob(filepath.Join(dir, "*.log"))
	if err != nil || len(logs) == 0 {
		t.Fatal(dir, err)
	}
	return logs
}

func newest(t *testing.T, dir string) string {
	logs := logsOf(t, dir)
	return logs[len(logs)-1]
}

// flip flips a bit in the last record of a log of the partition.
func flip(t *testing.T, dir string, log int) {
	t.Helper()
	file := logsOf(t, dir)[log]
	data := read(t, file)
	data[len(data)-5] ^= 1
	write(t, file, data)
}

func read(t *testing.T, file string) []byte {
	t.Helper()
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func write(t *testing.T, file string, data []byte) {
	t.Helper()
	if err := os.WriteFile(file, data, 0o644); err != nil {
		t.Fatal(err)
	}
}

// replace replaces dir by a copy of another directory.
func replace(t *testing.T, dir, from string) {
	t.Helper()
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(dir, os.DirFS(from)); err != nil {
		t.Fatal(err)
	}
}

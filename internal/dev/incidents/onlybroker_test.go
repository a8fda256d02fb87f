//go:build kafka && unix

package incidents

// These tests take the way out that the screen has for a broker without peers, and then start that broker.

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kafsck/kafsck/internal/dev/oracle"
)

// take runs the last of the printed commands that matches a pattern.
func (p *page) take(printed, pattern string) string {
	p.t.Helper()
	commands := regexp.MustCompile(`(?m)^(?:next: | +)(`+pattern+`.*)$`).FindAllStringSubmatch(printed, -1)
	if commands == nil {
		p.t.Fatalf("no %s in:\n%s", pattern, printed)
	}
	return p.shell(strings.Replace(commands[len(commands)-1][1], " OUT ", " "+filepath.Join(p.t.TempDir(), "kept")+" ", 1))
}

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// twoDisks is a running broker that has the topic "kept" on its first disk, and "lost" on the second one.
type twoDisks struct {
	*oracle.Cluster
	*page
	first, second string
}

func newTwoDisks(t *testing.T, start func(logDirs string) *oracle.Cluster) twoDisks {
	b := twoDisks{page: &page{t: t, dir: t.TempDir()}}
	b.first, b.second = filepath.Join(b.dir, "d1"), filepath.Join(b.dir, "d2")
	b.Cluster = start(b.first + "," + b.second)
	for topic, disk := range map[string]string{"kept": b.first, "lost": b.second} {
		b.Create([]oracle.Topic{{Name: topic, Partitions: 1}}, records(topic, 2)...)
		b.MoveToDisk(topic, disk)
		oracle.Wait(t, topic+" has moved", func() bool {
			_, err := os.Stat(filepath.Join(disk, topic+"-0"))
			return err == nil
		})
	}
	return b
}

// goesOnWithoutSecondDisk stops the broker, lets replace change its second disk, and follows the advice.
// It reports whether repair has said that a second startup may be needed.
func (b twoDisks) goesOnWithoutSecondDisk(replace func(), loss string) (mayRestart bool) {
	want := b.Read("kept")["kept-0"]
	b.StopNode(0)
	leftovers, _ := filepath.Glob(filepath.Join(b.first, "*-delete"))
	for _, dir := range append(leftovers, b.second) {
		must(b.t, os.RemoveAll(dir))
	}
	must(b.t, os.Mkdir(b.second, 0o755))
	replace()

	repaired := b.take(b.shell("kafsck status --config "+b.Config(0)), "kafsck repair --apply .*--accept-loss "+loss)
	b.mayStart("--config", b.Config(0))
	mayRestart = strings.Contains(repaired, "restart the broker once more")
	if mayRestart {
		b.LaunchNode(0)
		b.AwaitLeadersOnNewDisk(1)
	} else {
		b.StartNode(0)
	}
	b.Produce(records("lost", 1)...)
	got := b.Read("kept", "lost")
	if got["kept-0"].Digest != want.Digest || got["kept-0"].Records != 100 || got["lost-0"].Records != 50 {
		b.t.Errorf("%+v, before %+v", got, want)
	}
	return mayRestart
}

func TestOnlyKRaftNodeWithAReplacedDisk(t *testing.T) {
	b := newTwoDisks(t, func(logDirs string) *oracle.Cluster {
		return oracle.Open(t).ClusterUp(oracle.BrokerOpts{Format: true}, logDirs)
	})
	mayRestart := b.goesOnWithoutSecondDisk(func() {
		meta := read(t, filepath.Join(b.first, "meta.properties"))
		formatted := regexp.MustCompile(`directory.id=.*`).ReplaceAll(meta, []byte("directory.id=c2Vjb25kLWRpc2stMDAwMQ"))
		write(t, filepath.Join(b.second, "meta.properties"), formatted)
	}, "lost-0")
	if !mayRestart {
		t.Error("repair doesn't say that lost-0 may only get a leader after a second startup")
	}
}

func TestOnlyKRaftNodeWithAnIncompleteCompressedBackup(t *testing.T) {
	b := newTwoDisks(t, func(logDirs string) *oracle.Cluster {
		return oracle.Open(t).ClusterUp(oracle.BrokerOpts{Format: true}, logDirs)
	})
	// Each batch fills a segment.
	saved := oracle.Topic{Name: "saved", Partitions: 1, Config: map[string]string{"internal.segment.bytes": "1500", "retention.ms": "-1"}}
	b.Create([]oracle.Topic{saved})
	b.MoveToDisk("saved", b.second)
	oracle.Wait(t, "saved has moved", func() bool {
		_, err := os.Stat(filepath.Join(b.second, "saved-0"))
		return err == nil
	})
	b.Produce(records("saved", 4)...)
	want := b.Read("kept", "saved")
	b.StopNode(0)

	b.shell(`rm -rf d?/*-delete d2/lost-0 && mv d2 backup && mkdir d2 && ls backup/saved-0/*.log | sed '$d' | xargs gzip`)
	meta := read(t, filepath.Join(b.first, "meta.properties"))
	write(t, filepath.Join(b.second, "meta.properties"), regexp.MustCompile(`directory.id=.*`).ReplaceAll(meta, []byte("directory.id=c2Vjb25kLWRpc2stMDAwMQ")))

	screen := b.shell("kafsck status --config " + b.Config(0))
	screen = b.take(strings.ReplaceAll(screen, "--from BACKUP", "--from backup"), "kafsck repair --apply .*--from backup")
	b.shell("gunzip -r " + b.find(screen, `next: decompress all \.gz files in (\S+),`))
	_, afterwards, _ := strings.Cut(screen, "next: decompress")
	screen = b.take(afterwards, "kafsck repair --apply")
	screen = b.take(screen, "kafsck status")
	screen = b.take(screen, "kafsck repair --apply .*--accept-loss lost-0")
	b.find(b.take(screen, "kafsck status"), `start\? (yes)`)

	b.LaunchNode(0)
	b.AwaitLeadersOnNewDisk(1)
	b.Produce(records("lost", 1)...)
	got := b.Read("kept", "saved", "lost")
	for _, name := range []string{"kept-0", "saved-0"} {
		if got[name].Digest != want[name].Digest {
			t.Errorf("%s: %+v, before %+v", name, got[name], want[name])
		}
	}
	if got["saved-0"].Records != 200 || got["lost-0"].Records != 50 {
		t.Errorf("%+v", got)
	}
}

func TestOnlyZooKeeperBrokerWithAReplacedDisk(t *testing.T) {
	b := newTwoDisks(t, func(logDirs string) *oracle.Cluster {
		return oracle.Open(t).ZooKeeperUp(oracle.BrokerOpts{}, nil, logDirs)
	})
	b.goesOnWithoutSecondDisk(func() {}, `'\*'`)
}

func TestOnlyZooKeeperBrokerWithAHangingCommit(t *testing.T) {
	p := &page{t: t, dir: t.TempDir()}
	dir := filepath.Join(p.dir, "data")
	partition := filepath.Join(dir, "pay-0")
	up := oracle.Open(t).ZooKeeperUp(oracle.BrokerOpts{Create: []oracle.Topic{{Name: "pay", Partitions: 1}}}, nil, dir)
	commitOne(t, up, "pay")
	oracle.Wait(t, "the coordinator has completed the commit", func() bool {
		return strings.Contains(p.shell("kafsck transactions --coordinator "+dir), "CompleteCommit")
	})
	up.StopNode(0)

	// The marker is lost, and the broker recovers the log and takes more records.
	log := newest(t, partition)
	content := read(t, log)
	const markerBytes = 78
	write(t, log, content[:len(content)-markerBytes])
	must(t, os.Remove(filepath.Join(dir, ".kafka_cleanshutdown")), os.Remove(filepath.Join(dir, "recovery-point-offset-checkpoint")))
	up.StartNode(0)
	up.Produce(records("pay", 1)...)
	up.StopNode(0)

	plan := p.take(p.shell("kafsck transactions "+partition), "kafsck repair --commit")
	p.take(plan, "kafsck repair --apply")
	p.mayStart(dir)
	up.StartNode(0)
	if got := readCommitted(t, up, "pay", 51); got != 51 {
		t.Errorf("a read_committed consumer gets %d records", got)
	}
}

func commitOne(t *testing.T, up *oracle.Cluster, topic string) {
	ctx, cancel := context.WithTimeout(t.Context(), oracle.Patience)
	defer cancel()
	client, err := kgo.NewClient(kgo.SeedBrokers(up.Address()), kgo.TransactionalID("billing"))
	must(t, err)
	defer client.Close()
	must(t, client.BeginTransaction())
	must(t, client.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: []byte("committed")}).FirstErr())
	must(t, client.EndTransaction(ctx, kgo.TryCommit))
}

// readCommitted counts the records that a consumer gets, until it has as many as expected, or has waited too long.
func readCommitted(t *testing.T, up *oracle.Cluster, topic string, expected int) (count int) {
	ctx, cancel := context.WithTimeout(t.Context(), oracle.Patience)
	defer cancel()
	client, err := kgo.NewClient(kgo.SeedBrokers(up.Address()), kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	must(t, err)
	defer client.Close()
	for count < expected && ctx.Err() == nil {
		count += client.PollFetches(ctx).NumRecords()
	}
	return count
}

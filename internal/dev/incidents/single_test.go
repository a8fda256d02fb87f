//go:build kafka && unix

package incidents

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/manual"
	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// singleBroker are the pages that need a broker of their own.
var singleBroker = map[string]func(*page, *oracle.Client){
	"An old backup":                   oldBackup,
	"Leaving ZooKeeper with the data": leavingZooKeeper,
}

func TestSingleBroker(t *testing.T) {
	for title, carry := range singleBroker {
		t.Run(title, func(t *testing.T) {
			p := &page{t: t, dir: t.TempDir(), blocks: procedures(t)[title]}
			if carry(p, oracle.Open(t)); len(p.blocks) > 0 {
				t.Errorf("not carried out: %q", p.blocks)
			}
		})
	}
}

// serves starts a broker whose retention runs at once, and returns what a consumer gets.
func (p *page) serves(k *oracle.Client, logDir string, topics ...string) map[string]oracle.Served {
	p.t.Helper()
	r := k.BrokerCheck(logDir, oracle.BrokerOpts{Topics: topics, Properties: map[string]string{"log.initial.task.delay.ms": "0", "log.retention.check.interval.ms": "50"}})
	if !r.OK {
		p.t.Fatal(r.Failure, r.Warnings)
	}
	return r.Partitions
}

// The page of rebuild-index gives the commands for a running cluster within the sentences of its steps.
func TestCorruptIndex(t *testing.T) {
	p, k := &page{t: t, dir: t.TempDir()}, oracle.Open(t)
	steps := strings.ReplaceAll(manual.Read(t, "docs/rebuild-index.md"), "LOGDIR/PARTITION", `"$LOGDIR/$PARTITION"`)
	check := p.find(steps, `(kafsck sanity-check "\$LOGDIR/\$PARTITION")`)
	rebuild := p.find(steps, `(kafsck rebuild-index [a-z -]*"\$LOGDIR/\$PARTITION")`)
	dir := fixture.Copy(p.t, "kafka-4.4.0/closed")
	write(p.t, filepath.Join(dir, "many-0", "00000000000000000450.index"), batchtest.Noise(1, 37))
	if found := p.shell(check, "LOGDIR="+dir, "PARTITION=many-0"); !strings.Contains(found, "450.index") {
		p.t.Errorf("the index isn't found: %s", found)
	}
	p.shell(rebuild, "LOGDIR="+dir, "PARTITION=many-0")
	p.mayStart(dir)
	if got := p.serves(k, dir, "many")["many-0"]; got.Records != 2250 {
		p.t.Errorf("%+v", got)
	}
}

func oldBackup(p *page, k *oracle.Client) {
	dir, saved := filepath.Join(p.dir, "backup"), filepath.Join(p.dir, "saved")
	topic := oracle.Topic{Name: "old", Partitions: 1, Config: map[string]string{"retention.ms": "86400000"}}
	k.BrokerUp(dir, oracle.BrokerOpts{Format: true, Create: []oracle.Topic{topic}, Produce: records("old", 2)}).Stop()
	if found := p.next("LOGDIR=" + dir); !strings.Contains(found, "old-0") || !strings.Contains(found, "retention") {
		p.t.Errorf("no warning: %s", found)
	}
	p.next("LOGDIR="+dir, "SAVED="+saved)
	if got := p.serves(k, saved, "old")["old-0"]; got.Records != 100 {
		p.t.Errorf("%+v", got)
	}
}

func leavingZooKeeper(p *page, k *oracle.Client) {
	dir := filepath.Join(p.dir, "data")
	up := k.ZooKeeperUp(oracle.BrokerOpts{Create: []oracle.Topic{{Name: "orders", Partitions: 2}}, Produce: records("orders", 2)}, nil, dir)
	want := up.Read("orders")["orders-0"]
	up.Stop()
	config := p.config("process.roles=broker,controller", "node.id=1", "controller.quorum.voters=1@127.0.0.1:9093", "log.dirs="+dir)
	stopped, _, _ := strings.Cut(p.next(config, "LOGDIRS="+dir, p.out()), "When all nodes are running")
	p.follow(stopped)
	p.mayStart("--config", strings.TrimPrefix(config, "CONFIG="))
	if got := p.serves(k, dir, "orders")["orders-0"]; got.Digest != want.Digest || got.Records != 100 {
		p.t.Errorf("%+v, before %+v", got, want)
	}
}

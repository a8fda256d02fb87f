//go:build kafka && unix

package incidents

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kafsck/kafsck/internal/dev/oracle"
)

// The only broker fills its disk with records that haven't expired. An operator who knows nothing but the screens gets
// it running again, and its group reads on where it was.
func TestTheScreensLeadOutOfAFullDisk(t *testing.T) {
	const mostCommands, committed = 5, 35
	k := oracle.Open(t)
	p := &page{t: t, dir: t.TempDir()}
	logDir := filepath.Join(p.dir, "data")
	p.shell("mkdir data")
	if out, err := exec.Command("mount", "-t", "tmpfs", "-o", "size=12m", "tmpfs", logDir).CombinedOutput(); err != nil {
		t.Skipf("this test needs root, to mount a small disk: %v: %s", err, out)
	}
	t.Cleanup(func() { _ = exec.Command("umount", "-l", logDir).Run() })
	t.Setenv("PATH", k.Tools()+string(os.PathListSeparator)+os.Getenv("PATH"))
	up := k.ClusterUp(oracle.BrokerOpts{Format: true, Create: []oracle.Topic{
		{Name: "events", Partitions: 1, Config: map[string]string{"segment.bytes": "1048576"}},
	}}, logDir)
	acknowledged := produceUntilRefused(t, up, committed)
	commitOffset(t, up, committed)
	acknowledged += produceUntilRefused(t, up, 1000)
	oracle.Wait(t, "the broker stops", func() bool { return !up.Runs(0) })

	command := "kafsck status --config " + up.Config(0)
	for count := 1; ; count++ {
		screen := p.shell(command)
		if strings.Contains(screen, "start?  yes") {
			if count == 1 {
				t.Fatal("the disk isn't full")
			}
			break
		}
		if count == mostCommands {
			t.Fatalf("%d commands aren't enough", count)
		}
		for _, removal := range readByEveryGroup.FindAllStringSubmatch(screen, -1) {
			p.shell(removal[1])
		}
		offered := kafsckCommand.FindAllStringSubmatch(screen, -1)
		if offered == nil {
			t.Fatal("the screen has no next command")
		}
		command = offered[len(offered)-1][1]
		if !strings.Contains(command, "--config") {
			t.Errorf("%s: --config is lost", command)
		}
	}
	up.StartNode(0)
	requireGroupReads(t, up, committed, acknowledged)

	// This commit is past the end, as after a truncation. The group has seen none of the records that follow it.
	end := up.Read("events")["events-0"].EndOffset
	commitOffset(t, up, end+100)
	awaitNextMillisecond(t)
	added := produceUntilRefused(t, up, 2)
	if screen := p.shell("kafsck status data"); !strings.Contains(screen, "kafsck groups") {
		t.Error("status doesn't mention the group while the broker runs")
	}
	reset := p.shell("kafsck groups data")
	added += produceUntilRefused(t, up, 1)
	p.follow(reset, "HOST:PORT", up.Address())
	requireGroupReads(t, up, end, end+added)

	// The records that were given up don't count as lost after the next outage either.
	up.Kill()
	p.mayStart("data")
}

var (
	// kafsckCommand matches a command on a screen, also in the comments of a script.
	kafsckCommand = regexp.MustCompile(`(?m)^(?:next: |# +)(kafsck (?:status|usage|repair) .*)$`)
	// readByEveryGroup matches a commented-out command whose warning says that no group needs the records.
	readByEveryGroup = regexp.MustCompile(`Every[\s#]+group[\s#]+has[\s#]+read[\s#]+them:[\s#]+"billing"\.(?s:.*?)\n# (test .* rm .*)`)
)

// produceUntilRefused writes up to so many records of 100 kB, and returns how many the broker has acknowledged.
func produceUntilRefused(t *testing.T, up *oracle.Cluster, most int64) (acknowledged int64) {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(up.Address()), kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.DisableIdempotentWrite(), kgo.RecordRetries(1), kgo.ProducerLinger(0))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	for acknowledged < most {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		err := client.ProduceSync(ctx, &kgo.Record{Topic: "events", Value: make([]byte, 100_000)}).FirstErr()
		cancel()
		if err != nil {
			t.Log("the broker refuses a record:", err)
			break
		}
		acknowledged++
	}
	return acknowledged
}

func commitOffset(t *testing.T, up *oracle.Cluster, offset int64) {
	t.Helper()
	oracle.Wait(t, "the offset is committed", func() bool {
		err := oracle.Commit(t.Context(), up.Address(), "billing", "events", "", offset)
		if err != nil && !kerr.IsRetriable(err) {
			t.Fatal(err)
		}
		return err == nil
	})
}

// requireGroupReads joins the group, and fails unless it gets exactly the offsets from first to before end, in order.
func requireGroupReads(t *testing.T, up *oracle.Cluster, first, end int64) {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(up.Address()), kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("events"),
		kgo.DisableAutoCommit(), kgo.ConsumeResetOffset(kgo.NoResetOffset()))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), oracle.Patience)
	defer cancel()
	for next := first; next < end; {
		fetches := client.PollRecords(ctx, int(end-next))
		if err := fetches.Err(); err != nil {
			t.Fatalf("at offset %d: %v", next, err)
		}
		for _, r := range fetches.Records() {
			if r.Offset != next {
				t.Fatalf("the group gets offset %d instead of %d", r.Offset, next)
			}
			next++
		}
	}
}

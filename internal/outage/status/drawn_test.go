package status_test

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/statefile/described"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/status"
)

var unasked = repair.Options{}

func TestIntactBatchesThatDifferHoldTheStart(t *testing.T) {
	for _, picture := range []string{"axcd", "abx"} {
		if report := read(t, facts.Auto, drawn.New(t, picture, "abcd").Dirs...); report.Start == facts.Yes {
			t.Errorf("status overlooks %s beside abcd", picture)
		}
	}
}

func TestIncompleteSwapIsMovedAway(t *testing.T) {
	c := drawn.New(t, "abc|d", "abc|d")
	name := c.Files(0, "*.log")[0]
	c.Must(os.WriteFile(name+".swap", c.Read(name)[:700], 0o600))
	if next := read(t, facts.Auto, c.Dirs...).Next.Line(); !strings.Contains(next, ".log.swap OUT") {
		t.Errorf("next: %s", next)
	}
}

// The cleaner renames the files of a segment one by one, so each may be in another state after a crash.
func TestRetentionIsPredictedAtAnyPointOfASwap(t *testing.T) {
	namesAfterCrash := [][]string{{""}, {"", ".swap"}, {".deleted", ".swap"}, {".swap"}}
	longAfterTheRecords := time.UnixMilli(1 << 43)
	for seed := range fixture.Seeds(t, 30) {
		random := rand.New(rand.NewPCG(seed, 5))
		c := drawn.New(t, "ab|cd")
		for _, kind := range []string{"*.log", "*.index", "*.timeindex"} {
			path := c.Files(0, kind)[0]
			content := c.Read(path)
			c.Must(os.Remove(path))
			for _, suffix := range namesAfterCrash[random.IntN(len(namesAfterCrash))] {
				c.Must(os.WriteFile(path+suffix, content, 0o600))
			}
		}
		// Without the flag, such files would suggest that the topic is compacted.
		s := storetest.At(t, longAfterTheRecords, store.Options{TopicFlags: store.TopicFlags{Policy: evidence.PolicyDelete}}, c.Dirs...)
		report, err := status.Read(t.Context(), s, unasked, facts.Options{Depth: facts.Full})
		c.Must(err)
		if expires := report.Partitions()[0][0].Expires; expires == nil || expires.Records() != 4 {
			t.Errorf("with the files %v, retention deletes %v", c.Files(0, "*"), expires)
		}
	}
}

func TestRecordsOfAnotherReplicaAreNotCalledLost(t *testing.T) {
	c := drawn.New(t, "abcde", "abc")
	c.Must(os.RemoveAll(c.Replica(0)))
	report, err := status.Read(t.Context(), c.Open(), unasked, facts.Options{})
	if c.Must(err); !strings.Contains(report.Reason, "lacks at least 2 records") {
		t.Error(report.Reason)
	}
}

func TestDiagnosisReadsADamagedLogOnceMore(t *testing.T) {
	c := drawn.New(t, strings.Repeat("a", 2000))
	c.Must(os.Remove(filepath.Join(c.Dirs[0], "cleaner-offset-checkpoint")))
	c.Edit(0, 1000, func(b []byte) { b[100] ^= 1 })
	checked, diagnosed := c.Open(), c.Open()
	_, err := facts.Read(t.Context(), checked, facts.Options{})
	c.Must(err)
	_, err = status.Read(t.Context(), diagnosed, unasked, facts.Options{})
	c.Must(err)
	if more, size := diagnosed.FS().Counts().Bytes-checked.FS().Counts().Bytes, int64(len(c.Log(0))); more > size*19/10 {
		t.Errorf("the plan reads %d bytes of a log of %d", more, size)
	}
}

// With ZooKeeper, only --leaders shows that compaction can't have left the gap.
func TestADeletedMiddleSegmentNeedsAnotherReplica(t *testing.T) {
	c := drawn.New(t, "ab|cd|e", "ab|cd|e")
	c.Remove(0, "*2.*")
	c.Must(os.WriteFile(filepath.Join(c.Dirs[0], ".kafka_cleanshutdown"), nil, 0o600))
	other := c.Replica(1)
	c.Dirs = c.Dirs[:1]
	for name, test := range map[string]struct {
		configs      string
		from, assume []string
		want         facts.When
		next         string
	}{
		"an ordinary topic":           {want: facts.Later, next: "--from FETCHED"},
		"a compacted topic":           {configs: "cleanup.policy=delete,compact", want: facts.Yes},
		"another replica has records": {from: []string{other}, want: facts.Later, next: "repair --apply"},
		"the operator accepts it":     {assume: []string{"t-0"}, want: facts.Yes},
	} {
		leaders, err := described.Read(strings.NewReader("Topic: t\tPartitionCount: 1\tReplicationFactor: 2\tConfigs: " + test.configs +
			"\n\tTopic: t\tPartition: 0\tLeader: none\tReplicas: 0,1\tIsr: 0\n"))
		c.Must(err)
		var o repair.Options
		o.Leaders = leaders
		o.From = test.from
		o.AssumeComplete = test.assume
		r, err := status.Read(t.Context(), c.Open(), o, facts.Options{})
		if c.Must(err); r.Start != test.want || !strings.Contains(r.Next.Line(), test.next) {
			t.Errorf("%s: %s (%s), next: %s", name, r.Start, r.Reason, r.Next.Line())
		}
	}
}

func TestALaggingReplicaIsOfferedToCatchUp(t *testing.T) {
	for picture, lags := range map[string]bool{"ab": false, "a": true} {
		screen := read(t, facts.Auto, drawn.New(t, picture, "ab").Dirs...).Screen(status.Verbatim, status.WithCommands)
		if (screen.CatchUp != nil) != lags {
			t.Errorf("%s beside ab: %v", picture, screen.CatchUp)
		}
	}
}

// A script that follows the plan's command would otherwise go back and forth between repair and status.
func TestAPlanThatLeavesAllToStartupStillAdvisesANeededRepair(t *testing.T) {
	c := drawn.New(t, "a", "ab")
	c.Remove(1, "*.index")
	plan, err := repair.Read(t.Context(), c.Open(), repair.Options{})
	c.Must(err)
	ofStatus := read(t, facts.Auto, c.Dirs...).Next
	if !plan.LeavesAllToStartup() || !ofStatus.Repairs() {
		t.Fatalf("the plan has %d steps, and status advises %q", len(plan.Steps), ofStatus.Line())
	}
	if got := status.OfPlan(plan, status.WithCommands).Next; got.Line() != ofStatus.Line() {
		t.Errorf("got %q, want %q", got.Line(), ofStatus.Line())
	}
}

package repair

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

const firstSegment = "00000000000000000000.*"

func TestALostBeginning(t *testing.T) {
	accept := Options{AcceptLoss: []string{"t-0"}}
	t.Run("another copy has it", func(t *testing.T) {
		c := newCluster(t, "ab|cd|ef", "ab|cd|ef")
		c.Remove(0, firstSegment)
		c.gives(unasked, "abcdef", "abcdef")
	})
	t.Run("in a compacted log", func(t *testing.T) {
		c := newCluster(t, "1.|.2|34", "1.|.2|34")
		c.Remove(0, firstSegment)
		c.gives(unasked, "1..234", "1..234")
	})
	t.Run("no copy has it", func(t *testing.T) {
		c := newCluster(t, "ab|cd|ef")
		c.Remove(0, firstSegment)
		c.asks(unasked, decision.Unseen)
		c.gives(accept, "..cdef")
	})
	t.Run("another broker has deleted it on purpose", func(t *testing.T) {
		c := newCluster(t, "ab|cd|ef", "ab|cd|ef")
		c.Remove(0, firstSegment)
		c.Remove(1, firstSegment)
		c.Must(os.WriteFile(filepath.Join(c.Replica(1), "leader-epoch-checkpoint"), []byte("0\n1\n0 2\n"), 0o600))
		if applied := c.apply(unasked); len(applied.Steps)+len(applied.Decisions) > 0 {
			t.Error(describe(applied.Plan))
		}
	})
}

func TestWhenRetentionExcusesADeletedFirstSegment(t *testing.T) {
	const summary = "Topic: t PartitionCount: 1 ReplicationFactor: 2 Configs: "
	const onlyReplica = "Topic: t Partition: 0 Leader: none Replicas: 0 Isr: 0\n"
	cluster := func(pictures ...string) *scene {
		return zooKeeper(t, pictures...).cleanShutdown(0).config("log.retention.bytes=1")
	}
	// This file isn't certain to be the broker's.
	guessed := func(s *scene) *scene { return s.write("config", "log.dirs=/elsewhere\nlog.retention.bytes=1") }
	repairtest.Rows[*scene, bool]{
		"the topic may override it":             {In: cluster("ab|cd|ef"), Want: false},
		"the topic overrides it":                {In: cluster("ab|cd|ef").leaders(summary + "retention.bytes=-1\n" + ledByOther), Want: false},
		"the topic is only compacted":           {In: cluster("ab|cd|ef").leaders(summary + "cleanup.policy=compact\n" + ledByOther), Want: false},
		"the cluster's default may be hidden":   {In: cluster("ab|cd|ef").leaders(summary + "flush.ms=1\n" + ledByOther), Want: false},
		"it may be another broker's":            {In: cluster("ab|cd|ef").leaders(summary + "retention.bytes=1\n" + ledByOther), Want: false},
		"it is known to apply":                  {In: kraft(t, "ab|cd|ef", "ab|cd|ef").setting("retention.bytes", "1").only("0"), Want: true},
		"a guess, and another replica may lead": {In: guessed(cluster("ab|cd|ef")).leaders(ledByOther), Want: false},
		"a guess, and another one has it":       {In: guessed(cluster("ab|cd|ef", "ab|cd|ef")).leaders(offline), Want: false},
		"a guess, and no other replica":         {In: guessed(cluster("ab|cd|ef")).leaders(onlyReplica), Want: true},
	}.Check(t, func(s *scene) bool {
		plan := s.remove(segmentFile(0, 0, ".*")).plan()
		return len(plan.Steps) == 0 && !plan.LeavesDamage()
	})
}

func TestAnAssumedRetentionDoesNotExcuseARenamedFirstSegment(t *testing.T) {
	s := zooKeeper(t, "ab|cd|ef").config("log.retention.bytes=1") // the topic may override it
	log := s.content(segmentFile(0, 0, ".log"))
	s.remove(segmentFile(0, 0, ".*")).write(segmentFile(0, 0, ".log.bak"), log)
	repairtest.Equal(t, "the file", s.plan().decision().MisnamedLog, batchtest.FileName(0, ".log.bak"))
}

// The lost segment had the commit marker. The abort after it is that of another transaction.
func TestAMarkerInALostCompactedSegment(t *testing.T) {
	c := newCluster(t, "1A|+B|-.2|3")
	c.Must(os.WriteFile(filepath.Join(c.Replica(0), "00000000000000000004.snapshot"), batchtest.Snapshot(batchtest.ProducerEntry{
		ProducerID: 5, LastSequence: 1, LastOffset: 3, CoordinatorEpoch: 0, CurrentTxnFirstOffset: 3,
	}), 0o600))
	c.Remove(0, "00000000000000000002.*")
	c.asks(unasked, decision.Unseen)
}

// After a crash, the high watermark is older than the last record.
func TestALostEndHasNoLastOffsetAfterACrash(t *testing.T) {
	c := newCluster(t, "ab|cd")
	c.Remove(0, "00000000000000000002.*")
	c.Remove(0, "*.snapshot")
	watermarks := batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "t", Offset: 3})
	c.Must(os.WriteFile(filepath.Join(c.Dirs[0], "replication-offset-checkpoint"), watermarks, 0o600))
	losses := c.apply(Options{AcceptLoss: []string{"t-0"}}).Losses
	if len(losses) == 0 || losses[len(losses)-1].Last >= 0 {
		t.Errorf("lost: %v", losses)
	}
}

// The gap between the two parts of the first file is the cleaner's.
func TestASegmentUnderTheNameBeforeItToo(t *testing.T) {
	c := newCluster(t, "1..|23|4")
	logs := c.Files(0, "*.log")
	c.Must(os.WriteFile(logs[0], append(c.Read(logs[0]), c.Read(logs[1])...), 0o600))
	c.gives(unasked, "1..234")
}

// Each broker rolls its own segments, so the log of one replica can begin inside a segment of another.
func TestThePlanIsCompleteWhereverRetentionHasCutTheLogs(t *testing.T) {
	rolledAt := func(offset int64) string { return "abcde"[:offset] + "|" + "abcde"[offset:] + "|f" }
	for name, damage := range map[string]func(*scene){
		"no directory":     func(s *scene) { s.remove("0/t-0") },
		"an empty segment": func(s *scene) { s.remove("0/t-0/0*").write(segmentFile(0, 0, ".log"), "") },
		"only zeros":       func(s *scene) { s.zero(0, 0, 1, 2, 3, 4, 5) },
		"a lost segment": func(s *scene) {
			s.remove("0/t-0/"+firstSegment).write("0/t-0/leader-epoch-checkpoint", "0\n1\n0 1\n")
		},
	} {
		for _, roll := range []int64{2, 4} {
			for start := int64(1); start < 4; start++ {
				t.Run(fmt.Sprintf("%s, roll at %d, start at %d", name, roll, start), func(t *testing.T) {
					s := kraft(t, rolledAt(3), rolledAt(roll), rolledAt(start)).setting("retention.ms", "-1")
					s.remove("2/t-0/"+firstSegment).write("2/t-0/leader-epoch-checkpoint", fmt.Sprintf("0\n1\n0 %d\n", start))
					damage(s)
					planned := describe(s.plan().Plan)
					repairtest.Equal(t, "steps", describe(s.repair().Plan), planned)
					s.plans()
				})
			}
		}
	}
}

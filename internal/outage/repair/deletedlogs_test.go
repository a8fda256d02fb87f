package repair

import (
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

func TestTheLastCopyInDeletedFilesIsSaved(t *testing.T) {
	deleted := func(s *scene, base int64) *scene {
		return s.write(segmentFile(0, base, ".log.deleted"), refusedBatch(base, 1))
	}
	const log = "ab|cd"
	repairtest.Rows[*scene, string]{
		"the only replica":           {deleted(kraft(t, log), 6), "warning"},
		"a former active segment":    {deleted(kraft(t, log), 2), "warning"},
		"compaction":                 {deleted(kraft(t, log), 0), ""},
		"no batch":                   {kraft(t, log).write(segmentFile(0, 6, ".log.deleted"), garbage), ""},
		"an empty file":              {In: kraft(t, log).write(segmentFile(0, 6, ".log.deleted"), ""), Want: ""},
		"a file of the cleaner":      {In: kraft(t, log).write(segmentFile(0, 6, ".log.cleaned"), refusedBatch(6, 1)), Want: ""},
		"ZooKeeper with replication": {In: deleted(zooKeeper(t, log), 6).config("zookeeper.connect=h:1"), Want: "info"},
		"a running broker":           {deleted(kraft(t, log), 6).running(0), ""},
		"a follower":                 {deleted(kraft(t, log, log), 6), ""},
		"perhaps a former follower":  {deleted(kraft(t, log, log).inSync(0), 6), "info"},
		"unknown replicas":           {deleted(zooKeeper(t, log), 6), "info"},
		"a single ZooKeeper broker":  {deleted(zooKeeper(t, log), 6).config("zookeeper.connect=h:1", "offsets.topic.replication.factor=1"), "warning"},
	}.Check(t, func(s *scene) string {
		o := s.plan()
		f := o.partitions[len(o.partitions)-1].Given[0].Seen.CheckResult.TruncatedSegments()
		if f == nil {
			return ""
		}
		if f.Severity == finding.Info {
			o.is()
		} else {
			o.is("segments-truncated? 0/t-0").recommends(moveOut)
		}
		return f.Severity.String()
	})
}

func TestOnlyDeletedLogsWithContentAreSaved(t *testing.T) {
	s := kraft(t, "ab").write(segmentFile(0, 6, ".log.deleted"), refusedBatch(6, 2))
	s.write(segmentFile(0, 6, ".index.deleted"), garbage).write(segmentFile(0, 8, ".log.deleted"), "")
	d := s.plans("segments-truncated? 0/t-0").decision()
	repairtest.Equal(t, "the command", d.Recommended.Line(), advice.MoveFilesAway(s.at(segmentFile(0, 6, ".log.deleted"))).Line())
	repairtest.Equal(t, "the last offset", d.Cause.LastOffset, 7)
}

// kafsck usage may offer to delete the files that this rule doesn't list.
func TestDeletedLogsMatterUnlessAnotherBrokerIsKnownToBeInSync(t *testing.T) {
	const marked = "0/t-0" + uniqueID + "-delete"
	cutOff := func() *scene { return zooKeeper(t, "a").write(segmentFile(0, 6, ".log.deleted"), refusedBatch(6, 1)) }
	topic := &cluster.Topic{Partitions: map[int32]*cluster.Partition{0: {ELR: []int32{1}}}}
	repairtest.Rows[*scene, int]{
		"another broker is eligible":       {In: cutOff().only("0/t-0"), Want: 0},
		"that may be this broker":          {In: cutOff().remove("0/meta.properties").only("0/t-0"), Want: 1},
		"the metadata lacks the partition": {In: cutOff().rename("0/t-0", "0/t-1").only("0/t-1"), Want: 1},
		"the partition was deleted":        {In: cutOff().remove("0/meta.properties").rename("0/t-0", marked).only(marked), Want: 0},
	}.Check(t, func(s *scene) int { return len(evidence.TruncatedLogs(s.open().Targets()[0].Partition, topic)) })
}

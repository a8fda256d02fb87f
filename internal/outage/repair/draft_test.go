package repair

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/outage/repair/draft"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// replaces checks which files of broker 0's t-0 the draft writes or removes.
func (s *scene) replaces(want ...string) {
	s.Helper()
	o := s.plan()
	r := o.replica(0)
	result, err := draft.Build(s.Context(), o.cluster.Store, r, s.at("stage"))
	s.Must(err)
	var got []string
	for _, change := range result.Changes {
		got = append(got, strings.TrimLeft(filepath.Base(change.Path), "0"))
	}
	o.lists("changed files", got, want)
}

func TestOnlyTheFilesOfTheDamagedSegmentAreReplaced(t *testing.T) {
	s := zooKeeper(t, "a|bc|d", "a|bc|d").zero(0, 1).write(segmentFile(0, 1, ".index.deleted"), "")
	s.write(segmentFile(0, 0, ".index.swap"), "").replaces("1.index", "1.log", "1.timeindex")
}

func TestTheSegmentBeforeARestoredOneGetsNewIndexes(t *testing.T) {
	zooKeeper(t, "a|bc|d", "a|bc|d").remove("0/t-0/*1.*").replaces(".index", ".timeindex", "1.index", "1.log", "1.timeindex")
}

func TestIndexesWithoutALogGoWithARewrite(t *testing.T) {
	s := zooKeeper(t, "ab|cd|e", "abcd|e").remove(segmentFile(0, 2, ".log"), segmentFile(0, 0, ".log"))
	s.repair().logs("abcde")
	repairtest.Equal(t, "indexes", len(s.Files(0, "*.index")), len(s.Files(0, "*.log")))
}

func TestALogThatDropsAllItsSnapshotsGetsANewOne(t *testing.T) {
	s := zooKeeper(t, "A+xy", "A+/C").catchUp()
	s.repair().logs("A+C").lists("snapshots", s.Files(0, "*.snapshot"), []string{s.at(segmentFile(0, 3, ".snapshot"))})
}

func TestTheCheckOfADraftRebuildsWhatThePlanHasMissed(t *testing.T) {
	s := zooKeeper(t, "ab|c|d", "ab|c|d").zero(0, 0)
	o := s.plan()
	r := o.replica(0)
	s.badIndex(0, 2)
	_, err := draft.Build(t.Context(), o.cluster.Store, r, s.at("stage"))
	s.Must(err)
	repairtest.Equal(t, "the index", s.content("stage/t-0/"+batchtest.FileName(2, ".index")), "")
}

func TestADraftWithUnplannedDamageIsRefused(t *testing.T) {
	s := zooKeeper(t, "ab|c|d|e").copyDir("0/t-0", "0/t-0.bak").zero(0, 0).write("0/notes/todo", "")
	o := s.plan()
	s.tear(segmentFile(0, 2, ".log")).tear(segmentFile(0, 3, ".log"))
	changes, err := preparePartition(t.Context(), o.Plan, o.partitions[0], t.TempDir())
	s.Must(err)
	repairtest.Equal(t, "changes", len(changes), 0)
	o.is("move-away 0/notes", "check-failed? 0/t-0") // the spare copy stays
	repairtest.Mentions(t, o.decision().Situation, batchtest.FileName(2, ".log"), true)
}

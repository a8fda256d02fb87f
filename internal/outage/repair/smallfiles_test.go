package repair

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/repair/files"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func (o outline) rebuilds(want ...string) outline {
	o.s.Helper()
	var got []string
	for _, step := range o.Steps {
		if step.Kind != planned.Rebuild {
			continue
		}
		for _, name := range step.Files {
			got = append(got, o.relative(filepath.Join(step.Path, name)))
		}
	}
	return o.lists("rebuilt files", got, want)
}

func TestAMissingTopicIDIsWritten(t *testing.T) {
	const file = "0/t-0/partition.metadata"
	s := kraft(t, "a")
	want := s.content(file)
	s.remove(file).plans("write-topic-id 0/t-0").advises(advice.ToRepair, nobody, repairOne)
	s.repair().leaves(file, want)
}

func TestOnlyTheDamagedIndexIsRebuilt(t *testing.T) {
	s := zooKeeper(t, "ab|c").badIndex(0, 0).write(segmentFile(0, 0, ".timeindex.deleted"), "")
	o := s.plans("rebuild 0/t-0").rebuilds(segmentFile(0, 0, ".index")).advises(advice.ToRebuildIndex, nobody, "rebuild-index --in-place")
	repairtest.Mentions(t, firstOf(t, o.Steps).Text, "more", false)
	before, err := os.Stat(s.at(segmentFile(0, 0, ".timeindex")))
	s.Must(err)
	s.repair().leaves(segmentFile(0, 0, ".index"), "")
	after, err := os.Stat(s.at(segmentFile(0, 0, ".timeindex")))
	s.Must(err)
	repairtest.Equal(t, "the time index is the same file", os.SameFile(before, after), true)
}

func TestRebuildIndexIsNotAdvisedIfMoreIsNeeded(t *testing.T) {
	zooKeeper(t, "ab|c").badIndex(0, 0).remove("0"+leaderEpochs).plan().advises(advice.ToRepair, nobody, repairOne)
	zooKeeper(t, "ab|c").badIndex(0, 0).malformed(0).plan().advises(advice.ToRepair, nobody, repairOne)
	zooKeeper(t, "ab|cd|e").badIndex(0, 0).zero(0, 2).readOnly("0").plan().nextIs("make writable")
}

func TestStartupRebuildsTheIndexesThatItRecovers(t *testing.T) {
	s := kraft(t, "ab|c").badIndex(0, 2)
	s.plans("startup").advises(advice.ToStart, nobody, byHand)
	s.tear(segmentFile(0, 2, ".log")).plans("startup")
	zooKeeper(t, "ab|c").badIndex(0, 2).badIndex(0, 0).plans("rebuild 0/t-0")
}

func TestIndexesOfADamagedSegmentStayAsEvidence(t *testing.T) {
	s := zooKeeper(t, "ab|cd|ef|g").zero(0, 2).badIndex(0, 0).badIndex(0, 2).badIndex(0, 4)
	o := s.repair().rebuilds(segmentFile(0, 0, ".index"), segmentFile(0, 4, ".index")).leaves(segmentFile(0, 2, ".index"), garbage)
	repairtest.Mentions(t, firstOf(t, o.Steps).Text, "1 more", true)
}

func TestTransactionFilesAfterALossStayAsEvidence(t *testing.T) {
	s := kraft(t, "A-|c|d|E-|G-").cleanShutdown(0).remove("0/t-0/*3.*")
	for _, base := range []int64{0, 4, 6} {
		s.write(segmentFile(0, base, ".txnindex"), garbage)
	}
	s.write(segmentFile(0, 4, ".snapshot"), garbage).plan().rebuilds(segmentFile(0, 0, ".txnindex"))
}

func TestAMissingTransactionIndexIsRebuilt(t *testing.T) {
	s, file := zooKeeper(t, "A-|c"), segmentFile(0, 0, ".txnindex")
	want := s.content(file)
	s.remove(file).repair().leaves(file, want)
}

func TestAMissingSnapshotIsRebuilt(t *testing.T) {
	s := zooKeeper(t, "A+B").cleanShutdown(0).remove("0/t-0/*.snapshot")
	s.plan().rebuilds(segmentFile(0, 3, ".snapshot")).advises(advice.ToRebuildIndex, nobody, "rebuild-index --kinds --in-place")
}

func TestOnlyFilesThatStopTheBrokerAreMovedAway(t *testing.T) {
	s := zooKeeper(t, "a").write("0/t-0/notes.txt", "x").write("0/t-0/server.log", "x")
	s.repair().is("move-away 0/t-0").leaves("0/t-0/notes.txt", "x")
	repairtest.Equal(t, "server.log exists", s.exists("0/t-0/server.log"), false)
}

func TestWhichFileFixesAFinding(t *testing.T) {
	r := zooKeeper(t, "ab").plan().partitions[0].Replicas[0]
	index, snapshot, log := batchtest.FileName(0, ".index"), batchtest.FileName(0, ".snapshot"), batchtest.FileName(0, ".log")
	wrong := func(file string) *finding.Finding {
		return repairtest.Finding(finding.IndexOffsetMismatch, finding.Error, file)
	}
	fix := func(f *finding.Finding) string {
		if name, ok := files.NewDerived(r.Log, r.Rewritten).FileThatFixes(f); ok {
			return name
		}
		return ""
	}
	oldSnapshot := repairtest.Finding(finding.SnapshotMismatch, finding.Warning, snapshot)
	tooLarge := repairtest.Finding(finding.LoadFails, finding.Error, index)
	repairtest.Rows[*finding.Finding, string]{
		"a wrong index":                  {wrong(index), index},
		"only a note":                    {repairtest.Finding(finding.IndexOffsetMismatch, finding.Info, index), ""},
		"a missing index":                {repairtest.Finding(finding.IndexMissing, finding.Warning, log), index},
		"an index that startup swaps in": {wrong(index + ".swap"), index + ".swap"},
		"a deleted index":                {wrong(index + ".deleted"), ""},
		"an index without an offset":     {wrong("x.index"), ""},
		"a log is never derived":         {wrong(log), ""},
		"nor is a cleaned log":           {wrong(log + ".swap"), ""},
		"a wrong owner":                  {repairtest.Finding(finding.OwnerMismatch, finding.Error, index), ""},
		"an index that is too large":     {tooLarge, index},
		"a snapshot that startup loads":  {repairtest.Finding(finding.SnapshotMismatch, finding.Error, snapshot), snapshot},
		"a snapshot that nothing needs":  {oldSnapshot, ""},
	}.Check(t, fix)

	r.Seen.Config.IndexInterval.Value, _ = files.Overfull(r.Seen, tooLarge)
	repairtest.Equal(t, "the topic's interval just fits", fix(tooLarge), index)
	r.Seen.Config.IndexInterval.Value--
	repairtest.Equal(t, "it would be too large again", fix(tooLarge), "")
	r.Rewritten = true
	repairtest.Equal(t, "a snapshot of a new log", fix(oldSnapshot), snapshot)
	r.Rewritten = false
	r.Seen.Findings = append(r.Seen.Findings, new(finding.At(finding.TxnIndexEntryMissing, batchtest.FileName(0, ".txnindex"))))
	repairtest.Equal(t, "a snapshot that a .txnindex is made from", fix(oldSnapshot), snapshot)
}

func TestWhichFilesCanBeDerivedBesideDamage(t *testing.T) {
	r := zooKeeper(t, "ab|cd|e").zero(0, 2).plan().replica(0)
	canDerive := func(name string) bool {
		return files.DamageOf(r.Partition.Seen, r.Seen).AllowsRebuild(r.Seen, logdir.ParseName(name))
	}
	txnIndex := batchtest.FileName(0, ".txnindex")
	repairtest.Rows[string, bool]{
		"a .txnindex just before the loss": {txnIndex, true},
		"a snapshot":                       {batchtest.FileName(4, ".snapshot"), false},
		"an index without a log":           {batchtest.FileName(9, ".index"), false},
	}.Check(t, canDerive)
	r = zooKeeper(t, "ab|cd|e").tear(segmentFile(0, 2, ".log")).plan().replica(0)
	repairtest.Equal(t, "no offset is lost", canDerive(txnIndex), true)
}

func TestAnIndexThatProvesALossStays(t *testing.T) {
	s := zooKeeper(t, strings.Repeat("a", 24)).cleanShutdown(0)
	log := segmentFile(0, 0, ".log")
	s.write(log, s.content(log)[:len(s.content(log))/2]).plans(unseenReplica)
}

func TestATransactionIndexWithoutAbortsIsRemoved(t *testing.T) {
	s, file := zooKeeper(t, "A+|c"), segmentFile(0, 0, ".txnindex")
	s.write(file, garbage).repair()
	repairtest.Equal(t, "the file exists", s.exists(file), false)
}

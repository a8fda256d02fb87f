package repair

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func (o outline) rebuilds(want ...string) outline {
	o.s.Helper()
	var got []string
	for _, step := range o.Steps {
		if step.Kind != Rebuild {
			continue
		}
		for _, name := range step.Files {
			got = append(got, o.relative(filepath.Join(step.Path, name)))
		}
	}
	return o.lists("rebuilt files", got, want)
}

func TestRemedyForATopicID(t *testing.T) {
	type f = topicIDFile
	rows[f, StepKind]{
		"a readable id is never replaced":       {f{valid: true, idKnown: true}, ""},
		"damaged":                               {f{damaged: true, idKnown: true}, WriteTopicID},
		"the records would become a stray":      {f{missing: true, idKnown: true, assigned: true, hasRecords: true}, WriteTopicID},
		"restored records would become a stray": {f{missing: true, idKnown: true, assigned: true, getsRecords: true}, WriteTopicID},
		"an empty stray loses nothing":          {f{missing: true, idKnown: true, assigned: true}, ""},
		"ZooKeeper needs no id":                 {f{missing: true, idKnown: true, hasRecords: true}, ""},
		"a new directory":                       {f{missing: true, idKnown: true, newDirectory: true}, WriteTopicID},
		"a new directory before Kafka 2.8":      {f{missing: true, newDirectory: true, zooKeeper: true}, ""},
		"ZooKeeper has the unknown id":          {f{damaged: true, zooKeeper: true}, MoveAway},
		"the metadata log has a fixed id":       {f{damaged: true, metadataLog: true}, MoveAway},
		"KRaft would make it a stray":           {f{damaged: true}, ""},
	}.check(t, f.remedy)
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
	mentions(t, firstOf(t, o.Steps).Text, "more", false)
	before, err := os.Stat(s.at(segmentFile(0, 0, ".timeindex")))
	s.Must(err)
	s.repair().leaves(segmentFile(0, 0, ".index"), "")
	after, err := os.Stat(s.at(segmentFile(0, 0, ".timeindex")))
	s.Must(err)
	equal(t, "the time index is the same file", os.SameFile(before, after), true)
}

func TestRebuildIndexIsNotAdvisedIfMoreIsNeeded(t *testing.T) {
	zooKeeper(t, "ab|c").badIndex(0, 0).remove("0"+leaderEpochs).plan().advises(advice.ToRepair, nobody, repairOne)
	zooKeeper(t, "ab|c").badIndex(0, 0).malformed(0).plan().advises(advice.ToRepair, nobody, repairOne)
	zooKeeper(t, "ab|cd|e").badIndex(0, 0).zero(0, 2).readOnly("0").plan().nextIs("make writable")
}

func TestStartupRebuildsTheIndexesThatItRecovers(t *testing.T) {
	s := zooKeeper(t, "ab|c").badIndex(0, 2)
	s.plans("startup").advises(advice.ToStart, nobody, byHand)
	s.tear(segmentFile(0, 2, ".log")).plans("startup")
	zooKeeper(t, "ab|c").badIndex(0, 2).badIndex(0, 0).plans("rebuild 0/t-0")
}

func TestIndexesOfADamagedSegmentStayAsEvidence(t *testing.T) {
	s := zooKeeper(t, "ab|cd|ef|g").zero(0, 2).badIndex(0, 0).badIndex(0, 2).badIndex(0, 4)
	o := s.repair().rebuilds(segmentFile(0, 0, ".index"), segmentFile(0, 4, ".index")).leaves(segmentFile(0, 2, ".index"), garbage)
	mentions(t, firstOf(t, o.Steps).Text, "1 more", true)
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
	equal(t, "server.log exists", s.exists("0/t-0/server.log"), false)
}

func TestWhichFileFixesAFinding(t *testing.T) {
	r := zooKeeper(t, "ab").plan().partitions[0].replicas[0]
	index, snapshot, log := batchtest.FileName(0, ".index"), batchtest.FileName(0, ".snapshot"), batchtest.FileName(0, ".log")
	wrong := func(file string) *finding.Finding {
		return newFinding(finding.IndexOffsetMismatch, finding.Error, file)
	}
	fix := func(f *finding.Finding) string {
		if name, ok := r.derivedFiles().fileThatFixes(f); ok {
			return name
		}
		return ""
	}
	oldSnapshot := newFinding(finding.SnapshotMismatch, finding.Warning, snapshot)
	tooLarge := newFinding(finding.LoadFails, finding.Error, index)
	rows[*finding.Finding, string]{
		"a wrong index":                  {wrong(index), index},
		"only a note":                    {newFinding(finding.IndexOffsetMismatch, finding.Info, index), ""},
		"a missing index":                {newFinding(finding.IndexMissing, finding.Warning, log), index},
		"an index that startup swaps in": {wrong(index + ".swap"), index + ".swap"},
		"a deleted index":                {wrong(index + ".deleted"), ""},
		"an index without an offset":     {wrong("x.index"), ""},
		"a log is never derived":         {wrong(log), ""},
		"nor is a cleaned log":           {wrong(log + ".swap"), ""},
		"a wrong owner":                  {newFinding(finding.OwnerMismatch, finding.Error, index), ""},
		"an index that is too large":     {tooLarge, index},
		"a snapshot that startup loads":  {newFinding(finding.SnapshotMismatch, finding.Error, snapshot), snapshot},
		"a snapshot that nothing needs":  {oldSnapshot, ""},
	}.check(t, fix)

	r.Config.IndexInterval.Value, _ = r.overfull(tooLarge)
	equal(t, "the topic's interval just fits", fix(tooLarge), index)
	r.Config.IndexInterval.Value--
	equal(t, "it would be too large again", fix(tooLarge), "")
	r.logRewritten = true
	equal(t, "a snapshot of a new log", fix(oldSnapshot), snapshot)
	r.logRewritten = false
	r.Findings = append(r.Findings, new(finding.At(finding.TxnIndexEntryMissing, batchtest.FileName(0, ".txnindex"))))
	equal(t, "a snapshot that a .txnindex is made from", fix(oldSnapshot), snapshot)
}

func TestWhichFilesCanBeDerivedBesideDamage(t *testing.T) {
	p, r := zooKeeper(t, "ab|cd|e").zero(0, 2).plan().replica(0)
	canDerive := func(name string) bool { return r.canDerive(logdir.ParseName(name), p.damageOf(r)) }
	txnIndex := batchtest.FileName(0, ".txnindex")
	rows[string, bool]{
		"a .txnindex just before the loss": {txnIndex, true},
		"a snapshot":                       {batchtest.FileName(4, ".snapshot"), false},
		"an index without a log":           {batchtest.FileName(9, ".index"), false},
	}.check(t, canDerive)
	p, r = zooKeeper(t, "ab|cd|e").tear(segmentFile(0, 2, ".log")).plan().replica(0)
	equal(t, "no offset is lost", canDerive(txnIndex), true)
}

func TestAnIndexThatProvesALossStays(t *testing.T) {
	s := zooKeeper(t, strings.Repeat("a", 24)).cleanShutdown(0)
	log := segmentFile(0, 0, ".log")
	s.write(log, s.content(log)[:len(s.content(log))/2]).plans(unseenReplica)
}

func TestATransactionIndexWithoutAbortsIsRemoved(t *testing.T) {
	s, file := zooKeeper(t, "A+|c"), segmentFile(0, 0, ".txnindex")
	s.write(file, garbage).repair()
	equal(t, "the file exists", s.exists(file), false)
}

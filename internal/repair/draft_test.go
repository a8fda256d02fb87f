package repair

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestWhichSnapshotsFitANewLog(t *testing.T) {
	log := rewrittenLog{validTo: 10, fetchedGaps: offsets.Span{First: 3, Last: 5}}
	rows[int64, StepKind]{
		"in its own compacted part": {4, ""},
		"at the end":                {10, ""},
		"past the end":              {11, Rebuild},
	}.check(t, log.snapshotRemedy)

	log.otherBase = true
	rows[int64, StepKind]{
		"among the gaps that the other copy fetched": {4, MoveAway},
		"after those gaps":                           {6, Rebuild},
	}.check(t, log.snapshotRemedy)
}

// replaces checks which files of broker 0's t-0 the draft writes or removes.
func (s *scene) replaces(want ...string) {
	s.Helper()
	o := s.plan()
	p, r := o.replica(0)
	changes, err := p.draft(s.Context(), r, s.at("stage"))
	s.Must(err)
	var got []string
	for _, change := range changes {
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
	equal(t, "indexes", len(s.Files(0, "*.index")), len(s.Files(0, "*.log")))
}

func TestALogThatDropsAllItsSnapshotsGetsANewOne(t *testing.T) {
	s := zooKeeper(t, "A+xy", "A+/C").catchUp()
	s.repair().logs("A+C").lists("snapshots", s.Files(0, "*.snapshot"), []string{s.at(segmentFile(0, 3, ".snapshot"))})
}

func TestTheCheckOfADraftRebuildsWhatThePlanHasMissed(t *testing.T) {
	s := zooKeeper(t, "ab|c|d", "ab|c|d").zero(0, 0)
	p, r := s.plan().replica(0)
	s.badIndex(0, 2)
	_, err := p.draft(t.Context(), r, s.at("stage"))
	s.Must(err)
	equal(t, "the index", s.content("stage/t-0/"+batchtest.FileName(2, ".index")), "")
}

func TestADraftWithUnplannedDamageIsRefused(t *testing.T) {
	s := zooKeeper(t, "ab|c|d|e").copyDir("0/t-0", "0/t-0.bak").zero(0, 0).write("0/notes/todo", "")
	o := s.plan()
	p, _ := o.replica(0)
	s.tear(segmentFile(0, 2, ".log")).tear(segmentFile(0, 3, ".log"))
	changes, err := p.prepare(t.Context(), t.TempDir())
	s.Must(err)
	equal(t, "changes", len(changes), 0)
	o.is("move-away 0/notes", "check-failed? 0/t-0") // the spare copy stays
	mentions(t, o.decision().Situation, batchtest.FileName(2, ".log"), true)
}

func TestWhichErrorsANewLogMayKeep(t *testing.T) {
	s := zooKeeper(t, "ab|c", "ab|c").zero(0, 0).malformed(1).found(1, finding.IndexOffsetMismatch, "x")
	p, r := s.plan().replica(0)
	expects := func(code finding.Code) bool { return (&draft{p: p, r: r}).expects(new(finding.At(code, "x"))) }
	rows[finding.Code, bool]{
		"records that a producer wrote malformed":    {finding.RecordUndecodable, true},
		"a wrong index, although a copy has one too": {finding.IndexOffsetMismatch, false},
		"a hole without a placeholder":               {finding.RecordsMissing, false},
	}.check(t, expects)
	p.epochs = nil
	equal(t, "a hole in a format without placeholders", expects(finding.RecordsMissing), true)
}

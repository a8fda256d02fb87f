package repair

import (
	"cmp"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

func TestOffsetsAtStake(t *testing.T) {
	const unknown = -1
	type d = damagedRecords
	count := func(records int64) facts.RecordCount { return facts.RecordCount{Records: records} }
	repairtest.Rows[d, int64]{
		"another replica has all":            {d{reported: 9, hasHolder: true}, 0},
		"the running leader has all":         {d{reported: 9, lostEverywhere: count(2), hasHolder: true, leaderRuns: true}, 0},
		"another replica has some":           {d{reported: 9, lostEverywhere: count(2), hasHolder: true}, 2},
		"nothing is known to be lost":        {d{reported: 9}, unknown},
		"all is lost":                        {d{reported: 9, lostEverywhere: count(9)}, 9},
		"startup truncates the only replica": {d{reported: 9, lostEverywhere: count(2), startupLoses: true, assigned: 1, copies: 1}, unknown},
		"startup keeps the only replica":     {d{reported: 9, lostEverywhere: count(2), assigned: 1, copies: 1}, 2},
		"another broker has a replica":       {d{reported: 9, lostEverywhere: count(2), startupLoses: true, assigned: 2, copies: 1}, 2},
		"there is a backup":                  {d{reported: 9, lostEverywhere: count(2), startupLoses: true, assigned: 1, copies: 2}, 2},
		"the end is lost too":                {d{reported: 9, lostEverywhere: count(2), startupLoses: true, copies: 2, endUnknown: true}, unknown},
		"a quick check":                      {d{reported: 9, lostEverywhere: count(2), startupLoses: true, copies: 2, partlyRead: true}, unknown},
	}.Check(t, func(in d) int64 { return cmp.Or(in.atStake(), new(count(unknown))).Records })
}

func TestCostsNameOrCountThePartitions(t *testing.T) {
	type losses = []*planned.Loss
	loss := func(partition string, first, last int64) *planned.Loss {
		return &planned.Loss{Partition: partition, First: first, Last: last}
	}
	repairtest.Rows[losses, string]{
		"two partitions":     {losses{loss("t-0", 1, 2), loss("t-1", 5, 5)}, "offsets 1-2 in t-0 and offset 5 in t-1"},
		"an unknown end":     {losses{loss("t-0", 3, -1)}, "the end of t-0 (from offset 3)"},
		"a partly known end": {losses{loss("t-0", 1, 2), loss("t-0", 3, -1)}, "the end of t-0 (from offset 1)"},
		"a hole and the end": {losses{loss("t-0", 1, 2), loss("t-0", 7, -1)}, "offsets 1-2 in t-0 and the end of t-0 (from offset 7)"},
		"only offset 0":      {In: losses{loss("t-0", 0, 0)}, Want: "offset 0 in t-0"},
		"the whole log":      {In: losses{loss("t-0", 0, -1)}, Want: "the end of t-0 (from offset 0)"},
		"three partitions":   {In: losses{loss("t-0", 1, 1), loss("t-1", 1, 1), loss("t-2", 1, 1)}, Want: "offset 1 in t-0, offset 1 in t-1 and offset 1 in t-2"},
		"many partitions":    {losses{loss("t-0", 1, 2), loss("t-1", 1, 2), loss("t-2", 1, 2), loss("t-3", 1, 2)}, "records in 4 partitions"},
	}.Check(t, lossText)
}

func (o outline) costs() string { return strings.Join(o.Costs().Sentences(), ". ") }

func TestCostsNameThePartitionsThatLoseNothing(t *testing.T) {
	partition := func(number int32) *planned.Partition {
		return &planned.Partition{Seen: &survey.Partition{Name: logdir.PartitionDir{Topic: "t", Partition: number}}}
	}
	losing := partition(0)
	whole := partition(1)
	restore := func(p *planned.Partition) *planned.Step { return &planned.Step{Of: p, Restored: 1} }
	type steps = []*planned.Step
	repairtest.Rows[steps, string]{
		"one partition":            {In: steps{restore(whole)}, Want: ", and fully repairs t-1"},
		"two of its replicas":      {In: steps{restore(whole), restore(whole)}, Want: ", and fully repairs t-1"},
		"two partitions":           {In: steps{restore(whole), restore(partition(2))}, Want: ", and fully repairs t-1 and 1 more partition"},
		"only some records return": {In: steps{restore(losing)}, Want: ""},
		"only an index is rebuilt": {In: steps{{Of: whole, Kind: planned.Rebuild}}, Want: ""},
	}.Check(t, func(all steps) string {
		ofInterruptedRepair := &planned.Loss{Partition: "u-0"}
		work := planned.Work{Steps: all, Losses: []*planned.Loss{{Of: losing}, ofInterruptedRepair}}
		return strings.TrimPrefix(gainText(work), "keeps the intact records")
	})
}

func TestCostsPromiseUnusedOffsetsOnlyAfterAMarkedEnd(t *testing.T) {
	emptied := kraft(t, "a").remove("0/t-0/0*").write(segmentFile(0, 0, ".log"), "").losesPower(0, 1)
	repairtest.Rows[*scene, bool]{
		"a power cut took the end": {In: kraft(t, "ab").losesPower(0, 4), Want: true},
		"it took the only record":  {In: emptied, Want: true},
		"a hole":                   {In: kraft(t, "abc|d").zero(0, 1), Want: false},
	}.Check(t, func(s *scene) bool { return strings.Contains(s.plan().costs(), "prevents the reuse of offsets") })
}

func TestCostsCoverOnlyTheAnswersInTheSuggestedCommand(t *testing.T) {
	atLostEnd := kraft(t, "aB").losesPower(0, 4).plans("transaction? 0/t-0")
	repairtest.Mentions(t, atLostEnd.costs(), "the end of t-0 (from offset 2)", true)
	repairtest.Equal(t, "a loss that isn't accepted", lostBeginning(t).plan().costs(), "")
	repairtest.Equal(t, "a lost marker", lostMarker(t).plan().costs(), "")
}

func TestCostsSayThatReplicasCatchUpAfterAPowerCut(t *testing.T) {
	repairtest.Rows[*scene, bool]{
		"all have lost power":   {In: kraft(t, "abc", "a").losesPower(0, 2).losesPower(1, 2), Want: true},
		"none has more records": {In: kraft(t, "a", "a").losesPower(0, 2).losesPower(1, 2), Want: false},
		"a hole is filled":      {In: kraft(t, "ab|c", "ab|c").zero(0, 0), Want: false},
	}.Check(t, func(s *scene) bool {
		return strings.Contains(s.plan().costs(), "gives each replica the newest records")
	})
}

func TestNothingIsAtStakeIfAnotherMachineHasTheRecords(t *testing.T) {
	remedy := zooKeeper(t, "ab|c", "ab|c").zero(0, 0).digest(1).plans("fetch? 0/t-0").remedy()
	repairtest.Equal(t, "at stake", remedy.AtStake.Records, 0)
}

func TestCostsDoNotPromiseUnusedOffsetsWithoutAPlaceholder(t *testing.T) {
	s := kraft(t, "ab").losesPower(0, 4)
	unknownEnd := s.plan()
	unknownEnd.Losses[0].Last = -1
	repairtest.Mentions(t, unknownEnd.costs(), "reuse", false)

	unknownEpoch := s.plan()
	unknownEpoch.replica(0).Log.Terms.Epochs = nil
	repairtest.Mentions(t, unknownEpoch.costs(), "reuse", false)
}

func TestLostOffsetsAreOnlyAtStakeInAProblemOfTheLog(t *testing.T) {
	p := kraft(t, "abc|d").zero(0, 1).plan().replica(0).Partition.Seen
	repairtest.Rows[finding.Code, bool]{
		"a damaged batch":   {In: finding.BatchCRCMismatch, Want: true},
		"a stray partition": {In: finding.PartitionStray, Want: false},
	}.Check(t, func(code finding.Code) bool {
		return atStake(p, p.Replicas[0], NoRemedy(&facts.Problem{Code: code, Records: 4}), facts.RecordCount{Records: 1}) != nil
	})
}

func TestNothingIsAtStakeBesideAnIntactCopyEvenIfTheAdviceHasNoSource(t *testing.T) {
	repairtest.Rows[*scene, bool]{
		"the other copy is intact": {In: kraft(t, "abc|d", "abc|d").zero(0, 1), Want: true},
		"it is damaged elsewhere":  {In: kraft(t, "abc|d", "abc|d").zero(0, 1).zero(1, 2), Want: false},
	}.Check(t, func(s *scene) bool {
		r := s.plan().replica(0)
		count := atStake(r.Partition.Seen, r.Seen, NoRemedy(&facts.Problem{Code: finding.BatchCRCMismatch, Records: 3}), facts.RecordCount{})
		return count != nil && count.Records == 0
	})
}

package repair

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

const asksAboutSurplus = "reused-offsets? 0/t-0"

func refusedBatch(offset int64, records int) string {
	return string(batchtest.NewBatch(offset, 1<<42, slices.Repeat([]batchtest.Record{batchtest.KV("k", "x")}, records)...).Encode())
}

// insert puts bytes before the batch with an offset.
func (s *scene) insert(node int, offset int64, inserted string) *scene {
	var batch string
	s.Edit(node, offset, func(b []byte) { batch = string(b) })
	for _, log := range s.Files(node, "*.log") {
		path := strings.TrimPrefix(log, s.Root)
		s.write(path, strings.Replace(s.content(path), batch, inserted+batch, 1))
	}
	return s
}

func TestOnlyRefusedRecordsGoAfterAFailedAppend(t *testing.T) {
	for seed := range fixture.Seeds(t, 20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			s := kraft(t, slices.Repeat([]string{"abc|dE+|ghi"}, 1+random.IntN(2))...)
			undamaged := s.Log(0)
			offset := random.Int64N(9)
			refused := ""
			var total int64
			for range 1 + random.IntN(3) {
				records := 1 + random.IntN(5)
				refused += refusedBatch(offset, records)
				total += int64(records)
			}
			for node := range 1 + random.IntN(len(s.Dirs)) {
				s.insert(node, offset, refused).cleanShutdown(node)
			}
			count := fmt.Sprintf(" %d intact record", total)
			o := s.plans(asksAboutSurplus).recommends(giveUp)
			repairtest.Equal(t, "at stake", o.decision().RecordsAtStake, total)
			repairtest.Mentions(t, o.decision().Recommended.Instruction, count, true)
			o = s.acceptLoss().repair()
			repairtest.Mentions(t, describe(o.Plan), count, true)
			repairtest.Equal(t, "costs", len(o.Costs().Sentences()), 1)
			for node := range s.Dirs {
				repairtest.Equal(t, "the log", s.Log(node), undamaged)
			}
		})
	}
}

func TestWhichRecordsAreSurplus(t *testing.T) {
	stopped := func() *scene { return kraft(t, "abcd|efgh").cleanShutdown(0) }
	appended := func(base int64, batches string) *scene {
		s := stopped()
		return s.write(segmentFile(0, base, ".log"), s.content(segmentFile(0, base, ".log"))+batches)
	}
	wrongOffset := func(offset int64, stored byte) *scene {
		s := stopped()
		s.Edit(0, offset, func(b []byte) { b[7] = stored })
		return s
	}
	repairtest.Rows[*scene, int64]{
		"a series that goes back":       {stopped().insert(0, 3, refusedBatch(0, 1)+refusedBatch(1, 2)), 3},
		"such a series at the end":      {appended(4, refusedBatch(5, 1)+refusedBatch(6, 1)), 2},
		"before a roll":                 {appended(0, refusedBatch(4, 2)), 2},
		"a failed append after damage":  {stopped().insert(0, 2, garbage+refusedBatch(2, 2)), 2},
		"perhaps the value of a record": {stopped().insert(0, 3, garbage+refusedBatch(0, 2)), 0},
		"a copy of another segment":     {appended(0, stopped().content(segmentFile(0, 4, ".log"))), 0},
		"a damaged offset":              {wrongOffset(2, 1), 0},
		"a damaged last offset":         {wrongOffset(7, 4), 0},
		"deleted records":               {stopped().insert(0, 1, refusedBatch(1, 1)).write("0"+logStarts, entry(2)), 0},
	}.Check(t, func(s *scene) int64 { return s.plan().replica(0).Seen.Surplus.Records })
}

func TestSurplusThatStartupRemovesIsOnlyNamed(t *testing.T) {
	s := kraft(t, "abcd").insert(0, 2, refusedBatch(2, 2)).zero(0, 0)
	repairtest.Mentions(t, strings.Join(s.plan().Costs().Sentences(), ". "), "2 intact records", true)
	o := s.cleanShutdown(0).plans(asksAboutSurplus)
	repairtest.Mentions(t, o.decision().Recommended.Instruction, "loss of offset 0", true)
	repairtest.Equal(t, "at stake", o.remedy().AtStake.Records, 3)
}

func TestOtherDecisionsCoverTheSurplus(t *testing.T) {
	s := kraft(t, "abc", "abc").insert(0, 1, refusedBatch(1, 2)).cleanShutdown(0)
	s.prefer(0).plans(asksAboutSurplus)
	s.prefer(1).repair().logs("abc", "abc")

	s = kraft(t, "abc|d|e|f").insert(0, 1, refusedBatch(1, 2)).remove(segmentFile(0, 4, ".*")).cleanShutdown(0)
	repairtest.Mentions(t, s.plans("lost-records? 0/t-0").decision().Recommended.Instruction, "2 intact records", true)
}

func TestACombinedCommandNamesEachSurplus(t *testing.T) {
	s := zooKeeper(t, "abc|d|e|f").insert(0, 1, refusedBatch(1, 2)).copyDir("0/t-0", "0/t-1").cleanShutdown(0)
	const alone = "Topic: t Partition: %d Leader: none Replicas: 0 Isr: 0\n"
	together := firstOf(t, s.leaders(fmt.Sprintf(alone+alone, 0, 1)).plan().Together())
	s.options = Options{}
	onlyBroker := s.remove("0/t-?/" + batchtest.FileName(4, ".log")).plan().Question().OnlyBroker
	for _, partition := range []string{"t-0", "t-1"} {
		caution := partition + ", this removes 2 intact records"
		repairtest.Equal(t, "all at once", strings.Count(together.Instruction, caution), 1)
		repairtest.Mentions(t, onlyBroker.Instruction, caution, true)
	}
}

func TestTheCommandThatAlsoEndsTransactionsNamesTheSurplus(t *testing.T) {
	s := kraft(t, "abc|dE").insert(0, 1, refusedBatch(1, 2)).losesPower(0, 7).write("0"+recoveryPoints, entry(6))
	o := s.plans("lost-records? 0/t-0", "transaction? 0/t-0")
	step := firstOf(t, o.Together())
	o.runs(step, "repair --accept-loss --abort")
	repairtest.Mentions(t, step.Instruction, "t-0, this removes 2 intact records", true)
}

func TestALossWithoutASurplusHasNoCaution(t *testing.T) {
	o := kraft(t, "ab|c|d").remove(segmentFile(0, 2, ".*")).plans("lost-records? 0/t-0")
	repairtest.Mentions(t, o.decision().Recommended.Instruction, "removes", false)
	repairtest.Mentions(t, o.s.acceptLoss().plan().costs(), "removes", false)
}

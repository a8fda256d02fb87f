package repair

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/merge"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

func (s *scene) preview(reading facts.Options) outline {
	s.Helper()
	plan, err := Preview(s.Context(), s.open(), s.options, reading)
	s.Must(err)
	return outline{plan, s}
}

// readsInFull checks whether repair --quick reads all of t-0.
func (s *scene) readsInFull(want bool) {
	s.Helper()
	s.options.Quick = true
	plan, err := Read(s.Context(), s.open(), s.options)
	s.Must(err)
	inFull, all := plan.Coverage()
	repairtest.Equal(s.T, "read in full", inFull == all, want)
}

func TestAQuickRepairSkipsPartitionsThatNeedNothing(t *testing.T) {
	s := zooKeeper(t, "ab|c")
	s.readsInFull(false)
	s.tear(segmentFile(0, 2, ".log")).readsInFull(false)
}

func TestAQuickRepairReadsWhatTheOperatorNames(t *testing.T) {
	zooKeeper(t, "a").prefer(0).readsInFull(true)
	zooKeeper(t, "a", "a").from("1").readsInFull(true)
	zooKeeper(t, "a", "a").digest(1).from("1").readsInFull(true)
}

func TestAQuickRepairReadsPartitionsWithAStepOrAProblem(t *testing.T) {
	zooKeeper(t, "abc", "abc").write("1"+logStarts, entry(2)).write("0"+logStarts, "").cleanShutdown(0).readsInFull(true)
	zooKeeper(t, "a", "ab").readsInFull(true)
}

func TestAQuickCheckAdvisesAQuickRepair(t *testing.T) {
	s := zooKeeper(t, "a").write("0/notes/todo", "")
	s.preview(facts.Options{Depth: facts.Quick}).nextIs("repair --quick")
	s.preview(facts.Options{Depth: facts.Full}).nextIs("repair")
}

func TestAForecastAdvisesAQuickRepairOnlyForTheRealStartup(t *testing.T) {
	s := zooKeeper(t, "a")
	forecast := func(logBytes int64) func(facts.Options) bool {
		return func(reading facts.Options) bool {
			reading.Forecast = true
			report := s.preview(reading).Facts()
			report.LogBytes = logBytes
			return quickFindsAgain(report, reading)
		}
	}
	repairtest.Rows[facts.Options, bool]{
		"the next startup":          {facts.Options{Depth: facts.Quick}, true},
		"a full check":              {facts.Options{Depth: facts.Full}, false},
		"an imagined crash":         {facts.Options{Depth: facts.Quick, Unclean: true}, false},
		"an imagined full recovery": {facts.Options{Depth: facts.Quick, NoRecoveryPoint: true}, false},
	}.Check(t, forecast(facts.FullUpTo+1))
	repairtest.Equal(t, "small logs", forecast(facts.FullUpTo)(facts.Options{Depth: facts.Quick}), false)
	s.only("0/t-0")
	repairtest.Equal(t, "a partition without its log dir", forecast(facts.FullUpTo+1)(facts.Options{Depth: facts.Quick}), false)
}

func TestLargeLogsAreNotReadTwice(t *testing.T) {
	narrowing := func(s *scene, logBytes int64) string {
		o := s.plan()
		o.cluster.Report.LogBytes = logBytes
		return o.Narrowing().Line()
	}
	const large = facts.FullUpTo + 1
	s := zooKeeper(t, "ab|c").badIndex(0, 0)
	repairtest.Equal(t, "one partition", narrowing(s, large), "--topic t --partition 0")
	repairtest.Equal(t, "small logs", narrowing(s, large-1), "")
	s.options.Quick = true
	repairtest.Equal(t, "already quick", narrowing(s, large), "")
	s.options.Quick = false
	s.opening.Filter.Topic = "t"
	repairtest.Equal(t, "already chosen", narrowing(s, large), "")
	repairtest.Equal(t, "only the log dir", narrowing(zooKeeper(t, "a").write("0/notes/todo", ""), large), "--quick")
	repairtest.Equal(t, "the metadata log", narrowing(kraft(t, "a").zeroMetadata(0), large), "")
}

func TestAQuickRepairSkipsAnIndexThatStartupRebuilds(t *testing.T) {
	zooKeeper(t, "ab|c").badIndex(0, 2).readsInFull(false)
}

func TestCostsCoverWhatOnlyTheRepairReads(t *testing.T) {
	s := kraft(t, "abc|d").zero(0, 1)
	costs := func(reading facts.Options, logBytes int64) string {
		o := s.preview(reading)
		o.Losses = nil // as if the preview had skipped the damage
		o.Facts().LogBytes = logBytes
		return strings.Join(o.CostsOfApplying(t.Context()).Sentences(), ". ")
	}
	forecast := facts.Options{Depth: facts.Quick, Forecast: true}
	repairtest.Mentions(t, costs(forecast, facts.FullUpTo), "offset 1 in t-0", true)
	repairtest.Mentions(t, costs(forecast, facts.FullUpTo+1), "reads more", true)
	repairtest.Mentions(t, costs(facts.Options{Depth: facts.Quick}, 1), "reads more", true)
	repairtest.Equal(t, "after a full check", costs(facts.Options{Depth: facts.Full}, 1), "")
	s = kraft(t, "abc|d")
	repairtest.Equal(t, "nothing to read again", costs(facts.Options{Depth: facts.Quick}, 1), "")
}

func TestCostsCoverDamageThatAForecastDoesNotSee(t *testing.T) {
	s := kraft(t, "abcdefghijklmnopqrstuvwxyz|a").cleanShutdown(0)
	s.Edit(0, 3, func(b []byte) { clear(b[100:200]) })
	o := s.preview(facts.Options{Depth: facts.Quick, Forecast: true}).is()
	repairtest.Mentions(t, strings.Join(o.CostsOfApplying(t.Context()).Sentences(), ". "), "offset 3 in t-0", true)
}

func TestAnyPartOfAPlanCallsForACloserLook(t *testing.T) {
	s := zooKeeper(t, "ab|c")
	repairtest.Rows[func(*planned.Replica), bool]{
		"nothing is planned": {
			In:   func(*planned.Replica) {},
			Want: false,
		},
		"a decision about the partition": {
			In:   func(r *planned.Replica) { r.Partition.Pending = &decision.Decision{Kind: decision.Unseen} },
			Want: true,
		},
		"a decision about a finding": {
			In:   func(r *planned.Replica) { r.Decisions = []*decision.Decision{{Kind: decision.Manual}} },
			Want: true,
		},
		"a step": {
			In:   func(r *planned.Replica) { r.Steps = []*planned.Step{{Kind: planned.Rebuild}} },
			Want: true,
		},
		"a log that must change": {
			In:   func(r *planned.Replica) { r.Log.Target.Writes = []merge.Segment{{Base: 2}} },
			Want: true,
		},
	}.Check(t, func(change func(*planned.Replica)) bool {
		r := s.plan().replica(0)
		change(r)
		return needsCloserLook(r.Partition)
	})
}

func TestCostsWarnOfAQuestionThatOnlyTheRepairCanAsk(t *testing.T) {
	repairtest.Rows[string, bool]{
		"a transaction is open at the lost end": {In: "aB", Want: true},
		"no transaction is open":                {In: "ab", Want: false},
	}.Check(t, func(picture string) bool {
		s := kraft(t, picture).losesPower(0, 4)
		plan, err := read(t.Context(), s.open(), Options{Quick: true}, facts.Options{Depth: facts.Quick})
		s.Must(err)
		costs := strings.Join(plan.CostsOfApplying(t.Context()).Sentences(), ". ")
		repairtest.Mentions(t, costs, "reads more", true)
		return strings.Contains(costs, "how open transactions ended")
	})
}

package repair

import (
	"fmt"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

func TestARemedyNamesTheStepThatFixesItsProblem(t *testing.T) {
	s := kraft(t, "A-|bc").cleanShutdown(0).remove("0"+leaderEpochs, segmentFile(0, 0, ".txnindex"))
	o := s.plan()
	repairtest.Equal(t, "steps", len(o.Steps), 2)
	repairtest.Mentions(t, o.remedy().Why, ".txnindex", true)
}

func TestARemedySaysWhatHappensToTheLog(t *testing.T) {
	repairtest.Rows[*scene, string]{
		"a lost end":                 {In: kraft(t, "ab").losesPower(0, 4), Want: "repair the log's end"},
		"a hole":                     {In: kraft(t, "abc|d").zero(0, 1), Want: "repair it, which gives up the damaged records"},
		"another broker has the end": {In: kraft(t, "ab", "abcd").losesPower(0, 4).cleanShutdown(1), Want: "repair it from broker 1"},
	}.Check(t, func(s *scene) string { return s.plan().remedy().Why })
}

func TestARemedyNamesTheOffsetsOfItsRepairAndNotThoseOfStartup(t *testing.T) {
	const log, lastOffset = "abcde", 4
	for damaged := range int64(lastOffset) {
		for name, s := range map[string]*scene{"given up": kraft(t, log), "restored": kraft(t, log, log).cleanShutdown(1)} {
			remedy := s.zero(0, damaged).plan().remedyOf(0)
			if !slices.Equal(remedy.Repaired, offsets.Between(damaged, damaged+1)) || remedy.LastOffset != lastOffset {
				t.Errorf("offset %d is %s: the repair is about %v, and startup removes up to offset %d", damaged, name, remedy.Repaired, remedy.LastOffset)
			}
		}
	}
}

func TestASourceOnTheSameBrokerIsNamedByItsPath(t *testing.T) {
	o := zooKeeper(t, "ab|c", "ab|c").zero(0, 0).plan()
	o.replica(1).Seen.Node = 0
	repairtest.Equal(t, "the advice", o.remedy().Why, "repair it from "+o.s.Replica(1))
}

// remedyOf returns the remedy for a broker's t-0.
func (o outline) remedyOf(node int) *Remedy {
	o.s.Helper()
	remedies, _ := o.Remedies()
	return firstOf(o.s.T, slices.DeleteFunc(remedies, func(r *Remedy) bool { return r.Path != o.s.Replica(node) }))
}

func TestRecordsInRemoteStorageAreNotCountedAsMissing(t *testing.T) {
	r := kraft(t, "ab|cde|f").remove(segmentFile(0, 2, ".*")).plan().replica(0)
	const notOnDisk = 3
	notUploaded := offsets.Between(3, 5)
	for name, c := range map[string]struct {
		code    finding.Code
		planned bool
		lost    offsets.Spans
		want    int64
	}{
		"some were uploaded":          {code: finding.RecordsMissing, lost: notUploaded, want: 2},
		"the loss is unknown":         {code: finding.RecordsMissing, lost: offsets.Spans{{First: 4, Last: -1}}, want: notOnDisk},
		"the decision has no offsets": {code: finding.RecordsMissing, want: notOnDisk},
		"a step deals with this disk": {code: finding.RecordsMissing, planned: true, lost: notUploaded, want: notOnDisk},
		"startup truncates them":      {code: finding.BatchCRCMismatch, lost: notUploaded, want: notOnDisk},
	} {
		remedy := NoRemedy(&facts.Problem{Code: c.code, Finding: new(finding.Finding), Records: notOnDisk})
		remedy.Tiered = true
		remedy.Planned = c.planned
		remedy.replica = r
		remedy.inNoCopy = c.lost
		remedy.count()
		repairtest.Equal(t, name, remedy.Records, c.want)
	}
}

func TestStartupMustWaitIfAnElectionWouldLoseMoreThanTheRepair(t *testing.T) {
	// Both brokers lack offset 2, and broker 0 also lacks offset 3.
	brokers := func() *scene {
		return kraft(t, "ab|c|d|e", "ab|c|d|e").remove("*/t-0/*02.*", segmentFile(0, 3, ".*"))
	}
	brokers().plans("lost-records? 0/t-0").objects(finding.NeedsCompleteLogs)
	brokers().inSync(1).plan().objects()
	zooKeeper(t, "ab|c|d", "ab|c|d").remove(segmentFile(0, 2, ".*")).digest(1).plans("fetch? 0/t-0").objects()
}

func TestARemedyNamesTheBrokerWithTheRecordsWhileADecisionIsPending(t *testing.T) {
	s := kraft(t, "ab|c|d|e", "ax|c|d|e").remove(segmentFile(0, 3, ".*"))
	remedy := s.plans("conflict? 0/t-0").objects(finding.NeedsNoShortLeader).remedyOf(0)
	repairtest.Equal(t, "the holder", remedy.Holder, 1)
}

func TestAFollowerWaitsOnlyIfItsLeaderNeedsADecision(t *testing.T) {
	brokers := func() *scene { return kraft(t, "ab|c", "ab|c").inSync(1) }
	open := &decision.Decision{Kind: decision.Fetch}
	for name, c := range map[string]struct {
		scene   *scene
		pending *decision.Decision
		want    advice.Action
	}{
		"the leader is repaired":    {scene: brokers().zero(1, 0), want: advice.ToStart},
		"the leader's repair waits": {scene: brokers().zero(1, 0), pending: open, want: advice.ToRestore},
		"the leader is intact":      {scene: brokers(), pending: open, want: advice.ToStart},
		"the leader is running":     {scene: brokers().only("0").leaders(ledByOther), pending: open, want: advice.ToStart},
	} {
		o := c.scene.plan()
		follower := o.replica(0)
		follower.LeftToStartup = true
		follower.Partition.Pending = c.pending
		repairtest.Equal(t, name, o.adviceFor(finding.BatchCRCMismatch), c.want)
	}
}

func TestLeavingTheEligibleLeadersDoesNotFixAnOlderIndex(t *testing.T) {
	o := kraft(t, "ab|c", "ab|cd").only("0").write("0"+watermarks, entry(4)).cleanShutdown(0).badIndex(0, 0).leaders(eligible).plan()
	repairtest.Equal(t, "the log", o.adviceFor(finding.RecordsMissing), advice.ToRepair)
	repairtest.Equal(t, "the index", o.adviceFor(finding.IndexOffsetMismatch), advice.ToRebuildIndex)
}

func TestAPendingDecisionDoesNotHideWhatStartupWouldTruncate(t *testing.T) {
	o := zooKeeper(t, "abcde", "abcde").zero(0, 1, 2).zero(1, 2).plan()
	repairtest.Equal(t, "records", o.remedyOf(0).Affected(), facts.RecordCount{Records: 4})
}

func TestOnlyRecordsFromAnotherCopyMakeAnElectionARisk(t *testing.T) {
	// Both brokers lack offset 2, and broker 0 also lacks offset 3.
	s := kraft(t, "ab|c|d|e", "ab|c|d|e").remove("*/t-0/*02.*", segmentFile(0, 3, ".*"))
	repairtest.Rows[func(*planned.Replica), bool]{
		"another copy restores records": {In: func(*planned.Replica) {}, Want: true},
		"no other copy is needed":       {In: func(r *planned.Replica) { r.Log.Target.Pieces = nil }, Want: false},
		"nothing is restored":           {In: func(r *planned.Replica) { r.Log.Target.Restored = nil }, Want: false},
		"the replica wasn't compared":   {In: func(r *planned.Replica) { r.Log = nil }, Want: false},
		"the replica can't be elected":  {In: func(r *planned.Replica) { r.Seen.Role = verdict.Follower }, Want: false},
	}.Check(t, func(change func(*planned.Replica)) bool {
		o := s.plan()
		r := o.replica(0)
		change(r)
		remedy := NoRemedy(&facts.Problem{Code: finding.RecordsMissing})
		o.adviser().adviseBlocked(remedy, r.Partition, r)
		return remedy.Refutation != ""
	})
}

func TestTheHolderIsTheSupplierOrElseTheFirstEligibleBroker(t *testing.T) {
	type brokers struct {
		leader   int32
		eligible []int32
	}
	p := zooKeeper(t, "abc|d").zero(0, 1).plan().partitions[0]
	repairtest.Rows[brokers, int32]{
		"broker 0 leads":      {In: brokers{leader: 0, eligible: []int32{2, 1}}, Want: 0},
		"no broker leads":     {In: brokers{leader: -1, eligible: []int32{2, 1}}, Want: 2},
		"nor is one eligible": {In: brokers{leader: -1}, Want: -1},
	}.Check(t, func(b brokers) int32 {
		p.Seen.RunningLeader = b.leader
		p.Seen.Eligible = b.eligible
		return holder(p)
	})
}

func TestALostEndThatIsLeftToStartupHidesNoOtherFault(t *testing.T) {
	follower := func() *scene {
		return kraft(t, "ab|c", "ab|cd").only("0").write("0"+watermarks, entry(4)).cleanShutdown(0)
	}
	repairtest.Rows[*scene, string]{
		"no other fault": {In: follower(), Want: "[start]"},
		"an older index": {In: follower().badIndex(0, 0), Want: "[start rebuild-index]"},
	}.Check(t, func(s *scene) string {
		remedies, _ := s.leaders(ledByOther).plan().Remedies()
		var actions []advice.Action
		for _, r := range remedies {
			actions = append(actions, r.Action)
		}
		return fmt.Sprint(actions)
	})
}

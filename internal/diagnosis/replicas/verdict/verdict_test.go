package verdict_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/verdicttest"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
)

var noMetadata = verdict.Given{LeaderEpoch: -1}

func state(v *verdict.Verdict, c *verdict.Copy) string {
	switch {
	case v.Damaged(c):
		return "harmed"
	case v.InSyncButLacksCommitted(c):
		return "short"
	case v.CommittedPastEnd(c) != nil:
		return "behind"
	}
	return "whole"
}

// The example in the comment of the package.
func TestStates(t *testing.T) {
	copies := verdicttest.Draw("aaa/aaa^a", "aaa/aaa", "a../aaa", "a?a/aaa", "aaa/a", "aaa/a", "aaa^aa")
	copies[5].Role, copies[6].Role = verdict.Candidate, verdict.Follower
	v := verdict.Decide(copies, verdict.Given{LeaderEpoch: 1})
	for i, want := range []string{"whole", "whole", "whole", "harmed", "short", "behind", "behind"} {
		if got := state(v, copies[i]); got != want {
			t.Errorf("copy %d is %s, want %s", i, got, want)
		}
	}
	if v.Lost != nil || copies[6].DivergesAt != 3 {
		t.Errorf("lost %v, limit %d", v.Lost, copies[6].DivergesAt)
	}
}

func TestOffsetsBetweenCopiesAreLost(t *testing.T) {
	for _, c := range []struct {
		name, replica, backup string
		want                  offsets.Spans
	}{
		{"the backup begins after the replica", "aa", "~~~~aa", offsets.Between(2, 4)},
		{"it continues the replica", "aa", "~~aa", nil},
		{"retention has deleted the offsets", "~~~~aa", "aa", nil},
	} {
		copies := verdicttest.Draw(c.replica, c.backup)
		copies[1].Backup = true
		copies[1].Role = verdict.Follower
		if v := verdict.Decide(copies, noMetadata); !slices.Equal(v.Lost, c.want) {
			t.Errorf("%s: lost %v", c.name, v.Lost)
		}
	}
}

func TestOnlyAReplicaShowsThatEarlierRecordsWereDeleted(t *testing.T) {
	for isMoveTarget, want := range map[bool]offsets.Spans{false: nil, true: offsets.Between(1, 2)} {
		copies := verdicttest.Draw("a?aa", "~~~a")
		copies[1].IsMoveTarget = isMoveTarget
		if v := verdict.Decide(copies, noMetadata); !slices.Equal(v.Lost, want) {
			t.Errorf("the target of a move: %t; lost %v", isMoveTarget, v.Lost)
		}
	}
}

func lead(c *verdict.Copy, epoch int32) {
	c.Epochs = append(c.Epochs, statefile.EpochEntry{Epoch: epoch, StartOffset: c.IntactEnd()})
}

func TestAnEmptyEpochCountsOnlyIfItsReplicaMayLead(t *testing.T) {
	for role, want := range map[verdict.Role]int64{verdict.Follower: leaderepoch.NoLimit, verdict.InSync: 2} {
		copies := verdicttest.Draw("aa^aa", "aa")
		copies[1].Role = role
		lead(copies[1], 1)
		if v := verdict.Decide(copies, verdict.Given{LeaderEpoch: 2}); copies[0].DivergesAt != want || v.Disputed != nil {
			t.Errorf("role %d: limit %d, disputed %v", role, copies[0].DivergesAt, v.Disputed)
		}
	}
}

func TestUncommittedRecordsOfAReplicaThatCannotLeadDontWin(t *testing.T) {
	for picture, want := range map[string]int64{"aa^/aa": leaderepoch.NoLimit, "aa/aa": 2} {
		copies := verdicttest.Draw("aa^aa", picture)
		copies[1].Role = verdict.Follower
		if verdict.Decide(copies, verdict.Given{LeaderEpoch: 2}); copies[0].DivergesAt != want {
			t.Errorf("beside %s: limit %d", picture, copies[0].DivergesAt)
		}
	}
}

func TestCommittedRecordsAreNotDroppedForNothing(t *testing.T) {
	for picture, disputed := range map[string]bool{"aa^aa": false, "aaaa": true} {
		copies := verdicttest.Draw(picture, "aa")
		lead(copies[1], 1)
		if v := verdict.Decide(copies, noMetadata); (v.Disputed != nil) != disputed || v.End != 2 {
			t.Errorf("%s: %+v", picture, v)
		}
	}
}

func TestReplacedRecordsAreNotDisputed(t *testing.T) {
	for authority, disputed := range map[string]bool{"aaa": true, "aaa?": true, "aaa/a": false, "aaa/aaa": false} {
		copies := verdicttest.Draw("aaaaa", authority)
		copies[1].Epochs = leaderepoch.History{{Epoch: 0, StartOffset: 0}, {Epoch: 1, StartOffset: 3}}
		if v := verdict.Decide(copies, noMetadata); (v.Disputed != nil) != disputed || copies[0].DivergesAt != 3 {
			t.Errorf("beside %s: disputed %v, limit %d", authority, v.Disputed, copies[0].DivergesAt)
		}
	}
}

func TestRecordsOfADeposedLeaderAreDoubted(t *testing.T) {
	const none = leaderepoch.NoLimit
	for _, c := range []struct {
		name, inSync  string
		checkpointed  bool
		epoch         int32
		unclean       bool
		doubt, endsAt int64
	}{
		{"no later epoch", "aaa????", false, 0, false, none, 7},
		{"a later epoch may begin in the damage", "aaa????", false, 1, false, 3, 7},
		{"the checkpoint has no later epoch", "aaa????", true, 1, false, none, 7},
		{"the leader has written nothing since", "aaa", true, 1, false, 3, 3},
		{"an unclean election drops committed records", "???????", false, 1, true, 0, 7},
	} {
		copies := verdicttest.Draw("aaa^aaa", c.inSync)
		copies[0].Role, copies[1].EpochsInferred = verdict.Follower, !c.checkpointed
		if v := verdict.Decide(copies, verdict.Given{LeaderEpoch: c.epoch, Unclean: c.unclean}); copies[0].UnconfirmedFrom != c.doubt || v.End != c.endsAt {
			t.Errorf("%s: doubt from %d, end %d", c.name, copies[0].UnconfirmedFrom, v.End)
		}
	}
}

func TestDamageHidesNoDivergence(t *testing.T) {
	for picture, want := range map[string]int64{"aa^??aa": 3, "aa^????": 3, "aa????": leaderepoch.NoLimit} {
		copies := verdicttest.Draw(picture, "aaa/aaa")
		if verdict.Decide(copies, noMetadata); copies[0].DivergesAt != want {
			t.Errorf("%s: limit %d", picture, copies[0].DivergesAt)
		}
	}
}

func TestOneBatchInAGapProvesAllOfItLost(t *testing.T) {
	copies := verdicttest.Draw("a...a", "aa")
	copies[0].CleanedTo = 0
	if v := verdict.Decide(copies, noMetadata); v.Holes(copies[0]).Count() != 3 || v.Lost.String() != "offsets 2-3" {
		t.Errorf("holes %s, lost %s", v.Holes(copies[0]), v.Lost)
	}
}

func TestOnlyTheLeaderOfAnEpochMustHaveAllOfIt(t *testing.T) {
	copies := verdicttest.Draw("aa^/a", "aa^/aaa", "aa^/a")
	for epoch, want := range []int64{0, 2} {
		v := verdict.Decide(copies, verdict.Given{LeaderEpoch: 1, LastLeader: copies[0], LedEpoch: int32(epoch)})
		if lost := v.MayHaveLost(copies[0]); lost.Count() != want {
			t.Errorf("the leader of epoch %d has lost %s", epoch, lost)
		}
		if lost := v.MayHaveLost(copies[2]); lost != nil {
			t.Errorf("a follower has lost %s", lost)
		}
	}
}

func TestAnEndWithoutAnyTraceIsALoss(t *testing.T) {
	copies := verdicttest.Draw("aaa", "")
	copies[0].Role = verdict.Follower
	if v := verdict.Decide(copies, verdict.Given{LeaderEpoch: 1}); !v.TailLost || !v.InSyncButLacksCommitted(copies[1]) {
		t.Errorf("%+v", v)
	}
}

// Replicas that lag, are cleaned to different offsets, or end with a former leader's records
// are never harmed or short, in whatever order they are given.
func TestUnharmedCopiesRaiseNoAlarm(t *testing.T) {
	for seed := range uint64(2000) {
		random := rand.New(rand.NewPCG(seed, 0))
		history := []int{0, 0, 0, 0, 1, 1, 1, 1, 2, 2, 2, 2, 2, 2} // the epoch of each offset
		committed := random.IntN(len(history))
		var pictures []string
		var ends []int
		for range 2 + random.IntN(3) {
			end := 1 + random.IntN(len(history))
			symbols := slices.Repeat([]string{"a"}, end)
			watermark := random.IntN(min(end, committed) + 1)
			for i := range random.IntN(watermark + 1) {
				if i+1 < end && random.IntN(2) == 0 {
					symbols[i] = "."
				}
			}
			for i := 1; i < end; i++ {
				if history[i] > history[i-1] {
					symbols[i] = "/" + symbols[i]
				}
			}
			if end%4 == 0 && end < 12 && end < committed {
				symbols = append(symbols, strings.Repeat("a", random.IntN(3)))
			}
			pictures = append(pictures, strings.Join(slices.Insert(symbols, watermark, "^"), ""))
			ends = append(ends, end)
		}
		copies := verdicttest.Draw(pictures...)
		for i, c := range copies {
			if ends[i] < committed {
				c.Role = verdict.Role(random.IntN(2))
			}
		}
		for range 2 {
			v := verdict.Decide(copies, verdict.Given{LeaderEpoch: 2})
			if i := slices.IndexFunc(copies, func(c *verdict.Copy) bool { return v.Damaged(c) || v.InSyncButLacksCommitted(c) }); i >= 0 || v.Lost != nil || v.Disputed != nil {
				t.Fatalf("%q: copy %d, %+v", pictures, i, v)
			}
			slices.Reverse(copies)
		}
	}
}

func TestOnlyAWholeCopyProvesALostSegment(t *testing.T) {
	for _, c := range []struct {
		name, a, b      string
		keepsHead, want bool
	}{
		{"whole", "a..|a.a|a", "aaaaaaa", false, true},
		{"lags behind the cleaner", "a..|a.a|a", "aaaa", false, false},
		{"damage may hide a tombstone", "a..|a.a|a", "aaaa?aa", false, false},
		{"the first segment", "~~~a.a|a", "aaaaaaa", true, true},
		{"retention", "~~~a.a|a", "aaaaaaa", false, false},
	} {
		copies := verdicttest.Draw(c.a, c.b)
		a := copies[0]
		a.Epochs[0].StartOffset, copies[1].Survivors = 0, []int64{1}
		verdict.Decide(copies, noMetadata)
		gaps := a.Gaps()
		if c.keepsHead {
			gaps = a.GapsWithHead()
		}
		if got := verdict.MarkLost(copies, map[*verdict.Copy]offsets.Spans{a: gaps}); got != c.want {
			t.Errorf("%s: missing %v", c.name, a.Missing)
		}
	}
}

func TestAnEmptyLeaderIsDisputedWhateverTheHighWatermark(t *testing.T) {
	copies := verdicttest.Draw("^aaaa", "")
	lead(copies[1], 1)
	if v := verdict.Decide(copies, noMetadata); !slices.Contains(v.Disputed, copies[0]) {
		t.Errorf("%+v", v)
	}
}

func TestATornEndMayHaveHadWhatAnyCopyHas(t *testing.T) {
	for _, c := range []struct {
		name     string
		pictures []string
		role     verdict.Role
		isTorn   bool
		want     offsets.Spans
	}{
		{"it is in sync", []string{"aa^a", "aa^aaa"}, verdict.InSync, true, offsets.Between(3, 5)},
		{"it may be in sync", []string{"aa^a", "aa^aaa"}, verdict.Candidate, true, offsets.Between(3, 5)},
		{"another in-sync replica is as short", []string{"aa^a", "aa^a", "aa^aaa"}, verdict.InSync, true, offsets.Between(3, 5)},
		{"it can't be elected", []string{"aa^a", "aa^aaa"}, verdict.Follower, true, nil},
		{"its end is intact, or a leader is running", []string{"aa^a", "aa^aaa"}, verdict.InSync, false, nil},
		{"no copy is longer", []string{"aa^a", "aa^a"}, verdict.InSync, true, nil},
		{"it follows a former leader's records", []string{"aa^a", "aa^/aaa"}, verdict.Candidate, true, nil},
	} {
		copies := verdicttest.Draw(c.pictures...)
		copies[0].Role, copies[0].TornWithoutLeader = c.role, c.isTorn
		if got := verdict.Decide(copies, noMetadata).MayHaveLost(copies[0]); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v", c.name, got)
		}
	}
}

func TestATornEndDoesNotShowWhatWasAcknowledged(t *testing.T) {
	for isTorn, want := range map[bool]int64{false: 3, true: 5} {
		copies := verdicttest.Draw("aa^a", "aa^aaa", "aa^")
		copies[0].TornWithoutLeader = isTorn
		copies[2].TailDamaged = true
		if got := verdict.Decide(copies, noMetadata).RequiredEnd(copies[2]); got != want {
			t.Errorf("torn: %t; the damaged replica needs the end %d", isTorn, got)
		}
	}
}

package repair

import (
	"fmt"
	"testing"

	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

// restartedSinceDigest adds a later startup of a broker to the metadata of broker 0.
func (s *scene) restartedSinceDigest(node int) *scene {
	registration := message.Named(message.Metadata(), "RegisterBrokerRecord").New(0)
	registration.Get("brokerId").Int = int64(node)
	registration.Get("brokerEpoch").Int = 1000
	registration.Get("fenced").Int = 0
	return s.metadataOf(0, append(s.metadataRecords(), registration)...)
}

func TestTheGateKnowsWhichCopiesAreUnread(t *testing.T) {
	bothDamaged := func() *scene { return kraft(t, "ab|c", "ab|c").zero(0, 0).zero(1, 0) }
	emptyPeer := func() *scene { return zooKeeper(t, "ab|c", "ab|c").zero(0, 0).newDisk(1).leaders(offline) }
	shortPeer := func(picture string) *scene {
		return kraft(t, "a/b|c", picture).zero(0, 1).write("0"+watermarks, entry(3))
	}
	repairtest.Rows[*scene, bool]{
		"a digest from an earlier epoch":   {In: shortPeer("a").digest(1), Want: true},
		"the digest of a lagging broker":   {In: shortPeer("a").inSync(0).digest(1)},
		"the later epoch is uncommitted":   {In: shortPeer("a").write("0"+watermarks, entry(1)).digest(1)},
		"a crash has taken its records":    {In: shortPeer("a").write("1"+leaderEpochs, "0\n2\n0 0\n1 1\n").digest(1)},
		"all replicas":                     {In: bothDamaged()},
		"one replica of two":               {In: bothDamaged().only("0"), Want: true},
		"a current digest":                 {In: bothDamaged().digest(1)},
		"an outdated digest":               {In: bothDamaged().digest(1).restartedSinceDigest(1), Want: true},
		"ZooKeeper":                        {In: zooKeeper(t, "ab|c").zero(0, 0), Want: true},
		"the empty disk of a peer":         {In: emptyPeer(), Want: true},
		"the operator says that it is new": {In: emptyPeer().fill(1)},
	}.Check(t, func(s *scene) bool {
		o := s.plan()
		isUnread := o.Gate.IsUnread(missingRecordsOf("t-0"))
		if isUnread && len(o.Losses) > 0 {
			t.Errorf("the plan gives up records:\n%s", describe(o.Plan))
		}
		return isUnread
	})
}

func TestTheGateStopsALossThatThePlanDoesNotKnow(t *testing.T) {
	gate := kraft(t, "ab").plan().Gate
	for _, flag := range []advice.Command{advice.AcceptLoss("*"), advice.AcceptLoss("u-0"), advice.Abort("t-0", 1)} {
		repairtest.Equal(t, flag.Line(), gate.IsUnread(advice.Do("", flag).GivesUp()[0]), true)
	}
}

func TestAnEmptyDiskOfAPeerIsMountedFirst(t *testing.T) {
	o := zooKeeper(t, "ab|c", "ab|c").zero(0, 0).newDisk(1).leaders(offline).plan()
	o.offers(byHand, fromBackup+" --fill", giveUp)
	repairtest.Mentions(t, o.NextStep(o.decision()).Instruction, o.s.Dirs[1], true)
}

// An outdated digest must lead to the same decisions and problems as no digest, unless it has some of the records.
func TestAnOutdatedDigestShowsNoAbsence(t *testing.T) {
	for name, accident := range map[string]func(*scene){
		"a hole":       func(s *scene) { s.zero(0, 0).zero(1, 0) },
		"a lost disk":  func(s *scene) { s.remove("?/t-0").remove("?/*-checkpoint").cleanShutdown(0) },
		"a lost start": func(s *scene) { s.remove("?/t-0/*00.log") },
	} {
		summary := func(s *scene) (all []string) {
			o := s.restartedSinceDigest(1).plan()
			for _, d := range o.Decisions {
				all = append(all, string(d.Kind), o.gist(d.Recommended))
			}
			remedies, _ := o.Remedies()
			for _, r := range remedies {
				all = append(all, fmt.Sprint(r.Code, r.Unseen, r.AllSeen))
			}
			return append(all, fmt.Sprint(len(o.Steps), o.Unseen))
		}
		with, without := kraft(t, "ab|c", "ab|c"), kraft(t, "ab|c", "ab|c")
		accident(with)
		accident(without)
		repairtest.Equal(t, name, fmt.Sprint(summary(with.digest(1))), fmt.Sprint(summary(without.only("0"))))
	}
}

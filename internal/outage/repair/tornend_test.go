package repair

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

// tornAtRandom returns three crashed brokers with equal logs, of which only broker 0 is given. After its last batch, it has a
// part of another one, zeros, both, or garbage.
func tornAtRandom(t *testing.T, seed uint64, cluster func(*testing.T, ...string) *scene) *scene {
	random := rand.New(rand.NewPCG(seed, 0))
	picture := []string{"abc", "ab|cd", "aBC+d", "aB-|cd"}[random.IntN(4)]
	s := cluster(t, picture, picture, picture).only("0")
	var base int64
	if strings.Contains(picture, "|") {
		base = int64(strings.Index(picture, "|"))
	}
	log := s.content(segmentFile(0, base, ".log"))
	part, zeros := log[:1+random.IntN(60)], strings.Repeat("\x00", 1+random.IntN(9000))
	end := []string{part, zeros, part[:min(len(part), 8)] + zeros, strings.Repeat(garbage, 6)}[seed%4]
	return s.write(segmentFile(0, base, ".log"), log+end)
}

func TestEachAnswerEndsTheQuestionAboutATornEnd(t *testing.T) {
	const ledByThird = "Topic: t Partition: 0 Leader: 2 Replicas: 0,1,2 Isr: 1,2 Elr: LastKnownElr:\n"
	for name, cluster := range map[string]func(*testing.T, ...string) *scene{"KRaft": kraft, "ZooKeeper": zooKeeper} {
		for seed := range fixture.Seeds(t, 8) {
			t.Run(fmt.Sprint(name, seed), func(t *testing.T) {
				torn := func() *scene { return tornAtRandom(t, seed, cluster) }
				torn().plans("unseen-replica? 0/t-0").asks("topics, status --leaders")
				torn().leaders(ledByThird).plans("startup")
				withAllBrokers := "startup"
				if name == "ZooKeeper" { // no file shows that these are all
					withAllBrokers = "unseen-replica? 0/t-0"
				}
				torn().only("0", "1", "2").plans(withAllBrokers)
				torn().digest(1).digest(2).plans(withAllBrokers)

				s := torn()
				s.options.AssumeComplete = []string{"t-0"}
				repairtest.Equal(t, "assumed", len(s.plans("startup").Facts().UnprovenWith(facts.ByOperator)), 1)

				s = torn().acceptLoss()
				s.repair()
				s.options = Options{}
				s.plans()
			})
		}
	}
}

func TestWhenATornEndNeedsTheOtherBrokers(t *testing.T) {
	torn := func(s *scene) *scene { return s.tear(segmentFile(0, 0, ".log")) }
	repairtest.Rows[*scene, bool]{
		"the only replica":                 {In: torn(kraft(t, "abc")), Want: false},
		"no end is torn":                   {In: kraft(t, "abc", "abc").only("0"), Want: false},
		"another replica is unseen":        {In: torn(kraft(t, "abc", "abc")).only("0"), Want: true},
		"the given one goes no further":    {In: torn(kraft(t, "abc", "abc", "abcd")).only("0", "1"), Want: true},
		"the given one supplies the end":   {In: torn(kraft(t, "abc", "abcd", "abcd")).only("0", "1"), Want: false},
		"the --leaders file is too old":    {In: torn(kraft(t, "abc", "abc")).only("0").leaders(stillInSync), Want: true},
		"its metadata log wasn't given":    {In: torn(kraft(t, "abc", "abc")).only("0").remove("0" + metadataLog), Want: false},
		"the torn batch was deleted":       {In: torn(kraft(t, "abc", "abc")).purged(0, 5).only("0"), Want: false},
		"it is the first live one":         {In: torn(kraft(t, "abc", "abc")).purged(0, 3).only("0"), Want: true},
		"ZooKeeper hides the other ones":   {In: torn(zooKeeper(t, "abc")), Want: true},
		"--leaders shows that it is alone": {In: torn(zooKeeper(t, "abc")).leaders("Topic: t Partition: 0 Leader: 0 Replicas: 0 Isr: 0\n"), Want: false},
	}.Check(t, func(s *scene) bool { return s.plan().Question() != nil })
}

// A full disk tears logs too, and no choice of the question can be carried out before there is room.
func TestAFullDiskComesBeforeTheQuestionAboutItsTornEnds(t *testing.T) {
	o := zooKeeper(t, "abc").tear(segmentFile(0, 0, ".log")).free(0).plan()
	remedies, _ := o.Remedies()
	fullDisk := slices.IndexFunc(remedies, func(r *Remedy) bool { return r.Code == finding.DiskFull })
	first := o.HeedDisks(First{Next: o.NextFor(remedies[fullDisk])}, remedies[fullDisk:])
	repairtest.Equal(t, "the question comes first", first.Question != nil, false)
	o.runs(first.Next, "usage --free")
}

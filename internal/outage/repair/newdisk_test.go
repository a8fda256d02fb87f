package repair

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

const unknownDisk = "log-dir-missing? 0"

func TestANewDiskAsksWhichPartitionsWait(t *testing.T) {
	s := kraft(t, "a").newDisk(0)
	const ask = "topics, status --leaders"
	s.plans(unknownDisk).offers(ask, byHand, byHand).asks(ask)
	s.leaders(stillInSync).plans(unknownDisk).asks("topics, status")
	s.leaders(ledByOther).plans()
}

func TestANewNodeWithoutPartitionsMayBeAController(t *testing.T) {
	s := kraft(t, "a").newDisk(0).leaders(otherBroker)
	s.plans(unknownDisk).offers("status --config", byHand).asks("")
	s.config("process.roles=broker", "node.id=0", "controller.quorum.voters=9@a:1").plans(unknownDisk).offers(byHand).asks("")
	s.config("process.roles=broker,controller", "node.id=0", voters).plan().offers(byHand)
}

func TestANewVoterMayBeOnlyAController(t *testing.T) {
	kraft(t, "a").newDisk(0).quorum().plans(unknownDisk).offers("status --config")
}

func TestANewZooKeeperBrokerWithoutPartitionsMayStart(t *testing.T) {
	zooKeeper(t, "a").newDisk(0).leaders(otherBroker).plans(unknownDisk).offers(byHand)
}

func TestARestoredPartitionShowsThatTheOutputIsIncomplete(t *testing.T) {
	s := zooKeeper(t, "a").remove("0/*-checkpoint")
	s.leaders(otherTopic).plans(unknownDisk).offers("topics, status", byHand).recommends("").asks("")
}

func TestDamageComesBeforeTheQuestionAboutANewDisk(t *testing.T) {
	s := zooKeeper(t, "a", "ab|c").newDisk(0)
	s.options.AssumeComplete = []string{"t-0"} // so that the torn end is harmless
	s.tear(segmentFile(1, 2, ".log")).plan().asks("topics, status --leaders")
	s.badIndex(1, 0).plan().asks("")
}

func TestAnEmptyDirectoryNeedsABrokerID(t *testing.T) {
	s := zooKeeper(t, "a").remove("0/*")
	s.config("zookeeper.connect=a:1").plans(unknownDisk).recommends("status --config")
}

func TestANewControllerAsksForTheQuorum(t *testing.T) {
	s := kraft(t, "a").newDisk(0).config("process.roles=controller", "node.id=0", voters)
	s.plans(unknownDisk).asks("metadata-quorum, status --config --quorum")
	otherwise := s.plan().Question().Otherwise
	repairtest.Mentions(t, otherwise[len(otherwise)-1].Instruction, "rebuild-metadata", true)
	s.quorum().plans()
}

func TestAControllerWithANewDirectoryIDIsAddedAgain(t *testing.T) {
	s := kraft(t, "a").newDisk(0).config("process.roles=controller", "node.id=0")
	o := s.write("0/meta.properties", s.content("0/meta.properties")+"directory.id="+statefile.UUID{9, 9}.String()).plan()
	rejoin := firstOf(t, o.Rejoin().More).Line()
	for _, word := range []string{"remove-controller", "add-controller", s.at("config")} {
		repairtest.Mentions(t, rejoin, word, true)
	}
}

func TestANewNodeWithRecordsIsABroker(t *testing.T) {
	s := kraft(t, "a").remove("0/*-checkpoint", "0"+metadataLog).quorum()
	o := s.plan()
	dir := o.cluster.Report.Dirs[0]
	dir.Census = facts.Uncounted
	d := o.manual().Decision(repairtest.Finding(finding.LogDirMissing, finding.Warning, dir.Path), dir, dir.Path)
	repairtest.Equal(t, "the new disk of a broker", d.NewDisk, dir)
	repairtest.Mentions(t, o.manual().NewDiskQuestion(dir).Otherwise[0].Instruction, "never run", false)
}

func TestANewNodeThatIsNoVoterIsABroker(t *testing.T) {
	s := kraft(t, "a").newDisk(0).quorum()
	s.write("0/meta.properties", strings.Replace(s.content("0/meta.properties"), "node.id=0", "node.id=7", 1))
	s.plans(unknownDisk).asks("topics, status --leaders")
}

func TestAConfigurationIsNotAskedForTwice(t *testing.T) {
	o := zooKeeper(t, "a").config("zookeeper.connect=a:1").plan()
	o.runs(o.Commands().StatusWithConfig("give it"), byHand)
}

// With ZooKeeper, nothing is formatted, so the wrong directory looks like a new disk on which every partition is lost.
func TestALogDirThatIsOneLevelOffIsNoNewDisk(t *testing.T) {
	for name, c := range map[string]struct{ actual, configured string }{
		"the parent":                         {"volume/data", "volume"},
		"the parent of a partition's name":   {"volume/data-0", "volume"},
		"a new directory in the log dir":     {"volume", "volume/data"},
		"a missing directory in the log dir": {"volume", "volume/missing"},
	} {
		s := zooKeeper(t, "ab", "ab")
		if c.actual != "volume" {
			s.Must(os.Mkdir(s.at("volume"), 0o755))
		}
		s.rename("0", c.actual)
		if c.configured == "volume/data" {
			s.Must(os.Mkdir(s.at(c.configured), 0o755))
		}
		s.Dirs[0] = s.at(c.configured)
		s.only().config("broker.id=0", "zookeeper.connect=localhost:2181").leaders(offline)
		plan, err := Read(t.Context(), s.open(), s.options)
		s.Must(err)
		var codes []finding.Code
		for _, d := range plan.Decisions {
			codes = append(codes, d.Code)
		}
		repairtest.Equal(t, name, fmt.Sprint(codes), "[log-dirs-wrong]")
	}
}

// withOtherDisk gives broker 0 a second log dir, which it has already used.
func (s *scene) withOtherDisk() *scene {
	s.paths = append(s.paths, s.at("other"))
	return s.write("other/meta.properties", s.content("0/meta.properties")).write("other"+recoveryPoints, "0\n0\n")
}

func TestOneNewDiskOfSeveralMayNeedASecondStartup(t *testing.T) {
	secondDiskReplaced := func() *scene {
		return kraft(t, "ab").withOtherDisk().rename("0"+metadataLog, "other"+metadataLog).newDisk(0)
	}
	// Here the metadata already knows the log dir that has lost t-0.
	lostOnKnownDisk := func() *scene {
		s, id := kraft(t, "ab"), drawn.DiskID("0")
		registration := message.Named(message.Metadata(), "RegisterBrokerRecord").New(3)
		message.SetUUIDs(registration.Get("logDirs"), []statefile.UUID{id})
		s.settings = append(s.settings, registration)
		s.writeMetadata().withOtherDisk().remove("0/t-0")
		return s.write("0/meta.properties", s.content("0/meta.properties")+"directory.id="+id.String()).acceptLoss()
	}
	repairtest.Equal(t, "a known disk", lostOnKnownDisk().plans("write-log 0/t-0", "lose 0..1", "lose 2..-1").MayNeedSecondStartup(), false)
	withZooKeeper := zooKeeper(t, "ab", "ab").remove("0/t-0").fill(0).withOtherDisk()
	repairtest.Equal(t, "a new ZooKeeper disk", withZooKeeper.plans("write-log 0/t-0").MayNeedSecondStartup(), false)
	s := kraft(t, "ab", "ab").newDisk(0).fill(0)
	repairtest.Equal(t, "the only disk", s.plans("write-log 0/t-0").MayNeedSecondStartup(), false)
	repairtest.Rows[*scene, bool]{
		"one of two":                   {In: s.withOtherDisk(), Want: true},
		"an accepted loss":             {In: secondDiskReplaced().acceptLoss(), Want: true},
		"a known disk that takes over": {In: lostOnKnownDisk().fill(0), Want: true},
		"an open question":             {In: secondDiskReplaced(), Want: false},
		"nothing to fill":              {In: kraft(t, "ab").fill(0).withOtherDisk(), Want: false},
		"another repair":               {In: kraft(t, "ab|c").badIndex(0, 0).withOtherDisk(), Want: false},
		"with ZooKeeper":               {In: zooKeeper(t, "ab|c").badIndex(0, 0).fill(0).withOtherDisk(), Want: false},
	}.Check(t, func(s *scene) bool { return s.plan().MayNeedSecondStartup() })
}

func TestOnlyAnUnusedLogDirSuggestsANewDisk(t *testing.T) {
	o := kraft(t, "a").newDisk(0).plan()
	repairtest.Equal(t, "the unused log dir", o.SuggestsNewDisk(o.decision().Cause), true)
	repairtest.Equal(t, "another finding", o.SuggestsNewDisk(new(finding.At(finding.LogDirMissing, "other"))), false)
	o = kraft(t, "a").withTopicU().plan()
	repairtest.Equal(t, "a stray partition", o.SuggestsNewDisk(o.decision().Cause), false)
}

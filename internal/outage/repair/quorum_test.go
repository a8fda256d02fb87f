package repair

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/metadata"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

// oneOfThreeVoters returns node 0 alone, which is a broker and a controller.
func oneOfThreeVoters(t *testing.T) *scene {
	return kraft(t, "ab|c", "ab|c").controllers(0, 1, 2).only("0")
}

const (
	askBoth = "topics, metadata-quorum, "
	voters  = "controller.quorum.voters=0@a:1,1@b:1,2@c:1"
)

func TestAVoterOnlyFetchesItsLogFromAProvenMajority(t *testing.T) {
	s := oneOfThreeVoters(t).zeroMetadata(0)
	const ask = askBoth + "repair --leaders --quorum"
	o := s.plans(askMetadata0).offers(ask, makeDigest).asks(ask)
	repairtest.Equal(t, "asks the controllers", o.decision().AsksQuorum(), true)
	repairtest.Equal(t, "may be on another disk", o.Question().Quorum.OtherDisk, false)

	o = s.quorum().plans(askMetadata0).asks(askBoth + "repair --leaders")
	repairtest.Mentions(t, o.decision().Situation, "--leaders", true)
	repairtest.Mentions(t, o.Question().Ask.Line(), "saved-quorum", true)

	s.leaders(ledByOther).repair().is("move-away 0" + metadataLog)
	repairtest.Equal(t, "the log exists", s.exists("0"+metadataLog), false)
}

func TestKnownLeadersAreNotAskedForAgain(t *testing.T) {
	oneOfThreeVoters(t).zeroMetadata(0).leaders(ledByOther).plan().asks("metadata-quorum, repair --quorum")
}

func TestNobodyIsAskedIfNoMajorityCanRun(t *testing.T) {
	oneOfThreeVoters(t).zeroMetadata(0).only("0", "1").plans(askMetadata0).offers(makeDigest).asks("")
}

func TestAControllerWithUnknownVotersIsNotChanged(t *testing.T) {
	s := kraft(t, "a", "a").zeroMetadata(0).remove("*" + metadataLog + "/quorum-state")
	s.plans(askMetadata0).offers(askBoth+"repair --leaders --quorum", makeDigest, "rebuild-metadata")
}

func TestALinkedMetadataLogNamesWhereItsFilesStay(t *testing.T) {
	o := oneOfThreeVoters(t).zeroMetadata(0).link("0" + metadataLog).quorum().leaders(ledByOther).plan()
	repairtest.Mentions(t, firstOf(t, o.Steps).Text, "elsewhere", true)
}

func TestAMissingMetadataLogMayBeOnAnotherDisk(t *testing.T) {
	s := oneOfThreeVoters(t).remove("0" + metadataLog)
	s.plans("metadata-log-missing? 0"+metadataLog).offers("status --config", byHand).asks("")
	const ask = "metadata-quorum, status --quorum"
	s.leaders(ledByOther).plan().offers(byHand, ask, makeDigest, "rebuild-metadata").asks(ask)
	s.badIndex(0, 0).plan().asks("") // certain damage comes first
}

func TestAMissingMetadataLogAndDamageAreAskedAboutTogether(t *testing.T) {
	oneOfThreeVoters(t).remove("0"+metadataLog).zero(0, 0).quorum().plan().asks(askBoth + "repair --leaders")
}

func TestTheConfigurationShowsThatAMetadataLogIsLost(t *testing.T) {
	s := oneOfThreeVoters(t).remove("0"+metadataLog).config("process.roles=broker,controller", "node.id=0", voters)
	s.plan().offers(askBoth+"status --config --leaders --quorum", makeDigest+" --config")
	s.badIndex(0, 0).plan().offers(askBoth+"repair --config --leaders --quorum", makeDigest+" --config")
	s.config("process.roles=broker,controller", "node.id=0", "controller.quorum.voters=0@a:1").plan().offers("rebuild-metadata --config")
}

func TestAPipeIsReplacedByAFileInCommands(t *testing.T) {
	o := Options{ReadingFlags: advice.Run("--leaders", "-", "--quorum", "-")}
	o.ReplaceLeadersPipe()
	o.ReplaceQuorumPipe()
	repairtest.Equal(t, "flags", o.ReadingFlags.Line(), "--leaders topics.txt --quorum quorum.txt")
	for _, flags := range []advice.Command{advice.Run("--user", "kafka"), advice.Run("--quorum")} {
		o = Options{ReadingFlags: slices.Clone(flags)}
		o.ReplaceQuorumPipe()
		repairtest.Equal(t, "flags without a pipe", o.ReadingFlags.Line(), flags.Line())
	}
}

func TestWhatComesBeforeAnUnconfirmedQuestion(t *testing.T) {
	repairtest.Rows[*scene, bool]{
		"a decision about damage":                   {zooKeeper(t, "ab|c").zero(0, 0), true},
		"startup truncates, and the broker fetches": {zooKeeper(t, "ab").zero(0, 0).leaders(ledByOther), false},
		"a step for a harmless problem":             {zooKeeper(t, "ab|c", "ab|cd").badIndex(0, 2).write("1"+watermarks, entry(3)).catchUp(), false},
	}.Check(t, func(s *scene) bool {
		o := s.plan()
		return hasOtherWork(o.cluster.Report, o.Work)
	})
}

func TestLeadersAreAskedForAgainIfAPartitionNeedsThem(t *testing.T) {
	o := oneOfThreeVoters(t).leaders(ledByOther).plan()
	adviser := metadata.Adviser{Cluster: o.cluster, Commands: o.Commands()}
	q := adviser.Question(&decision.Decision{QuorumOf: o.cluster.Report.Dirs[0]}, &advice.Question{OnlyLeaders: true})
	o.runs(q.Ask, "topics, metadata-quorum")
}

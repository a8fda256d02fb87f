package store_test

import (
	"fmt"
	"testing"
	"time"

	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// shown returns a setting as in "60000 from config", with "perhaps" before a guess.
func shown[T any](s store.Setting[T]) string {
	text := fmt.Sprint(s.Value, " from ", s.Source)
	if !s.Known {
		return "perhaps " + text
	}
	return text
}

// configured makes broker 0 a KRaft node whose server.properties has some settings, so that every layer is known.
func configured(settings string) Change { return With{KRaft(0), Config("node.id=0 "+settings, "0")} }

func brokerRetention(d time.Duration) Change {
	return option(func(o *store.Options) { o.TopicFlags.BrokerRetention = &d })
}

func TestRetentionMs(t *testing.T) {
	rows{
		{"no setting", "a", With{configured("")}, "604800000 from default"},
		{"hours", "a", With{configured("log.retention.hours=1")}, "3600000 from config"},
		{"minutes override hours", "a", With{configured("log.retention.hours=1 log.retention.minutes=1")}, "60000 from config"},
		{"no limit, in hours", "a", With{configured("log.retention.hours=-1")}, "-1 from config"},
		{"0 is invalid for a broker", "a", With{configured("log.retention.ms=0")}, "perhaps 604800000 from default"},
		{"0 is valid for a topic", "a", With{configured(""), TopicConfig("retention.ms", "0")}, "0 from topic"},
		{"a value from a config provider", "a", With{configured("log.retention.ms=${env:MS}")}, "perhaps 604800000 from default"},
		{"the topic may override the file", "a", With{Config(zooKeeper+"log.retention.ms=5", "0")}, "perhaps 5 from config"},
		{"the file is another node's", "a", With{KRaft(0), Config("node.id=1 log.retention.ms=5", "0")}, "perhaps 604800000 from default"},
		{"the flag", "a", With{KRaft(0), brokerRetention(time.Second)}, "1000 from flag"},
		{"the flag without a limit", "a", With{KRaft(0), brokerRetention(-time.Hour)}, "-1 from flag"},
		{"the topic overrides the flag", "a", With{KRaft(0), TopicConfig("retention.ms", "5"), brokerRetention(time.Second)}, "5 from topic"},
	}.check(t, func(s *store.Store, p *logdir.Partition) string { return shown(s.Config(p).RetentionMs) })
}

func TestSegmentBytes(t *testing.T) {
	flag := option(func(o *store.Options) { o.TopicFlags.SegmentBytes = new(int64(7)) })
	internal := With{KRaft(0), TopicConfig("segment.bytes", "2000000"), TopicConfig("internal.segment.bytes", "100")}
	rows{
		{"no server.properties", "a", With{KRaft(0)}, "perhaps 1073741824 from default"},
		{"the flag for retention stands in for it", "a", With{KRaft(0), brokerRetention(time.Hour)}, "1073741824 from default"},
		{"but not for a doubtful one", "a", With{KRaft(0), brokerRetention(time.Hour), Config("", "other")}, "perhaps 1073741824 from default"},
		{"nor is it needed beside a certain one", "a", With{configured(""), brokerRetention(time.Hour)}, "1073741824 from default"},
		{"the largest size", "a", With{configured("log.segment.bytes=2147483647")}, "2147483647 from config"},
		{"too large", "a", With{configured("log.segment.bytes=2147483648")}, "perhaps 1073741824 from default"},
		{"too small", "a", With{configured("log.segment.bytes=0")}, "perhaps 1073741824 from default"},
		{"the internal key overrides the usual one", "a", With{internal}, "100 from topic"},
		{"the flag overrides both", "a", With{internal, flag}, "7 from flag"},
	}.check(t, func(s *store.Store, p *logdir.Partition) string { return shown(s.Config(p).SegmentBytes) })
}

func TestWhatRemovesRecords(t *testing.T) {
	policy := func(value string) Change { return With{KRaft(0), TopicConfig("cleanup.policy", value)} }
	topic := func(name string) Change { return With{Remove("t-0"), Has(name+"-0", "a")} }
	rows{
		{"nothing is known", "a", nil, "retention"},
		{"the default policy", "a", With{KRaft(0)}, "retention, never compacted"},
		{"compact", "a", With{policy("compact")}, "compaction, keeps its head, for certain"},
		{"both policies", "a", With{policy("Compact, delete")}, "retention, compaction"},
		{"an empty policy", "a", With{policy("")}, "never compacted"},
		{"only the broker's default is compact", "a", With{Config(zooKeeper+"log.cleanup.policy=compact", "0")}, "compaction, keeps its head"},
		{"the --leaders file says compact", "a", With{leadersSay("t", "cleanup.policy=compact")}, "compaction, keeps its head, for certain"},
		{"the flag says compact", "a", With{KRaft(0), Policy(evidence.PolicyCompact)}, "compaction, keeps its head"},
		{"the flag says delete", "a", With{policy("compact"), Policy(evidence.PolicyDelete)}, "retention, never compacted"},
		{"the cleaner has been there", "ab|c", With{CleanedTo(2)}, "compaction"},
		{"it was there before the policy changed", "ab|c", With{CleanedTo(2), KRaft(0)}, "retention, compaction"},
		{"the offsets of consumers", "a", With{topic("__consumer_offsets")}, "compaction, keeps its head, for certain"},
		{"an operator has changed their policy", "a", With{topic("__consumer_offsets"), leadersSay("__consumer_offsets", "cleanup.policy=compact,delete")}, "retention, compaction"},
		{"the states of transactions", "a", With{topic("__transaction_state")}, "compaction, keeps its head, for certain"},
		{"another internal topic", "a", With{topic("__remote_log_metadata")}, ""},
		{"a user's topic with underscores", "a", With{topic("__mine")}, "retention"},
	}.check(t, func(s *store.Store, p *logdir.Partition) string {
		return Those(
			If(s.DeletesByRetention(p, s.Config(p)), "retention"),
			If(s.Compaction(p).Policy == evidence.PolicyCompact, "compaction"),
			If(s.Compaction(p).Policy == evidence.PolicyDelete, "never compacted"),
			If(s.KeepsHead(p), "keeps its head"),
			If(s.NeverExpires(p), "for certain"))
	})
}

func TestWhoseConfigItIs(t *testing.T) {
	const unconfirmed = "can't confirm, uses the file anyway"
	rows{
		{"it names the log dir", "a", With{Config(zooKeeper, "0")}, ""},
		{"it names the log dir, and no node", "a", With{Config("", "0")}, ""},
		{"another node id", "a", With{Config("broker.id=1", "0")}, "for node 1, not used, ignored"},
		{"that node has the id 0", "a", With{Meta("version=0 broker.id=1"), Config(zooKeeper, "0")}, "not used, ignored"},
		{"the log dir shows no node id", "a", With{Remove("meta.properties"), Config(zooKeeper, "0")}, ""},
		{"a controller's", "a", With{Config("node.id=0 process.roles=controller", "0")}, "a controller's, not used, ignored"},
		{"the same node id, and no log.dirs", "a", With{properties("broker.id=0\nzookeeper.connect=h:1")}, ""},
		{"neither", "a", With{properties("zookeeper.connect=h:1")}, unconfirmed},
		{"log.dir names another place", "a", With{properties("broker.id=0\nlog.dir=/elsewhere")}, unconfirmed},
		{"no node id on either side", "a", With{Remove("meta.properties"), properties("zookeeper.connect=h:1")}, unconfirmed},
		{"log.dirs has a variable", "a", With{properties("broker.id=0\nlog.dirs=${env:DIRS}")}, unconfirmed},
		{"a log dir that isn't here", "a", With{Config(zooKeeper, "other")}, unconfirmed},
		{"the disk is mounted below another root", "a", With{properties("broker.id=0\nlog.dirs=/0")}, ""},
		{"the same, without a node id", "a", With{properties("log.dirs=/0")}, unconfirmed},
		{"the log dir is a copy of the configured one", "a", With{Formatted, Copy(".", "../original"), Config("", "original")}, ""},
		{"the configured one is another node's", "a", With{Formatted, Broker(1, "a", Formatted), Config("", "1")}, "another broker, not used"},
		{"only the configured one has a cluster id", "a", With{Disk("d", Formatted, Withheld), Config(zooKeeper, "d")}, unconfirmed},
		{"it is in another cluster", "a", With{Formatted, Disk("d", Meta("version=1 node.id=0 cluster.id=x"), Withheld), Config("", "d")}, "another broker, not used, ignored"},
		{"a copied partition", "a", With{Copied, Given("t-0"), Config(zooKeeper, "other")}, unconfirmed},
	}.check(t, func(s *store.Store, p *logdir.Partition) string {
		misfit := Phrases(s.Misfit(p.LogDir()), "for node 1", "a controller's", "another broker", "not used", "can't confirm", "uses the file anyway")
		return Those(If(misfit != "", misfit), If(s.IgnoresProperties(), "ignored"))
	})
}

// The --leaders file also shows dynamic settings, which a KRaft broker doesn't know yet while it loads its logs.
func TestWhenABrokerLoadsWithTheSettingsOfTheLeadersFile(t *testing.T) {
	leaders := leadersSay("t", "segment.index.bytes=800")
	rows{
		{"with ZooKeeper", "a", With{leaders}, "running 800, loading 800"},
		{"with KRaft", "a", With{leaders, KRaft(0)}, "running 800, loading 10485760"},
	}.check(t, func(s *store.Store, p *logdir.Partition) string {
		return fmt.Sprintf("running %d, loading %d", s.Config(p).MaxIndexSize.Value, s.LoadConfig(p).MaxIndexSize.Value)
	})
}

func TestAStoreKeepsTheLeadersThatItHasLearned(t *testing.T) {
	c := Changed(t, "a", Given("t-0"))
	s := c.Open()
	c.Apply(leadersSay("t", "retention.ms=5"))
	s.LearnLeaders(c.Options.Leaders)
	s.LearnLeaders(nil)
	if got := s.Config(s.Targets()[0].Partition).RetentionMs.Value; got != 5 {
		t.Errorf("retention.ms is %d", got)
	}
}

func TestARunWithoutAConfigHasNoConfiguredSettings(t *testing.T) {
	s := Changed(t, "a").Open()
	if dirs, unparsed := s.ConfiguredDirs(), s.Unparsed(); dirs != nil || unparsed != nil {
		t.Errorf("got the log dirs %q and the unparsed settings %v", dirs, unparsed)
	}
}

func TestWhenStartupFailsToLoadAPartition(t *testing.T) {
	rows{
		{"it is intact", "ab", nil, ""},
		{"recovery truncates a torn end", "ab", With{Tear(1)}, ""},
		{"the name of a log has no offset", "ab", With{Write("t-0/x.log", "")}, "fails"},
	}.check(t, func(s *store.Store, p *logdir.Partition) string {
		return Those(If(s.StartupFailure(s.Context(), p) != nil, "fails"))
	})
}

func TestStartupOptions(t *testing.T) {
	checkpoints := With{RecoveryPoint(2), LogStart(1)}
	rows{
		{"after a crash", "abc", With{checkpoints}, "clean false, recovery point 2, log start 1"},
		{"after a clean shutdown", "abc", With{checkpoints, Stopped}, "clean true, recovery point 2, log start 1"},
		{"0.11 is the first with a log start", "abc", With{checkpoints, Release(0, 11)}, "clean false, recovery point 2, log start 1"},
		{"0.10", "abc", With{checkpoints, Release(0, 10)}, "clean false, recovery point 2, log start 0"},
		{"0.7 has neither checkpoint", "abc", With{checkpoints, Release(0, 7)}, "clean false, recovery point 0, log start 0"},
	}.check(t, func(s *store.Store, p *logdir.Partition) string {
		o := s.StartupOptions(p)
		return fmt.Sprintf("clean %t, recovery point %d, log start %d", o.Clean, o.RecoveryPoint, o.LogStart)
	})
}

func TestTheReleaseOfKafkasTools(t *testing.T) {
	clusterID, noTopicID := Meta("version=0 broker.id=0 cluster.id=c"), Remove("t-0/partition.metadata")
	Rows{
		{"no meta.properties", "a", With{Remove("meta.properties")}, "0.0"},
		{"no cluster id", "a", With{noTopicID}, "0.9"},
		{"a cluster id", "a", With{noTopicID, clusterID}, "2.4"},
		{"a topic id", "a", With{clusterID}, "2.8"},
		{"no partition that could have one", "a", With{clusterID, Remove("t-0")}, "2.8"},
		{"another log dir shows a newer release", "a", With{noTopicID, Broker(1, "a")}, "2.8"},
		{"another log dir shows an older one", "a", With{Broker(1, "a", noTopicID)}, "2.8"},
		{"the user names one", "a", With{Release(1, 1)}, "1.1"},
	}.Check(t, func(c *Cluster) string {
		oldest := c.Open().Tools().Oldest
		return fmt.Sprintf("%d.%d", oldest[0], oldest[1])
	})
}

func TestFlagsThatPassTheSettingsOn(t *testing.T) {
	Rows{
		{"none", "a", nil, ""},
		{"all", "a", With{configured(""), metadataFlag("."), Release(3, 9)}, "--config server.properties --metadata 0 --kafka-version 3.9"},
	}.Check(t, func(c *Cluster) string { return c.Short(advice.Command(c.Open().SettingFlags()).Line()) })
}

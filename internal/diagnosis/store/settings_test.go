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

// The topic's retention.ms overrides the broker's retention, which comes from a flag, from server.properties ("config"), or from the
// default of 7 days (604800000). The result has the value and its source. "perhaps" marks a guess, because kafsck can't see or parse a
// setting that may override it.
func TestRetentionMs(t *testing.T) {
	rows{
		{"no setting", "a", With{configured("")}, "604800000 from default"},
		{"hours", "a", With{configured("log.retention.hours=1")}, "3600000 from config"},
		{"minutes override hours", "a", With{configured("log.retention.hours=1 log.retention.minutes=1")}, "60000 from config"},
		{"no limit, in hours", "a", With{configured("log.retention.hours=-1")}, "-1 from config"},
		{"0 is invalid for a broker", "a", With{configured("log.retention.ms=0")}, "perhaps 604800000 from default"},
		{"0 is valid for a topic", "a", With{configured(""), TopicConfig("retention.ms", "0")}, "0 from topic"},
		{"a value from a config provider is unknown", "a", With{configured("log.retention.ms=${env:MS}")}, "perhaps 604800000 from default"},
		{"with ZooKeeper, an unseen topic config may override the file",
			"a", With{Config(zooKeeper+"log.retention.ms=5", "0")}, "perhaps 5 from config"},
		{"the file is another node's", "a", With{KRaft(0), Config("node.id=1 log.retention.ms=5", "0")}, "perhaps 604800000 from default"},
		{"the flag gives the broker's retention", "a", With{KRaft(0), brokerRetention(time.Second)}, "1000 from flag"},
		{"a negative flag means no limit", "a", With{KRaft(0), brokerRetention(-time.Hour)}, "-1 from flag"},
		{"the topic overrides the flag", "a", With{KRaft(0), TopicConfig("retention.ms", "5"), brokerRetention(time.Second)}, "5 from topic"},
	}.check(t, func(s *store.Store, p *logdir.Partition) string { return shown(s.Config(p).RetentionMs) })
}

// The result has segment.bytes and its source, where "config" is server.properties, and the default is 1 GiB (1073741824). "perhaps"
// marks a guess, because kafsck can't see or parse a setting that may override it.
func TestSegmentBytes(t *testing.T) {
	flag := option(func(o *store.Options) { o.TopicFlags.SegmentBytes = new(int64(7)) })
	internal := With{KRaft(0), TopicConfig("segment.bytes", "2000000"), TopicConfig("internal.segment.bytes", "100")}
	rows{
		{"no server.properties", "a", With{KRaft(0)}, "perhaps 1073741824 from default"},

		// The flag for the broker's retention stands in for a missing server.properties, so the defaults then count as known.
		{"the retention flag, and no server.properties", "a", With{KRaft(0), brokerRetention(time.Hour)}, "1073741824 from default"},
		{"the retention flag, and a server.properties that may be another broker's",
			"a", With{KRaft(0), brokerRetention(time.Hour), Config("", "other")}, "perhaps 1073741824 from default"},
		{"the retention flag, and the broker's own server.properties",
			"a", With{configured(""), brokerRetention(time.Hour)}, "1073741824 from default"},

		// A valid size is a positive 32-bit number.
		{"the largest size", "a", With{configured("log.segment.bytes=2147483647")}, "2147483647 from config"},
		{"too large", "a", With{configured("log.segment.bytes=2147483648")}, "perhaps 1073741824 from default"},
		{"too small", "a", With{configured("log.segment.bytes=0")}, "perhaps 1073741824 from default"},

		// The topic has both segment.bytes and internal.segment.bytes.
		{"the internal key overrides the usual one", "a", With{internal}, "100 from topic"},
		{"the flag for the segment size overrides both keys", "a", With{internal, flag}, "7 from flag"},
	}.check(t, func(s *store.Store, p *logdir.Partition) string { return shown(s.Config(p).SegmentBytes) })
}

// The cleanup policy, the cleaner's traces and the topic's name show what may remove records. The result lists what holds:
//
//	retention        retention deletes segments
//	compaction       the log may be compacted
//	never compacted  the metadata or a flag rules out compaction
//	keeps its head   the topic is only compacted, so its first segments stay
//	for certain      no unseen setting can change that
func TestWhatRemovesRecords(t *testing.T) {
	policy := func(value string) Change { return With{KRaft(0), TopicConfig("cleanup.policy", value)} }
	topic := func(name string) Change { return With{Remove("t-0"), Has(name+"-0", "a")} }
	rows{
		{"without settings, the default is only assumed", "a", nil, "retention"},
		{"the default policy", "a", With{KRaft(0)}, "retention, never compacted"},
		{"compact", "a", With{policy("compact")}, "compaction, keeps its head, for certain"},
		{"both policies", "a", With{policy("Compact, delete")}, "retention, compaction"},
		{"an empty policy", "a", With{policy("")}, "never compacted"},
		{"the topic may override the broker's default of compact",
			"a", With{Config(zooKeeper+"log.cleanup.policy=compact", "0")}, "compaction, keeps its head"},
		{"the --leaders file says compact", "a", With{leadersSay("t", "cleanup.policy=compact")}, "compaction, keeps its head, for certain"},
		{"the flag says compact, which may also mean compact,delete",
			"a", With{KRaft(0), Policy(evidence.PolicyCompact)}, "compaction, keeps its head"},
		{"the flag says delete, and overrides the topic",
			"a", With{policy("compact"), Policy(evidence.PolicyDelete)}, "retention, never compacted"},
		{"only the cleaner's checkpoint shows compaction", "ab|c", With{CleanedTo(2)}, "compaction"},
		{"the cleaner ran before the policy changed to delete", "ab|c", With{CleanedTo(2), KRaft(0)}, "retention, compaction"},

		// The broker's defaults don't apply to Kafka's internal topics, and Kafka creates two of them as compacted.
		{"the offsets of consumers", "a", With{topic("__consumer_offsets")}, "compaction, keeps its head, for certain"},
		{"an operator has changed the policy of __consumer_offsets",
			"a", With{topic("__consumer_offsets"), leadersSay("__consumer_offsets", "cleanup.policy=compact,delete")}, "retention, compaction"},
		{"the states of transactions", "a", With{topic("__transaction_state")}, "compaction, keeps its head, for certain"},
		{"nothing is known about another internal topic", "a", With{topic("__remote_log_metadata")}, ""},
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

// A server.properties that is clearly another node's is "not used", and one that can't be tied to the log dir is used with a warning.
// The result has phrases from the message about the log dir "0", and "ignored" if no log dir of the run uses the file. "" means that the
// file is certainly the broker's own.
func TestWhoseConfigItIs(t *testing.T) {
	const unconfirmed = "can't confirm, uses the file anyway"
	rows{
		// log.dirs names the log dir, so only the node id or the role can rule out the file.
		{"the node ids are equal", "a", With{Config(zooKeeper, "0")}, ""},
		{"the file has no node id", "a", With{Config("", "0")}, ""},
		{"the file is for node 1", "a", With{Config("broker.id=1", "0")}, "for node 1, not used, ignored"},
		{"the file is for node 0, and the log dir is node 1's",
			"a", With{Meta("version=0 broker.id=1"), Config(zooKeeper, "0")}, "not used, ignored"},
		{"the log dir shows no node id", "a", With{Remove("meta.properties"), Config(zooKeeper, "0")}, ""},
		{"the file is a controller's", "a", With{Config("node.id=0 process.roles=controller", "0")}, "a controller's, not used, ignored"},

		// log.dirs doesn't name the log dir. An equal node id is only enough if the file names no other place.
		{"the same node id, and no log.dirs", "a", With{properties("broker.id=0\nzookeeper.connect=h:1")}, ""},
		{"no node id, and no log.dirs", "a", With{properties("zookeeper.connect=h:1")}, unconfirmed},
		{"log.dir names another place", "a", With{properties("broker.id=0\nlog.dir=/elsewhere")}, unconfirmed},
		{"no node id on either side", "a", With{Remove("meta.properties"), properties("zookeeper.connect=h:1")}, unconfirmed},
		{"log.dirs has a variable", "a", With{properties("broker.id=0\nlog.dirs=${env:DIRS}")}, unconfirmed},
		{"log.dirs names a directory that doesn't exist here", "a", With{Config(zooKeeper, "other")}, unconfirmed},
		{"a copied partition has no log dir to compare", "a", With{Copied, Given("t-0"), Config(zooKeeper, "other")}, unconfirmed},
		{"the disk is mounted below another root", "a", With{properties("broker.id=0\nlog.dirs=/0")}, ""},
		{"the disk is below another root, but the file has no node id", "a", With{properties("log.dirs=/0")}, unconfirmed},

		// log.dirs names another directory on this machine, so the two meta.properties decide.
		{"the log dir is a copy of the configured one", "a", With{Formatted, Copy(".", "../original"), Config("", "original")}, ""},
		{"the configured log dir is broker 1's, which still uses the file",
			"a", With{Formatted, Broker(1, "a", Formatted), Config("", "1")}, "another broker, not used"},
		{"only the configured log dir has a cluster id", "a", With{Disk("d", Formatted, Withheld), Config(zooKeeper, "d")}, unconfirmed},
		{"the configured log dir is in another cluster",
			"a", With{Formatted, Disk("d", Meta("version=1 node.id=0 cluster.id=x"), Withheld), Config("", "d")}, "another broker, not used, ignored"},
	}.check(t, func(s *store.Store, p *logdir.Partition) string {
		misfit := Phrases(s.Misfit(p.LogDir()), "for node 1", "a controller's", "another broker", "not used", "can't confirm", "uses the file anyway")
		return Those(If(misfit != "", misfit), If(s.IgnoresProperties(), "ignored"))
	})
}

// The --leaders file is the saved output of kafka-topics.sh --describe. Its 800 may be a dynamic broker setting, which a KRaft broker
// doesn't know yet while it loads its logs, so it then uses the default of 10 MiB (10485760). The result has segment.index.bytes for the
// running broker and during loading.
func TestWhenABrokerLoadsWithTheSettingsOfTheLeadersFile(t *testing.T) {
	leaders := leadersSay("t", "segment.index.bytes=800")
	rows{
		{"with ZooKeeper", "a", With{leaders}, "running 800, loading 800"},
		{"with KRaft", "a", With{leaders, KRaft(0)}, "running 800, loading 10485760"},
	}.check(t, func(s *store.Store, p *logdir.Partition) string {
		return fmt.Sprintf("running %d, loading %d", s.Config(p).MaxIndexSize.Value, s.LoadConfig(p).MaxIndexSize.Value)
	})
}

// LearnLeaders gives an open store the output of kafka-topics.sh --describe, in which the topic has retention.ms=5. A later call with
// nil must not discard that setting.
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

// ConfiguredDirs and Unparsed return the log.dirs and the unreadable values of the server.properties from --config. Without that flag,
// both must return nil instead of panicking.
func TestARunWithoutAConfigHasNoConfiguredSettings(t *testing.T) {
	s := Changed(t, "a").Open()
	if dirs, unparsed := s.ConfiguredDirs(), s.Unparsed(); dirs != nil || unparsed != nil {
		t.Errorf("got the log dirs %q and the unparsed settings %v", dirs, unparsed)
	}
}

// Startup "fails" on a partition only for a fault that recovery can't repair. "" means that the broker loads the partition.
func TestWhenStartupFailsToLoadAPartition(t *testing.T) {
	rows{
		{"the partition is intact", "ab", nil, ""},
		{"recovery truncates a torn end", "ab", With{Tear(1)}, ""},
		{"the name of a log has no offset", "ab", With{Write("t-0/x.log", "")}, "fails"},
	}.check(t, func(s *store.Store, p *logdir.Partition) string {
		return Those(If(s.StartupFailure(s.Context(), p) != nil, "fails"))
	})
}

// A simulated startup gets the clean shutdown marker and the checkpointed offsets. An offset is 0 if the release has no such checkpoint.
func TestStartupOptions(t *testing.T) {
	checkpoints := With{RecoveryPoint(2), LogStart(1)}
	rows{
		{"after a crash", "abc", With{checkpoints}, "clean false, recovery point 2, log start 1"},
		{"after a clean shutdown", "abc", With{checkpoints, Stopped}, "clean true, recovery point 2, log start 1"},
		{"0.11 is the first release with a log start checkpoint",
			"abc", With{checkpoints, Release(0, 11)}, "clean false, recovery point 2, log start 1"},
		{"0.10 has no log start checkpoint", "abc", With{checkpoints, Release(0, 10)}, "clean false, recovery point 2, log start 0"},
		{"0.7 has neither checkpoint", "abc", With{checkpoints, Release(0, 7)}, "clean false, recovery point 0, log start 0"},
	}.check(t, func(s *store.Store, p *logdir.Partition) string {
		o := s.StartupOptions(p)
		return fmt.Sprintf("clean %t, recovery point %d, log start %d", o.Clean, o.RecoveryPoint, o.LogStart)
	})
}

// Advice uses the tools of the oldest release that can have written all log dirs. meta.properties exists since 0.9, its cluster id since
// 2.4, and topic ids since 2.8. The result is that release, and "0.0" means that it is unknown.
func TestTheReleaseOfKafkasTools(t *testing.T) {
	clusterID, noTopicID := Meta("version=0 broker.id=0 cluster.id=c"), Remove("t-0/partition.metadata")
	Rows{
		{"no meta.properties", "a", With{Remove("meta.properties")}, "0.0"},
		{"no cluster id", "a", With{noTopicID}, "0.9"},
		{"a cluster id", "a", With{noTopicID, clusterID}, "2.4"},
		{"a topic id", "a", With{clusterID}, "2.8"},
		{"without partitions, the lack of topic ids shows no older release", "a", With{clusterID, Remove("t-0")}, "2.8"},
		{"another log dir shows a newer release", "a", With{noTopicID, Broker(1, "a")}, "2.8"},
		{"another log dir would also fit an older release", "a", With{Broker(1, "a", noTopicID)}, "2.8"},
		{"the user names a release", "a", With{Release(1, 1)}, "1.1"},
	}.Check(t, func(c *Cluster) string {
		oldest := c.Open().Tools().Oldest
		return fmt.Sprintf("%d.%d", oldest[0], oldest[1])
	})
}

// A suggested command repeats the flags from which the run has its settings. The result is those flags, and "0" is the log dir.
func TestFlagsThatPassTheSettingsOn(t *testing.T) {
	Rows{
		{"the run has no such flag", "a", nil, ""},
		{"the run has all three flags",
			"a", With{configured(""), metadataFlag("."), Release(3, 9)}, "--config server.properties --metadata 0 --kafka-version 3.9"},
	}.Check(t, func(c *Cluster) string { return c.Short(advice.Command(c.Open().SettingFlags()).Line()) })
}

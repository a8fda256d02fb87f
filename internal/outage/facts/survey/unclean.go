package survey

import (
	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/statefile/described"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

// With unclean.leader.election.enable, Kafka may elect a replica that lacks records, so a repair can't rely on the ISR.
// This file works out whether the setting is on for a topic. The sources are the broker's files and the --leaders file
// ("the output"). A topic's "summary" is its first line there, which lists its settings.

// uncleanSources is what the sources say about the unclean.leader.election.enable of one topic.
type uncleanSources struct {
	// inLeadersFile is the value in the --leaders file, which is newer than the broker's files. It is Unset if the file
	// doesn't show the setting. A "false" is OffForTopic if it is certainly the topic's own value, and Off if it
	// may be inherited from a broker.
	inLeadersFile described.Switch
	// onInFiles means that the metadata log or --config has the setting on. onController means
	// that this value comes from the dynamic settings of a controller.
	onInFiles, onController bool
	// onByDefault means that nobody has set it, and the release has it on by default.
	onByDefault bool
	// summaryMissing means that the output lacks the line with the settings of the topic.
	summaryMissing bool
}

// isOn reports whether a source has the setting on, and no newer source overrides that.
//
// The output shows what a topic inherits from a broker, but never what it inherits from a
// controller. So "false" in the output overrides a controller only if it is the topic's own value.
func (s uncleanSources) isOn() bool {
	switch s.inLeadersFile {
	case described.On:
		return true
	case described.OffForTopic:
		return false
	case described.Off:
		return s.onController
	}
	return s.onInFiles
}

// mayBeOn reports whether the setting is on, or the sources leave that open.
func (s uncleanSources) mayBeOn() bool {
	unknown := s.inLeadersFile == described.Unset && (s.onByDefault || s.summaryMissing)
	return s.isOn() || unknown
}

// add notes the setting that the files of one broker have.
func (s *uncleanSources) add(setting store.Setting[bool]) {
	if setting.Value {
		s.onInFiles = true
		s.onController = s.onController || setting.Source == store.FromController
	}
}

// uncleanByDefault reports whether a broker is older than Kafka 0.11, which turned unclean elections off by
// default. The files can show that too: since 0.11, a log dir that has recovery-point-offset-checkpoint also has
// log-start-offset-checkpoint.
func uncleanByDefault(release kafkaversion.Version, mode evidence.Mode, hasRecoveryPoints, hasLogStarts bool) bool {
	writtenBefore011 := mode == evidence.ZooKeeper && hasRecoveryPoints && !hasLogStarts
	return release.Before(0, 11) || writtenBefore011
}

// lacksSummary reports whether the output should have the summary of a topic, and doesn't. With
// ZooKeeper it may have none at all, because the tool of Kafka 0.8.0 prints only rows.
func lacksSummary(mode evidence.Mode, topicHasSummary, anyTopicHasSummary bool) bool {
	onlyRows := mode == evidence.ZooKeeper && !anyTopicHasSummary
	return !topicHasSummary && !onlyRows
}

// lacksSettings applies lacksSummary to a topic of the output, for the cluster of a log dir.
func (c *Cluster) lacksSettings(topic *described.Topic, d *facts.LogDir) bool {
	return lacksSummary(d.Evidence.Broker.Mode, !topic.LacksSettings(), c.Leaders.HasSummaries)
}

// uncleanSourcesOf returns what the output and the files of a log dir say about a topic. line is the row of one
// of its partitions in the output.
func (c *Cluster) uncleanSourcesOf(line *described.Partition, d *facts.LogDir) uncleanSources {
	broker := &d.Evidence.Broker
	files := d.Evidence.Listing
	// Only the topic's name matters for its settings, so an empty listing of the partition (Absent) is enough.
	setting := c.Store.Config(files.Absent(nameOf(line))).UncleanElection
	sources := uncleanSources{
		inLeadersFile:  c.Leaders.UncleanElections(line.Topic),
		summaryMissing: c.lacksSettings(c.Leaders.Topics[line.Topic], d),
	}
	if setting.Source == store.FromDefault {
		sources.onByDefault = uncleanByDefault(broker.Release, broker.Mode, files.RecoveryPoints != nil, files.LogStarts != nil)
	}
	sources.add(setting)
	return sources
}

// MayElectUncleanly reports whether unclean.leader.election.enable is on, or a source leaves that open.
func (p *Partition) MayElectUncleanly() bool {
	// p.unclean combines the files of all given brokers with the output. p.electionState is the partition's leader and
	// ISR, or nil if they are unknown. If it comes from the output, its Unclean is also set if the setting may be on.
	mayBeOn := p.electionState != nil && p.electionState.Unclean
	return p.unclean.isOn() || mayBeOn
}

// UncleanDespiteOutput reports whether unclean elections count as on because of a controller's
// settings, although the --leaders file has them off. Saving that file again can't change this.
func (p *Partition) UncleanDespiteOutput() bool {
	return p.unclean.inLeadersFile == described.Off && p.unclean.isOn()
}

// LacksSettings reports whether the --leaders file has the partition without the summary of its topic.
func (p *Partition) LacksSettings() bool {
	// The file is current if it was saved after the given brokers stopped.
	return p.InCurrentLeadersFile && p.cluster.lacksSettings(p.cluster.Leaders.Topics[p.Name.Topic], p.InGivenLogDirs[0].LogDir)
}

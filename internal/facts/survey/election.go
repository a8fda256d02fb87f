package survey

import (
	"github.com/kafsck/kafsck/internal/broker/election"
	"github.com/kafsck/kafsck/internal/check/evidence"
	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/statefile"
	"github.com/kafsck/kafsck/internal/statefile/described"
	"github.com/kafsck/kafsck/internal/store"
)

// This file gathers what package election needs to know, from every source.

// MayLead reports whether the stopped broker of a log dir can be elected for the partition of a
// line of --leaders, before it has caught up. The line must be newer than the broker's stop.
func (c *Cluster) MayLead(d *facts.LogDir, line *described.Partition) bool {
	return c.electionIn(line, d).MayLead(d.Says.Node(), c.knowsEpoch(d))
}

// electionIn returns a line of --leaders, with the settings that the files of a log dir add.
func (c *Cluster) electionIn(line *described.Partition, d *facts.LogDir) *election.State {
	state := &election.State{
		Leader: line.Leader, Replicas: line.Replicas, ISR: line.ISR,
		ELR: line.ELR, LastKnownELR: line.LastKnownELR, ELRUnknown: line.ELRUnknown,
	}
	topic := c.Leaders.Topics[line.Topic]
	if enabled, named := topic.UncleanElections(); named { // the newest word on it
		state.Unclean = enabled
		return state
	}
	name := logdir.PartitionDir{Topic: line.Topic, Partition: line.Number, Canonical: true}
	setting := c.Store.Config(d.Says.Listing.Absent(name)).UncleanElection
	byDefault := setting.Source == store.FromDefault && isBefore011(d)
	state.Unclean = setting.Value || byDefault || c.Leaders.LacksSettings(topic)
	return state
}

// isBefore011 reports whether a broker is older than Kafka 0.11, which turned unclean elections
// off by default. Later ones write the checkpoint of the log starts beside that of the recovery points.
func isBefore011(d *facts.LogDir) bool {
	broker, files := &d.Says.Broker, d.Says.Listing
	lacksLogStarts := files.RecoveryPoints != nil && files.LogStarts == nil
	return broker.Release.Before(0, 11) || broker.Mode == evidence.ZooKeeper && lacksLogStarts
}

// knowsEpoch reports whether the marker of a log dir may have the broker's last epoch. One log dir
// without it is enough for the broker to register as after a crash.
func (c *Cluster) knowsEpoch(d *facts.LogDir) bool {
	if known, ok := c.epochKnown[d]; ok {
		return known
	}
	if c.epochKnown == nil {
		c.epochKnown = make(map[*facts.LogDir]bool)
	}
	marker := logdir.Parse(d.Says.Listing.CleanShutdown, statefile.ReadCleanShutdown)
	// Kafka may read a marker that kafsck can't.
	c.epochKnown[d] = d.Says.Listing.Clean() && (marker.Err != nil || marker.Value.BrokerEpoch != nil)
	return c.epochKnown[d]
}

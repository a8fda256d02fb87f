package survey

import (
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/disk/statefile/described"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

// A clean shutdown flushes every log, so its marker proves that the files were complete at that moment. It doesn't
// prove that the broker hasn't run since, because a snapshot of a stopped broker has the marker too. This file looks for
// signs of such a later run.

// lastRunOf returns what shows whether a local replica has the files with which its broker last ran.
func (p *Partition) lastRunOf(r *Replica) facts.LastRun {
	ofDisk := p.cluster.lastRunOf(r.LogDir)
	if ofDisk == facts.ShutDownCleanly && p.wentOnWithout(r) {
		return facts.RanSince
	}
	return ofDisk
}

// wentOnWithout reports whether another copy has records of a leader epoch that the last replica in sync doesn't know.
// That replica has fetched or written them, so these can't be its last files.
func (p *Partition) wentOnWithout(r *Replica) bool {
	hasLaterRecords := func(other *Replica) bool {
		lastEpoch, _ := other.Epochs.At(other.IntactEnd() - 1)
		return p.isOtherCopy(other, r) && lastEpoch > r.Epochs.Latest()
	}
	isLastInSync := slices.Equal(p.Eligible, []int32{r.Node})
	return isLastInSync && len(r.Epochs) > 0 && slices.ContainsFunc(p.Replicas, hasLaterRecords)
}

// lastRunOf returns what shows whether a log dir has the files with which its broker last ran.
func (c *Cluster) lastRunOf(d *facts.LogDir) facts.LastRun {
	if known, ok := c.lastRuns[d]; ok {
		return known
	}
	if c.lastRuns == nil {
		c.lastRuns = make(map[*facts.LogDir]facts.LastRun)
	}
	files := d.Evidence
	signs := runSigns{
		node:        files.NodeID(),
		markerEpoch: epochInMarker(files.Listing),
		own:         c.Store.BrokerMetadata(files.Listing),
		newest:      files.Cluster,
		leaders:     c.Leaders,
	}
	for _, disk := range files.Broker.Dirs {
		signs.epochsOfDisks = append(signs.epochsOfDisks, epochInMarker(disk))
	}
	switch {
	case !files.CleanShutdown:
		c.lastRuns[d] = facts.Crashed
	case signs.ranSince():
		c.lastRuns[d] = facts.RanSince
	default:
		c.lastRuns[d] = facts.ShutDownCleanly
	}
	return c.lastRuns[d]
}

// epochInMarker returns the broker epoch in the clean-shutdown marker of a log dir, or −1. Kafka writes it since 3.7,
// and only with KRaft.
func epochInMarker(d *logdir.Dir) int64 {
	if epoch := logdir.Parse(d.CleanShutdown, statefile.ReadCleanShutdown).Value.BrokerEpoch; epoch != nil {
		return *epoch
	}
	return -1
}

// runSigns are what may show that a broker has run since one of its disks got its marker.
type runSigns struct {
	node int32
	// markerEpoch is the broker epoch in that marker, and epochsOfDisks has the epoch in each disk's marker. A
	// broker registers with a higher epoch at every startup.
	markerEpoch   int64
	epochsOfDisks []int64
	// own is the broker's own copy of the metadata log, and newest the newest available one. Like leaders, they may be nil.
	own, newest *evidence.Cluster
	leaders     *described.Cluster
}

func (s runSigns) ranSince() bool {
	newestEpoch := s.epochIn(s.newest)
	for _, epoch := range s.epochsOfDisks {
		newestEpoch = max(newestEpoch, epoch)
	}
	if 0 <= s.markerEpoch && s.markerEpoch < newestEpoch {
		return true
	}
	// Otherwise the end of the broker's own metadata log stands for the time of the marker.
	ownEpoch := s.epochIn(s.own)
	if ownEpoch < 0 || !s.own.Current() {
		return false
	}
	return ownEpoch < s.epochIn(s.newest) || s.leadersShowLaterRun()
}

// epochIn returns the epoch of the broker's last registration in a copy of the metadata log, or −1.
func (s runSigns) epochIn(metadata *evidence.Cluster) int64 {
	if metadata == nil || metadata.Brokers[s.node] == nil {
		return -1
	}
	return metadata.Brokers[s.node].Epoch
}

func (s runSigns) leadersShowLaterRun() bool {
	if s.leaders == nil {
		return false
	}
	for name, topic := range s.leaders.Topics {
		for number, line := range topic.Partitions {
			if needsLaterRun(s.node, eligibleIn(s.own.Topic(name, topic.ID), number), line) {
				return true
			}
		}
	}
	return false
}

// eligibleIn returns the brokers that can lead a partition of a topic, or nil if the partition doesn't exist yet.
func eligibleIn(topic *cluster.Topic, number int32) []int32 {
	if topic == nil || topic.Partitions[number] == nil {
		return nil
	}
	return evidence.Election(topic.Partitions[number]).Eligible()
}

// needsLaterRun reports whether a partition can only have come to the state in a line if a broker has run.
// eligibleBefore are the brokers that could lead it when that broker's metadata log ended.
//
// Only a running broker can join the ISR, and only members of the ISR become eligible leader replicas. For example, if
// the log ends with the ISR 1,3, and --leaders shows the ISR 2, then broker 2 has run after that end. So it has if the
// log ends with the ISR 2, and --leaders shows the ELR 1,2, because broker 1 needed a leader to catch up.
func needsLaterRun(node int32, eligibleBefore []int32, line *described.Partition) bool {
	eligibleNow := slices.Concat(line.ISR, line.ELR, line.LastKnownELR)
	savedBeforeShutdown := line.Leader != described.NoLeader && line.InSync(node)
	if !slices.Contains(eligibleNow, node) || savedBeforeShutdown {
		return false
	}
	isOther := func(broker int32) bool { return broker != node }
	hasJoined := !slices.Contains(eligibleBefore, node)
	hasLedOthers := slices.Equal(eligibleBefore, []int32{node}) && slices.ContainsFunc(eligibleNow, isOther)
	return hasJoined || hasLedOthers
}

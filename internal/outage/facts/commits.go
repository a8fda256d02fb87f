package facts

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/checks"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/internal/outage/facts/groups"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file finds the groups that can't continue after startup. kafsck doesn't count them as a reason not to start the
// broker, because only a running broker can change a committed offset.

// findStrandedGroups compares the offsets of the groups with the logs as they will be after startup. That also works
// while a broker is running, because the ends are read after the commits.
func (s *Report) findStrandedGroups(ctx context.Context) {
	var leaders []*Replica
	var offsetsSize int64
	offsetsPartitions := 0
	mayBeAsked := len(s.Problems) > 0 // by a repair
	for _, replicas := range s.Partitions() {
		if replicas[0].Name.Topic == topics.ConsumerOffsets.String() {
			offsetsSize += largestStoredSize(replicas)
			offsetsPartitions++
		} else if r := expectedLeader(replicas); r != nil && !s.mayBeLedElsewhere(replicas) {
			leaders = append(leaders, r)
		}
	}
	// After a power cut, the commits are evidence for the repair, whatever was chosen and however large they are.
	areEvidence := slices.ContainsFunc(leaders, s.lostPowerAlone)
	needed := offsetsSize > 0 && (len(leaders) > 0 || mayBeAsked)
	if !areEvidence && (!needed || !s.mayReadGroups(offsetsSize, offsetsPartitions)) {
		return
	}
	s.readGroups(ctx, areEvidence)
	for _, r := range leaders {
		for _, p := range s.progress[topicPartition{r.Name.Topic, r.Name.Partition}] {
			log := p.Log
			if r.Prediction != nil && r.Prediction.Loads && !s.BrokerRunning {
				log.End = r.Prediction.LogEnd
			}
			c := p.In(log)
			hasNothingToSkip := c.Obstacle == groups.BeforeStart && log.Start == log.End // usual for an idle topic
			if c.IsStranded() && !hasNothingToSkip {
				s.Stranded = append(s.Stranded, c)
			}
		}
	}
}

// expectedLeader returns a replica with the log that consumers will read after startup, or nil if that is unknown. If
// the metadata shows replicas that weren't given, the given ones may only be lagging.
func expectedLeader(replicas []*Replica) *Replica {
	if r := replicas[0]; len(replicas) == 1 && len(r.Copies.Others) == 0 && r.loadedAsPartition() {
		return r
	}
	// ahead are the replicas with the most advanced log. There are none if any replica's log has a problem.
	ahead, allReplicasGiven := furthest(replicas)
	if len(ahead) == 0 {
		return nil
	}
	if allReplicasGiven || !ahead[0].Copies.Known {
		return ahead[0]
	}
	return nil
}

// mayBeLedElsewhere reports whether the operator has shown that the given replicas may only be followers, where no
// metadata log lists the others.
func (s *Report) mayBeLedElsewhere(replicas []*Replica) bool {
	if !s.options.HasPeers || s.options.MayBeLedElsewhere == nil || replicas[0].Copies.Known {
		return false
	}
	var nodes []int32
	for _, r := range replicas {
		nodes = append(nodes, r.LogDir.Evidence.NodeID())
	}
	return s.options.MayBeLedElsewhere(replicas[0].Name, nodes)
}

// mayReadGroups applies the size limits of a quick check to __consumer_offsets.
func (s *Report) mayReadGroups(size int64, partitions int) bool {
	isSmallSingleBroker := s.mayBeOnlyBroker(partitions) && size <= FullUpTo
	hasAllBrokers := len(s.Unseen()) == 0 && !s.options.HasPeers // the groups of a follower are safe with its leaders
	return isSmallSingleBroker || s.mayReplay(size, SkippedGroups, hasAllBrokers && s.mayHaveLostPower())
}

// tap returns what receives the batches that the check reads in a partition: the replay of groups, and the caller's tap.
func (s *Report) tap(ctx context.Context, p *logdir.Partition) checks.Tap {
	var callers checks.Tap
	if s.options.Tap != nil {
		callers = s.options.Tap(p)
	}
	replay := s.tappedGroups.Begin(ctx, p)
	if replay == nil {
		return callers
	}
	return func(log string, chunk *recordbatch.Chunk, err error) bool {
		if err == nil {
			replay(log, chunk)
		}
		if callers != nil {
			return callers(log, chunk, err)
		}
		chunk.Release()
		return true
	}
}

func (s *Report) readGroups(ctx context.Context, withUnchosen bool) {
	options := groups.All
	options.WholeLogDirs = withUnchosen
	options.Tapped = s.tappedGroups
	// The check has already reported any damage. The broker can't load a damaged commit either, so the others count.
	result, err := groups.Load(ctx, s.store, options, topiclog.Findings{})
	if err != nil {
		return // a later commit may be unread; the check has reported why
	}
	s.AllGroupsRead = result.Complete
	s.progress = make(map[topicPartition][]*groups.Progress)
	s.commits = make(map[topicPartition][]*groups.Offset)
	for i := range result.Groups {
		for j := range result.Groups[i].Offsets {
			if o := &result.Groups[i].Offsets[j]; o.Log != nil {
				key := topicPartition{o.Topic, o.Partition}
				s.commits[key] = append(s.commits[key], o)
			}
		}
		for _, p := range result.Groups[i].Progress() {
			key := topicPartition{p.Topic, p.Partition}
			s.progress[key] = append(s.progress[key], p)
		}
	}
}

// GroupsOutside returns the groups whose offsets would be out of range if a partition's log had some extent.
func (s *Report) GroupsOutside(name logdir.PartitionDir, log groups.Extent) (outside []groups.Continuation) {
	for _, p := range s.progress[topicPartition{name.Topic, name.Partition}] {
		c := p.In(log)
		if c.IsStranded() && (c.Obstacle == groups.BeforeStart || c.Obstacle == groups.PastEnd) {
			outside = append(outside, c)
		}
	}
	return outside
}

// mayBeOnlyBroker reports whether the log dirs may be the whole cluster. A single broker is the usual place for commits
// past the end, so even a quick check reads more for it. Without the cluster's metadata, the sign is that the broker has
// as many partitions of __consumer_offsets as Kafka creates by default.
func (s *Report) mayBeOnlyBroker(offsetsPartitions int) bool {
	if s.BrokerID < 0 || len(s.Unseen()) > 0 {
		return false
	}
	return s.Dirs[0].Evidence.Cluster != nil || offsetsPartitions >= groups.DefaultOffsetsPartitions
}

// largestStoredSize returns the storedSize of the largest replica.
func largestStoredSize(replicas []*Replica) (size int64) {
	for _, r := range replicas {
		if r.Partition != nil {
			size = max(size, storedSize(r.Partition))
		}
	}
	return size
}

// storedSize returns the size of a partition's logs in bytes, without the holes of sparse files.
func storedSize(p *logdir.Partition) (size int64) {
	for _, log := range p.Logs() {
		size += log.AllocatedBytes
	}
	return size
}

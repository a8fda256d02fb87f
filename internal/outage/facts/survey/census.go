package survey

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile/described"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/election"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

// This file checks that every partition that belongs to a broker is on its disks.
//
// A broker that starts without one of its partitions creates it again, empty. If that partition is
// offline and waits for this broker, the empty replica becomes the leader, and the other replicas delete
// their records. A disk on which the broker has run lists its partitions in the checkpoint files. A new
// disk has no such list, even after partitions are restored to it, so the list must come from the cluster.
//
// A log dir's Census names the source of that list. Without a source it stays Uncounted, and kafsck doesn't confirm
// that startup is safe.

// isNewDisk reports whether the log dir of a known, stopped broker has no "history": no checkpoints that list its
// partitions. Usually the broker has never run on it. d.New, which checkNewDisk sets, is stricter: it also requires
// that no other file shows an earlier run.
func (c *Cluster) isNewDisk(d *facts.LogDir) bool {
	ofStoppedBroker := d.Evidence.NodeID() >= 0 && !d.Evidence.BrokerRunning && c.Store.IsTarget(d.Evidence.Listing)
	return ofStoppedBroker && !d.Evidence.HasHistory()
}

// linesOf yields the lines of the --leaders file that name a broker, in order.
func (c *Cluster) linesOf(node int32) iter.Seq2[logdir.PartitionDir, *described.Partition] {
	return func(yield func(logdir.PartitionDir, *described.Partition) bool) {
		if c.Leaders == nil {
			return
		}
		for _, name := range slices.Sorted(maps.Keys(c.Leaders.Topics)) {
			lines := c.Leaders.Topics[name].Partitions
			for _, number := range slices.Sorted(maps.Keys(lines)) {
				line := lines[number]
				if slices.Contains(line.Replicas, node) && !yield(nameOf(line), line) {
					return
				}
			}
		}
	}
}

// addOfflinePartitions adds an empty replica to a new disk for each partition that its broker lacks, but
// may lead: the partition is offline, or an election can choose the broker before it has caught up. The empty replica
// stands for the one that the broker would create, so that the comparison of replicas shows what would be lost. It runs
// while g is still grouping the Cluster's replicas by partition, and creates nothing on disk.
func (g *gathering) addOfflinePartitions(d *facts.LogDir) {
	// If log.dirs is one level off, no partition is lost, and restoring one into this directory would hide the mistake.
	if !g.isNewDisk(d) || g.IsMetadataLogDir(d.Evidence.Listing) || g.isAtWrongLevel(d) {
		return
	}
	for dir, line := range g.linesOf(d.Evidence.NodeID()) {
		// A line that still has the stopped broker in its ISR may be older than the shutdown. And without the
		// topic's settings, the rules of the election are unknown. Neither shows that the broker is electable.
		usable := !line.InSync(d.Evidence.NodeID()) && !g.lacksSettings(g.Leaders.Topics[dir.Topic], d)
		electable := usable && g.MayLead(d, line)
		mayLead := line.Leader == described.NoLeader || electable
		if !mayLead || g.hasPartition(d, dir, ignoreFutures) || !g.Store.Filter().Match(dir) {
			continue
		}
		p := g.addLocal(&facts.Replica{Path: filepath.Join(d.Path, dir.String()), LogDir: d, Name: dir, State: new(evidence.PartitionState)})
		p.TopicID = cmp.Or(p.TopicID, g.Leaders.Topics[dir.Topic].ID) // the topic id, if no other copy has shown it
	}
}

// census checks that each broker has all its partitions.
type census struct {
	*Cluster
	partitionsByName map[string][]*Partition
}

// checkBrokersHaveAllPartitions sets each log dir's census, and reports the partitions that a broker may be missing.
func (c *Cluster) checkBrokersHaveAllPartitions() {
	counter := census{c, make(map[string][]*Partition)}
	for _, p := range c.Partitions {
		counter.partitionsByName[p.Name.String()] = append(counter.partitionsByName[p.Name.String()], p)
	}
	if c.Leaders != nil {
		c.Report.DescribedTopics = len(c.Leaders.Topics)
	}
	for _, d := range c.Report.Dirs {
		switch {
		case d.OutsideLogDir, !c.Store.IsTarget(d.Evidence.Listing):
			d.Census = facts.OnlyChosen // the user asked about some partitions, and not about the log dir
		case c.isNewDisk(d):
			counter.checkNewDisk(d)
		case d.Evidence.BrokerRunning, d.Evidence.HasHistory(), d.Evidence.Broker.Mode == evidence.Graylog:
			// A broker has run here. Or this is the journal of Graylog, which has Kafka's file format, but no
			// cluster that could assign other partitions.
			d.Census = facts.ByCheckpoints
		}
	}
	for _, d := range c.Report.Dirs {
		isFirstOfBroker := c.disksOf(d)[0] == d
		if isFirstOfBroker && d.Census != facts.OnlyChosen && d.Stopped() {
			counter.checkBrokerPartitions(d)
			counter.excuseRemovedDisk(d)
		}
	}
}

// disksOf returns the log dirs in the report that belong to the same broker as d, with d.
func (c *Cluster) disksOf(d *facts.LogDir) []*facts.LogDir {
	ofOther := func(o *facts.LogDir) bool {
		return o != d && !slices.Contains(d.Evidence.Broker.Dirs, o.Evidence.Listing)
	}
	return slices.DeleteFunc(slices.Clone(c.Report.Dirs), ofOther)
}

// unusedDisk is what is known about a new disk, as isNewDisk defines it.
type unusedDisk struct {
	// isNew means that no file shows an earlier run on it.
	isNew bool
	// onlyMetadata means that the log dir is only for the KRaft metadata log. usedSibling means that the
	// broker has run on another of its log dirs.
	onlyMetadata, usedSibling bool
	// partitionsElsewhere means that the node has run on this log dir, and that the metadata assigns its partitions to
	// log dirs that the user didn't give.
	partitionsElsewhere bool
	// metadataSuffices means that the KRaft metadata shows what the broker lacks, or that kafsck rebuild-metadata has
	// written the topics with which the node begins.
	metadataSuffices bool
	// quorumSuffices means that the saved state of the quorum (--quorum) shows that the node can fetch the metadata log
	// from the running controllers.
	quorumSuffices bool
	// leadersSuffice means that the --leaders file is complete and current.
	leadersSuffice bool
}

// census returns the source that shows which partitions belong in the log dir.
func (u unusedDisk) census() facts.Census {
	switch {
	// The running cluster also shows that nothing waits for the old disk, so no other source may hide it.
	case u.isNew && u.leadersSuffice:
		return facts.ByLeaders
	case u.onlyMetadata && u.usedSibling: // the partitions belong in the other log dirs, which have checkpoints
		return facts.ByCheckpoints
	case u.partitionsElsewhere, u.metadataSuffices: // checkBrokerPartitions asks for the other disks
		return facts.ByMetadata
	case u.onlyMetadata && u.quorumSuffices:
		return facts.ByQuorum
	case u.leadersSuffice:
		return facts.ByLeaders
	}
	return facts.Uncounted
}

// checkNewDisk sets the census of a log dir without checkpoints, and warns if no source shows which partitions
// belong in it.
func (c census) checkNewDisk(d *facts.LogDir) {
	d.New = !d.Evidence.HasOwnPast() // neither a registration nor its metadata log shows an earlier run
	againstLeaders := c.leadersOutput(d).shortcoming()
	d.Census = unusedDisk{
		isNew:               d.New,
		onlyMetadata:        c.IsMetadataLogDir(d.Evidence.Listing) || d.Evidence.OnlyController(),
		usedSibling:         slices.ContainsFunc(c.disksOf(d), func(o *facts.LogDir) bool { return o.Evidence.HasHistory() }),
		partitionsElsewhere: !d.New && d.Evidence.OnUnseenDisks != nil,
		metadataSuffices:    c.metadataAccountsFor(d) || d.Evidence.BootstrapsTopics(),
		quorumSuffices:      c.MayRefetch(d),
		leadersSuffice:      againstLeaders == "",
	}.census()
	switch {
	case d.Census == facts.ByLeaders:
		c.acceptReplacement(d)
	case d.Census != facts.Uncounted, c.lacksKnownDisk(d) && !d.New, c.isAtWrongLevel(d):
		// Either the partitions are known, or a more specific problem has already been reported.
	case d.Evidence.OnlyController():
		// AgainstRefetch says why the --quorum file doesn't suffice, if there is a more specific reason.
		const unknown = "nothing here shows that a majority of the controllers is running without it"
		c.reportNewDisk(d, "the node starts with an empty metadata log", cmp.Or(c.AgainstRefetch(d), unknown))
	default:
		c.reportNewDisk(d, "the broker creates the old disk's partitions again, empty", againstLeaders)
	}
}

// metadataAccountsFor reports whether the KRaft metadata can serve as the list: every partition that it
// assigns to the broker is either on disk, or missing with a known effect.
func (c census) metadataAccountsFor(d *facts.LogDir) bool {
	metadata := d.Evidence.PastMetadata() // for a new disk, from another log dir of the same cluster
	if metadata == nil {
		return false
	}
	for _, topic := range metadata.Topics {
		for number, state := range topic.Partitions {
			name := logdir.PartitionDir{Topic: topic.Name, Partition: number}
			lacks := slices.Contains(state.Replicas, d.Evidence.NodeID()) && !d.Evidence.Broker.Has(topic.Name, number)
			if lacks && !c.knowsEffectOfMissing(d, name) {
				return false
			}
		}
	}
	return true
}

// knowsEffectOfMissing reports whether it is known what follows if the broker starts without a partition.
func (c census) knowsEffectOfMissing(d *facts.LogDir, name logdir.PartitionDir) bool {
	return slices.ContainsFunc(c.partitionsByName[name.String()], func(p *Partition) bool {
		r := p.OnBroker(d.Evidence.NodeID())
		// r is the empty replica that stands for the missing one. Nothing is known unless it is in a given log dir, and
		// was compared with the other copies (Verdict).
		if r == nil || r.LogDir == nil || p.Verdict == nil {
			return false
		}
		// The comparison suffices if no other replica is unknown. An empty replica that can't be elected before it has
		// caught up (MayLead) does no harm in any case.
		othersKnown := !p.UnreadReplicas().Any() || p.InCurrentLeadersFile // all replicas were read, or --leaders is current
		alreadyReported := r.CheckResult.Problem() != nil
		return othersKnown || !r.MayLead() || alreadyReported
	})
}

// leadersOutput is what the --leaders file shows about one broker.
type leadersOutput struct {
	node  int32
	given bool
	// incomplete are the topics that lack a line. cut means that the file ends within a line.
	incomplete []string
	cut        bool
	// listsBroker means that some partition is assigned to the broker. stillInSync means that some
	// partition with a leader has the broker in its ISR.
	listsBroker, stillInSync bool
	// undescribed is a partition that the broker's files name and the output lacks, or nil.
	undescribed *logdir.PartitionDir
}

func (c *Cluster) leadersOutput(d *facts.LogDir) leadersOutput {
	output := leadersOutput{node: d.Evidence.NodeID(), given: c.Leaders != nil}
	if !output.given {
		return output
	}
	output.incomplete = c.Leaders.Incomplete()
	output.cut = c.Leaders.Cut
	output.undescribed = c.Undescribed(d)
	for _, line := range c.linesOf(output.node) {
		output.listsBroker = true
		if line.Leader != described.NoLeader && line.InSync(output.node) {
			output.stillInSync = true
		}
	}
	return output
}

// shortcoming says why the output doesn't show all partitions of the broker, or returns "" if it does.
func (o leadersOutput) shortcoming() string {
	switch {
	case !o.given:
		return fmt.Sprintf("kafsck can't tell whether broker %d has lost the only in-sync replica of a partition", o.node)
	case o.incomplete != nil:
		return "the --leaders file lacks some lines of the topic " + o.incomplete[0]
	case o.cut:
		return "the --leaders file is cut short"
	case o.stillInSync:
		return fmt.Sprintf("the --leaders file still has broker %d in sync; save the output again in ten seconds", o.node)
	case !o.listsBroker:
		return fmt.Sprintf("the --leaders file has no partition of broker %d", o.node)
	case o.undescribed != nil:
		return fmt.Sprintf("the --leaders file lacks %s, so it may be cut short", o.undescribed)
	}
	return ""
}

// Undescribed returns a partition that belongs to a log dir's broker, but isn't in the --leaders file, or
// nil. In that case, either the file is cut short, or the topic was deleted.
func (c *Cluster) Undescribed(d *facts.LogDir) *logdir.PartitionDir {
	if c.Leaders == nil {
		return nil
	}
	for _, name := range c.partitionsOf(d) {
		if c.Leaders.Partition(name.Topic, name.Partition) == nil {
			return &name
		}
	}
	return nil
}

// Lists reports whether the --leaders file gives a broker any partition.
func (c *Cluster) Lists(node int32) bool {
	for range c.linesOf(node) {
		return true
	}
	return false
}

// isDiskProblem reports whether a problem says that a disk of a log dir's broker is gone.
func (c *Cluster) isDiskProblem(d *facts.LogDir, p *facts.Problem) bool {
	return p.Code == finding.LogDirMissing && slices.Contains(c.disksOf(d), p.LogDir)
}

func (c *Cluster) lacksKnownDisk(d *facts.LogDir) bool {
	return slices.ContainsFunc(c.Report.Problems, func(p *facts.Problem) bool { return c.isDiskProblem(d, p) })
}

// isAtWrongLevel reports whether log.dirs is known to be wrong for a log dir, such as by naming its parent.
func (c *Cluster) isAtWrongLevel(d *facts.LogDir) bool {
	return slices.ContainsFunc(c.Report.Problems, func(p *facts.Problem) bool { return p.LogDir == d && p.Code == finding.LogDirsWrong })
}

// acceptReplacement withdraws the objections that a new disk only had because its partitions were unknown.
// Each partition that waits for the disk is now reported separately.
//
// The empty metadata log of a newly formatted disk is harmless too. The controllers have removed this broker
// from the ISRs, so a majority without it has committed more metadata than this broker ever had.
func (c *Cluster) acceptReplacement(d *facts.LogDir) {
	if takesPartitions := !c.IsMetadataLogDir(d.Evidence.Listing); takesPartitions {
		c.Report.Problems = slices.DeleteFunc(c.Report.Problems, func(p *facts.Problem) bool { return c.isDiskProblem(d, p) })
	}
	// Findings that the files could neither confirm nor rule out (unverified) are in a separate list, from which
	// Withdraw removes them.
	c.Report.Withdraw(func(f finding.Finding) bool {
		hasNoMetadataYet := d.New && LacksMetadataLog(d, f)
		return saysEmpty(d, f) || hasNoMetadataYet
	})
}

// IsAcceptedReplacement reports whether the running cluster has shown that a node may start on a new disk.
func IsAcceptedReplacement(d *facts.LogDir) bool { return d.New && d.Census == facts.ByLeaders }

// saysEmpty reports whether an unverified finding says that a log dir is empty, as a new disk is with
// ZooKeeper.
func saysEmpty(d *facts.LogDir, f finding.Finding) bool {
	return f.Code == finding.LogDirMissing && f.File == d.Path
}

// reportNewDisk reports a new disk whose partitions are unknown. It is only a warning, because the first startup of a
// broker looks the same. effect says what startup does if the disk replaces another, and unknown why kafsck can't tell.
func (c *Cluster) reportNewDisk(d *facts.LogDir, effect, unknown string) {
	var state string
	switch {
	case !d.New || d.HasRecords():
		state = `the log dir "` + d.Path + `" has no checkpoint files, as if its disk were new`
	case d.Evidence.MetaProperties == nil:
		state = d.Path + " is a new disk or isn't mounted"
	case !d.IsUnused():
		state = d.Path + " has no records, as if its disk were new"
	case d.Evidence.OnlyController():
		state = "no controller has run on " + d.Path
	default:
		state = "no broker has run on " + d.Path
	}
	f := finding.At(finding.LogDirMissing, d.Path)
	f.Severity = finding.Warning
	f.Broker = "if this disk replaces another one, " + effect
	f.Message = state + ", and " + unknown
	c.Report.Withdraw(func(earlier finding.Finding) bool { return saysEmpty(d, earlier) })
	c.Report.AddUnverified(d, f)
	c.Report.NewDisk = true // for the JSON output
}

// checkBrokerPartitions looks for partitions of a broker that are in none of its available log dirs. If there are any,
// it reports why kafsck can't confirm that startup is safe.
func (c census) checkBrokerPartitions(d *facts.LogDir) {
	node := d.Evidence.NodeID()
	for name, line := range c.linesOf(node) {
		// A partition waits for this broker if it is offline, and the broker can be elected.
		// assume that the broker still knows its last one, as after a clean shutdown
		waits := line.Leader == described.NoLeader && c.electionIn(line, d).MayLead(node, election.WithEpoch)
		if waits && !d.Evidence.Broker.Has(name.Topic, name.Partition) && !c.knowsEffectOfMissing(d, name) {
			c.Report.MarkUnverified(finding.NeedsAllPartitions, fmt.Sprintf("%s waits for broker %d, but isn't among the partitions that were checked", name, node))
			return
		}
	}
	// Ask for the registered log dirs that weren't given, unless they may no longer exist. If a new disk has replaced
	// one, the operator could never give it, and checkNewDisk checks its partitions instead. If the configuration lists
	// all log dirs, any other one has already been reported as missing.
	mayReplace := slices.ContainsFunc(c.disksOf(d), func(o *facts.LogDir) bool { return o.New })
	switch unseen := d.Evidence.OnUnseenDisks; {
	case mayReplace, d.Evidence.Broker.HasAllDirsFromConfig, d.Evidence.IsBrokerUnclear():
	case unseen != nil:
		c.Report.MarkUnverified(finding.NeedsAllPartitions, fmt.Sprintf("broker %d has %s in a log dir that wasn't given", node, text.Count(len(unseen), "partition")))
	// A disk without partitions of its own may still have a duplicate, or the checkpoints of one that was moved away.
	case d.Evidence.DisksToAskFor() > 0:
		c.Report.MarkUnverified(finding.NeedsAllPartitions, fmt.Sprintf("broker %d has %s that you didn't give", node, text.Count(d.Evidence.DisksToAskFor(), "log dir")))
	}
}

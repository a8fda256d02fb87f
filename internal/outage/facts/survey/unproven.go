package survey

import (
	"slices"
	"time"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text/typed"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

// A replica is "unproven" if it may have lost records although its own files look intact. That is so if it has an
// unexplained gap between segments, or if it is the next leader of an offline partition, and nothing proves that these
// are the files with which its broker last ran. This file lists such replicas, each with the evidence that it is
// complete: another copy, a recent repair, or the operator's --assume-complete.

// nextLeader is what decides whether a replica needs such evidence.
type nextLeader struct {
	offline       bool // the partition has no leader according to a current --leaders file
	mayLead       bool // Kafka can elect this replica
	lastRun       facts.LastRun
	otherReplicas int
	tiered        bool
}

// endIsAtStake reports whether other replicas would truncate their logs to the end of this one, or new records would
// take the offsets of remote ones.
func (n nextLeader) endIsAtStake() bool {
	existsElsewhere := n.otherReplicas > 0 || n.tiered
	return n.offline && n.mayLead && existsElsewhere
}

// needsEvidence reports whether the end of the log is at stake, and a crash or a restore may have moved it. A crash
// doesn't count for an only replica: it takes the newest records, which aren't uploaded yet.
func (n nextLeader) needsEvidence() bool {
	crashCounts := n.lastRun == facts.Crashed && n.otherReplicas > 0
	mayHaveLostEnd := n.lastRun == facts.RanSince || crashCounts
	return n.endIsAtStake() && mayHaveLostEnd
}

// restsOnMarker reports whether the end of the log is at stake, and only the clean-shutdown marker vouches for it.
func (n nextLeader) restsOnMarker() bool {
	return n.endIsAtStake() && n.lastRun == facts.ShutDownCleanly
}

// endEvidence returns the strongest evidence that there is.
func endEvidence(confirmed, repaired, assumed bool) facts.EndEvidence {
	switch {
	case confirmed:
		return facts.ByOtherCopy
	case repaired:
		return facts.ByRepair
	case assumed:
		return facts.ByOperator
	}
	return facts.NoEvidence
}

// reportUnproven adds the replicas that need evidence to the report. A replica whose directory is missing
// is reported separately, as a problem.
func (c *Cluster) reportUnproven() {
	// Only the --leaders file shows who leads next, and whether a gap is suspicious. A replica is never unproven unless
	// that file lists its partition.
	if c.Leaders == nil {
		return
	}
	leaderUnknown := func(p *Partition) bool { return p.wasCompared() && !p.InCurrentLeadersFile }
	c.Report.LeadersKnown = !slices.ContainsFunc(c.Partitions, leaderUnknown)
	for _, p := range c.Partitions {
		if !p.wasCompared() {
			continue
		}
		for _, r := range p.Local() {
			// A gap is unverified if the topic isn't compacted now, but the files can't show whether it once was.
			if gap := p.unverifiedGap(r); gap != nil || p.isUnprovenLeader(r) {
				c.Report.Unproven = append(c.Report.Unproven, facts.UnprovenReplica{
					Partition: p.Name.String(),
					Replica:   r.CheckResult,
					Others:    p.othersThan(r),
					Evidence:  p.evidenceFor(r, gap),
					LastRun:   p.lastRunOf(r),
					Gap:       gap,
				})
			} else if p.asNextLeader(r).restsOnMarker() && p.evidenceFor(r, nil) == facts.NoEvidence {
				c.Report.RestingOnMarker++
			}
		}
	}
}

// reportDoubts adds the replicas that may have lost whole segments, if a broker is to start on them. It leaves out those
// that reportUnproven has added. Another copy resolves the doubt, because the comparison finds what only that copy has.
func (c *Cluster) reportDoubts() {
	isListed := make(map[*facts.Replica]bool)
	for _, unproven := range c.Report.Unproven {
		isListed[unproven.Replica] = unproven.Gap != nil
	}
	for _, p := range c.Partitions {
		for _, r := range p.Local() {
			doubt := r.CheckResult.Doubt()
			isToStart := r.LogDir.Stopped() && (!r.LogDir.HasCopies || c.Report.Forecasts())
			if doubt == "" || !isToStart || isListed[r.CheckResult] {
				continue
			}
			if fetchesAllAgain := r.Listing.LacksLog() && p.RunningLeader >= 0 && !r.MayLead(); fetchesAllAgain {
				continue
			}
			coversLog := func(o *Replica) bool {
				return p.isOtherCopy(o, r) && o.Start() <= r.Start() && o.IntactEnd() >= r.Listing.NewestBase()
			}
			c.Report.Unproven = append(c.Report.Unproven, facts.UnprovenReplica{
				Partition: p.Name.String(), Replica: r.CheckResult, Others: p.UnreadReplicas().Brokers, Doubt: doubt,
				Evidence: endEvidence(slices.ContainsFunc(p.Replicas, coversLog), false /* no repair has closed the gap */, p.isAssumedComplete()),
			})
		}
	}
}

// evidenceFor returns what shows that a replica is complete. gap has its unexplained offsets, or is nil if only
// its end is in doubt. Another copy only counts if it reaches the end of the gap. A repair only counts if there is
// no gap, because it evidently didn't fill this one.
func (p *Partition) evidenceFor(r *Replica, gap offsets.Spans) facts.EndEvidence {
	saved := p.cluster.Leaders.Saved // when the --leaders file was saved
	gapEnd := gap.End()              // 0 without a gap
	unread := p.UnreadReplicas()
	isWitness := func(o *Replica) bool {
		isOutdated := slices.Contains(unread.Brokers, o.Node)
		return p.isOtherCopy(o, r) && !isOutdated && o.IntactEnd() >= gapEnd
	}
	allOthersSeen := !unread.Any() && len(p.othersThan(r)) > 0
	confirmed := allOthersSeen || slices.ContainsFunc(p.Replicas, isWitness)
	repaired := gap == nil && repairedSince(saved, r.Listing) && !copiedSince(saved, r.LogDir)
	return endEvidence(confirmed, repaired, p.isAssumedComplete())
}

func (p *Partition) isAssumedComplete() bool {
	return matchesAny(p.cluster.AssumeComplete, p.Name.String())
}

// reportAssumed adds the replicas for which --assume-complete replaces a --leaders file, so that the answer names them.
func (c *Cluster) reportAssumed() {
	for _, p := range c.Partitions {
		if !p.wasCompared() || !p.isAssumedComplete() {
			continue
		}
		for _, r := range p.Local() {
			if p.mayLeadWithTornEnd(r) || p.presumedRemote(r) != nil {
				c.Report.Unproven = append(c.Report.Unproven, facts.UnprovenReplica{
					Partition: p.Name.String(), Replica: r.CheckResult, Others: p.UnreadReplicas().Brokers, Evidence: facts.ByOperator,
				})
			}
		}
	}
}

// isUnprovenLeader reports whether a copy is a local replica that needs evidence because it may be the next leader.
func (p *Partition) isUnprovenLeader(r *Replica) bool { return p.asNextLeader(r).needsEvidence() }

// asNextLeader returns the zero value unless the copy is a local replica with a current line in the --leaders file.
func (p *Partition) asNextLeader(r *Replica) nextLeader {
	if !p.InCurrentLeadersFile || r.LogDir == nil {
		return nextLeader{}
	}
	return nextLeader{
		offline:       p.RunningLeader < 0,
		mayLead:       r.MayLead() && !r.DirectoryMissing(),
		lastRun:       p.lastRunOf(r),
		otherReplicas: len(p.othersThan(r)),
		tiered:        r.Config.RemoteStorage.Value,
	}
}

// othersThan returns the other brokers with a replica, according to the --leaders file. Call it only if that
// file lists the partition.
func (p *Partition) othersThan(r *Replica) []int32 {
	return slices.DeleteFunc(slices.Clone(p.describedState().Replicas), func(node int32) bool { return node == r.Node })
}

// tailOnlyInBackups returns the offsets past the end of an unproven replica that a copy in --from has.
// Such a copy comes without a high watermark, so any of its records may be committed, and they all count as missing
// from the replica.
func (p *Partition) tailOnlyInBackups(r *Replica) (lacks offsets.Spans) {
	if !p.isUnprovenLeader(r) {
		return nil
	}
	for _, o := range p.Replicas {
		if o.Backup {
			// Offsets below Verdict.Start don't count, because a replica has already deleted them.
			from := max(p.Verdict.Start, r.HighestKnownEnd())
			usable := o.PresentOffsets().Intersect(o.BeforeDivergence())
			lacks = lacks.Plus(offsets.Between(from, usable.End()))
		}
	}
	return lacks
}

// isOtherCopy reports whether a copy has segments, and comes from somewhere else than the disks of
// a replica's broker. Those may all have been restored together.
func (p *Partition) isOtherCopy(other, r *Replica) bool {
	onOwnDisk := other.Node == r.Node || slices.Contains(p.Spares, other.Path)
	return !onOwnDisk && len(other.Segments) > 0
}

// repairedSince reports whether a repair has written a log of a replica, or made its directory,
// after the --leaders file was saved. That repair had another copy, or the operator's word
// that the records are lost, so no further evidence is needed.
//
// A repair gives its files a rounded modification time, which distinguishes them from files edited by hand.
func repairedSince(saved time.Time, replica *logdir.Partition) bool {
	written := replica.Logs()
	if len(written) == 0 && replica.Metadata != nil {
		written = []logdir.Entry{*replica.Metadata}
	}
	return !saved.IsZero() && slices.ContainsFunc(written, func(e logdir.Entry) bool {
		isRounded := e.ModTime.Equal(place.RoundTime(e.ModTime))
		return isRounded && !e.ModTime.Before(place.RoundTime(saved))
	})
}

// copiedSince reports whether a log dir on which a broker has run (HasHistory) was copied as a whole after a
// time, judging by its meta.properties. All its files then have new times, and some file systems round those, so
// that repairedSince could mistake them for a repair's.
func copiedSince(saved time.Time, d *facts.LogDir) bool {
	meta := d.Evidence.Listing.MetaProperties
	return d.Evidence.HasHistory() && meta != nil && meta.ModTime.After(saved)
}

func matchesAny(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool { return typed.Match(pattern, name) })
}

package repair

// This file finds out which groups may go back to older offsets because a partition of __consumer_offsets lacks records.

import (
	"context"
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/groups"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/impact"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
)

// Reach has the last offset of a partition that may be missing if the broker starts now, and after the repair.
type Reach struct{ IfStarted, AfterRepair int64 }

// The ends of a Reach.
const (
	NothingMissing = -1
	ToLogEnd       = math.MaxInt64 // no record is known to be newer than the missing ones
)

// reachOfGone is for the records that no repair brings back.
func (l *ledger) reachOfGone(gone survey.Loss, afterRepair impact.Impact) Reach {
	switch {
	case !afterRepair.CostsRecords():
		return Reach{NothingMissing, NothingMissing}
	case l.partition == nil, l.hasUnknownOffsets:
		return Reach{ToLogEnd, ToLogEnd}
	}
	last := lastOffsetOf(l.partition.Seen, gone)
	return Reach{last, last}
}

// reachOfStartup is for what the problem's replica lacks after startup. If it leads, the others lose what comes after its end.
func (problem *Remedy) reachOfStartup(lacked survey.Loss) int64 {
	r := problem.replica
	if problem.shortensLog() || r.Seen.TailDamaged || lacked.Offsets.End() > r.Seen.IntactEnd() {
		return ToLogEnd
	}
	return lastOffsetOf(r.Partition.Seen, lacked)
}

func lastOffsetOf(p *survey.Partition, loss survey.Loss) int64 {
	if loss.Offsets == nil || isAtEnd(p, loss) || p.EndIsTorn() {
		return ToLogEnd
	}
	return loss.Offsets.End() - 1
}

// readLastCommits replays the partitions of __consumer_offsets that may lack records. That can't wait until the groups are
// needed, because a repair replaces the files.
func (plan *Plan) readLastCommits(ctx context.Context) {
	plan.lastCommits = make(map[string]*groups.LastCommits)
	for _, p := range plan.partitions {
		isOfGroups := p.Seen.Name.Topic == topics.ConsumerOffsets.String()
		if isOfGroups && slices.ContainsFunc(p.Given, mayLackRecords) && plan.mayReplay(p) {
			plan.lastCommits[p.Seen.Name.String()] = plan.lastCommitsOf(ctx, p.Seen)
		}
	}
}

func mayLackRecords(r *planned.Replica) bool {
	checked := r.Seen.CheckResult
	concernsRecords := func(p *facts.Problem) bool { return p != nil && (&Remedy{Problem: *p}).concernsRecords() }
	return r.EndIsCutAtStartup() || concernsRecords(checked.Problem()) || slices.ContainsFunc(checked.Problems(), concernsRecords)
}

// mayReplay keeps a quick check from reading a large partition only for the names of its groups.
func (plan *Plan) mayReplay(p *planned.Partition) bool {
	isLarge := func(r *planned.Replica) bool {
		return r.Seen.Listing != nil && topiclog.ExceedsQuickLimit(r.Seen.Listing.Logs())
	}
	return plan.Facts().InDepth(p.Seen.Name) || plan.Facts().AllGroupsRead || !slices.ContainsFunc(p.Given, isLarge)
}

// lastCommitsOf returns nil if a replica in the given log dirs can't be read.
func (plan *Plan) lastCommitsOf(ctx context.Context, p *survey.Partition) *groups.LastCommits {
	commits := groups.NewLastCommits(plan.Store())
	copies := slices.Clone(p.Replicas)
	for _, r := range p.InGivenLogDirs {
		if !slices.Contains(copies, r) { // it wasn't compared, for example because its broker is running
			copies = append(copies, r)
		}
	}
	for _, r := range copies {
		if r.Listing == nil || r.CheckResult != nil && r.CheckResult.Partition == nil {
			continue
		}
		last := int64(topiclog.All)
		if diverged := r.Diverged(); diverged != nil && p.Verdict != nil { // those commits protect no group
			last = diverged[0].First - 1
		}
		if err := commits.Add(ctx, r.Listing, last); err != nil && !r.Backup {
			return nil
		}
	}
	return commits
}

// GroupsAtRisk returns the groups that may have lost a commit if records are missing up to an offset, in alphabetical order.
// It returns nil if the partition wasn't replayed, and otherwise a list that may be empty.
func (plan *Plan) GroupsAtRisk(partition string, lastMissing int64) []string {
	commits := plan.lastCommits[partition]
	switch {
	case lastMissing == NothingMissing:
		return []string{}
	case commits == nil:
		return nil
	}
	return append([]string{}, commits.NoneAfter(lastMissing)...)
}

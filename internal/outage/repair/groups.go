package repair

import (
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/outage/facts/groups"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
)

// Stranded returns the groups whose offsets are outside of the logs that the plan changes.
func (plan *Plan) Stranded() (all []groups.Continuation) {
	for _, p := range plan.partitions {
		if log, changes := extentAfter(p); changes {
			all = append(all, plan.Facts().GroupsOutside(p.Seen.Name, log)...)
		}
	}
	return all
}

// GroupCaution warns that groups will skip intact records unless they are reset. It is "" if none will.
func (plan *Plan) GroupCaution() string {
	const remedy = ". Before the consumers start, run kafsck groups, which prints the reset"
	if stranded := plan.Stranded(); len(stranded) > 0 {
		return "after the repair, " + groups.Describe(groups.Summaries(stranded)) + remedy
	}
	if plan.Facts().AllGroupsRead {
		return ""
	}
	for _, p := range plan.partitions {
		if topics.IsInternal(p.Seen.Name.Topic) { // coordinators read it, and groups don't
			continue
		}
		if log, changes := extentAfter(p); changes && log.Start > p.Seen.Verdict.LogStart {
			return "after the repair, " + p.Seen.Name.String() + " starts at offset " + text.Int(log.Start) +
				", so a group with a lower offset may skip all its records" + remedy
		}
	}
	return ""
}

// extentAfter returns the offsets that consumers can fetch after the repair, if that changes a log of the partition.
func extentAfter(p *planned.Partition) (log groups.Extent, changes bool) {
	if p.Seen.Name.IsMetadata() {
		return log, false
	}
	for _, r := range p.Replicas {
		if r.Log == nil {
			continue
		}
		changes = changes || r.Rewritten || r.RaisedLogStart > 0
		log.Start = max(log.Start, p.Seen.Verdict.LogStart, r.RaisedLogStart)
		if r.Rewritten && len(r.Log.Target.Omitted) > 0 {
			log.Start = max(log.Start, r.Log.Target.Start())
		}
		log.End = max(log.End, r.Log.Target.End)
	}
	return log, changes
}

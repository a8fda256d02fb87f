package survey

import (
	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
)

// With ZooKeeper, a broker's files don't show whether a topic is compacted, so a gap between two segments is normally
// only a note. This file finds the gaps that become suspicious because the --leaders file shows that the topic isn't
// compacted.

// gapContext is what is known about the topic of a replica that has a gap between two segments.
type gapContext struct {
	// policyInFiles is the cleanup policy according to the broker's files and --config.
	policyInFiles evidence.Policy
	// uncompactedNow means that the --leaders file has the topic's settings, without compaction.
	uncompactedNow bool
	// compactionSeen means that a checkpoint or a batch of some copy suggests an earlier compaction.
	compactionSeen bool
	otherReplicas  int
}

// needsEvidence reports whether another replica must show that the gap is no loss. It isn't a proved
// loss, because the topic may have been compacted in the past. The replica's role doesn't matter:
// replication never fills a gap, so a follower still has it when it is elected later.
//
// If the files show the policy, the check of the replica has already taken it into account.
func (g gapContext) needsEvidence() bool {
	unexplained := g.policyInFiles == evidence.PolicyUnknown && g.uncompactedNow && !g.compactionSeen
	return unexplained && g.otherReplicas > 0
}

// unverifiedGap returns the offsets between the segments of a local replica that need such evidence, or nil. Without
// the evidence or the operator's confirmation, kafsck status doesn't call the broker safe to start.
func (p *Partition) unverifiedGap(r *Replica) offsets.Spans {
	// Even an outdated --leaders file, which was saved before the brokers stopped, shows the topic's settings. A
	// replica that the file gives to another broker (Reassigned) no longer matters.
	listed := p.InCurrentLeadersFile || p.LeadersFileOutdated
	if !listed || p.Reassigned(r) {
		return nil
	}
	topic := gapContext{
		policyInFiles:  r.Compaction.Policy,
		uncompactedNow: r.Config.Described != nil && !r.Config.Cleanup.Value.Compact,
		compactionSeen: p.Compacted(),
		otherReplicas:  len(p.othersThan(r)),
	}
	if !topic.needsEvidence() {
		return nil
	}
	gap := r.State.Uncertain.Offsets() // the replica's own files can't prove that these are lost
	// Only the offsets within the replica's own log count, and only from Verdict.Start on, because some replica has
	// deliberately deleted the records below that. For example, with the gap 100-199 and a Verdict.Start of 150, the
	// result is 150-199.
	return gap.Intersect(offsets.Between(max(r.State.StartOffset, p.Verdict.Start), r.State.EndOffset))
}

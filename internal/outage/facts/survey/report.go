package survey

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

// This file turns a partition's Verdict into problems for the operator, at most one per replica.

// report adds the problems that only the comparison shows, and the losses that were accepted.
func (p *Partition) report() {
	report := p.cluster.Report
	var givenUp offsets.Spans
	for _, r := range p.Local() {
		if problem := p.problemOf(r); problem != nil {
			report.Add(problem)
		}
		// These are the offsets that an earlier repair marked as lost, without the deleted ones.
		lost := r.AcceptedAsLost.Minus(p.cluster.batchTap.appendedIn(r.Path))
		givenUp = givenUp.Plus(lost.Intersect(verdict.Onward(p.Verdict.LogStart)))
	}
	for _, span := range givenUp {
		report.GivenUp = append(report.GivenUp, facts.GivenUp{Partition: p.Name.String(), Span: span})
	}
}

// problemOf returns what the other copies show about a replica, or nil.
func (p *Partition) problemOf(r *Replica) *facts.Problem {
	v := p.Verdict
	c := &r.Copy
	// own comes from the check of this replica by itself. It is Harmless if startup repairs the damage without a loss,
	// or never reads it.
	own := r.CheckResult.Problem()
	var noOffsets offsets.Spans
	switch {
	case p.Name.IsMetadata() && r.DirectoryMissing(): // the check of the log dir reports a missing metadata log
		return nil
	case !p.Name.IsMetadata() && p.Vanished(): // no replica has a directory or a checkpoint left
		return r.newProblem(finding.RecordsMissing, noOffsets, p.VanishedText(p.Name.String()))
	case p.WaitsForEmpty(): // the partition is offline, and its next leader has lost its directory
		problem := r.newProblem(finding.RecordsMissing, noOffsets, p.WaitsForEmptyText(p.Name.String()))
		problem.Lost = true // startup would lose records, or reuse their offsets
		return problem
	case p.MayLeadEmpty(r):
		return r.newProblem(finding.ReplicaIncomplete, noOffsets, r.MayLeadEmptyText(p.Name.String()))
	case p.Conflict != nil && p.Conflict.Replica == r: // intact batches differ, and the epochs don't decide
		return r.newProblem(finding.ReplicaDiverged, noOffsets, p.Conflict.Reason)
	case hasHarmfulLogDamage(own):
		return nil // the check of its own files has already reported the damage
	case r.DirectoryMissing() && p.UnreadInBackups() != nil:
		return r.newProblem(finding.RecordsMissing, noOffsets, "its directory is missing, and its backup has compressed or renamed logs")
	case r.overflowsByAFlip():
		return r.newProblem(finding.OffsetOverflow, r.Healed(), "a flipped bit has changed the base offset of the batch with "+r.Healed().String())
	case r.correctableEnd() != nil:
		problem := r.CheckResult.NewProblem(r.correctableEnd())
		problem.TruncatedAtStartup = true
		return problem
	case p.Disputed(r):
		return r.newProblem(finding.ReplicaDiverged, r.Diverged(), p.DisputedText(r))
	case v.InSyncButLacksCommitted(c) && r.Diverged() != nil:
		return r.newProblem(finding.ReplicaDiverged, r.Diverged(), "it is in sync, but has another leader's records at "+r.Diverged().String())
	}
	lacks := p.lackedInComparison(r)
	if lacks != nil && lacks.Minus(v.Lost) == nil {
		return r.newProblem(finding.RecordsMissing, lacks, "it lacks "+lacks.String()+", and kafsck found no intact copy")
	}
	if lacks != nil {
		return r.incomplete(lacks)
	}
	// Lag is normal if the brokers were shut down cleanly one after the other, because the replica has then left
	// the ISR.
	if p.Risks(r) && !p.leftISRCleanly(r) {
		return r.newProblem(finding.ReplicaBehind, v.CommittedPastEnd(c), p.RiskText(r))
	}
	return nil
}

// hasHarmfulLogDamage reports whether a replica's problem, which may be nil, is damage of its log that startup doesn't remove without a loss.
func hasHarmfulLogDamage(p *facts.Problem) bool {
	return p != nil && !p.Harmless && p.Code.Class().HarmsLog()
}

// lackedInComparison returns the offsets that a replica has lost, as its own files and the other copies show. That includes
// what a backup has past the end of a crashed replica that may become the leader.
func (p *Partition) lackedInComparison(r *Replica) offsets.Spans {
	v, c := p.Verdict, &r.Copy
	lacks := v.Holes(c).Plus(v.MayHaveLost(c)).Plus(p.tailOnlyInBackups(r))
	if v.InSyncButLacksCommitted(c) {
		lacks = lacks.Plus(v.CommittedPastEnd(c))
	}
	return lacks
}

// incomplete returns the problem of a replica that lacks offsets. It is only a warning if all of them are just
// ProbablyLost: they are in a compacted log, and the other copies may only still have them because they missed a
// tombstone.
func (r *Replica) incomplete(lacks offsets.Spans) *facts.Problem {
	if lacks.Minus(r.ProbablyLost()) != nil {
		return r.newProblem(finding.ReplicaIncomplete, lacks, "a comparison with the other copies shows that it lacks "+lacks.String())
	}
	const either = "either it has lost the values of keys at %s, or another replica has missed their tombstones"
	problem := r.newProblem(finding.ReplicaIncomplete, lacks, fmt.Sprintf(either, lacks))
	problem.Severity = finding.Warning
	problem.Finding.Severity = finding.Warning
	return problem
}

// overflowsByAFlip reports whether a base offset is too high for its segment only because it is damaged. Startup splits
// such a segment, and then serves the batch at the wrong offset.
func (r *Replica) overflowsByAFlip() bool {
	return r.Healed() != nil && r.Found(func(f *finding.Finding) bool { return f.Code == finding.OffsetOverflow })
}

// correctableEnd returns the fault of a last batch that startup cuts off like a torn one, although a repair can correct it, or nil.
// A flipped bit in its length does that.
func (r *Replica) correctableEnd() *finding.Finding {
	healed := r.Healed()
	if healed == nil || r.CheckResult.Prediction == nil {
		return nil
	}
	for _, f := range r.Findings {
		isCorrectable := finding.IsProblem(f) && f.Code.Class() == finding.BrokenBytes && healed.Touches(offsets.Span{First: f.Offset, Last: f.Offset})
		if isCorrectable && !f.Detail.BeforeLogStart && r.CheckResult.StartupTruncates(f) {
			return f
		}
	}
	return nil
}

func (r *Replica) newProblem(code finding.Code, about offsets.Spans, message string) *facts.Problem {
	f := finding.At(code, r.Path)
	f.Message = message
	f.Broker = "" // the consequence depends on the other replicas
	if about == nil {
		return r.CheckResult.NewProblem(&f)
	}
	f.Offset = about[0].First
	f.LastOffset = about.End() - 1
	problem := r.CheckResult.NewProblem(&f)
	problem.Records = about.Count()
	return problem
}

// Disputed reports whether the next startup truncates committed records of a replica, because a replica
// without them has since been the leader. By enabling unclean elections, the operator has agreed to that.
func (p *Partition) Disputed(r *Replica) bool {
	// That agreement doesn't apply if damage may be why the leader lacks the records.
	lostRecords := func(c *verdict.Copy) bool { return c.TailDamaged || p.Verdict.Holes(c) != nil }
	agreed := p.unclean.isOn() && !slices.ContainsFunc(p.Verdict.Copies, lostRecords)
	// Verdict.Disputed has the copies that would lose committed records, whether or not the operator agreed.
	return !agreed && slices.Contains(p.Verdict.Disputed, &r.Copy) && r.Diverged() != nil
}

// Risks reports whether a replica is intact, but its election would cost committed records.
func (p *Partition) Risks(r *Replica) bool {
	v, c := p.Verdict, &r.Copy
	// A Candidate may be elected, although nothing shows that it has every committed record.
	lags := r.Role == verdict.Candidate && v.Holes(c) == nil && v.CommittedPastEnd(c) != nil
	return lags && !p.staysOutOfSync(r)
}

// staysOutOfSync reports whether current metadata shows that a lagging replica can't be elected. That is
// enough for an intact replica: had it joined the ISR since, it would have the records.
func (p *Partition) staysOutOfSync(r *Replica) bool {
	// Eligible are the brokers that can be elected, or nil if that is unknown. This rule is only for a list from the
	// metadata log: if the operator gave current output of kafka-topics.sh --describe with --leaders, that has already
	// decided whether the replica is a Candidate.
	barred := len(p.Eligible) > 0 && !slices.Contains(p.Eligible, r.Node) && !p.MayElectUncleanly()
	return barred && !p.InCurrentLeadersFile && p.metadataIsCurrent()
}

// MayLeadEmpty reports whether a replica has left no trace on its disk, and can be elected before
// it has fetched anything from a running broker.
func (p *Partition) MayLeadEmpty(r *Replica) bool {
	// RunningLeader is a running broker that leads or is in sync, or −1 if none is known. One may run nevertheless if
	// the --leaders file was saved before these brokers stopped, and not every replica was given.
	unseenMayRun := p.LeadersFileOutdated && p.UnreadReplicas().Any()
	othersMayRun := p.RunningLeader >= 0 || unseenMayRun
	// Its log dir was given, its directory is gone, and no file shows that its log ever had a record.
	traceless := r.LogDir != nil && r.DirectoryMissing() && r.HighestKnownEnd() == 0
	return othersMayRun && traceless && r.MayLead()
}

// MayLeadEmptyText says what startup of such a replica risks. name stands for its partition.
func (r *Replica) MayLeadEmptyText(name string) string {
	return fmt.Sprintf("%s is on no disk of %s, and Kafka may elect that broker before it has fetched the records", name, r.Title())
}

// VanishedText says that a partition, which it calls by a name, has left no trace.
func (p *Partition) VanishedText(name string) string {
	return fmt.Sprintf("%s is on no disk of %s, so startup would create it again, empty", name, Brokers(p.Assigned))
}

// DisputedText says what startup truncates in a disputed replica.
func (p *Partition) DisputedText(r *Replica) string {
	return fmt.Sprintf("%s has %s, but a later leader doesn't, so they would be truncated after startup", r.Title(), r.Diverged())
}

// RiskText says what the election of a replica would cost.
func (p *Partition) RiskText(r *Replica) string {
	return fmt.Sprintf("%s may become the leader of %s, but lacks the committed %s", r.Title(), p.Name, p.Verdict.CommittedPastEnd(&r.Copy))
}

// Brokers names brokers in a sentence.
func Brokers(nodes []int32) string {
	var ids []string
	for _, node := range nodes {
		ids = append(ids, text.Int(node))
	}
	return text.Plural(len(nodes), "broker") + " " + text.List(ids, "and")
}

package status

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/order"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
)

// The reason of an objection may become the "start?" line of the output, and people act on that line alone. So no
// reason may permit a startup, not even under a condition.

// objection is a facts.Objection with its origin.
type objection struct {
	facts.Objection
	// At most one of these is set: the problem or unverified finding that causes it, or the step that resolves it.
	problem    *repair.Remedy
	unverified *finding.Finding
	next       advice.Step
	// These are as in repair.Objection.
	needsAction bool
	unloadable  []*repair.Remedy
}

func leavesOpen(precondition finding.Precondition, reason string) *objection {
	return &objection{Precondition: precondition, Reason: reason}
}

// isAboutDeletion reports whether the objection is about records that the broker has marked for deletion.
func (o *objection) isAboutDeletion() bool {
	return o.problem != nil && isDeletion(o.problem)
}

// isAboutDeletedPartition reports whether the objection, which may be nil, is about a -delete directory.
func (o *objection) isAboutDeletedPartition() bool {
	return o != nil && o.isAboutDeletion() && o.problem.Code == finding.PartitionDelete
}

// isDeletion reports whether a problem is a -delete directory, or .deleted segments.
func isDeletion(p *repair.Remedy) bool {
	if evidence.IsUnfinishedInstallation(p.Finding) {
		return false
	}
	return p.Code == finding.PartitionDelete || p.Code == finding.SegmentsTruncated
}

// objections returns all objections, the most important first. ofPlan are those that planning the repair has
// found.
func (s *Report) objections(ofPlan []repair.Objection) (all []*objection) {
	for _, p := range s.Problems {
		all = append(all, objectionsOf(p)...)
	}
	s.explainLostEnds(all)
	explainDeletions(all)
	for _, o := range s.Objections { // those that aren't about a single replica
		all = append(all, &objection{Objection: o})
	}
	for _, o := range ofPlan {
		all = append(all, &objection{Objection: o.Objection, next: o.Next, needsAction: o.NeedsAction, unloadable: o.Unloadable})
	}
	firstUnverified := len(all)
	for i := range s.Unverified { // faults that the given files can neither confirm nor rule out
		f := &s.Unverified[i]
		o := leavesOpen(facts.PreconditionOf(f), f.Message)
		o.unverified = f
		all = append(all, o)
	}
	// Doubts about owners come last. For example, an empty directory of root may only need its disk mounted.
	slices.SortStableFunc(all[firstUnverified:], func(a, b *objection) int {
		return order.TrueFirst(!deniesAccess(*a.unverified), !deniesAccess(*b.unverified))
	})
	if s.packedWhileRunning() {
		all = append(all, leavesOpen(finding.NeedsCompleteLogs, "this copy lacks the newest records; to start from it, unpack it and check it again"))
	}
	if s.allRunning() {
		all = append(all, s.objectionOfRunning())
	}
	return all
}

func (s *Report) objectionOfRunning() *objection {
	return &objection{Precondition: finding.NeedsLoadableFiles, Refutes: true, Reason: s.runningReason()}
}

// explainDeletions gives the objections about several -delete directories one reason, which counts them.
func explainDeletions(objections []*objection) {
	isOther := func(o *objection) bool { return !o.isAboutDeletedPartition() || o.Refutes }
	deletions := slices.DeleteFunc(slices.Clone(objections), isOther)
	if len(deletions) < 2 {
		return
	}
	setReason(deletions, func(problems []*repair.Remedy) string {
		return aboutDeleted(text.Count(len(problems), "deleted partition"))
	})
}

func aboutDeleted(partitions string) string {
	return "first decide whether you still need the records of " + partitions + ", which startup removes"
}

// packedWhileRunning reports whether a log dir is in an archive that was made while its broker ran.
func (s *Report) packedWhileRunning() bool {
	return slices.ContainsFunc(s.Dirs, isPackedWhileRunning)
}

func (s *Report) allPackedWhileRunning() bool {
	return len(s.Dirs) > 0 && !slices.ContainsFunc(s.Dirs, func(d *facts.LogDir) bool { return !isPackedWhileRunning(d) })
}

func isPackedWhileRunning(d *facts.LogDir) bool { return d.Place == situation.PackedRunning }

// runningReason says which kind of node is running on the log dirs.
func (s *Report) runningReason() string {
	if slices.ContainsFunc(s.Dirs, func(d *facts.LogDir) bool { return !d.Evidence.OnlyController() }) {
		return "a broker is running already"
	}
	return "a controller is running already"
}

// allRunning reports whether no broker is left that could be started. It is false for a forecast, which asks about
// the next startup even if the broker is running now.
func (s *Report) allRunning() bool { return s.brokersRun() && !s.Forecasts() }

// onlyRunning reports whether the only reason against startup is that the broker is already running.
func (s *Report) onlyRunning() bool { return s.allRunning() && s.State != Damaged }

func (s *Report) runsOrMayStart() bool { return s.Start == facts.Yes || s.onlyRunning() }

// objectionsOf returns what a problem means for startup.
func objectionsOf(p *repair.Remedy) []*objection {
	reason, refutes := reasonOf(p)
	if reason == "" {
		return nil
	}
	if mayBeDeletedOnPurpose(p) {
		reason += fmt.Sprintf(". Its leader epochs suggest that the records before offset %d were deleted on purpose", p.LikelyLogStart)
	}
	precondition := p.Code.Claim()
	switch {
	case p.Absent(): // the partition's directory is missing
		precondition = finding.NeedsAllPartitions
	// A failure at startup counts against loading the files, unless the log dir itself is wrong.
	case p.FailsStartup && precondition != finding.NeedsOwnLogDir:
		precondition = finding.NeedsLoadableFiles
	}
	all := []*objection{{Precondition: precondition, Refutes: refutes, Reason: reason, problem: p}}
	if p.Refutation != "" && precondition != finding.NeedsCompleteLogs {
		all = append(all, &objection{Precondition: finding.NeedsCompleteLogs, Refutes: true, Reason: reason, problem: p})
	}
	if hidesMissingPartitions(p) {
		unknown := leavesOpen(finding.NeedsAllPartitions, "without the ids in "+p.Path+", nothing shows which partitions belong there")
		unknown.problem = p
		all = append(all, unknown)
	}
	// A replica lacks records if startup truncates its log or the log is damaged, so it must not become the leader.
	// That is a second precondition, which the same problem leaves open.
	isShort := p.TruncatedAtStartup || p.Code.Class().HarmsLog()
	if isShort {
		mayLead := leavesOpen(finding.NeedsNoShortLeader, reason)
		mayLead.problem = p
		all = append(all, mayLead)
	}
	return all
}

func hidesMissingPartitions(p *repair.Remedy) bool {
	return p.Code == finding.MetaPropertiesMalformed && p.FailsStartup && p.LogDir != nil && p.LogDir.Evidence.HidesMissingPartitions()
}

func mayBeDeletedOnPurpose(p *repair.Remedy) bool {
	countsRecords := p.Code == finding.RecordsMissing || p.Lost
	return countsRecords && 0 <= p.FirstOffset && p.FirstOffset < p.LikelyLogStart
}

// reasonOf says why a problem speaks against startup, or returns "" if it doesn't. refutes means that
// startup would certainly fail or lose records (p.Lost), so that the precondition is false.
func reasonOf(p *repair.Remedy) (reason string, refutes bool) {
	name := cmp.Or(p.Partition, p.Path)
	records := "records"
	if p.Records >= 0 { // the number of records at stake is known
		records = p.Affected().Text()
	}
	about, _ := finding.Explain(p.Code)
	noIntactCopy := p.Holder < 0
	lacksDirectory := p.Absent() || p.Finding.Detail.DirectoryMissing // a deleted -future directory is no replica
	switch {
	// The message about Graylog's read offset only has two offsets, so add their effect (Finding.Broker).
	case p.Code == finding.JournalReadOffset && !p.Harmless:
		return p.Finding.Message + ". " + p.Finding.Broker, true
	case p.Code == finding.MetadataLogMissing && p.OfBroker() && !p.Lost: // its snapshot may have all changes
		return p.Finding.Message, false
	case p.OfBroker() && !p.Harmless, p.Code == finding.MetaPropertiesConflict, p.Code == finding.RemoteUnreachable:
		return p.Finding.Message, true
	case p.Code == finding.OwnerMismatch:
		return p.Finding.Message, p.FailsStartup
	case p.Code == finding.ReplicaBehind:
		return p.Finding.Message, false
	case p.Code == finding.LogStartLost && p.WaitsFor != nil:
		return p.WaitsFor.Situation, false
	case p.Code == finding.LogStartLost && !p.Harmless:
		return p.Finding.Message, false
	case p.FailsStartup && p.Code == finding.MetaPropertiesMalformed:
		return fmt.Sprintf("startup would fail at %s: %s", name, p.Finding.Message), true
	case p.FailsStartup && p.Code == finding.FileName:
		return fmt.Sprintf("startup would fail at %s, because %s", p.Finding.File, about.Title), true
	case p.FailsStartup && failsOneOfSeveralLogDirs(p):
		return fmt.Sprintf("startup would fail at %s, because %s. That takes its log dir offline", name, about.Title), true
	case p.FailsStartup:
		return fmt.Sprintf("startup would fail at %s, because %s", name, about.Title), true
	case p.Harmless, p.Action == advice.ToStart: // startup repairs the damage, or never reads it
		return "", false
	case p.Refutation != "":
		return p.Refutation, true
	// The replica's worst finding is about an unreadable log, so provesDamage looks at its other findings.
	case p.Finding.Internal.UnreadLog != "" && provesDamage(p):
		return fmt.Sprintf("kafsck can't read %s in %s, and another file there is damaged", p.Finding.Internal.UnreadLog, name), false
	case p.Finding.Internal.UnreadLog != "":
		return fmt.Sprintf("kafsck can't read %s in %s", p.Finding.Internal.UnreadLog, name), false
	case p.Code == finding.RecordsMissing && lacksDirectory && p.Records < 0: // the directory and its offsets are gone
		return p.Finding.Message, p.Lost
	case p.Code == finding.RecordsMissing && p.Records < 0 && p.Replica != nil && p.Replica.LogDir.Evidence.BrokerRunning:
		return "in " + name + ", " + p.Finding.Message, false // its log was replaced, so no offsets are known
	case p.Code == finding.RecordsMissing && noIntactCopy:
		return missingRecords(p, name, records), false
	case p.Code == finding.RecordsMissing:
		return fmt.Sprintf("%s lacks %s that broker %d has", name, records, p.Holder), false
	case p.Code == finding.PartitionStray && p.Lost:
		return aboutStray(p, name, records), true
	case p.Lost && noIntactCopy && p.Records == 0 && p.TruncatedAtStartup:
		return fmt.Sprintf("startup would truncate %s and reuse its last offsets; if a repair was interrupted, run it again", name), true
	case p.Lost && noIntactCopy && p.CausesEarlyExpiry():
		return p.Replica.RetentionGuess.Qualify(fmt.Sprintf("a damaged index makes records look expired, so %s would lose %s at startup", name, records)), true
	case p.Lost && noIntactCopy:
		return fmt.Sprintf("%s would lose %s at startup%s", name, records, intactPart(p)), true
	case evidence.IsUnfinishedInstallation(p.Finding):
		return p.Finding.Message + ", so startup would delete the copy", true
	case p.Code == finding.PartitionDelete:
		dir, _ := logdir.ParsePartitionDir(name)
		return aboutDeleted(fmt.Sprintf("the deleted partition %s-%d", dir.Topic, dir.Partition)), false
	case p.Code == finding.SegmentsTruncated:
		return fmt.Sprintf("startup would remove the .deleted files of %s, which may be the last copy of %s", name, records), false
	case p.Code == finding.SegmentRenamed, p.Code == finding.TransactionAbandoned:
		return fmt.Sprintf("in %s, %s", name, p.Finding.Message), false
	case p.Code == finding.StrayRecords:
		return fmt.Sprintf("%s of %s are in a -stray directory", records, strings.TrimSuffix(name, filepath.Ext(name))), false
	}
	return "in " + name + ", " + about.Title, false
}

// failsOneOfSeveralLogDirs reports whether the broker may come up with its other log dirs, although a replica doesn't load.
func failsOneOfSeveralLogDirs(p *repair.Remedy) bool {
	if p.Replica == nil || p.Replica.Prediction == nil || p.Replica.Name.IsMetadata() {
		return false
	}
	return p.Replica.Prediction.TakesLogDirOffline() && len(p.LogDir.Evidence.Broker.Dirs) > 1
}

// aboutStray says why startup would treat a directory as a stray, and what happens to its records.
func aboutStray(p *repair.Remedy, name, records string) string {
	if p.Records == 0 {
		return fmt.Sprintf("the cluster's metadata doesn't list the empty partition %s, so startup would drop it", name)
	}
	if p.Replica != nil && p.Replica.Partition != nil && p.Replica.Partition.TopicID().Absent() {
		return fmt.Sprintf("%s lacks the partition.metadata with its topic id, so startup would set its %s aside as -stray", name, records)
	}
	return fmt.Sprintf("the cluster's metadata doesn't list the directory %s, "+
		"so startup would set its %s aside as -stray, or delete them in Kafka 3.3 to 3.6", name, records)
}

// intactPart counts the intact records among those that startup truncates, as sanity-check does. It returns "" if all
// or none of them are intact.
func intactPart(p *repair.Remedy) string {
	if p.Replica == nil || p.Replica.Prediction == nil {
		return ""
	}
	lost := &p.Replica.Prediction.Lost
	isPartlyIntact := lost.IntactRecords > 0 && lost.IntactRecords < lost.Records
	if lost.Records != p.Records || !isPartlyIntact {
		return ""
	}
	if p.Bounds.MayBeFewer {
		return ", up to " + text.Number(lost.IntactRecords) + " of them intact"
	}
	return ", " + text.Number(lost.IntactRecords) + " of them intact"
}

// missingRecords calls records lost only if no replica is left that may have them.
func missingRecords(p *repair.Remedy, name, records string) string {
	switch {
	case mayBeInOtherFile(p):
		return fmt.Sprintf("%s lacks %s that may be in %s", name, records, p.WaitsFor.MisnamedLog)
	case p.Action == advice.ToRebuildMetadata: // its advice already considers the other nodes
		// The log may have lost far more, but the records that a snapshot covers aren't counted.
		return fmt.Sprintf("%s lacks %s that no snapshot covers", name, records)
	case p.Replica != nil && p.Replica.LogDir.Evidence.BrokerRunning: // it counts among the unseen brokers itself
		return fmt.Sprintf("%s lacks %s", name, records)
	case p.WaitsFor != nil && p.WaitsFor.Kind == decision.Compaction: // another copy may well have them
		return fmt.Sprintf("%s lacks %s, and you must decide which compacted copy to trust", name, records)
	case len(p.Unseen) > 0: // the brokers whose replicas weren't compared
		return fmt.Sprintf("%s lacks %s that %s may have", name, records, survey.Brokers(p.Unseen))
	case !p.AllSeen: // it isn't known whether there are more replicas
		return fmt.Sprintf("%s lacks %s that another broker may have", name, records)
	case p.WaitsFor != nil && p.WaitsFor.Kind == decision.Unseen: // the advice names another place, such as remote storage
		return fmt.Sprintf("%s lacks %s; %s", name, records, p.Why)
	case p.WaitsFor != nil && p.WaitsFor.RemoteGap:
		return fmt.Sprintf("%s lacks %s between its remote segments, which no repair can change", name, records)
	case p.Planned && p.Tiered: // the step says what remote storage has
		return fmt.Sprintf("%s lacks %s on this disk; %s", name, records, p.Why)
	}
	return fmt.Sprintf("%s has lost %s", name, records) + restoreOrAccept
}

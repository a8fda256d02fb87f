package decision

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
)

// Kind names a question that only the operator can answer.
type Kind string

// The kinds of decision.
const (
	Unseen       Kind = "unseen-replica" // a replica that wasn't given may have the records
	Lost         Kind = "lost-records"   // no replica has the records; only a backup can have them
	Vanished     Kind = "lost-partition" // no replica has left a trace
	Fetch        Kind = "fetch"          // segments have to come from another machine
	Elsewhere    Kind = "other-broker"   // a replica on another machine needs a repair
	Conflict     Kind = "conflict"       // intact copies differ
	Compaction   Kind = "compaction"     // it is unclear which compacted copy to trust
	Transaction  Kind = "transaction"    // a marker may be lost
	LogStart     Kind = "log-start"      // a checkpointed log start is past the end of every log
	LostLogStart Kind = "lost-log-start" // only the leader epochs show a log start
	Displaced    Kind = "displaced"      // intact batches don't fit their segment
	Repeated     Kind = "reused-offsets" // one log has several intact records at an offset
	EmptyLogDir  Kind = "empty-log-dir"  // it may be a disk that isn't mounted
	Metadata     Kind = "metadata"       // a controller can't be restored safely
	Running      Kind = "running"        // a broker is using the files
	CheckFailed  Kind = "check-failed"   // the repaired log didn't pass kafsck's own check
	Manual       Kind = "manual"         // repair has no step for it; Decision.Code names the problem
)

// UnknownCount is the RecordsAtStake of a decision for which the number of records isn't known.
const UnknownCount = -1

// Decision is a question that the plan puts to the operator.
type Decision struct {
	Kind Kind
	// Path is a replica, a log dir or a file in one.
	Path string
	Code finding.Code // of a finding, if one is the cause
	// Situation describes what is at stake. RecordsAtStake is −1 if the number is unknown.
	Situation      string
	RecordsAtStake int64
	// SharedSituation is the Situation with EachOfThese for the partition's name, and OffsetsBelow for the Missing offsets,
	// so that it can stand above a list of partitions. It is "" if the Situation has neither.
	SharedSituation string
	// Missing are the offsets that the Situation names, if the operator can give them up with --accept-loss.
	Missing offsets.Spans
	// MissingFrom is their partition.
	MissingFrom *survey.Partition
	// Copies are those of the partition, if the decision is about its records.
	Copies []CopyState
	// Choices are the ways to decide, the safest first.
	Choices []advice.Step
	// Advice names the choice that kafsck recommends, or says why there is none.
	Advice string
	// AdviceIsLastChoice means that Advice only repeats the last choice, so the text output omits it.
	AdviceIsLastChoice bool
	// Unread are the copies that the condition of the last choice rules out, if that choice is for an operator who can't get them.
	Unread survey.UnreadCopies
	// AwaitsMetadata means that the partition may only look stray, because the metadata log is damaged. The
	// advice is then to restore that log first, and to leave the partition alone.
	AwaitsMetadata bool
	// Expiring names the replicas that retention empties after startup, if the decision is about those.
	Expiring []string
	// Look is a command whose output helps to decide, or the zero Step.
	Look advice.Step
	// LogStarts are those about which a LostLogStart asks.
	LogStarts []SuggestedStart
	// Fetch are the segments that the operator must copy here from other machines.
	Fetch []RemoteSegment
	// MisnamedLog is the name of a compressed, renamed or misplaced file that may have the records, or "".
	MisnamedLog string
	// RemoteGap means that the missing records are between remote segments, where no repair can restore or give them up.
	RemoteGap bool

	Cause   *finding.Finding // the finding that led to the decision, or nil
	Warning bool             // the decision is only a warning, because nothing is damaged
	// AsksLeaders means that the output of kafka-topics.sh may resolve it.
	AsksLeaders bool
	// OnlyNeedsLeader means that a crash has taken the end of the log, and that the broker can simply fetch it again if
	// another broker leads.
	OnlyNeedsLeader bool
	// Transaction is set if the operator can answer with --abort or --commit.
	Transaction *OpenTransaction
	// FollowUps are the decisions about transactions that arise once the loss is accepted.
	FollowUps []*Decision
	// IfOnlyBroker are the flags that accept the loss, if no file shows whether the cluster has other brokers.
	IfOnlyBroker advice.Command
	// SurplusCaution is a sentence, with the full stop before it, about the intact records that AnswerFlags or IfOnlyBroker
	// remove, or "". A command that combines several answers must repeat it.
	SurplusCaution string
	// IsDeferred means that nothing can be done about this problem until another decision has been made.
	IsDeferred bool
	// StartupLosesNoMore means that records are gone, and that the broker would keep and serve all others without a repair.
	StartupLosesNoMore bool
	// EmptiesOtherReplicas means that the broker would lead without the records, so the others would delete theirs.
	EmptiesOtherReplicas bool
	// QuorumOf is the log dir whose metadata log the running controllers may replace, or nil.
	QuorumOf *facts.LogDir
	// NewDisk is a log dir that may replace a failed disk, or nil. No file shows what belongs in it, so the plan
	// asks the running cluster.
	NewDisk *facts.LogDir
	// Twins are the log dirs that look like a backup of this one, or like its original, if the question is which is in use.
	Twins []string
	// ShortAdvice is the advice in a few words, for the table of status.
	ShortAdvice string
	Recommended advice.Step    // the choice that status prints, or the zero Step
	AnswerFlags advice.Command // the flags of repair that make the recommended choice; nil if no flag does
	Action      advice.Action  // the category of the advice, for the JSON output of status
}

// RemoteSegment is a .log on another machine.
type RemoteSegment struct {
	Node  int32  `json:"brokerId"`
	Path  string `json:"path"`
	Bytes int64  `json:"bytes"`
	// WithSiblings means that all other files of its directory are needed too.
	WithSiblings bool `json:"-"`
}

// The words with which a SharedSituation refers to the list below it.
const (
	EachOfThese  = "each of these"
	OffsetsBelow = "the offsets below"
)

// DescribePartition sets both forms of a situation that names the partition.
func (d *Decision) DescribePartition(name string, situation func(partition string) string) {
	d.Situation = situation(name)
	d.SharedSituation = situation(EachOfThese)
}

// DescribeMissing sets the Missing offsets, and both forms of a situation that names them.
func (d *Decision) DescribeMissing(missing offsets.Spans, situation func(offsets string) string) {
	d.Missing = missing
	d.Situation = situation(missing.String())
	d.SharedSituation = situation(OffsetsBelow)
}

// OnePerLoss keeps only the first decision about the transactions of each log. There may be thousands, which all have
// the same Missing offsets.
func OnePerLoss(decisions []*Decision) (kept []*Decision) {
	hasTransaction := make(map[string]bool)
	for _, d := range decisions {
		if d.Transaction == nil || !hasTransaction[d.Path] {
			kept = append(kept, d)
		}
		if d.Transaction != nil && d.Missing != nil {
			hasTransaction[d.Path] = true
		}
	}
	return kept
}

// AddToSituation appends a clause, with the punctuation before it, to both forms of the situation.
func (d *Decision) AddToSituation(clause string) {
	d.Situation += clause
	if d.SharedSituation != "" {
		d.SharedSituation += clause
	}
}

// Purpose returns the purpose of the step that status suggests for the decision.
func (d *Decision) Purpose() advice.Purpose {
	return advice.Purpose{Action: d.Action, Decision: string(d.Kind), Fault: string(d.Code)}
}

// Recommend adds s as the first choice, and makes it the one that status prints.
func (d *Decision) Recommend(action advice.Action, s advice.Step) {
	hasSameCommand := func(other advice.Step) bool { return len(s.Commands) > 0 && other.Line() == s.Line() }
	d.Choices = slices.Insert(slices.DeleteFunc(d.Choices, hasSameCommand), 0, s)
	d.Action = action
	d.ShortAdvice = s.Instruction
	d.Recommended = s
}

// RecommendsFirstChoice reports whether kafsck recommends the commands of the first of several choices.
func (d *Decision) RecommendsFirstChoice() bool {
	if len(d.Choices) < 2 || len(d.Recommended.Commands) == 0 {
		return false
	}
	return slices.EqualFunc(d.Recommended.Commands, d.Choices[0].Commands, slices.Equal)
}

// IsUpToOperator reports whether the choices only depend on what the operator knows, such as whether a disk is gone for good. No
// other broker and no file can help then, so status lists all of them.
func (d *Decision) IsUpToOperator() bool {
	if !d.Unread.Any() || d.Unread.NeedsCopying() || d.MisnamedLog != "" {
		return false
	}
	return d.Choices[len(d.Choices)-1].GivesUp() != nil // it has no command if the files are read-only
}

// RebuildsMetadata reports whether the recommended choice is kafsck rebuild-metadata.
func (d *Decision) RebuildsMetadata() bool { return d.Action == advice.ToRebuildMetadata }

// AsksQuorum reports whether the output of kafka-metadata-quorum.sh may resolve the decision. d may be nil.
func (d *Decision) AsksQuorum() bool { return d != nil && d.QuorumOf != nil }

// IsAskedBy reports whether the running cluster's answer to q may resolve the decision. The output then shows q
// instead of repeating the same steps as choices of each such decision. q may be nil.
func (d *Decision) IsAskedBy(q *advice.Question) bool {
	switch {
	case q == nil:
		return false
	// Such a question has no case for a single broker, so a decision that needs one keeps its own choices.
	case q.Quorum != nil && q.Quorum.WithLeaders && d.AsksLeaders:
		return d.IfOnlyBroker == nil
	case q.Quorum != nil: // it asks whether the controllers are running without one node
		return d.QuorumOf != nil && d.QuorumOf.Evidence.NodeID() == q.Quorum.Node
	}
	return q.OnlyLeaders && d.AsksLeaders // it asks only who leads the damaged partitions
}

// ChoicesBesideQuestion returns the choices that still have to be printed if IsAskedBy is true: those whose
// steps aren't already a part of the question to the running cluster.
func (d *Decision) ChoicesBesideQuestion() []advice.Step {
	if d.QuorumOf != nil { // the question about the controllers stands for all choices
		return nil
	}
	return slices.DeleteFunc(slices.Clone(d.Choices), func(s advice.Step) bool { return s.InQuestion })
}

// CopyState is what a person needs to know of a copy to choose between copies.
type CopyState struct {
	// Title names it in a sentence.
	Title, Path string
	Node        int32 // −1 for a backup
	Intact      bool
	// Held are its first and last offset; nil if it has no record.
	Held *offsets.Span
	// Lacks counts the offsets that are damaged or gone.
	Lacks int64
	// CleanedTo is the offset below which it may be compacted.
	CleanedTo int64
	Epoch     int32 // its latest, −1 if unknown
	// InSync is nil if unknown.
	InSync *bool
}

// CopyStates describes all copies of the partition.
func CopyStates(p *survey.Partition) (states []CopyState) {
	// A broker's own metadata ends at its shutdown, so its ISR may be stale. It counts as current if the
	// --leaders file describes the partition, if there are other copies, or if all replicas were seen.
	current := p.InCurrentLeadersFile || len(p.Replicas) > 1 || !p.UnreadReplicas().Any()
	for _, r := range p.Replicas {
		state := CopyState{
			Title: r.Title(), Path: r.Path, Node: r.Node, Intact: len(r.Segments) > 0 && !p.Verdict.Damaged(&r.Copy),
			Lacks: p.Verdict.Holes(&r.Copy).Count(), CleanedTo: r.CleanedEnd(), Epoch: r.Epochs.Latest(),
		}
		if held := r.PresentOffsets(); held != nil {
			state.Held = &offsets.Span{First: held[0].First, Last: held.End() - 1}
		}
		if len(p.Eligible) > 0 && current && !r.Backup {
			state.InSync = new(slices.Contains(p.Eligible, r.Node))
		}
		states = append(states, state)
	}
	return states
}

// OpenTransaction is a transaction whose outcome the operator has to give.
type OpenTransaction struct {
	TransactionID
	// Producer is its transactional id, or its producer id if no coordinator's log has the former.
	Producer string
	// Evidence names where the outcome can be seen, if CommittedElsewhere or AbortedByCoordinator is set.
	Evidence string
	// AtLostEnd means that all that followed is lost, here or in its coordinator's log. An abort is then the same as losing this
	// transaction too, whereas a commit may show only a part of it. So kafsck recommends the abort if no log knows better.
	AtLostEnd bool
	// EndsCrashedLog means that its broker has crashed before it flushed the offsets at which its marker may have been, and that
	// no intact batch follows them. Unlike with AtLostEnd, the log may have other damage too.
	EndsCrashedLog bool
	// CommittedElsewhere means that its coordinator or another partition shows a commit, so kafsck recommends the commit instead.
	CommittedElsewhere bool
	// AbortedByCoordinator means that its coordinator shows an abort.
	AbortedByCoordinator bool
	// IsSuggestion means that the Evidence may belong to another transaction.
	IsSuggestion bool
	// MayStillCommit means that its coordinator would accept a commit after startup, because its timeout hasn't passed.
	MayStillCommit bool
	// Lost are the offsets that the repair of its partition gives up.
	Lost offsets.Spans
	// Unread are the coordinators' logs that may prove an outcome in its partition. One repair ends all transactions of a log, so
	// they all wait for these.
	Unread survey.UnreadCopies
	// IsRecommended means that the suggested repair gives the transaction an outcome.
	IsRecommended bool
}

// IsUnknown reports whether no other log shows the outcome.
func (t *OpenTransaction) IsUnknown() bool { return !t.CommittedElsewhere && !t.AbortedByCoordinator }

// IsProven reports whether other logs prove the outcome.
func (t *OpenTransaction) IsProven() bool { return !t.IsUnknown() && !t.IsSuggestion }

// NeedsGuess reports whether nothing justifies a command with one outcome. An unproven abort is only justified at the end of
// a log that a crash may have cut.
func (t *OpenTransaction) NeedsGuess() bool {
	mayBeCutOff := t.AtLostEnd || t.EndsCrashedLog
	return !mayBeCutOff && !t.IsProven() && !t.CommittedElsewhere
}

// IsAtLostEnd reports whether the decision is about a transaction that is AtLostEnd.
func (d *Decision) IsAtLostEnd() bool { return d.Transaction != nil && d.Transaction.AtLostEnd }

// HasRecommendedOutcome reports whether the decision is about a transaction that the suggested repair ends.
func (d *Decision) HasRecommendedOutcome() bool {
	return d.Transaction != nil && d.Transaction.IsRecommended
}

// TransactionID names a transaction by its partition and its first offset.
type TransactionID struct {
	Partition   string
	FirstOffset int64
}

// String returns the form that ParseTransactionID reads.
func (t TransactionID) String() string { return fmt.Sprintf("%s:%d", t.Partition, t.FirstOffset) }

// Abort returns the flag of kafsck repair that aborts the transaction.
func (t TransactionID) Abort() advice.Command { return advice.Abort(t.Partition, t.FirstOffset) }

// Commit returns the flag of kafsck repair that commits the transaction.
func (t TransactionID) Commit() advice.Command { return advice.Commit(t.Partition, t.FirstOffset) }

// ParseTransactionID parses PARTITION:OFFSET.
func ParseTransactionID(s string) (TransactionID, error) {
	name, number, _ := strings.Cut(s, ":")
	offset, err := strconv.ParseUint(number, 10, 63)
	if _, ok := logdir.ParsePartitionDir(name); !ok || err != nil {
		return TransactionID{}, errors.New("must be a partition and the first offset of the transaction, as in orders-0:1200")
	}
	return TransactionID{name, int64(offset)}, nil
}

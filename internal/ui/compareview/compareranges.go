package compareview

import (
	"fmt"
	"path/filepath"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/inspect/compare"
	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/internal/ui"
)

// RangesView shows the comparison of two replicas, called a and b, as a list of offset ranges.
type RangesView struct {
	*ui.Printer
	PathA, PathB string
	// FutureA and FutureB mean that the replica is a -future directory: the copy of a move between log dirs.
	FutureA, FutureB bool
	// NamesDiffer means that the two directories are named after different partitions.
	NamesDiffer bool

	rows        [][]string
	omittedRows int
	hasHeading  bool
	// differsBeforeEnd means that the replicas differ in more than where they end.
	differsBeforeEnd bool
	// differsAfterStart means that they differ in more than where they begin.
	differsAfterStart bool
}

// compareRows limits the rows of a table, which are kept in memory. Later ranges are left out of the table, but still
// count in the summary. Text and JSON have no limit.
const compareRows = 1000

// Range shows a run of offsets over which the replicas relate in the same way.
func (r *RangesView) Range(x *compare.Range) error {
	if !x.Matches() && x.Reason != compare.PastLogEnd {
		r.differsBeforeEnd = true
	}
	if !x.Matches() && x.Reason != compare.BelowLogStart {
		r.differsAfterStart = true
	}
	switch r.Format {
	case ui.JSON:
		r.Object(x)
	case ui.Table:
		if len(r.rows) < compareRows {
			r.rows = append(r.rows, compareRow(x))
		} else {
			r.omittedRows++
		}
	default:
		r.writeHeading()
		r.rangeText(x)
	}
	return r.Err()
}

// writeHeading says which replica is a and which is b, unless it has already done so.
func (r *RangesView) writeHeading() {
	if !r.hasHeading {
		r.Fit("Comparing replica a (%s) with replica b (%s):", text.Quote(r.PathA), text.Quote(r.PathB))
	}
	r.hasHeading = true
}

func (r *RangesView) rangeText(x *compare.Range) {
	span := fmt.Sprintf("offsets %d to %d", x.FirstOffset, x.LastOffset)
	if x.FirstOffset == x.LastOffset {
		span = fmt.Sprintf("offset %d", x.FirstOffset)
	}
	switch x.Kind {
	case compare.Identical:
		r.Fit("%s: %s (%s, %s)", x.Kind, span, text.Count(x.A.Batches, "batch"), text.Size(x.A.Bytes))
	case compare.SameRecords:
		r.Fit("%s: %s (the records are the same, but %s)", x.Kind, span, x.Message)
	case compare.OnlyA:
		r.Fit("%s: %s (%s), %s", x.Kind, span, liveRecords(x.A, x.DeletedRecords), compareReason(x.Reason, "b"))
		r.rangeStart("a", x.A)
	case compare.OnlyB:
		r.Fit("%s: %s (%s), %s", x.Kind, span, liveRecords(x.B, x.DeletedRecords), compareReason(x.Reason, "a"))
		r.rangeStart("b", x.B)
	case compare.Different:
		r.Fit("%s: %s (%s)", x.Kind, span, differingRecords(x))
		if x.Differing > 0 && x.AloneInA+x.AloneInB > 0 {
			r.Fit("  this range consists of whole batches, so it includes some offsets that only one replica has")
		}
		r.rangeStart("a", x.A)
		r.rangeStart("b", x.B)
		if x.Message != "" {
			r.Fit("  %s", x.Message)
		}
	}
}

// liveRecords counts the records that only one replica has, and keeps the deleted ones apart.
func liveRecords(part *compare.Part, deleted int64) string {
	switch deleted {
	case 0:
		return text.Count(part.Records, "record")
	case part.Records:
		return text.Count(deleted, "deleted record")
	}
	return text.Count(part.Records-deleted, "record") + ", and " + text.Count(deleted, "deleted record")
}

// differingRecords counts the records of a range by how they differ.
func differingRecords(x *compare.Range) string {
	counts := text.Count(x.Differing, "record") + " with different content"
	if x.AloneInA > 0 {
		counts += ", " + text.Number(x.AloneInA) + " only in replica a"
	}
	if x.AloneInB > 0 {
		counts += ", " + text.Number(x.AloneInB) + " only in replica b"
	}
	return counts
}

func (r *RangesView) rangeStart(replica string, part *compare.Part) {
	r.Fit("  in replica %s, this range begins at position %d of %s (leader epoch %s)", replica, part.Position, text.Quote(part.File), ui.NumberOrNone(part.Epoch))
}

// compareReason says why a replica lacks a range that the other replica has.
func compareReason(reason, replica string) string {
	switch reason {
	case compare.BelowLogStart:
		return "deleted from replica " + replica + ", whose log begins later"
	case compare.PastLogEnd:
		return "missing from replica " + replica + ", whose log ends earlier"
	case compare.Damaged:
		return "damaged in replica " + replica
	}
	return "missing from replica " + replica
}

func compareRow(x *compare.Range) []string {
	batches := func(p *compare.Part) string {
		if p == nil {
			return "-"
		}
		return text.Int(p.Batches)
	}
	why := x.Reason
	if why == "" {
		why = x.Message
	}
	return []string{string(x.Kind), text.Int(x.FirstOffset), text.Int(x.LastOffset), batches(x.A), batches(x.B), why}
}

// End shows the summary.
func (r *RangesView) End(s *compare.Summary) {
	r.StopProgress()
	r.Record(s.Outcome())
	s.Exit = r.Outcome()
	switch r.Format {
	case ui.JSON:
		r.Object(s)
		return
	case ui.Table:
		r.Table([]string{"result", "first offset", "last offset", "batches in a", "batches in b", "reason"}, r.rows)
		if r.omittedRows > 0 {
			r.Note("note: the table leaves out %s. To see them all, use --format text or json", text.Count(r.omittedRows, "later range"))
		}
		r.NoteBelowTable(fmt.Sprintf("Each row is a range of offsets in replica a (%s) and replica b (%s). %s", s.A.Path, s.B.Path, r.verdict(s)))
	default:
		r.summaryText(s)
	}
	r.CloseWith(r.nextStep(s))
}

// unfinishedMove returns the replica, a or b, that is a -future copy and only lacks the newest records. Otherwise
// it returns "".
func (r *RangesView) unfinishedMove(s *compare.Summary) string {
	damaged := s.A.Damaged+s.B.Damaged > 0
	switch {
	case r.differsBeforeEnd || damaged || s.Divergence != nil || s.DifferentTopics():
		return ""
	case r.FutureA && s.OnlyB > 0:
		return "a"
	case r.FutureB && s.OnlyA > 0:
		return "b"
	}
	return ""
}

func (r *RangesView) nextStep(s *compare.Summary) advice.Step {
	if s.Equal || s.DifferentTopics() || r.unfinishedMove(s) != "" {
		return advice.Step{}
	}
	step := afterComparison(s.A.Path, s.B.Path)
	switch sameRecords := s.Different+s.OnlyA+s.OnlyB == 0; {
	case r.FutureA || r.FutureB: // such a copy takes no part in elections
		step.Why = "it is normal for a -future copy to end earlier, but any other difference matters, because that copy will replace the original"
		step.Instruction = "before you start the broker, check whether it is safe"
	case sameRecords: // they aren't Equal, so at least one is damaged
		step.Why = ""
		step.Instruction = "find out where the damage is, and how to repair it"
	case r.NamesDiffer: // kafsck status wouldn't compare them
		step = advice.Do("check that both paths are copies of the same partition")
		step.Why = "the two directories are named after different partitions"
	case !r.differsAfterStart && s.A.Damaged+s.B.Damaged == 0:
		step.Why = "the replicas only differ in where they begin. That is normal, because each broker deletes old segments by itself"
		step.Instruction = "to rule out that a first segment was lost instead, check both replicas"
	case s.OnlyDeletedDiffer:
		step.Why = "Kafka doesn't keep deleted records equal, and no consumer can fetch them"
		step.Instruction = "to rule out other problems, check both replicas"
	}
	return step
}

func (r *RangesView) summaryText(s *compare.Summary) {
	r.writeHeading()
	if !s.Equal { // otherwise the ranges have already described both replicas
		r.Fit("Replica a %s.", compareContent(&s.A))
		r.Fit("Replica b %s.", compareContent(&s.B))
	}
	if s.DifferentTopics() {
		r.Fit("These are different topics: replica a has topic id %s, and replica b has %s.", s.A.TopicID, s.B.TopicID)
	}
	r.Fit("%s", r.verdict(s))
	if r.unfinishedMove(s) != "" {
		r.ExplainDamageExit("the two directories differ")
	}
}

// compareContent describes what a replica contains. The result continues a sentence after "Replica a".
func compareContent(r *compare.Replica) string {
	content := "has no records"
	if r.LogStartOffset >= 0 {
		content = fmt.Sprintf("has offsets %d to %d in %s", r.LogStartOffset, r.LogEndOffset-1, text.Count(r.Batches, "batch"))
	}
	if r.LeaderEpoch >= 0 {
		content += fmt.Sprintf(" (latest leader epoch %d)", r.LeaderEpoch)
	}
	if r.Damaged > 0 {
		content += ", and is damaged in " + text.Count(r.Damaged, "place")
	}
	if len(r.DamagedPlaces) > 0 {
		first := r.DamagedPlaces[0]
		content += fmt.Sprintf(", beginning at position %d of %s", first.Position, filepath.Base(first.File))
	}
	return content
}

// verdict sums up the comparison. Different, OnlyA and OnlyB count the offsets in the ranges of those kinds.
func (r *RangesView) verdict(s *compare.Summary) string {
	switch d := s.Divergence; {
	case r.unfinishedMove(s) != "":
		return "Replica " + r.unfinishedMove(s) + " is the unfinished copy of a move between log dirs, so this difference is normal. " +
			"Nothing needs a repair. Keep both directories, so that the broker can finish the move."
	case s.OnlyDeletedDiffer:
		return "The replicas only differ in deleted records, which are below the log start offset."
	case d != nil: // the leader epochs diverge, and d.Leader is the replica with the higher epoch
		follower := "a"
		if d.Leader == "a" {
			follower = "b"
		}
		return fmt.Sprintf("The histories diverge at offset %d, which has leader epoch %s in replica a and %s in replica b. "+
			"If replica %s becomes the leader, replica %s truncates its last %s.",
			d.Offset, ui.NumberOrNone(d.EpochA), ui.NumberOrNone(d.EpochB), d.Leader, follower, text.Count(d.Truncated, "offset"))
	case s.Equal:
		return "The replicas hold the same records."
	case s.Different+s.OnlyA+s.OnlyB == 0:
		return "The intact records are the same in both replicas. The damage is in bytes that belong to none of these records."
	case s.Different+s.OnlyB == 0:
		return "Replica b lacks records that replica a has."
	case s.Different+s.OnlyA == 0:
		return "Replica a lacks records that replica b has."
	}
	return "The replicas don't hold the same records."
}

// afterComparison returns the next step for replicas that differ. It refers to status, because a
// comparison doesn't know which replica Kafka may elect.
func afterComparison(paths ...string) advice.Step {
	step := advice.Do("before you start any of these brokers, check whether it is safe", advice.Kafsck("status", "--full").Paths(paths...))
	step.Why = "records can be lost if Kafka elects a leader that lacks them"
	return step
}

package compareview

import (
	"fmt"
	"path/filepath"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/inspect/compare"
	"github.com/kafsck/kafsck/internal/ui"
)

// RangesView shows the comparison of two replicas, called a and b, as a list of offset ranges.
type RangesView struct {
	*ui.Printer
	PathA, PathB string

	rows        [][]string
	omittedRows int
	hasHeading  bool
}

// compareRows limits the rows of a table, which are kept in memory. Later ranges are left out of the table, but still
// count in the summary. Text and JSON have no limit.
const compareRows = 1000

// Range shows a run of offsets over which the replicas relate in the same way.
func (r *RangesView) Range(x *compare.Range) error {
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
	r.CloseWith(s.Next())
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
	if s.OnlyStartsDiffer() && !s.OnlyDeletedDiffer {
		r.Fit("The replicas only differ in where they begin. Each broker deletes old segments by itself, but a lost first segment looks the same.")
	}
	if s.UnfinishedMove() != "" {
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
	case s.UnfinishedMove() != "":
		return "Replica " + s.UnfinishedMove() + " is the unfinished copy of a move between log dirs, so this difference is normal. " +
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

package ui

import (
	"strings"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/salvage"
	"github.com/kafsck/kafsck/internal/store"
	"github.com/kafsck/kafsck/internal/text"
)

// This file prints what kafsck salvage saved of one partition, and what that copy lacks.

func (v *SalvageView) summary(s *salvage.Summary) {
	if s.Batches == 0 {
		v.Fit("%s: kept no records", text.Quote(s.Partition))
	} else {
		v.Fit("%s: kept %s with %s, %s%s, in %s", text.Quote(s.Partition), text.Count(s.Batches, "batch"), text.Count(s.Records, "record"),
			text.Size(s.Bytes), lossOffsets(s.FirstOffset, s.LogEndOffset-1), text.Count(s.Segments, "segment"))
	}
	if s.Directory != "" {
		v.Fit("  written to %s", text.Quote(s.Directory))
	}
	v.sources(s)
	v.losses(s)
	v.caveats(s)
	if s.IntervalSource != store.FromDefault {
		v.Fit("  the new indexes use index.interval.bytes=%d, from %s", s.Interval, s.IntervalSource.Phrase())
	}
}

// sources says what the other replicas contributed, and which files weren't read.
func (v *SalvageView) sources(s *salvage.Summary) {
	for _, from := range s.Supplied {
		v.Fit("  took %s from %s", text.Count(from.Records, "record"), text.Quote(from.Path))
	}
	usedOtherReplica := len(s.Supplied) > 0 || s.Conflicts > 0
	if len(v.request.From) > 0 && s.Replicas > 1 && !usedOtherReplica {
		v.Fit("  --from supplied no additional records")
	}
	if len(s.Unused) == 0 {
		return
	}
	const mostNamed = 2
	names := ": " + strings.Join(s.Unused, ", ")
	if len(s.Unused) > mostNamed {
		names = ", such as " + s.Unused[0]
	}
	v.Fit("  skipped %s (to salvage one, add it with --from)%s", text.Count(len(s.Unused), "unused file"), text.Quote(names))
}

// losses says what the result lacks.
func (v *SalvageView) losses(s *salvage.Summary) {
	offsets := int64(s.LogEndOffset - s.FirstOffset)
	complete := s.Conflicts+s.LostOffsets+s.Left.Records == 0 && !s.TailDamaged && offsets == s.Records
	mayLookIncomplete := s.Left.Ranges+s.Healed > 0 || len(s.Supplied)+len(s.Unused) > 0
	if complete && mayLookIncomplete && s.Batches > 0 && !s.UnreadLog {
		v.Fit("  no offset is missing between %d and %d", s.FirstOffset, s.LogEndOffset-1)
	}
	if s.LostOffsets > 0 {
		v.Fit("  missing from the result: %s%s", text.Count(s.LostOffsets, "offset"), gapList(v.gaps, s.LostOffsets))
	}
	if unexplained := offsets - s.Records - s.LostOffsets; s.FirstOffset >= 0 && unexplained > 0 && !v.Quiet {
		noun := "offset"
		if s.LostOffsets > 0 {
			noun = "more offset"
		}
		v.Fit("  there is no record at %s%s", text.Count(unexplained, noun), causeOfEmptyOffsets(s))
	}
	switch {
	case s.TailDamaged && s.Batches == 0:
		v.Fit("  the log has no batch that salvage could use")
	case s.TailDamaged:
		v.Fit("  missing from the result: any records after offset %d, because the end of the log is damaged", s.LogEndOffset-1)
	}
	if s.Unreadable > 0 {
		v.Fit("  %s could not be read from disk", text.Size(s.Unreadable))
	}
}

// gapList continues the count of missing offsets with their ranges. A batch that was healed in part
// has missing offsets, but no gap.
func gapList(gaps []*salvage.Gap, missing int64) string {
	if len(gaps) == 0 {
		return ""
	}
	var ranges []string
	for _, g := range gaps {
		missing -= int64(g.LastOffset - g.FirstOffset + 1)
		if g.FirstOffset == g.LastOffset {
			ranges = append(ranges, text.Int(g.FirstOffset))
		} else {
			ranges = append(ranges, text.Int(g.FirstOffset)+" to "+text.Int(g.LastOffset))
		}
	}
	if missing > 0 {
		return " (including " + strings.Join(ranges, ", ") + ")"
	}
	return " (" + strings.Join(ranges, ", ") + ")"
}

// causeOfEmptyOffsets continues a sentence about offsets that have no record, although nothing proves a loss.
func causeOfEmptyOffsets(s *salvage.Summary) string {
	switch {
	case s.UnreadLog:
		return "; those records may be in the file that could not be read"
	case s.Compacted:
		return ", which is normal in a compacted topic"
	}
	return "; kafsck can't tell whether compaction removed those records, or they are missing"
}

// caveats says which records may be wrong or hidden from consumers, and which are stored elsewhere.
func (v *SalvageView) caveats(s *salvage.Summary) {
	if s.Alone > 0 {
		v.Fit("  %s found between two damaged ranges: if this topic stores Kafka segments as record values, "+
			"these may be part of such a value instead of real records", text.Count(s.Alone, "record"))
	}
	if s.Assumed > 0 {
		outcome, other := "aborted", salvage.Commit
		if v.request.Undecided == salvage.Commit {
			outcome, other = "committed", salvage.Abort
		}
		v.Fit("  %s treated as %s, because the transaction marker may be lost; to change that, use --undecided %s", text.Count(s.Assumed, "record"), outcome, other)
	}
	if s.RemoteBelow >= 0 {
		v.Fit("  the topic is tiered: the offsets below %d are in its remote storage, not in this result", s.RemoteBelow)
	}
	if open := s.Undecided - s.Assumed; open > 0 {
		v.Fit("  neither committed nor aborted yet: %s; to list the open transactions, run %s", text.Count(open, "record"),
			text.Quote(advice.Kafsck("transactions").Paths(s.Directory).Line(s.Directory)))
	}
	if s.LogStartOffset > 0 && s.FirstOffset >= 0 && s.FirstOffset < s.LogStartOffset {
		v.Fit("  as in the source, the segments still contain deleted records below the log start offset %d; "+
			"consumers only see them if you move the partition to a broker that doesn't know this offset", s.LogStartOffset)
	}
}

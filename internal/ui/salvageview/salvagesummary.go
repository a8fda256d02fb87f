package salvageview

import (
	"fmt"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/segments/salvage"
	"github.com/kafsck/kafsck/internal/segments/salvage/metadata"
	"github.com/kafsck/kafsck/internal/ui"
)

// This file prints what kafsck salvage saved of one partition, and what that copy lacks.

func (v *View) summary(s *salvage.Summary, details *partitionDetails) {
	if s.Batches == 0 {
		v.Fit("%s: kept no records", text.Quote(s.Partition))
	} else {
		v.Fit("%s: kept %s with %s, %s%s, in %s", text.Quote(s.Partition), text.Count(s.Batches, "batch"), text.Count(s.Records, "record"),
			text.Size(s.Bytes), ui.LossOffsets(s.FirstOffset, s.LogEndOffset-1), text.Count(s.Segments, "segment"))
	}
	switch {
	case s.Directory == "": // no partition directory was written
	case s.Batches == 0:
		v.Fit("  created an empty partition in %s", text.Quote(s.Directory))
	default:
		v.Fit("  written to %s", text.Quote(s.Directory))
	}
	if name, ok := logdir.ParsePartitionDir(s.Partition); ok && name.Topic == logdir.MetadataTopic && name.Marker == logdir.Stray {
		v.Fit("  the name ends in -stray, so that a broker doesn't load this copy of the old cluster's metadata")
	}
	v.fixture(s)
	v.sources(s)
	v.losses(s, details.gaps)
	v.caveats(s)
	// The interval is only worth a line if it is unusual, and there is something to index.
	if s.Interval != store.DefaultIndexInterval && s.Batches > 0 {
		v.Fit("  the new indexes use index.interval.bytes=%d, from %s", s.Interval, s.IntervalSource.Phrase())
	}
	for _, record := range details.samples {
		v.Fit("  sample record at offset %d (%s): key %s, value %s", record.Offset, text.Time(record.Timestamp), quotedOrNone(record.Key), quotedOrNone(record.Value))
	}
}

// fixture says how a cut or a redacted partition differs from what the user may expect.
func (v *View) fixture(s *salvage.Summary) {
	if extension := extensionOf(s); extension != "" {
		v.Fit("  %s", extension)
	}
	if s.Cut != nil && s.Partition == metadata.Directory {
		v.Fit("  a cut has no metadata snapshots, so a controller can only replay it if it begins at offset 0")
	}
	if s.Redacted && s.Batches > 0 {
		v.Fit("  keys, values and header values are redacted; their sizes, the times, and the names of the topic and of headers still show")
	}
}

// extensionOf says why a cut ends later than requested. It returns "" if it doesn't.
func extensionOf(s *salvage.Summary) string {
	if s.Cut == nil || s.Cut.ExtendedTo < 0 {
		return ""
	}
	return fmt.Sprintf("extended the end of the range from offset %d to %d, to include the markers of its transactions", s.Cut.LastOffset, s.Cut.ExtendedTo)
}

// sources says what the other replicas contributed, and which files weren't read.
func (v *View) sources(s *salvage.Summary) {
	why := ", because they are damaged or missing in the original"
	if s.Conflicts > 0 { // the replicas differed, so records from another one may have replaced intact ones
		why = ""
	}
	for _, from := range s.Supplied {
		v.Fit("  took %s from %s%s", text.Count(from.Records, "record"), text.Quote(from.Path), why)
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
	hint := ""
	if s.LacksRecords() {
		hint = " (to salvage one, add it with --from)"
	}
	v.Fit("  skipped %s%s%s", text.Count(len(s.Unused), "leftover or renamed file"), hint, text.Quote(names))
}

// losses says what the result lacks.
func (v *View) losses(s *salvage.Summary, gaps []*salvage.Gap) {
	offsets := int64(s.LogEndOffset - s.FirstOffset)
	complete := s.Conflicts+s.LostOffsets+s.Left.Records == 0 && !s.TailDamaged && offsets == s.Records
	// Earlier lines report the byte ranges that were left out (Left), the damaged batches that were corrected
	// (Healed), the records from other replicas (Supplied) and the skipped files (Unused).
	mayLookIncomplete := s.Left.Ranges+s.Healed > 0 || len(s.Supplied)+len(s.Unused) > 0
	if complete && mayLookIncomplete && s.Batches > 0 && !s.UnreadLog {
		v.Fit("  no offset is missing between %d and %d", s.FirstOffset, s.LogEndOffset-1)
	}
	if s.LostOffsets > 0 {
		v.Fit("  missing from the result: %s%s", text.Count(s.LostOffsets, "offset"), gapList(gaps, s.LostOffsets))
		if s.Compacted && s.LostOffsets > 1 {
			v.Fit("  the topic is compacted, so there may be fewer missing records than offsets")
		}
	}
	if s.DeletedOffsets > 0 && !v.Quiet {
		v.Fit("  not counted as missing: %s below the log start offset", text.Count(s.DeletedOffsets, "offset"))
	}
	if s.UnchosenOffsets > 0 && !v.Quiet {
		v.Fit("  not counted as missing: %s in logs that you didn't choose", text.Count(s.UnchosenOffsets, "offset"))
	}
	// LostOffsets only counts proven losses. Other offsets without a record may be due to compaction.
	if unexplained := offsets - s.Records - s.LostOffsets - s.DeletedOffsets - s.UnchosenOffsets; s.FirstOffset >= 0 && unexplained > 0 && !v.Quiet {
		v.Fit("  %s", emptyOffsets(s, unexplained))
	}
	switch {
	case s.Batches == 0 && len(s.OutOfPlaceLogs) > 0: // an earlier line has said how to save the misplaced batches
	case s.TailDamaged && s.Batches == 0:
		v.Fit("  the log has no batch that salvage could use")
	case s.TailDamaged:
		v.Fit("  the end of the log is damaged; the result ends at offset %d, and lacks anything that came after it", s.LogEndOffset-1)
	}
	if s.Unreadable > 0 {
		v.Fit("  %s could not be read from disk", text.Size(s.Unreadable))
	}
}

// gapList formats the ranges of the missing offsets, as in " (5, 10 to 19)". It adds "including" if the gaps don't
// cover all of them, for example because the lost records of a partly healed batch aren't listed as a gap.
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

// emptyOffsets describes the n offsets that have no record, although nothing proves a loss.
func emptyOffsets(s *salvage.Summary, n int64) string {
	count := text.Count(n, "offset")
	if s.LostOffsets > 0 {
		count = text.Count(n, "more offset")
	}
	switch {
	case s.UnreadLog:
		return "perhaps missing: " + count + ", which may be in the file that could not be read"
	case s.MayLackSegments:
		return "perhaps missing: " + count + " without a record. Whole segments are absent, and nothing shows that the topic is compacted. " +
			"If it is, add --cleanup-policy compact"
	case s.Compacted:
		return "not counted as missing: " + count + " without a record, which is normal in a compacted topic"
	}
	return "perhaps missing: " + count + " without a record, unless the topic is compacted, where such gaps are normal"
}

// caveats says which records may be wrong or hidden from consumers, and which are stored elsewhere.
func (v *View) caveats(s *salvage.Summary) {
	if s.Healed > 0 {
		v.Fit("  the healed batches are only in the output directory; the source files are still damaged")
	}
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
		v.Fit("  %s, so the result lacks them", s.RemoteNote)
	}
	if s.HidesRemote {
		v.Fit("  caution: remote storage may have the missing offsets, and consumers skip them as long as the broker keeps these segments. " +
			"To restore them, download their segment, and use kafsck repair --from")
	}
	// Undecided counts the records of all transactions without a marker. Those without an assumed outcome stay open.
	if open := s.Undecided - s.Assumed; open > 0 {
		v.Fit("  transactions that are still open hold %s; to list them, run %s", text.Count(open, "record"),
			text.Quote(s.ListOpenTransactions().Line(s.Directory)))
	}
	switch hasDeleted := 0 <= s.FirstOffset && s.FirstOffset < s.LogStartOffset; {
	case hasDeleted && s.OmitsDeleted:
		v.Fit("  the first batch begins with %s below the log start offset %d, because batches are copied whole",
			text.Count(int64(s.LogStartOffset-s.FirstOffset), "deleted offset"), s.LogStartOffset)
	case s.OmitsDeleted && (s.Cut == nil || s.Cut.FirstOffset < s.LogStartOffset):
		v.Fit("  left out the deleted records below the log start offset %d", s.LogStartOffset)
	case hasDeleted && v.request.For == "":
		v.Fit("  the result has deleted records below the log start offset %d, which only its log-start-offset-checkpoint hides. "+
			"To move it into another log dir, use --for", s.LogStartOffset)
	}
}

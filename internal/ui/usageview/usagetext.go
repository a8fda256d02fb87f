package usageview

import (
	"fmt"
	"slices"
	"time"

	"github.com/kafsck/kafsck/internal/inspect/usage"
	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/internal/ui"
)

// This file prints the report of kafsck usage as text. On a terminal, the largest topics and the totals must stay in view.
// So the table drops columns and the smallest topics. If the legend doesn't fit below it, it drops the obvious reasons, or
// else goes above it.

var textColumns = []ui.Column{
	{Name: "topic"},
	{Name: "size"},
	{Name: "partitions", Dropped: 3},
	{Name: "segments", Dropped: 2},
	{Name: "oldest record", Dropped: 4},
	{Name: "daily growth", Dropped: 5},
	{Name: codecsColumn, Dropped: 1},
	{Name: "why the data is kept"},
}

const (
	codecsColumn = "codecs"
	// fewestTopics are shown even if long notes leave no room for them.
	fewestTopics = 5
)

func usageText(p *ui.Printer, u Usage) {
	header, rows, isNarrowed := topicTable(u.Topics, p.Width())
	totals := fitted(p, totalSentences(p, u)...)
	belowTable := func(shown int) []string {
		return fitted(p, tableRemarks(u.Topics, shown, isNarrowed, slices.Contains(header, codecsColumn))...)
	}
	room := p.Room() - p.Rows(totals) - rowsOfNotes(p, u)
	fits := func(shown int, legend []string) bool {
		const headerAndGap = 2
		return p.Room() == 0 || headerAndGap+shown+len(belowTable(shown))+len(legend) <= room
	}
	shown := len(rows)
	if p.Room() > 0 {
		shown = min(shown, max(room, fewestTopics))
	}
	for shown > fewestTopics && !fits(shown, nil) {
		shown--
	}
	if shown > 0 {
		table := func() {
			p.Columns("", header, rows[:shown])
			p.Lines(append(belowTable(shown), "")...)
		}
		reasons := usageReasons(u.Topics[:shown])
		legend := append(fitted(p, "The reasons in the last column mean:"), u.legend(p, reasons)...)
		if !fits(shown, legend) {
			legend = u.legend(p, slices.DeleteFunc(slices.Clone(reasons), isCommonKnowledge))
		}
		if fits(shown, legend) {
			table()
			p.Lines(legend...)
		} else {
			p.Fit("The reasons in the last column of the table below mean:")
			p.Lines(u.legend(p, reasons)...)
			table()
		}
	}
	p.Lines(totals...)
}

// topicTable returns a row for each topic. For a width above 0, it may leave out columns and the smaller reasons.
func topicTable(topics []*usage.Topic, width int) (header []string, rows [][]string, isNarrowed bool) {
	for _, t := range topics {
		growth := "-"
		if t.BytesADay >= 0 {
			growth = text.Size(int64(t.BytesADay))
		}
		oldest := text.Time(int64(t.Oldest))
		oldestDay := oldest[:min(len(oldest), len(time.DateOnly))]
		rows = append(rows, []string{t.Topic, text.Size(t.Bytes), text.Number(t.Partitions), text.Number(t.Segments), oldestDay, growth, usageCodecs(t), usageShares(t.Why)})
	}
	const noColumn = 0
	header, _ = ui.WithoutColumns(textColumns, nil, noColumn)
	if _, total := ui.ColumnWidths(header, rows); width == 0 || total <= width {
		return header, rows, false
	}
	for i, t := range topics {
		rows[i][len(header)-1] = largestShares(t.Why, width/2)
	}
	header, rows = ui.NarrowTable(textColumns, rows, width)
	return header, rows, true
}

// largestShares is usageShares for a limited width. It always names the first reason, which is the largest.
func largestShares(why []usage.Share, width int) string {
	cell := usageShares(why)
	for kept := len(why) - 1; kept > 0 && text.Width(cell) > width; kept-- {
		cell = usageShares(why[:kept]) + ", ..."
	}
	return cell
}

// tableRemarks says what is missing from a table with the first few topics.
func tableRemarks(topics []*usage.Topic, shown int, isNarrowed, hasCodecs bool) (sentences []string) {
	if hasCodecs && slices.ContainsFunc(topics[:shown], func(t *usage.Topic) bool { return t.CodecsSampled }) {
		sentences = append(sentences,
			`"..." means that there may be more codecs, because kafsck only read the start of each segment.`,
			"To list all codecs, run kafsck dump --format table on the partition.")
	}
	switch hidden := topics[shown:]; {
	case len(hidden) > 0:
		sentences = append(sentences, fmt.Sprintf("  and %s with %s; --format table lists everything",
			text.Count(len(hidden), "smaller topic"), text.Size(bytesOf(hidden))))
	case isNarrowed:
		sentences = append(sentences, "A wider terminal or --format table shows all columns and reasons.")
	}
	return sentences
}

func bytesOf(topics []*usage.Topic) (bytes int64) {
	for _, t := range topics {
		bytes += t.Bytes
	}
	return bytes
}

// isCommonKnowledge reports whether the name of a reason is clear to anyone who operates Kafka.
func isCommonKnowledge(r usage.Reason) bool {
	return slices.Contains([]usage.Reason{usage.Retention, usage.Forever, usage.Compacted, usage.ActiveSegment}, r)
}

// legend explains some reasons, and ends with an empty line.
func (u Usage) legend(p *ui.Printer, reasons []usage.Reason) []string {
	if len(reasons) == 0 {
		return nil
	}
	var sentences []string
	for _, r := range reasons {
		sentences = append(sentences, "  - "+usageReason(r)+": "+u.meaning(r))
	}
	return append(fitted(p, sentences...), "")
}

// totalSentences returns the end of the report.
func totalSentences(p *ui.Printer, u Usage) []string {
	topicBytes := bytesOf(u.Topics)
	total := "Total: " + text.Size(topicBytes) + " in " + text.Count(len(u.Partitions), "partition directory")
	if otherBytes := u.Bytes - topicBytes; otherBytes > 0 {
		total += ", and " + text.Size(otherBytes) + " in other files"
	}
	sentences := []string{total + "."}
	if p.HasFailed() {
		sentences = append(sentences, "This leaves out what kafsck couldn't read. To include it, fix the errors above and run this command again.")
	}
	if u.Segments >= manySegments {
		sentences = append(sentences, "The logs have "+text.Count(u.Segments, "segment")+". The broker needs an open file and up to two memory maps per segment.")
	}
	for i := range u.Disks {
		sentences = append(sentences, usageDisk(&u.Disks[i]))
	}
	if len(u.Topics) > 0 && missingSettings(u) == "" {
		sentences = append(sentences, "If you need more space, add --free with the amount, as in --free 50GB, to see what is safe to delete.")
	}
	for _, note := range u.timeUnitNotes() { // they explain the dates of the report
		sentences = append(sentences, text.Quote(text.Capitalized(note)+"."))
	}
	return sentences
}

// rowsOfNotes returns the rows that the notes on stderr take below the report.
func rowsOfNotes(p *ui.Printer, u Usage) (rows int) {
	if p.Quiet || !p.NotesOnTerminal() {
		return 0
	}
	for _, note := range u.settingNotes(p.Format) {
		rows += p.Rows(fitted(p, "kafsck: "+note))
	}
	return rows
}

// fitted returns the lines of some sentences, wrapped for the terminal.
func fitted(p *ui.Printer, sentences ...string) []string {
	return p.Collect(func() {
		for _, sentence := range sentences {
			p.Fit("%s", sentence)
		}
	})
}

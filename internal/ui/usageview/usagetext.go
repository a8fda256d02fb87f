package usageview

import (
	"fmt"
	"slices"
	"time"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/inspect/usage"
	"github.com/kafsck/kafsck/internal/ui"
)

// This file prints the report of kafsck usage as text. On a terminal, the largest topics, the legend and the totals must
// stay in view, so the table drops columns and the smallest topics.

var textColumns = []ui.Column{
	{Name: "topic"},
	{Name: "size"},
	{Name: "partitions", Dropped: 3},
	{Name: "segments", Dropped: 2},
	{Name: "oldest record", Dropped: 4},
	{Name: growthColumn, Dropped: 5},
	{Name: codecsColumn, Dropped: 1},
	{Name: "why the data is kept"},
}

const (
	growthColumn = "daily growth"
	codecsColumn = "codecs"
	// fewestTopics are shown even if long notes leave no room for them.
	fewestTopics = 3
)

func usageText(p *ui.Printer, u Usage) {
	totals := fitted(p, totalSentences(p, u)...)
	room := p.Room() - p.Rows(totals) - rowsOfNotes(p, u)
	shown := len(u.Topics)
	if p.Room() > 0 {
		shown = min(shown, max(room, fewestTopics))
		for shown > fewestTopics && p.Rows(u.topicLines(p, shown)) > room {
			shown--
		}
	}
	p.Lines(slices.Concat(u.topicLines(p, shown), totals)...)
}

// topicLines returns the table of the largest topics, and its legend.
func (u Usage) topicLines(p *ui.Printer, shown int) []string {
	if shown == 0 {
		return nil
	}
	header, rows := topicTable(u.Topics[:shown], p.Width())
	table := p.Collect(func() { p.Columns("", header, rows) })
	remarks := fitted(p, tableRemarks(u.Topics, shown, slices.Contains(header, codecsColumn))...)
	reasons := usageReasons(u.Topics[:shown])
	if p.Room() > 0 {
		reasons = slices.DeleteFunc(reasons, isCommonKnowledge)
	}
	return slices.Concat(table, remarks, []string{""}, u.legend(p, reasons))
}

// topicTable returns the rows for some topics. For a width above 0, it may leave out columns.
func topicTable(topics []*usage.Topic, width int) (header []string, rows [][]string) {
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
		return header, rows
	}
	// The reasons may claim half of the width before other columns are dropped, and then get all that is left.
	for _, row := range rows {
		row[len(row)-1] = text.Cut(row[len(row)-1], width/2)
	}
	header, rows = ui.NarrowTable(columnsFor(topics), rows, width)
	widths, total := ui.ColumnWidths(header, rows)
	return header, withWrappedReasons(rows, topics, width-total+widths[len(widths)-1])
}

// columnsFor gives up the daily growth first if no topic has one.
func columnsFor(topics []*usage.Topic) []ui.Column {
	columns := slices.Clone(textColumns)
	if !slices.ContainsFunc(topics, func(t *usage.Topic) bool { return t.BytesADay >= 0 }) {
		growth := slices.IndexFunc(columns, func(c ui.Column) bool { return c.Name == growthColumn })
		columns[growth].Dropped = 1
	}
	return columns
}

// withWrappedReasons fills the last column, and adds rows for the reasons that don't fit its width.
func withWrappedReasons(rows [][]string, topics []*usage.Topic, width int) (wrapped [][]string) {
	for i, row := range rows {
		last := len(row) - 1
		row[last] = ""
		for _, share := range topics[i].Why {
			switch reason := usageShare(share); {
			case row[last] == "":
				row[last] = reason
			case text.Width(row[last]+", "+reason) <= width:
				row[last] += ", " + reason
			default:
				wrapped = append(wrapped, row)
				row = make([]string, len(row))
				row[last] = reason
			}
		}
		wrapped = append(wrapped, row)
	}
	return wrapped
}

// tableRemarks says what is missing from a table with the first few topics.
func tableRemarks(topics []*usage.Topic, shown int, hasCodecs bool) (sentences []string) {
	if hasCodecs && slices.ContainsFunc(topics[:shown], func(t *usage.Topic) bool { return t.CodecsSampled }) {
		sentences = append(sentences,
			`"..." means that there may be more codecs, because kafsck only read the start of each segment.`,
			"To list all codecs, run kafsck dump --format table on the partition.")
	}
	if hidden := topics[shown:]; len(hidden) > 0 {
		sentences = append(sentences, fmt.Sprintf("  and %s with %s; --format table lists everything",
			text.Count(len(hidden), "smaller topic"), text.Size(bytesOf(hidden))))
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
	if len(u.Topics) > 0 && u.MissingSettings() == "" {
		sentences = append(sentences, "To see what is safe to delete, add --free with an amount, as in --free 50GB.")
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

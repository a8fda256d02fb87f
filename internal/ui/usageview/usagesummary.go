package usageview

import (
	"cmp"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/inspect/usage"
	"github.com/kafsck/kafsck/internal/ui"
)

// usageSummaryOfScript says on one screen what the script of --free deletes, and how to save it.
func usageSummaryOfScript(p *ui.Printer, u Usage) {
	const mostRows = 6
	safe := slices.DeleteFunc(slices.Clone(u.Proposals), func(c usage.Proposal) bool { return c.Loses })
	slices.SortStableFunc(safe, func(a, b usage.Proposal) int { return cmp.Compare(b.Bytes, a.Bytes) })
	var rows [][]string
	for i := range safe[:min(len(safe), mostRows)] {
		c := &safe[i]
		rows = append(rows, []string{text.Quote(ui.ShortDirName(c.Partition)), text.Size(c.Bytes), text.Quote(usageProposedFiles(c, u.ConfigPath))})
	}
	table := slices.Concat(ui.WrappedTable([]string{"partition", "size", "what is deleted"}, rows, p.Width())...)
	if others := len(safe) - len(rows); others > 0 {
		table = append(table, "  and "+text.Number(others)+" more")
	}
	result := safeAmount(u) + " Nothing was deleted yet."
	if sentence := u.ForeignBeforeCommands(); sentence != "" {
		result += " " + text.Quote(sentence)
	}
	p.Lines(ui.Sections(p.Paragraph("", result), table, p.NextLines(u.SaveScript()))...)
}

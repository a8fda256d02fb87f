package dumpview

import (
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/kafka/broker/isolation"
	"github.com/kafsck/kafsck/internal/segments/dump"
	"github.com/kafsck/kafsck/internal/ui"
)

// statusMarks come before the value in a table, where shortening the row can't remove them.
var statusMarks = [...]string{
	isolation.StatusCommitted: "",
	isolation.StatusAborted:   "(aborted) ",
	isolation.StatusOpen:      "(not yet committed) ",
	isolation.StatusUnknown:   "(maybe aborted) ",
}

// NoteTransactions says how many records of transactions a dump has left out, and how many it has printed although they
// aren't known to be committed. A table and -f json need no note, because they mark each such record.
func NoteTransactions(p *ui.Printer, o *dump.Options, t dump.Transactions) {
	printed := t
	if o.OmitsUncommitted() && t.Uncommitted() > 0 {
		printed = dump.Transactions{Unknown: t.Unknown}
		p.Note("note: left out %s. To print all records, add --committed=false", listRecords(dump.Transactions{Aborted: t.Aborted, Open: t.Open}))
	}
	switch {
	case printed == dump.Transactions{}, o.Format == dump.Table, o.Format == dump.JSON:
	case o.Format == dump.Envelope:
		if t.Unknown > 0 { // nobody has asked for these
			p.Note(`note: "aborted":null marks %s`, listRecords(dump.Transactions{Unknown: t.Unknown}))
		}
	case o.OmitsUncommitted(): // whoever reads this export expects only committed records
		p.Warn("the output includes %s. To see which, use -f table", listRecords(printed))
	default:
		p.Note("note: the output includes %s. To see which, use -f table", listRecords(printed))
	}
}

// listRecords counts the records of each kind that occurs.
func listRecords(t dump.Transactions) string {
	var kinds []string
	if t.Aborted > 0 {
		kinds = append(kinds, text.Count(t.Aborted, "aborted record"))
	}
	if t.Open > 0 {
		kinds = append(kinds, text.Count(t.Open, "record")+" whose transaction is still open")
	}
	if t.Unknown > 0 {
		kinds = append(kinds, text.Count(t.Unknown, "record")+" for which these files show neither a commit nor an abort")
	}
	return text.List(kinds, "and")
}

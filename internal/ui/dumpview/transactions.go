package dumpview

import (
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/segments/dump"
	"github.com/kafsck/kafsck/internal/ui"
)

// NoteTransactions says in one line how many records of transactions dump -J has left out or marked.
func NoteTransactions(p *ui.Printer, t dump.Transactions) {
	if note := transactionsNote(t); note != "" {
		p.Note("note: %s", note)
	}
}

func transactionsNote(t dump.Transactions) string {
	var omitted, sentences []string
	if t.Aborted > 0 {
		omitted = append(omitted, text.Count(t.Aborted, "aborted record"))
	}
	if t.Open > 0 {
		omitted = append(omitted, text.Count(t.Open, "record")+" whose transaction is still open")
	}
	if omitted != nil {
		sentences = append(sentences, "left out "+text.List(omitted, "and")+". To print all records, add --committed=false")
	}
	if t.Unknown > 0 {
		sentences = append(sentences, `"aborted":null marks `+text.Count(t.Unknown, "record")+" for which these files show neither a commit nor an abort")
	}
	return strings.Join(sentences, ". ")
}

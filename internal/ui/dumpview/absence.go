package dumpview

import (
	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/segments/dump"
	"github.com/kafsck/kafsck/internal/ui"
)

// NoteAbsent says that dump --offset has printed no record.
func NoteAbsent(p *ui.Printer, absence dump.Absence, offset int64) {
	switch {
	case absence == dump.NoLog:
		p.Note("to find the record at offset %d, name a .log or a partition directory", offset)
	case absence == dump.ControlRecord:
		p.Note("offset %d has a control record, such as a transaction marker, which consumers skip", offset)
	case absence == dump.NoMatch:
		p.Note("no record at offset %d matches your other flags", offset)
	case p.HasFailed(), p.Outcome() == outcome.Damage:
		p.Note("found no record at offset %d in what could be read", offset)
	case absence == dump.NotCommitted:
		p.Note("found no record at offset %d that a read_committed consumer gets", offset)
	default:
		p.Note("found no record at offset %d", offset)
	}
}

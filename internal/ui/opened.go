package ui

import (
	"errors"

	"github.com/kafsck/kafsck/internal/store"
)

// Opened reports the paths that could not be opened, and the store's notes about the others.
func (p *Printer) Opened(s *store.Store) {
	p.unsupported = s.MarkUnsupported
	p.Failed(errors.Join(s.Failed()...))
	if !p.Quiet {
		for _, note := range s.Notes() {
			p.Note("note: %s", note)
		}
	}
}

package store

import "github.com/kafsck/kafsck/internal/finding/advice"

// SelectionFlags are the flags with which another command selects what this run has selected.
type SelectionFlags struct {
	Partitions advice.Command // --topic and --partition, which only apply to a log dir
	Segments   advice.Command // --newest and --modified-since, which only apply to directories
}

// SelectionFlags returns Options.SelectionFlags.
func (s *Store) SelectionFlags() SelectionFlags { return s.options.SelectionFlags }

package dump

import (
	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/store"
)

// Scope returns the files that a dump with these options reads.
func (o *Options) Scope() store.Scope {
	scope := store.Scope{
		Logs:     true,
		Indexes:  store.IndexesListed,
		Selects:  o.onlyLogs(),
		Offsets:  &offsets.Span{First: o.FromOffset, Last: o.ToOffset},
		AsBroker: o.Committed,
	}
	switch {
	case o.IndexSanityCheck:
		scope.Indexes = store.IndexEndsVerified
	case o.VerifyIndexOnly:
		scope.Indexes = store.IndexesVerified
	}
	return scope
}

package dump

import (
	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/store"
)

// Scope returns the files that a dump with these options reads. The store uses it to report the files that
// a run has left out.
func (o *Options) Scope() store.Scope {
	scope := store.Scope{
		Logs:    true,
		Indexes: store.IndexesListed, // the indexes are printed, and compared with their log if it exists
		// If the flags select records, the dump skips the segments that can't contain them.
		Selects: o.selectsRecords(),
		Offsets: &offsets.Span{First: o.FromOffset, Last: o.ToOffset},
		// A dump of committed records opens only the files that a broker would serve.
		AsBroker: o.Committed,
	}
	// These flags imitate --index-sanity-check and --verify-index-only of kafka-dump-log.sh.
	switch {
	case o.IndexSanityCheck:
		scope.Indexes = store.IndexEndsVerified
	case o.VerifyIndexOnly:
		scope.Indexes = store.IndexesVerified
	}
	return scope
}

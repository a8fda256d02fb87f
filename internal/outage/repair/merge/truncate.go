package merge

import (
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
)

// smallestToTruncate is the size in bytes from which a segment is truncated in place. A smaller one is copied, which
// takes about as long, adds no segment, and keeps the whole old file.
const smallestToTruncate = 256 << 10

// onlyLosesTail reports whether the newest segment is large, keeps all its batches, and gets no records. That is
// so if a power cut has left an incomplete batch or zeros at its end, and no other copy has the lost records.
func (t *Target) onlyLosesTail(s *inventory.Segment) bool {
	own := t.Between(s.Base, s.End)
	isChanged := func(p Piece) bool { return p.Source != t.Copy || p.Healed }
	keepsBatches := len(own) > 0 && own[len(own)-1].Last+1 == s.End && !slices.ContainsFunc(own, isChanged)
	getsRecords := slices.ContainsFunc(t.Between(s.End, t.End), func(p Piece) bool { return p.Source != nil })
	return s.Size >= smallestToTruncate && keepsBatches && !getsRecords
}

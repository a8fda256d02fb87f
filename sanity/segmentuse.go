package sanity

import (
	"github.com/kafsck/kafsck/internal/check/indexcheck"
	"github.com/kafsck/kafsck/internal/logdir"
)

// IndexUse returns what a broker is going to do with the indexes of a segment. It reads none of the segment's files.
//
// Deprecated: only kafsck itself can use it. Use [CheckPaths].
func IndexUse(p *logdir.Partition, segment *logdir.Segment) indexcheck.Use {
	check := partitionCheck{p: p, env: environmentOf(p)}
	return check.indexUse(p.NextBaseOffset(segment.BaseOffset))
}

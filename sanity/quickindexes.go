package sanity

import (
	"context"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/indexcheck"
	"github.com/kafsck/kafsck/internal/logdir"
)

// QuickIndexes returns what is wrong with the indexes of a partition, as far as
// their sizes and their first and last entries show. It reads the log of a
// segment only if one of these looks wrong, and then reports the warnings and
// errors of CheckIndexes, including damage of that log.
func QuickIndexes(ctx context.Context, p *logdir.Partition, o Options) ([]finding.Finding, error) {
	check := newIndexCheck(ctx, p, o)
	var found []finding.Finding
	for _, segment := range o.Filter.Segments(p.Segments) {
		if segment.Log == nil || check.screen(&segment) {
			continue
		}
		x, err := CheckIndexes(ctx, p, &segment, o)
		if err != nil {
			return found, err
		}
		found = append(append(found, x.Faults()...), x.Damage...)
	}
	return found, ctx.Err()
}

// screen reports whether the indexes of a segment pass indexcheck.Screen. Files
// that can't be opened are left to the checks that need them.
func (p *partitionCheck) screen(segment *logdir.Segment) bool {
	base := segment.BaseOffset
	s := indexcheck.Screen{Next: p.p.Next(base), Growing: p.growing()}
	if f := p.openEntry(segment.Index); f != nil {
		defer f.close()
		s.Offsets = indexfile.NewOffsetReader(f, f.size, base)
	}
	if f := p.openEntry(segment.TimeIndex); f != nil {
		defer f.close()
		s.Times = indexfile.NewTimeReader(f, f.size, base)
	}
	if f := p.openEntry(segment.TxnIndex); f != nil {
		defer f.close()
		s.Txns = indexfile.NewTxnReader(f, f.size, base)
	}
	log := p.openEntry(segment.Log)
	if log == nil {
		return true
	}
	defer log.close()
	s.Log, s.LogSize = log, log.size
	return s.Passes()
}

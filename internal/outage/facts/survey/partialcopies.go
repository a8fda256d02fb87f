package survey

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// A backup of a compacted partition may lack whole segments, for example because its cp was interrupted. If such a gap
// passed for compaction, a repair would copy it in place of intact records. The comparison by key can't prevent that if the
// other copies are damaged, so this file compares the names and sizes of the files.

// markUncopiedSegments adds the segments that a backup lacks to its Missing.
func (p *Partition) markUncopiedSegments() {
	isCopiedDirectory := func(r *Replica) bool { return r.Backup && r.Listing != nil && r.looseLogs == nil }
	backups := p.Where(isCopiedDirectory)
	if backups == nil || !p.Compacted() {
		return
	}
	// A backup is among its own witnesses, because it may have the indexes of a log that it lacks.
	witnesses := p.findSparePlaces().own
	for _, r := range p.Replicas {
		if r.Listing != nil {
			witnesses = append(witnesses, r.Listing)
		}
	}
	for _, r := range backups {
		var uncopied []offsets.Span
		for i := 1; i < len(r.Segments); i++ {
			for _, witness := range witnesses {
				uncopied = append(uncopied, uncopiedBetween(r.Segments[i-1], r.Segments[i], witness)...)
			}
		}
		r.Missing = r.Missing.Plus(offsets.Union(uncopied...))
	}
}

// uncopiedBetween returns the offsets of the segments that another directory has between two neighbours in a backup.
//
// For example, the backup has 0.log and 200.log, and the witness also has 100.log. The cleaner only removes 100.log by merging
// it into 0.log, which then either has some of its offsets, or has almost certainly become smaller.
func uncopiedBetween(before, after inventory.Segment, witness *logdir.Partition) offsets.Spans {
	from, _ := witness.FindSegment(before.Base)
	to, hasAfter := witness.FindSegment(after.Base)
	if !hasAfter { // its broker may have rolled the segments at other offsets
		return nil
	}
	segments := witness.Segments[from:to]
	isInGap := func(s logdir.Segment) bool { return s.BaseOffset > before.Base && s.BaseOffset >= before.End }
	first := slices.IndexFunc(segments, isInGap)
	if first < 0 {
		return nil
	}
	var sizeBeforeGap int64
	for _, s := range segments[:first] {
		sizeBeforeGap += sizeOfLog(witness, s.BaseOffset)
	}
	if isCompactedFurther := before.Size < sizeBeforeGap; isCompactedFurther {
		return nil
	}
	return offsets.Between(segments[first].BaseOffset, after.Base)
}

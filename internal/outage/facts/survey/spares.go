package survey

import (
	"context"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// Operators often copy a partition or a segment before they try a fix, and logrotate copies or renames every *.log. If all
// replicas have lost records, this file adds such spares to the comparison.

// sparesIn returns the spares that aren't compared yet. Without a log dir, each counts as a backup, which only supplies batches.
func (p *Partition) sparesIn(places sparePlaces) (spares []*Replica) {
	for _, dir := range places.own {
		if isWholeDirectory(dir) && !dir.Locked() {
			spares = append(spares, p.cluster.newReplica(dir, nil))
		}
		for _, logs := range logdir.Rotations(slices.DeleteFunc(p.looseLogsIn(dir), isUnusable)) {
			spare := p.spareOf(logs...)
			spare.maybeNotCopied = p.maybeNotCopied(spare, places)
			spares = append(spares, spare)
		}
	}
	return slices.DeleteFunc(spares, func(r *Replica) bool { return p.comparedAt(r.Path) != nil })
}

func (p *Partition) spares() []*Replica { return p.sparesIn(p.findSparePlaces()) }

// spareOf returns the spare that consists of some loose logs of one directory.
func (p *Partition) spareOf(logs ...logdir.Entry) *Replica {
	original := p.originalOf(logs[0])
	spare := p.cluster.newReplica(original.Listing.WithOnly(logs), nil)
	spare.looseLogs = logs
	spare.Config.Cleaned = original.Config.Cleaned
	return spare
}

// originalOf returns the replica from which a loose log probably comes.
func (p *Partition) originalOf(log logdir.Entry) *Replica {
	local := p.Local()
	for _, r := range local {
		if isInside(log.Path, r.Path) {
			return r
		}
	}
	return local[0]
}

// maybeNotCopied returns the offsets at which a gap between the loose logs of a spare is no sign of compaction. Either the
// spare lacks a whole segment there, or its log was copied before the segment was complete.
func (p *Partition) maybeNotCopied(spare *Replica, places sparePlaces) offsets.Spans {
	original := p.originalOf(spare.looseLogs[0]).Listing
	var spans []offsets.Span
	for _, log := range spare.looseLogs {
		base := log.ParsedName.BaseOffset
		if sizeOfLog(original, base) > log.Size || !places.isOnlyVersion(log) {
			spans = append(spans, spare.Listing.OffsetsOf(base))
		}
	}
	bases := slices.Collect(maps.Keys(places.sizes))
	for _, s := range original.Segments {
		bases = append(bases, s.BaseOffset)
	}
	for _, base := range bases {
		if _, found := spare.Listing.FindSegment(base); !found {
			spans = append(spans, spare.Listing.OffsetsOf(base))
		}
	}
	return offsets.Union(spans...)
}

// sizeOfLog returns 0 if there is no log with this base offset.
func sizeOfLog(p *logdir.Partition, base int64) int64 {
	if i, found := p.FindSegment(base); found && p.Segments[i].Log != nil {
		return p.Segments[i].Log.Size
	}
	return 0
}

// uncopiedGaps returns the gaps between the segments that count as missing because of maybeNotCopied.
func (r *Replica) uncopiedGaps() offsets.Spans {
	var gaps []offsets.Span
	for i := 1; i < len(r.Segments); i++ {
		gaps = append(gaps, offsets.Between(r.Segments[i-1].End, r.Segments[i].Base)...)
	}
	return offsets.Union(gaps...).Intersect(r.maybeNotCopied)
}

// Paths returns the directory of a copy, or its files if it has no directory of its own.
func (r *Replica) Paths() (paths []string) {
	if r.looseLogs == nil {
		return []string{r.Path}
	}
	for _, log := range r.looseLogs {
		paths = append(paths, log.Path)
	}
	return paths
}

func (p *Partition) readSpare(ctx context.Context, spare *Replica) error {
	// The replicas help to decide whether the gaps in the spare may be due to compaction.
	spare.anyCopyShowsCompaction = p.Replicas[0].anyCopyShowsCompaction
	return spare.buildInventory(ctx, reading{depth: allLogs, everyGap: p.Preferred != nil})
}

// mayBeLost returns the offsets that no copy has.
func (p *Partition) mayBeLost() offsets.Spans {
	// If it is unknown how far the log went, any offset past its end may be lost too. That is so if records may have
	// followed the known end (TailLost), or if no replica has a directory any more (Vanished).
	// No checkpoint shows the end of the metadata log either, so an emptied last segment leaves no other trace.
	metadataMayBeCut := p.Name.IsMetadata() && slices.ContainsFunc(p.Local(), endsWithoutLog)
	if p.Verdict.TailLost || p.Vanished() || metadataMayBeCut {
		return p.Verdict.Lost.Plus(verdict.Onward(p.Verdict.End))
	}
	return p.Verdict.Lost
}

// endsWithoutLog reports whether the log of a replica's last segment is empty or missing.
func endsWithoutLog(r *Replica) bool {
	segments := r.Listing.Segments
	return len(segments) == 0 || sizeOfLog(r.Listing, segments[len(segments)-1].BaseOffset) == 0
}

// searchLogDirs looks for the records that all replicas have lost in the rest of the log dirs.
func (p *Partition) searchLogDirs(ctx context.Context) error {
	if p.mayBeLost() == nil && !p.hasRenamedDuplicate() {
		return nil
	}
	places := p.findSparePlaces()
	if err := p.useSpares(ctx, places); err != nil {
		return err
	}
	var err error
	p.PossibleCopies, err = p.findPossibleCopies(ctx, places)
	return err
}

// useSpares repeats the comparison with those spares that have lost records.
func (p *Partition) useSpares(ctx context.Context, places sparePlaces) error {
	spares := p.sparesIn(places)
	for _, spare := range spares {
		if err := p.readSpare(ctx, spare); err != nil {
			return err
		}
	}
	spares = slices.DeleteFunc(spares, func(r *Replica) bool { return r.PresentOffsets().Intersect(p.wantedFrom(r)) == nil })
	if !p.needMerging(spares, places) {
		return nil
	}
	// To rule out that a spare has diverged, some replica must still show leader epochs, in its checkpoint or in its
	// batches. That isn't required if the partition is assigned to only one broker.
	showsEpochs := func(r *Replica) bool { return len(r.Epochs) > 0 || r.PresentOffsets() != nil }
	canCompare := len(p.Assigned) == 1 || slices.ContainsFunc(p.Replicas, showsEpochs)
	for _, spare := range spares {
		p.Spares = append(p.Spares, spare.Paths()...)
		if !canCompare { // the spare is only reported, and supplies no records
			p.NotCompared = spare
			return nil
		}
		p.Replicas = append(p.Replicas, spare)
	}
	return p.compare(ctx)
}

// wantedFrom returns the offsets for which a spare is used. The broker itself may have written to a renamed duplicate, so its
// records past the end of the log count, even if no checkpoint proves them.
func (p *Partition) wantedFrom(spare *Replica) offsets.Spans {
	if isRenamedDuplicate(spare.Path) || isRenamedDuplicate(filepath.Dir(spare.Path)) {
		return p.mayBeLost().Plus(verdict.Onward(p.Verdict.End))
	}
	return p.mayBeLost()
}

// needMerging is false if all spares are logs that only need their names back. Renaming them takes no space, and unlike a
// merge, it needs no decision in a compacted topic.
func (p *Partition) needMerging(spares []*Replica, places sparePlaces) bool {
	needsMore := func(log logdir.Entry) bool { return !p.onlyNeedsItsName(log, places) }
	return slices.ContainsFunc(spares, func(r *Replica) bool { return r.looseLogs == nil || slices.ContainsFunc(r.looseLogs, needsMore) })
}

// HasSpareIn reports whether a directory is or contains one of the compared spares, or of the PossibleCopies.
func (p *Partition) HasSpareIn(dir string) bool {
	paths := slices.Clone(p.Spares)
	for _, c := range p.PossibleCopies {
		paths = append(paths, c.Path)
	}
	if p.Preferred != nil {
		paths = append(paths, p.Preferred.Path)
	}
	return slices.ContainsFunc(paths, func(path string) bool { return path == dir || isInside(path, dir) })
}

func isInside(path, dir string) bool { return strings.HasPrefix(path, dir+string(filepath.Separator)) }

// noteSpares sets r.Spare to the offsets that the replica has lost (r.Missing), but that a spare or a -future
// directory still has. It is for the summary of a broker that a repair on another machine reads.
func (p *Partition) noteSpares(ctx context.Context, r *Replica) error {
	if r.Missing == nil {
		return nil
	}
	for _, o := range append(p.Where((*Replica).Future), p.spares()...) {
		if err := o.buildInventory(ctx, reading{depth: allLogs}); err != nil {
			return err
		}
		r.Spare = r.Spare.Plus(o.PresentOffsets().Intersect(r.Missing))
	}
	return nil
}

package survey

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/loose"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/align"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/broker/retention"
)

// Package loose decides whether a partition needs a file or a directory that is no part of it. This file describes the
// partition for that package.

// logsIn returns all files of a directory that may have batches, except those that Kafka has discarded.
func logsIn(dir *logdir.Partition) []logdir.Entry {
	return slices.Concat(dir.AfterSwaps().Logs(), dir.FormerLogs(), dir.UnnumberedLogs())
}

// log describes what the copies of a compared partition have together.
func (p *Partition) log() loose.Log {
	v := p.Verdict
	log := p.logOf(p.Where(func(r *Replica) bool { return r.Listing != nil && !p.isSpare(r) })...)
	log.DeletedBelow, log.Start = v.LogStart, v.Start
	log.Lost = p.mayBeLost()
	for _, r := range p.Replicas {
		log.Lost = log.Lost.Plus(r.AcceptedAsLost)
		switch {
		case r.Listing == nil:
			log.Covered = log.Covered.Plus(r.PresentOffsets().Intersect(offsets.Between(r.CleanedEnd(), r.DivergesAt)))
		case p.isSpare(r):
			log.Covered = log.Covered.Plus(r.PresentOffsets().Intersect(p.soughtByRepair()))
		}
	}
	return log
}

// findNeededSwaps sets NeedsSwaps of the replicas. Startup would replace their old segments, so no check has read those.
func (p *Partition) findNeededSwaps(ctx context.Context) {
	for _, r := range p.Local() {
		if r.Listing == nil || len(r.Listing.Swapped()) == 0 {
			continue
		}
		// A cleaner only removes records, so each one that the segments lack is lost there.
		withoutSwaps := loose.Log{DeletedBelow: p.Verdict.LogStart, MayBeCompacted: true, CleanedTo: r.IntactEnd(), Lost: offsets.Spans{offsets.All}}
		for _, other := range p.Where(func(other *Replica) bool { return other.Listing != nil }) {
			withoutSwaps.Copies = append(withoutSwaps.Copies, other.Listing)
		}
		needs, err := loose.Compare(ctx, withoutSwaps, r.Listing.Swapped()...)
		r.NeedsSwaps = err != nil || slices.ContainsFunc(needs, func(need loose.Need) bool { return need.Records > 0 })
	}
}

// soughtByRepair returns the offsets that a repair takes from a spare, or asks about.
func (p *Partition) soughtByRepair() (sought offsets.Spans) {
	for _, r := range p.Local() {
		sought = sought.Plus(p.Verdict.Holes(&r.Copy)).Plus(verdict.Onward(r.IntactEnd()))
	}
	return sought.Intersect(verdict.Onward(p.Verdict.Start))
}

func (p *Partition) isSpare(r *Replica) bool { return slices.Contains(p.Spares, r.Path) }

// logOf describes the log that some directories of the partition have, apart from its start and its losses. The first of them
// must be in a given log dir.
func (p *Partition) logOf(dirs ...*Replica) loose.Log {
	log := loose.Log{Epochs: p.Verdict.Epochs, MayBeCompacted: p.Compacted(), CleanedTo: p.CleanedTo()}
	for _, r := range dirs {
		log.Copies = append(log.Copies, r.Listing.AfterSwaps())
	}
	for _, r := range p.Local() {
		log.CleanedTo = max(log.CleanedTo, r.Compaction.Reach())
		if align.MayBeCleaning(r.Listing) { // the cleaner writes its checkpoint last
			log.CleanedTo = max(log.CleanedTo, r.Compaction.Active)
		}
	}
	first, s := dirs[0], p.cluster.Store
	remote := s.Bounds(first.Listing)
	log.Covered = remote.Offsets().Minus(remote.NotUploaded())
	if s.DeletesByRetention(first.Listing, first.Config) {
		limits := retention.Limits{Ms: first.Config.RetentionMs.Value, Bytes: first.Config.RetentionBytes.Value}
		log.Retention = loose.Retention{Limits: &limits, Now: s.Now()}
	}
	return log
}

package sanity

import (
	"cmp"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// reportLeftovers reports what an unfinished operation has left in a partition directory, unless the next startup deletes
// all of it, which has its own finding.
func (p *partitionCheck) reportLeftovers() {
	isDeleted := p.partitionState.StartupAction == evidence.Delete
	for _, index := range p.orphanIndexes() {
		if isDeleted || p.partitionState.Proofs[index.Path] {
			p.checker.store.Accept(index.Path) // the finding about its cause decides whether the run fails
		} else {
			p.orphan(index)
		}
	}
	if isDeleted {
		return
	}
	p.reportMarker()
	files := newCombiner(p.report)
	for i := range p.listing.Leftovers {
		e := &p.listing.Leftovers[i]
		f := finding.About(finding.FileLeftover, e.Subject())
		f.Message, f.Broker = leftover(e.ParsedName.Suffix)
		f.Detail.Bytes = new(e.Size)
		files.addSeparately(f)
	}
}

// reportMarker reports a directory that ends in -delete, -future or -stray.
func (p *partitionCheck) reportMarker() {
	marker := p.listing.ParsedName.Marker
	if marker == logdir.NoMarker || p.checker.release.refusesMarker(marker) {
		return
	}
	f := finding.At(finding.FileLeftover, p.listing.Path)
	switch marker {
	case logdir.Delete:
		f.Message, f.Broker = "the partition is marked for deletion", "the broker loads it as an empty log, and deletes it after log.segment.delete.delay.ms"
	case logdir.Future:
		f.Message, f.Broker = "a copy of a partition that is moving to this log dir", "the move continues after startup"
	case logdir.Stray:
		f.Message, f.Broker = "a partition that is not assigned to this broker", "the broker keeps the directory until you delete it"
	}
	p.report.add(f)
}

// leftover describes a file with a temporary suffix, and what a broker does with it.
func leftover(s logdir.Suffix) (message, broker string) {
	switch s {
	case logdir.Deleted:
		return "the file is marked for deletion", "the broker deletes it after file.delete.delay.ms, or at the next startup"
	case logdir.Cleaned:
		return "incomplete output of the log cleaner or of a split", "the broker deletes it at the next startup"
	case logdir.Swap:
		return "complete output of the log cleaner that hasn't replaced the old segments", "it replaces the old segments at the next startup, unless there is a .cleaned file too"
	case logdir.Part:
		return "an incomplete KRaft snapshot", "the broker deletes it at the next startup"
	case logdir.Temporary:
		return "a temporary file that wasn't renamed", "the broker ignores it"
	case logdir.Backup:
		return "the backup of an index that rebuild-index has replaced", "the broker ignores it"
	case logdir.Rebuilding:
		return "an index that rebuild-index didn't finish", "the broker ignores it"
	}
	return "a leftover", "the broker ignores it"
}

// orphanIndexes returns the indexes without their log.
func (p *partitionCheck) orphanIndexes() (indexes []*logdir.Entry) {
	for i := range p.listing.Segments {
		if s := &p.listing.Segments[i]; s.Log == nil && !p.listing.WasBeingRemoved(s.BaseOffset) {
			indexes = append(indexes, s.Indexes()...)
		}
	}
	return indexes
}

func (p *partitionCheck) orphan(e *logdir.Entry) {
	f := finding.About(finding.FileOrphan, e.Subject())
	f.Message = "there is no " + cmp.Or(e.Sibling(logdir.KindLog), ".log") + " beside it"
	if e.ParsedName.HasOffset {
		f.Broker += ", from offset " + decimal(e.ParsedName.BaseOffset) + " on"
	}
	p.report.add(f)
}

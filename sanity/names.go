package sanity

import (
	"cmp"
	"fmt"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
)

// A broker decides by a file's name whether to load, delete or ignore it. This file reports the invalid names in a
// partition directory, leftovers, and indexes without a .log.

// checkFileNames reports names that a broker can't use, and leftovers.
func (p *partitionCheck) checkFileNames() {
	// A combiner adds findings to the report, and normally merges consecutive ones with the same code.
	fold := newCombiner(p.report)
	addSeparately := func(f finding.Finding) {
		// Every file is a fault of its own, so don't merge it with the previous one.
		fold.endAllSeries()
		fold.add(f)
	}
	p.directoryName()
	p.snapshotNames() // reports misnamed snapshots
	for _, issue := range p.listing.Issues {
		isSubfolder := issue.Kind == logdir.NotAFile && logdir.ParseName(baseName(issue.Path)).Kind == logdir.KindUnknown
		// Outside of a broker's log dir, as among test fixtures, a subfolder is no fault.
		if isSubfolder && !p.checker.isForBroker(p.listing.LogDir()) {
			continue
		}
		// An entry that isn't a regular file is an error if it has the name of an index that the broker will open. All
		// other issues get the general report.
		if issue.Kind != logdir.NotAFile || !p.isIndexOfLog(issue.Path) {
			p.report.issue(issue, p.known.Running())
			continue
		}
		f := finding.At(finding.FileName, issue.Path)
		f.Severity, f.Message, f.Broker = finding.Error, issue.Err.Error(), "the broker fails when it opens this index"
		addSeparately(f)
	}
	for i := range p.listing.Leftovers {
		e := &p.listing.Leftovers[i]
		f := finding.At(finding.FileLeftover, e.Path)
		f.Message, f.Broker = leftover(e.ParsedName.Suffix)
		f.Detail.Bytes = new(e.Size)
		addSeparately(f)
	}
	// The other files are those with unknown names or without an offset, files of tiered storage (with a RemoteID), and
	// duplicates, such as 7.log beside 00000000000000000007.log.
	for i := range p.listing.OtherFiles {
		e := &p.listing.OtherFiles[i]
		hasOffsetButIsNoSegment := e.ParsedName.HasOffset && !e.ParsedName.Kind.IsSegment()
		harmless := e.ParsedName.Kind == logdir.KindUnknown || e.ParsedName.RemoteID != "" || hasOffsetButIsNoSegment
		if harmless || p.misnamedSnapshot(e) { // the latter was reported above
			continue
		}
		f := finding.At(finding.FileName, e.Path)
		switch {
		case e.ParsedName.Kind.IsStandalone():
			f.Message = "the file doesn't belong in this directory"
		case !e.ParsedName.HasOffset:
			f.Message = "the name doesn't begin with an offset"
			f.Broker = "the partition does not load: NumberFormatException"
		default:
			f.Message = "the broker uses another file with the same offset"
			f.Broker = "the broker doesn't read this file"
		}
		addSeparately(f)
	}
	for i := range p.listing.Segments {
		s := &p.listing.Segments[i]
		for _, e := range s.Files() {
			if e.ParsedName.Canonical {
				continue
			}
			f := finding.At(finding.FileName, e.Path)
			f.Message = fmt.Sprintf("the offset in the name must have 20 digits: %020d", e.ParsedName.BaseOffset)
			f.Broker = "the broker doesn't read this file: it opens the one with the right name, and creates it if it is missing"
			if hidesRecords := e == s.Log && e.Size > 0; hidesRecords {
				f.Broker = "until it is renamed, the broker uses a new, empty log instead, and consumers never get the records of this file"
				// That only happens in a broker's log dir. Elsewhere the finding stays a warning, marked as a risk.
				if p.checker.isForBroker(p.listing.LogDir()) {
					f.Severity = finding.Error
				} else {
					f.Detail.RecordsAtRisk = true
				}
			}
			addSeparately(f)
		}
	}
}

// isIndexOfLog reports whether path has the name of an index of one of the logs.
func (p *partitionCheck) isIndexOfLog(path string) bool {
	name := logdir.ParseName(baseName(path))
	isIndexName := name.Kind.IsIndex() && name.Canonical && name.Suffix == logdir.NoSuffix
	return isIndexName && p.listing.NextBaseOffset(name.BaseOffset-1) == name.BaseOffset
}

// directoryName reports a directory that ends in -delete, -future or -stray, or whose name is invalid.
func (p *partitionCheck) directoryName() {
	if !p.listing.HasName {
		return
	}
	name := p.listing.ParsedName
	// The Kafka release that the user named may be too old to know the directory's suffix (its Marker).
	switch release := p.checker.release; {
	case release.refusesMarker(name.Marker):
		p.report.add(refusedName(p.listing.Path, "the ending -"+string(name.Marker), markerReleases[name.Marker]))
	case name.Marker != logdir.NoMarker:
		f := finding.At(finding.FileLeftover, p.listing.Path)
		switch name.Marker {
		case logdir.Delete:
			f.Message, f.Broker = "the partition is marked for deletion", "the broker loads it as an empty log, and deletes it after log.segment.delete.delay.ms"
		case logdir.Future:
			f.Message, f.Broker = "a copy of a partition that is moving to this log dir", "the move continues after startup"
		case logdir.Stray:
			f.Message, f.Broker = "a partition that is not assigned to this broker", "the broker keeps the directory until you delete it"
		}
		p.report.add(f)
	}
	if err := logdir.CheckTopic(name.Topic); err != nil || name.Partition < 0 || !name.Canonical {
		f := finding.At(finding.FileName, p.listing.Path)
		switch {
		case err != nil:
			f.Message = err.Error()
		default:
			f.Message = fmt.Sprintf("a broker writes the partition number as %d", name.Partition)
		}
		f.Broker = "the broker loads the partition, but no client can reach it"
		p.report.add(f)
	}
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

// issue reports a directory entry that can't be read or isn't a regular file. An entry that has vanished is no fault
// while a broker is running.
func (r *report) issue(issue logdir.Issue, brokerRunning bool) {
	switch issue.Kind {
	case logdir.Vanished:
		if !brokerRunning {
			r.unreadable(issue.Path, noPosition, issue.Err)
		}
	case logdir.Unreadable:
		r.unreadable(issue.Path, noPosition, issue.Err)
	case logdir.NotAFile:
		f := finding.At(finding.FileName, issue.Path)
		f.Message = issue.Err.Error()
		r.add(f)
	}
}

// reportOrphanIndexes reports indexes without their log.
func (p *partitionCheck) reportOrphanIndexes() {
	for i := range p.listing.Segments {
		s := &p.listing.Segments[i]
		if s.Log != nil || p.listing.WasBeingRemoved(s.BaseOffset) {
			continue
		}
		for _, e := range s.Indexes() {
			p.orphan(e)
		}
	}
}

func (p *partitionCheck) orphan(e *logdir.Entry) {
	f := finding.At(finding.FileOrphan, e.Path)
	f.Message = "there is no " + cmp.Or(e.Sibling(logdir.KindLog), ".log") + " beside it"
	if e.ParsedName.HasOffset {
		f.Broker += ", from offset " + decimal(e.ParsedName.BaseOffset) + " on"
	}
	p.report.add(f)
}

package sanity

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// A broker decides by a file's name whether to load, delete or ignore it. This file reports the invalid names in a
// partition directory.

// checkFileNames reports names that a broker can't use.
func (p *partitionCheck) checkFileNames() {
	files := newCombiner(p.report)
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
			p.report.issue(issue)
			continue
		}
		f := finding.At(finding.FileName, issue.Path)
		f.Severity, f.Message, f.Broker = finding.Error, issue.Err.Error(), "the broker fails when it opens this index"
		files.addSeparately(f)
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
		f := finding.About(finding.FileName, e.Subject())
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
		files.addSeparately(f)
	}
	for i := range p.listing.Segments {
		s := &p.listing.Segments[i]
		for _, e := range s.Files() {
			if e.ParsedName.Canonical {
				continue
			}
			f := finding.About(finding.FileName, e.Subject())
			f.Message = fmt.Sprintf("the offset in the name must have 20 digits: %020d", e.ParsedName.BaseOffset)
			f.Broker = "the broker doesn't read this file: it opens the one with the right name, and creates it if it is missing"
			if hidesRecords := e == s.Log && e.Size > 0; hidesRecords {
				f.Broker = "until it is renamed, the broker uses a new, empty log instead, and " + f.Readers().Name + " never get the records of this file"
				// That only happens in a broker's log dir. Elsewhere the finding stays a warning, marked as a risk.
				if p.checker.isForBroker(p.listing.LogDir()) {
					f.Severity = finding.Error
				} else {
					f.Detail.RecordsAtRisk = true
				}
			}
			files.addSeparately(f)
		}
	}
}

// isIndexOfLog reports whether path has the name of an index of one of the logs.
func (p *partitionCheck) isIndexOfLog(path string) bool {
	name := logdir.ParseName(baseName(path))
	isIndexName := name.Kind.IsIndex() && name.Canonical && name.Suffix == logdir.NoSuffix
	return isIndexName && p.listing.NextBaseOffset(name.BaseOffset-1) == name.BaseOffset
}

// directoryName reports a directory whose name is invalid.
func (p *partitionCheck) directoryName() {
	if !p.listing.HasName {
		return
	}
	name := p.listing.ParsedName
	// The Kafka release that the user named may be too old to know the directory's suffix (its Marker).
	if p.checker.release.refusesMarker(name.Marker) {
		p.report.add(refusedName(p.listing.Path, "the ending -"+string(name.Marker), markerReleases[name.Marker]))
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

// issue reports a directory entry that can't be read or isn't a regular file.
func (r *report) issue(issue logdir.Issue) {
	switch issue.Kind {
	case logdir.Vanished, logdir.Unreadable:
		r.unreadable(issue.Path, noPosition, issue.Err)
	case logdir.NotAFile:
		f := finding.At(finding.FileName, issue.Path)
		f.Message = issue.Err.Error()
		r.add(f)
	}
}

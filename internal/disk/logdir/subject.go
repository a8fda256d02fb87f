package logdir

import "github.com/kafsck/kafsck/internal/finding"

// Subject returns a file of the partition for a finding, whether that file exists or not. p may be nil.
func (p *Partition) Subject(path string) finding.Subject {
	if p == nil || p.dirName == "" {
		return finding.SubjectAt(path)
	}
	return finding.Subject{Path: path, DirName: p.dirName}
}

// Subject returns the file for a finding.
func (e *Entry) Subject() finding.Subject {
	isNamedInPartition := !e.isListed && e.FS() != nil && !onlyInLogDir(*e)
	if isNamedInPartition {
		return e.Partition().Subject(e.Path)
	}
	return e.shared.orNew().partition.Subject(e.Path) // a file of a log dir has no partition
}

package logdir

import (
	"path/filepath"
	"slices"
	"time"

	"github.com/kafsck/kafsck/internal/finding"
)

// An archive of a running broker has each file as of another moment, so it looks much like the result of a power cut:
// the checkpoints and the newest indexes are ahead of the logs. This file recognises such an archive, and says which
// findings it explains.

// SetDirTimes records the times that a mounted archive has for its directories, by their names in the archive.
func (fsys *FS) SetDirTimes(archive string, times map[string]time.Time) {
	for name, modTime := range times {
		remember(&fsys.mounts.dirTimes, filepath.Join(archive, name), func() time.Time { return modTime })
	}
}

// PackedWhileRunning reports whether the log dir is in an archive which shows that its broker was running meanwhile.
//
// A broker replaces a checkpoint by renaming a new file, so on its disk, no checkpoint is newer than the log dir. But an
// archiver records a directory before the files in it. If the archive has the log dir at 10:00:00 and a checkpoint at
// 10:00:05, then the broker wrote that checkpoint during the copy.
func (d *Dir) PackedWhileRunning() bool {
	if d == nil || d.Clean() || !d.FS().InArchive(d.Path) {
		return false
	}
	began, recorded := recall(&d.FS().mounts.dirTimes, filepath.Clean(d.Path))
	return recorded && slices.ContainsFunc(Checkpoints[:], func(kind Kind) bool {
		e := *d.file(kind)
		if e == nil {
			return false
		}
		// cp leaves a file a moment newer than its directory. A checkpoint that is far newer, empty or damaged was edited.
		const shortestCopy, longestCopy = time.Second, 24 * time.Hour
		newerBy := e.ModTime.Sub(began)
		return shortestCopy <= newerBy && newerBy <= longestCopy && e.Size > 0 && e.Offsets().OK()
	})
}

// PackedWhileRunning is Dir.PackedWhileRunning for the log dir that contains the partition.
func (p *Partition) PackedWhileRunning() bool {
	return p.FS().InArchive(p.Path) && p.LogDir().PackedWhileRunning()
}

// MayLackRemovedFiles reports whether the broker may have deleted files of the partition before the archiver reached
// them. That is only assumed if retention or compaction has already changed this log.
func (p *Partition) MayLackRemovedFiles() bool {
	return p.PackedWhileRunning() && (p.FirstBase() > 0 || len(p.Leftovers) > 0 || p.Cleaned())
}

// ChangedWhilePacked explains a finding about a closed segment that may only exist in the archive.
const ChangedWhilePacked = "the broker may have deleted or compacted segments while they were packed; check its own files"

// DowngradeIfPackedLive lowers a finding that an archive of a running broker explains. It becomes a note if it is expected
// there, and a warning if the archive can't tell. Damage within a batch, such as a wrong checksum, stays as it is.
func (p *Partition) DowngradeIfPackedLive(f *finding.Finding) {
	if f.Severity == finding.Info || !p.PackedWhileRunning() {
		return
	}
	isOfIndex := f.Code.Area() == finding.AreaIndex
	// The cleaner gives a new segment the name of an old one, so an archive can mix the files of both.
	mixesSegments := isOfIndex || f.Code == finding.OffsetOverlapsNextSegment
	switch {
	case p.IsInNewestSegment(f.File) && (isOfIndex || f.Code.IsTail()):
		f.Severity = finding.Info
		f.Broker = "none on the broker, which was writing to this segment while it was packed"
	case mixesSegments && p.Cleaned(), slices.Contains(fileIsMissing, f.Code) && p.MayLackRemovedFiles():
		f.Severity = finding.Warning
		f.Broker = ChangedWhilePacked
	}
}

var fileIsMissing = []finding.Code{finding.IndexMissing, finding.TimeIndexMissing, finding.TxnIndexEntryMissing, finding.FileOrphan}

package logdir

import (
	"io"
	"path/filepath"
	"slices"
	"time"

	"github.com/kafsck/kafsck/indexfile"
)

// An archive of a running broker has each file as of another moment, so it looks much like the result of a power cut:
// the checkpoints and the newest indexes are ahead of the logs. This file reads from the times in an archive whether
// that is the case, and which files had their content before the copy began.

// SetFirstTimes records the times with which directories and checkpoints first appear in a mounted archive, by their
// names in the archive.
func (fsys *FS) SetFirstTimes(archive string, times map[string]time.Time) {
	for name, modTime := range times {
		remember(&fsys.mounts.firstTimes, filepath.Join(archive, name), func() time.Time { return modTime })
	}
}

// PackingBegan returns the time that an archive has for the log dir. An archiver records a directory before the files
// in it, so it has read all of them after that time.
func (d *Dir) PackingBegan() time.Time {
	began, _ := recall(&d.FS().mounts.firstTimes, filepath.Clean(d.Path))
	return began
}

// PackedWhileRunning reports whether the log dir is in an archive which shows that its broker was running meanwhile.
// Other packages ask package situation.
func (d *Dir) PackedWhileRunning() bool {
	if d == nil || d.Clean() || !d.FS().InArchive(d.Path) {
		return false
	}
	began := d.PackingBegan()
	// A broker never changes meta.properties in place, but touch does, and so does a second cp -r to the same place.
	if began.IsZero() || d.MetaProperties != nil && d.MetaProperties.ModTime.After(began) {
		return false
	}
	return slices.ContainsFunc(Checkpoints[:], func(kind Kind) bool { return wasReplacedSince(*d.file(kind), began) })
}

// wasReplacedSince reports whether a broker has written a checkpoint, which may be nil, while it was being packed.
//
// A broker replaces a checkpoint by renaming a new file, so on its disk, no checkpoint is newer than the log dir. If the
// archive has the log dir at 10:00:00 and a checkpoint at 10:00:05, then the broker wrote that checkpoint during the copy.
func wasReplacedSince(checkpoint *Entry, began time.Time) bool {
	if checkpoint == nil {
		return false
	}
	// cp leaves a file a moment newer than its directory, which tar can round to one second, and zip to two.
	const coarsestStep, longestCopy = 2 * time.Second, 24 * time.Hour
	newerBy := checkpoint.ModTime.Sub(began)
	first, recorded := recall(&checkpoint.FS().mounts.firstTimes, filepath.Clean(checkpoint.Path))
	hasTwoVersions := recorded && checkpoint.ModTime.After(first)
	isNewer := newerBy > coarsestStep || newerBy > 0 && hasTwoVersions
	// A checkpoint that is far newer, empty or damaged was edited.
	return isNewer && newerBy <= longestCopy && checkpoint.Size > 0 && checkpoint.Offsets().OK()
}

// packedWhileRunning is Dir.PackedWhileRunning for the log dir that contains the partition.
func (p *Partition) packedWhileRunning() bool {
	return p.FS().InArchive(p.Path) && p.LogDir().PackedWhileRunning()
}

// WasActiveWhilePacked reports whether the broker may have appended to a segment while the partition was packed. That
// is so for the newest segment, and for one that the broker rolled meanwhile, when it wrote the next one's snapshot.
func (p *Partition) WasActiveWhilePacked(base int64) bool {
	i, found := p.FindSegment(base)
	if !found || p.Segments[i].Log == nil || !p.packedWhileRunning() {
		return false
	}
	if i == len(p.Segments)-1 {
		return true
	}
	snapshot := p.Segments[i+1].Snapshot
	rolledMeanwhile := snapshot != nil && snapshot.ModTime.After(p.LogDir().PackingBegan())
	// If segments are missing in between, that snapshot is from the roll of another one.
	return rolledMeanwhile && !p.WasClosedBeforePacking(&p.Segments[i])
}

// WasClosedBeforePacking reports whether the broker had closed a segment before the archiver read any log. The time
// index of an active segment always has an unused entry, and trimming it sets the file's time.
func (p *Partition) WasClosedBeforePacking(s *Segment) bool {
	if s.TimeIndex == nil || !s.TimeIndex.ModTime.Before(p.LogDir().PackingBegan()) {
		return false
	}
	return Parse(s.TimeIndex, func(r io.ReaderAt, size int64) (bool, error) {
		entries := indexfile.NewTimeReader(r, size, s.BaseOffset)
		if entries.Slots() == 0 {
			return false, nil
		}
		isUnused, err := entries.IsZero(entries.Slots() - 1)
		return !isUnused, err
	}).Value
}

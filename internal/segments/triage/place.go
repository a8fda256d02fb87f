package triage

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	files "github.com/kafsck/kafsck/internal/disk/place" // this package has its own type of that name
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// place says where the file of a finding is. The places are bits, so that a rule can apply to several.
type place uint8

const (
	inLogDir       place = 1 << iota // a broker or Graylog uses the file
	inCopy                           // no broker uses the file, as with a test fixture
	inRemoteFolder                   // the file is an object of remote storage
	archivedLogDir                   // the file is in an archive of a log dir, or in piped input
	archivedCopy                     // the file is a copy in an archive, compressed, or in piped input
	pasted                           // the file has batches that were pasted as text

	changeable = inLogDir | inCopy
	archived   = archivedLogDir | archivedCopy | pasted
	anywhere   = changeable | archived | inRemoteFolder
)

// placeOf returns the place of a finding in the partition p and the log dir d, either of which may be nil.
func placeOf(s *store.Store, f *finding.Finding, p *logdir.Partition, d *logdir.Dir) place {
	path := f.File
	if f.Code == finding.SegmentRenamed { // the fault is a gap in the partition, even if the file is now compressed
		path = logdir.Parent(path)
	}
	inArchive := s.FS().InArchive(path)
	// A directory such as orders-0.bak is a copy, but one that is in the way of its broker's startup.
	isAtTopOfLogDir := d != nil && filepath.Dir(path) == filepath.Clean(d.Path)
	stopsBroker := isAtTopOfLogDir && f.Code == finding.FileName && f.Severity == finding.Error
	copied := isCopy(s, path) && !stopsBroker
	switch {
	case isPasted(s, path):
		return pasted
	case inArchive && copied:
		return archivedCopy
	case inArchive:
		return archivedLogDir
	case p != nil && p.Remote != nil:
		return inRemoteFolder
	case situation.IsInUse(d) && !copied:
		return inLogDir
	}
	return inCopy
}

func isPasted(s *store.Store, path string) bool {
	return slices.ContainsFunc(s.Archives(), func(a store.Archive) bool {
		isContent := path == a.Path || strings.HasPrefix(path, a.Path+string(filepath.Separator))
		return isContent && a.Unpacked.Notation != ""
	})
}

// isCopy reports whether the file or partition at a path, which may be missing, is outside a broker's log dir.
func isCopy(s *store.Store, path string) bool {
	p, d := partitionAndLogDir(s, path)
	if d.IsGraylogJournal() { // it has none of a broker's files
		return false
	}
	if t, err := s.FS().Revisit(path); err == nil {
		return situation.PlaceOfTarget(t).Value == situation.Copy
	}
	return situation.PlaceOfTarget(&logdir.Target{Partition: p, LogDir: d}).Value == situation.Copy
}

// OnlyCopies reports whether no input of a run is in a broker's log dir, and the user has named no broker's
// configuration.
func OnlyCopies(s *store.Store) bool {
	return s.ConfigPath() == "" && !slices.ContainsFunc(s.Targets(), func(t *logdir.Target) bool {
		return situation.PlaceOfTarget(t).Value != situation.Copy || t.EnclosingLogDir().IsGraylogJournal()
	})
}

// FitToPlace removes the demand to stop the broker from a step if the run has only read copies.
func FitToPlace(s *store.Store, step advice.Step) advice.Step {
	if step.StopBrokerFirst && OnlyCopies(s) {
		step.StopBrokerFirst = false
	}
	return step
}

// partitionAndLogDir returns the partition and the log dir of a path that may be missing. Either may
// be nil.
func partitionAndLogDir(s *store.Store, path string) (*logdir.Partition, *logdir.Dir) {
	t, err := s.FS().Revisit(path)
	if err != nil || t.File != nil {
		t, err = s.FS().Revisit(logdir.Parent(path))
	}
	if errors.Is(err, fs.ErrNotExist) { // the whole partition is missing
		t, err = s.FS().Revisit(filepath.Dir(filepath.Dir(path)))
	}
	if err != nil {
		return nil, nil
	}
	return t.Partition, t.EnclosingLogDir()
}

func isLogDir(s *store.Store, path string) bool {
	t, err := s.FS().Revisit(path)
	return err == nil && t.LogDir != nil
}

// logDirsWith returns the paths for a suggested command about the log dir d. The more log dirs a repair sees, the more
// records it can restore, so these are all that the user named, also by the folder of their broker. Other log dirs that
// kafsck found by searching a directory may be unrelated, so of those it takes only the disks of the same broker.
func logDirsWith(s *store.Store, d *logdir.Dir) (paths []string) {
	dirs := s.Dirs()
	if s.FoundBelowPaths() {
		related := slices.Concat(s.DisksOf(d), disksOfOtherNamedBrokers(s, d))
		dirs = slices.DeleteFunc(slices.Clone(dirs), func(other *logdir.Dir) bool { return !slices.Contains(related, other) })
		if !slices.Contains(dirs, d) {
			dirs = append(dirs, d)
		}
	}
	for _, other := range dirs {
		if other == d || !s.FS().InArchive(other.Path) {
			paths = append(paths, other.Path)
		}
	}
	return paths
}

// disksOfOtherNamedBrokers returns the log dirs below each given path that has only one broker of d's cluster. For example,
// the paths broker1 and broker2 stand for broker1/data and broker2/data.
func disksOfOtherNamedBrokers(s *store.Store, d *logdir.Dir) (all []*logdir.Dir) {
	for _, path := range s.GivenPaths() {
		below := slices.DeleteFunc(slices.Clone(s.Dirs()), func(other *logdir.Dir) bool {
			_, isBelow := files.Below(path, other.Path)
			return !isBelow
		})
		if len(below) == 0 {
			continue
		}
		disks := s.DisksOf(below[0])
		isOfAnother := func(other *logdir.Dir) bool { return !slices.Contains(disks, other) }
		isOtherNode := below[0].Node() != d.Node()
		isSameCluster := d.ClusterID() != "" && below[0].ClusterID() == d.ClusterID()
		if isOtherNode && isSameCluster && !slices.ContainsFunc(below, isOfAnother) {
			all = append(all, below...)
		}
	}
	return all
}

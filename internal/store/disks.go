package store

import (
	"errors"
	"io/fs"
	"slices"

	"github.com/kafsck/kafsck/internal/logdir"
)

// among reports whether one of the paths leads to the same place as path.
func among(paths []string, path string) bool {
	return slices.ContainsFunc(paths, func(other string) bool { return other == path || logdir.Same(other, path) })
}

// target opens a path. A broker takes a configured one for a log dir, even if it is a
// partition or has log dirs below it.
func (s *Store) target(path string, configured bool) (*logdir.Target, error) {
	t, err := s.fs.Open(path)
	if configured {
		if _, below, _ := s.find(path, false); below || err == nil && t.Partition != nil {
			return &logdir.Target{Path: path, Dir: s.fs.Dir(path)}, nil
		}
	}
	return t, err
}

// meansBroker reports whether the targets ask for the configured log dirs too. For
// partitions, files and copies of these log dirs, the configuration only gives settings.
func (s *Store) meansBroker(configured []string) bool {
	copied := func(d *logdir.Dir) bool {
		return !among(configured, d.Path) && slices.ContainsFunc(configured, func(path string) bool {
			o := s.fs.Dir(path)
			return o.Node() == d.Node() && slices.ContainsFunc(d.Partitions, func(ref logdir.PartitionRef) bool {
				return ref.Dir.Marker == logdir.NoMarker && o.Has(ref.Dir.Topic, ref.Dir.Partition)
			})
		})
	}
	return len(s.targets) == 0 || len(s.failed) > 0 || slices.ContainsFunc(s.targets, func(t *logdir.Target) bool { return t.Dir != nil && !copied(t.Dir) })
}

// addBlankDisks makes log dirs of the paths that could not be opened because nothing is
// there: those of the configuration, and empty directories beside other log dirs. If none
// of the configuration's exists but the user named others, its disks are mounted elsewhere.
func (s *Store) addBlankDisks() {
	beside := len(s.Dirs()) > 0
	elsewhere := beside && s.properties != nil && !slices.ContainsFunc(s.Dirs(), s.configured)
	s.failed = slices.DeleteFunc(s.failed, func(err error) bool {
		failed, _ := errors.AsType[*PathError](err)
		missing := errors.Is(err, fs.ErrNotExist)
		if !missing && !errors.Is(err, logdir.ErrNotKafka) {
			return false
		}
		d := s.fs.Dir(failed.Path)
		configured := s.properties != nil && s.configured(d)
		switch {
		case configured && elsewhere && !slices.Contains(s.named, d.Path):
			return true
		case !configured && (missing || !beside || len(d.Other) > 0 || len(d.UnknownDirs) > 1): // one may be lost+found
			return false
		case missing:
			d.Issues = nil
		}
		s.targets = append(s.targets, &logdir.Target{Path: d.Path, Dir: d})
		return true
	})
}

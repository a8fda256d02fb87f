package store

import (
	"errors"
	"io/fs"
	"slices"

	"github.com/kafsck/kafsck/internal/logdir"
)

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
		configured := s.properties != nil && (slices.Contains(s.properties.Dirs(), d.Path) || s.configured(d))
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

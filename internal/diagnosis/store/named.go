package store

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/sniff"
)

// This file adjusts the targets of a run. A shell pattern often also matches "foreign" paths that aren't Kafka's. Those
// are listed in s.nonKafkaPaths instead, so that they are neither checked nor treated as errors.

// logFor returns the path of the .log that belongs to an index, even if the index itself doesn't exist. It
// returns any other path as it is, and also the path of an index without a .log.
func (s *Store) logFor(path string) string {
	t, err := s.fs.Open(path)
	if errors.Is(err, fs.ErrNotExist) && logdir.ParseName(filepath.Base(path)).Kind.IsIndex() {
		log := logdir.SiblingPath(path, logdir.KindLog)
		if _, err := s.fs.Stat(log); err == nil {
			return log
		}
	}
	if err != nil || t.File == nil || !t.File.ParsedName.Kind.IsIndex() {
		return path
	}
	if log := t.File.Segment().Log; log != nil {
		return log.Path
	}
	return path
}

// skipForeignFiles drops the targets that are not Kafka's, such as the README that the pattern
// fixtures/* finds. If there is nothing else, they stay, and the command refuses them.
func (s *Store) skipForeignFiles() {
	var kept []*logdir.Target
	var foreign []string
	for _, t := range s.targets {
		if s.isForeign(t.File) {
			foreign = append(foreign, t.Path)
		} else {
			kept = append(kept, t)
		}
	}
	if len(kept) > 0 {
		s.targets = kept
		s.nonKafkaPaths = foreign
	}
}

// skipForeignFolders does the same for directories, whose errors are in s.pathErrors. It only drops one that is beside
// a fixture, which is a file or a partition outside any broker's log dir: for example expected/ in fixtures/*. Beside a
// log dir, a directory without Kafka's files may be a disk that isn't mounted, and so it stays an error.
func (s *Store) skipForeignFolders() {
	s.pathErrors = slices.DeleteFunc(s.pathErrors, func(err error) bool {
		failed, _ := errors.AsType[*PathError](err)
		if !isForeignFolder(err) {
			return false
		}
		besideFixture := slices.ContainsFunc(s.targets, func(t *logdir.Target) bool {
			isFixture := t.LogDir == nil && !s.IsLogDirOfBroker(t.EnclosingLogDir())
			return isFixture && logdir.Parent(t.Path) == logdir.Parent(failed.Path)
		})
		if besideFixture {
			s.nonKafkaPaths = append(s.nonKafkaPaths, failed.Path)
		}
		return besideFixture
	})
}

// isForeignFolder reports whether a directory could not be opened only because it is neither a
// log dir nor a partition.
func isForeignFolder(err error) bool {
	// An empty directory stays an error. So does a TransformedError, which means data in a recognized other
	// format, such as segments that a tiered storage plugin has encrypted.
	_, otherFormat := errors.AsType[logdir.TransformedError](err)
	return errors.Is(err, logdir.ErrNotKafka) && !errors.Is(err, logdir.ErrEmpty) && !otherFormat
}

// documents are the extensions of binary files that people keep beside their fixtures.
var documents = []string{".gif", ".jpeg", ".jpg", ".pdf", ".png", ".webp"}

// isForeign reports whether both the name and the content show that no broker wrote a file.
// Other bytes under an unknown name may be a damaged log.
func (s *Store) isForeign(e *logdir.Entry) bool {
	if e == nil || e.ParsedName.Kind != logdir.KindUnknown {
		return false
	}
	if slices.Contains(documents, strings.ToLower(filepath.Ext(e.Name))) {
		return true
	}
	head := e.FS().Head(e.Path)
	return head.Content == sniff.Empty || head.Content == sniff.AppleDouble || head.Content == sniff.Text
}

// IsNamed reports whether a file is a target by itself, and not just part of a target directory.
func (s *Store) IsNamed(e *logdir.Entry) bool {
	s.namedOnce.Do(func() {
		s.namedFiles = map[string]bool{}
		for _, t := range s.targets {
			s.namedFiles[filepath.Clean(t.Path)] = t.File != nil
		}
	})
	return e != nil && s.namedFiles[filepath.Clean(e.Path)]
}

package store

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// A broker can have several log dirs, usually one for each disk. This file combines the paths that the user gave with
// the log dirs in server.properties into the targets. An empty or missing log dir can become a target too, because it
// may be a disk that was replaced or isn't mounted.

// containsPath reports whether one of the paths leads to the same place as path.
func containsPath(paths []string, path string) bool {
	return slices.ContainsFunc(paths, func(other string) bool { return other == path || logdir.Same(other, path) })
}

// target opens a path. If the path is in log.dirs, it is treated as a log dir, as a broker would,
// even if it is a partition or has log dirs below it.
func (s *Store) target(path string, origin pathOrigin) (*logdir.Target, error) {
	t, err := s.openTarget(path)
	if origin == inLogDirs {
		_, hasTargetsBelow, _ := s.find(path)
		isPartition := err == nil && t.Partition != nil
		if hasTargetsBelow || isPartition {
			return &logdir.Target{Path: path, LogDir: s.fs.ListLogDir(path)}, nil
		}
	}
	return t, err
}

// ConfiguredDirs returns the log dirs that the file of --config names, or nil.
func (s *Store) ConfiguredDirs() []string {
	if s.serverProperties == nil {
		return nil
	}
	return s.serverProperties.Dirs()
}

// dirsToOpen returns the log dirs of the configuration, if the run may open them. It may if the user gave no
// path, or if the command works on whole brokers (Options.ConfigDirs).
func (s *Store) dirsToOpen() (dirs []string, err error) {
	mayOpen := len(s.givenPaths) == 0 || s.options.ConfigDirs
	if s.serverProperties == nil || !mayOpen {
		return nil, nil
	}
	if s.serverProperties.Dirs() == nil && len(s.givenPaths) == 0 {
		return nil, fmt.Errorf("%s: log.dirs depends on a variable or another file, so kafsck can't find the log dirs; give them as PATHs", s.options.Config)
	}
	for _, dir := range s.serverProperties.Dirs() {
		switch {
		case filepath.IsAbs(dir):
			dirs = append(dirs, dir)
		case len(s.givenPaths) > 0: // the user's paths stand in for a relative log dir
		case len(dir) > 1 && dir[1] == ':':
			return nil, fmt.Errorf("%s: the log dir %q is a Windows path; pass its location on this machine as a PATH", s.options.Config, dir)
		default:
			return nil, fmt.Errorf("%s: the log dir %q is relative to the broker's working directory, which kafsck doesn't know; pass the log dir as a PATH", s.options.Config, dir)
		}
	}
	return dirs, nil
}

// addConfigured opens the configured log dirs that aren't open yet. They replace their partitions
// among the targets, which would otherwise be reported as duplicates.
func (s *Store) addConfigured(opened, configured []string) {
	for _, dir := range configured {
		if containsPath(opened, dir) {
			continue
		}
		opened = append(opened, dir)
		s.targets = slices.DeleteFunc(s.targets, func(t *logdir.Target) bool {
			return t.Partition != nil && t.EnclosingLogDir() != nil && logdir.Same(t.EnclosingLogDir().Path, dir)
		})
		s.add(dir, inLogDirs)
	}
}

// meansWholeBroker reports whether the run should open all configured log dirs, because the user gave no path,
// or one that is a disk of that broker. If the paths are partitions, files or copies, the configuration only
// supplies settings. Otherwise a repair of a copy would change the original.
func (s *Store) meansWholeBroker(paths, configured []string) bool {
	if len(s.givenPaths) == 0 || slices.ContainsFunc(paths, func(path string) bool { return containsPath(configured, path) }) {
		return true
	}
	if len(configured) == 0 {
		return false
	}
	// A log dir that isn't in log.dirs still counts as the broker's disk, unless the file is another node's, or a
	// configured log dir rules that out.
	return slices.ContainsFunc(s.targets, func(t *logdir.Target) bool {
		rulesOut := func(path string) bool { return rulesOutSameBroker(s.fs.ListLogDir(path), t.LogDir) }
		return t.LogDir != nil && s.matchProperties(t.LogDir).settingsUsed && !slices.ContainsFunc(configured, rulesOut)
	})
}

// rulesOutSameBroker reports whether a configured log dir shows that a given one isn't another disk of its broker. A
// configured log dir without partitions rules out nothing, because it may have no ids to compare. With log.dirs=/a,/b
// and /b not mounted, a given /c still belongs to the broker if it fits /a.
func rulesOutSameBroker(configured, given *logdir.Dir) bool {
	return len(configured.Partitions) > 0 && !logdir.AreComplementary(configured, given)
}

// addBlankDisks turns empty or missing paths into log dirs, if they are in the configuration or are
// empty directories given together with other log dirs. If the user named log dirs and none of them
// is in the configuration, the configured disks must be mounted elsewhere, and are dropped.
func (s *Store) addBlankDisks() {
	hasLogDirs := len(s.Dirs()) > 0
	mountedElsewhere := hasLogDirs && s.serverProperties != nil && !slices.ContainsFunc(s.Dirs(), s.isConfigured)
	// Such paths have failed to open, as missing or as not Kafka's. Returning true drops that error.
	s.pathErrors = slices.DeleteFunc(s.pathErrors, func(err error) bool {
		failed, _ := errors.AsType[*PathError](err)
		missing := errors.Is(err, fs.ErrNotExist)
		if !missing && !errors.Is(err, logdir.ErrNotKafka) {
			return false
		}
		d := s.fs.ListLogDir(failed.Path)
		configured := s.serverProperties != nil && s.isConfigured(d)
		// Other are files that a broker ignores, and UnknownDirs are directories that aren't named like a
		// partition. One of those may be lost+found.
		hasOtherContent := len(d.Other) > 0 || len(d.UnknownDirs) > 1
		isEmptyBesideLogDirs := !missing && hasLogDirs && !hasOtherContent
		switch {
		case configured && mountedElsewhere && !slices.Contains(s.givenPaths, d.Path):
			return true // drop the path together with its error
		case !configured && !isEmptyBesideLogDirs:
			return false // it isn't a disk, so the error stays
		case missing:
			d.Issues = nil // forget the error from listing it
		}
		s.targets = append(s.targets, &logdir.Target{Path: d.Path, LogDir: d})
		return true
	})
}

// DisksOf returns the given log dirs that belong to the broker of d, including d. The caller must not change the result.
func (s *Store) DisksOf(d *logdir.Dir) []*logdir.Dir { return s.cache.Load().grouping().DisksOf(d) }

func (s *Store) groupByBroker() *evidence.Grouping {
	return evidence.GroupByBroker(s.Dirs(), s.serverProperties, func() evidence.Clusters {
		clusters, _ := s.Clusters() // the check of that partition reports the error
		return clusters
	})
}

package store

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/diagnosis/store/packed"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// This file turns the PATHs into targets. It unpacks archives, searches parent directories for log dirs, and adds log
// dirs from server.properties. A path that can't be opened is recorded in s.pathErrors, and doesn't stop the others.

// PathError says why a path could not be opened.
type PathError struct {
	Path string
	Err  error // names the path
}

func (e *PathError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *PathError) Unwrap() error { return e.Err }

// stdinName stands for standard input in paths.
const stdinName = "stdin"

// open sets s.targets. The command's options decide which of its steps apply.
func (s *Store) open(paths []string) error {
	for _, path := range s.splitLists(paths) {
		s.givenPaths = append(s.givenPaths, logdir.Joinable(path)) // resolves LINK/.., which filepath.Join would drop
	}
	if s.foldsPatterns() {
		s.givenPaths = s.undoShellExpansion(s.givenPaths) // DIR/* becomes DIR
	}
	if err := s.readProperties(); err != nil {
		return err
	}
	configured, err := s.dirsToOpen() // the log dirs in server.properties
	if err != nil {
		return err
	}
	all, err := s.findAll()
	if err != nil {
		return err
	}
	if !s.options.NeverWaits { // everything that follows may ask whether a broker is running
		if err := s.fs.AwaitSignsOfLifeNear(slices.Concat(all, configured)); err != nil {
			return err
		}
	}
	for _, path := range all {
		s.add(path, pathOrigin(containsPath(configured, path)))
	}
	if !s.options.Scope.InPlace { // such a command can't write beside a compressed log
		logdir.JoinCompressedLogs(s.targets)
	}
	if s.isAboutBrokerDisks() {
		s.dropRemoteFolders()
	}
	if s.options.SkipForeign { // leave out the given files that aren't Kafka's
		s.skipForeignFiles()
	}
	// If the paths stand for the configured broker, for example as one of its disks, add its other log dirs too.
	if s.meansWholeBroker(slices.Concat(s.givenPaths, all), configured) {
		s.addConfigured(all, configured)
	}
	if !s.options.Repeats && len(s.targets) > 1 {
		s.cacheLogDirsInOrder()
	}
	if s.options.BelowLogDirs { // the command wants each partition under the path of its log dir
		s.useLogDirPaths()
	}
	if s.options.ConfigDirs { // the command works on whole brokers, as status and repair do
		s.selectTargetsLikeBroker()
	}
	if s.options.NoLooseFolders { // leave out folders of segments that no broker has as partitions
		s.targets = slices.DeleteFunc(slices.Clone(s.targets), s.isLooseFolder)
	}
	s.applyGraylogDefaults() // assumes Kafka 0.9 and no compaction if all targets are Graylog journals
	s.readTopicsAsPartitions()
	if s.options.Scope.readsSegments() {
		if len(s.givenPaths) == 0 {
			s.searched = configured
		}
		// Segments and archives below s.searched, but outside any partition, become targets if the command reads them.
		s.takeInventory()
		s.readTopicsAsPartitions() // the search may have added partitions
	}
	if err := s.applySelection(); err != nil {
		return err
	}
	// Replay the KRaft metadata log given with --metadata, which then applies to all log dirs.
	return cmp.Or(s.ctx.Err(), s.replayMetadataFlag())
}

// cacheLogDirsInOrder looks up the log dirs in the order of the targets. A log dir that several paths lead to keeps the
// path of its first lookup, which must not depend on the timing of concurrent workers.
func (s *Store) cacheLogDirsInOrder() { s.Dirs() }

// findAll returns the paths to open for all given paths. It adds each given path to s.searched, or to s.pathErrors if
// it can't be searched, and only returns an error if the run is interrupted.
func (s *Store) findAll() ([]string, error) {
	var all []string
	for _, path := range s.givenPaths {
		found, below, err := s.find(path)
		if s.ctx.Err() != nil {
			return nil, s.ctx.Err()
		} else if err != nil {
			s.pathErrors = append(s.pathErrors, &PathError{path, err})
		} else if path == packed.Stdin {
			s.searched = append(s.searched, stdinName)
		} else {
			s.searched = append(s.searched, path)
		}
		all = append(all, found...)
		// Later checks need this, because a search may find copies of one log dir, or log dirs of several clusters.
		s.foundBySearch = s.foundBySearch || below
	}
	if s.options.IndexMeansLog { // the path of an index stands for the .log of its segment
		for i, path := range all {
			all[i] = s.logFor(path)
		}
	}
	if !s.options.Repeats {
		all = s.fs.Distinct(all)
	}
	return all, nil
}

// selectTargetsLikeBroker adjusts the targets for a command that looks at log dirs as a broker does.
func (s *Store) selectTargetsLikeBroker() {
	// A directory without a valid partition name (HasName) is just a part of the log dir around it.
	s.targets = slices.DeleteFunc(slices.Clone(s.targets), func(t *logdir.Target) bool {
		return t.Partition != nil && !t.Partition.HasName && t.EnclosingLogDir() != nil && s.IsTarget(t.EnclosingLogDir())
	})
	// A folder of log dirs is no partition, even if it has loose segments.
	s.targets = slices.DeleteFunc(slices.Clone(s.targets), s.isFolderOfLogDirs)
	s.addBlankDisks() // an empty or missing disk counts as a log dir
}

// pathOrigin says whether a path is in log.dirs, which makes it a log dir whatever it holds.
type pathOrigin bool

const inLogDirs pathOrigin = true

// add opens a path as a target.
func (s *Store) add(path string, origin pathOrigin) {
	if t, err := s.target(path, origin); err != nil {
		s.pathErrors = append(s.pathErrors, &PathError{path, err})
	} else {
		s.targets = append(s.targets, t)
	}
}

// useLogDirPaths reopens partitions that were named through a link or another path to their log dir, so
// that their paths begin with the log dir's path.
func (s *Store) useLogDirPaths() {
	for _, t := range s.targets {
		if d := t.EnclosingLogDir(); d != nil && t.Partition != nil && filepath.Dir(filepath.Clean(t.Path)) != filepath.Clean(d.Path) {
			for _, ref := range d.Partitions {
				if ref.ParsedName != t.Partition.ParsedName {
					continue
				}
				if p, err := ref.Open(); err == nil {
					t.Path, t.Partition = p.Path, p
				}
			}
		}
	}
}

// unpackAll makes a path readable that may be an archive, or have packed files below it.
func (s *Store) unpackAll(path string) (string, error) {
	path, err := s.Unpack(path)
	if err == nil {
		s.listInnerArchives(path)
		s.listAsDecompressed(path) // lets compressed segments below path take their places in their partitions
	}
	return path, err
}

// find returns the paths to open for one of the user's paths. below reports whether any of them was
// found by searching below that path. A support bundle can't be opened, and so goes to s.pathErrors.
func (s *Store) find(path string) (found []string, below bool, err error) {
	if s.options.Archives {
		if path, err = s.unpackAll(path); err != nil {
			return nil, false, err
		}
	}
	found, bundles, err := s.fs.Search(path)
	for _, dir := range bundles {
		s.bundles = append(s.bundles, dir)
		s.pathErrors = append(s.pathErrors, &PathError{dir, fmt.Errorf("%s is a support bundle, which contains no logs", dir)})
	}
	if err == nil && len(found)+len(bundles) == 0 {
		found = []string{path} // a file, or a directory whose opening will say what is wrong with it
	}
	return found, slices.ContainsFunc(found, func(other string) bool { return other != path }), err
}

// splitLists replaces a path such as /d1,/d2, which is how log.dirs lists directories, by its parts. A path with a
// comma stays as it is if it exists, or if none of its parts does.
func (s *Store) splitLists(paths []string) (split []string) {
	for _, path := range paths {
		var parts []string
		for part := range strings.SplitSeq(path, ",") {
			if part = strings.TrimSpace(part); part != "" {
				parts = append(parts, part)
			}
		}
		isList := strings.Contains(path, ",") && !s.exists(path) && slices.ContainsFunc(parts, s.exists)
		if !isList {
			parts = []string{path}
		}
		split = append(split, parts...)
	}
	return split
}

// exists reports whether there is anything at a path, which may lead into an archive.
func (s *Store) exists(path string) bool {
	if s.options.Archives {
		_ = s.unpackAbove(path) // an error is reported when the path is opened
	}
	_, err := s.fs.Stat(path)
	return err == nil
}

// OpenFlagPath opens a path that the user gave in a flag, such as --from, in the same way as Open. The result
// doesn't become one of the Targets.
func (s *Store) OpenFlagPath(path string) ([]*logdir.Target, error) {
	path, err := s.unpackAll(logdir.Joinable(path))
	if err != nil {
		return nil, err
	}
	found, err := s.fs.Find(path)
	targets := make([]*logdir.Target, len(found))
	for i := 0; i < len(found) && err == nil; i++ {
		targets[i], err = s.openTarget(found[i])
	}
	if err != nil {
		return nil, err
	}
	return targets, nil
}

// SettingFlags returns the flags with which another command sees the same settings.
func (s *Store) SettingFlags() (words []advice.Word) {
	if s.options.Config != "" {
		words = append(words, advice.Literal("--config"), advice.Path(s.options.Config))
	}
	if s.options.Metadata != "" {
		words = append(words, advice.Literal("--metadata"), advice.Path(s.options.Metadata))
	}
	if named := s.options.Version; named != (kafkaversion.Version{}) {
		words = append(words, advice.Literal("--kafka-version"), advice.Literal(named.Name()))
	}
	return words
}

// BrokerFlags returns those SettingFlags that describe the broker, for a command that takes no --metadata.
func (s *Store) BrokerFlags() []advice.Word {
	return advice.Command(s.SettingFlags()).WithoutFlag("--metadata")
}

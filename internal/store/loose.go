package store

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/store/packed"
	"github.com/kafsck/kafsck/internal/text"
)

// The search below a PATH finds log dirs and partitions. A directory of fixtures also has
// loose segments beside these, and archives. No verdict may pass over them in silence.

// leftOut is what is below a PATH, and belongs to no target.
type leftOut struct {
	segments []string // files of segments, which can be checked as they are
	others   []string // archives, and segments that are compressed or renamed
}

// likeSegment matches "00000000000000000450 (1).log" and "00000000000000000450.log.gz".
var likeSegment = regexp.MustCompile(`^\d{20}.*\.(log|index|timeindex|txnindex)\b`)

// covered is the set of the partition directories and files that a run reads.
type covered struct {
	paths map[string]bool
	real  map[string]bool // the same without links; nil until it is needed
}

func (s *Store) covered() *covered {
	c := &covered{paths: map[string]bool{}}
	for _, t := range s.targets {
		if t.Dir == nil {
			c.paths[filepath.Clean(t.Path)] = true
			continue
		}
		for _, ref := range t.Dir.Partitions {
			c.paths[filepath.Clean(ref.Path)] = true
		}
	}
	return c
}

// hasAsSpelled is has without a look at the disk.
func (c *covered) hasAsSpelled(path string) bool { return c.paths[filepath.Clean(path)] }

func (c *covered) has(path string) bool {
	if c.hasAsSpelled(path) {
		return true
	}
	if c.real == nil {
		c.real = map[string]bool{}
		for known := range c.paths {
			c.real[realPath(known)] = true
		}
	}
	return c.real[realPath(path)]
}

func realPath(path string) string {
	if real, err := filepath.EvalSymlinks(path); err == nil {
		path = real
	}
	path, _ = filepath.Abs(path)
	return path
}

// leftOutBelow searches a PATH. Only a run that reads everything anyway can afford to list
// the partitions a second time, for what was put into them.
func (s *Store) leftOutBelow(path string, read *covered) (left leftOut) {
	skip := func(dir string) bool { return !s.options.Loose && read.hasAsSpelled(dir) }
	s.fs.Walk(path, skip, func(dir string, files []string) {
		for _, name := range files {
			file := filepath.Join(dir, name)
			switch {
			case s.isTextAboutSegment(file):
			case readOnlyIfNamed(name), s.isSegmentInDisguise(file, read):
				if !read.has(file) && !s.isUnpacked(file) {
					left.others = append(left.others, file)
				}
			case !likeSegment.MatchString(name), read.has(dir), read.has(file):
			case isSegmentFile(logdir.ParseName(name)):
				left.segments = append(left.segments, file)
			default:
				left.others = append(left.others, file)
			}
		}
	})
	return left
}

func (s *Store) isUnpacked(file string) bool {
	return slices.ContainsFunc(s.archives, func(a Archive) bool { return a.Path == file || logdir.Same(a.Path, file) })
}

// readOnlyIfNamed reports whether a file may hold segments that not even the check of a
// partition around it reads.
func readOnlyIfNamed(name string) bool {
	if !likeSegment.MatchString(name) {
		return packed.NamedArchive(name)
	}
	n := logdir.ParseName(name)
	renamedLog := n.Kind == logdir.KindLog && !n.HasOffset
	return renamedLog || packed.NamedCompressed(name)
}

// isTextAboutSegment is true for a dump such as "00000000000000000450.log.json.gz".
func (s *Store) isTextAboutSegment(file string) bool {
	name := filepath.Base(file)
	if !likeSegment.MatchString(name) || packed.NamedPackedSegment(name) || logdir.ParseName(name).HasOffset {
		return false
	}
	return !packed.NamedArchive(name) && packed.Sniff(s.fs, file) == packed.Text
}

// isSegmentInDisguise reports whether only the content shows that a file is a log or an
// archive, as with "seg.bin". Runs that don't check loose segments go by names alone.
func (s *Store) isSegmentInDisguise(file string, read *covered) bool {
	n := logdir.ParseName(filepath.Base(file))
	if !s.options.Loose || n.Canonical {
		return false
	}
	if readWithPartition := n.HasOffset && read.has(filepath.Dir(file)); readWithPartition {
		return false
	}
	return !read.has(file) && packed.Sniff(s.fs, file) == packed.Segments
}

func isSegmentFile(n logdir.Name) bool {
	plainName := n.Canonical && n.Suffix == logdir.NoSuffix && n.RemoteID == ""
	return n.Kind.IsSegment() && plainName
}

// isFolderOfLogDirs reports whether a target passes for a partition only because loose
// segments lie beside the log dirs in it.
func (s *Store) isFolderOfLogDirs(folder *logdir.Target) bool {
	if folder.Partition == nil || folder.Partition.HasName {
		return false
	}
	return slices.ContainsFunc(s.targets, func(t *logdir.Target) bool {
		below, err := filepath.Rel(folder.Path, t.Path)
		return t.Dir != nil && err == nil && filepath.IsLocal(below)
	})
}

// isLooseFolder reports whether the search for log dirs has also found a folder that has
// neither the name nor the small files of a partition.
func (s *Store) isLooseFolder(folder *logdir.Target) bool {
	p := folder.Partition
	if p == nil || p.HasName || slices.Contains(s.named, folder.Path) {
		return s.isFolderOfLogDirs(folder)
	}
	besideLogDir := slices.ContainsFunc(s.targets, func(t *logdir.Target) bool { return t.Dir != nil })
	return besideLogDir && p.Metadata == nil && p.LeaderEpochs == nil
}

// takesLoose reports whether loose segments are checked. They belong to no topic.
func (s *Store) takesLoose() bool { return s.options.Loose && !s.Filter().ChoosesPartitions() }

// addLoose makes targets of the loose segments: a directory with nothing else is a
// partition, and otherwise each file is a target.
func (s *Store) addLoose() {
	read := s.covered()
	for _, path := range s.searched {
		left := s.leftOutBelow(path, read)
		for _, file := range left.segments {
			if read.hasAsSpelled(filepath.Dir(file)) || read.hasAsSpelled(file) {
				continue
			}
			if t, err := s.fs.Open(filepath.Dir(file)); err == nil && t.Partition != nil {
				file = t.Path
			}
			s.add(file, false)
			read.paths[filepath.Clean(file)] = true
		}
		for _, file := range left.others {
			if !slices.Contains(s.unread, file) {
				s.unread = append(s.unread, file)
			}
		}
	}
}

// Unread returns the archives and the compressed or renamed segments below the PATHs. It
// needs Options.Loose; otherwise Notes names them.
func (s *Store) Unread() []string { return s.unread }

// leftOutNotes names what is below the PATHs, and is only read if it is named.
func (s *Store) leftOutNotes() (notes []string) {
	if s.takesLoose() {
		return nil
	}
	read := s.covered()
	for _, path := range s.searched {
		left := s.leftOutBelow(path, read)
		if len(left.segments) > 0 {
			notes = append(notes, fmt.Sprintf("%s: loose segments in it are not read: %s", path, namesBelow(path, left.segments)))
		}
		if len(left.others) > 0 && s.options.Archives {
			notes = append(notes, fmt.Sprintf("%s: archives in it are only read if you name them: %s", path, namesBelow(path, left.others)))
		}
	}
	return notes
}

// namesBelow lists the first few files by their paths from dir.
func namesBelow(dir string, files []string) string {
	names := make([]string, len(files))
	for i, file := range files {
		names[i], _ = filepath.Rel(dir, file)
	}
	return firstFew(names)
}

// firstFew lists some names, and counts the others.
func firstFew(names []string) string {
	const most = 3
	list := strings.Join(names[:min(len(names), most)], ", ")
	if more := len(names) - most; more > 0 {
		list += ", and " + text.Count(more, "more file")
	}
	return list
}

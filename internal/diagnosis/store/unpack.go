package store

import (
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/store/packed"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// This file unpacks archives and compressed files, whether the user has named them or kafsck finds them below a path.
// They go into temporary directories. Directory listings may then show NAME.log instead of NAME.log.gz, but the user's
// directory never changes.

// unnamedQuota is how many bytes a run unpacks from files that it has found below a path, and that the user
// didn't name. It is ample for test fixtures, and keeps the compressed backup of a broker from filling $TMPDIR.
var unnamedQuota int64 = 1 << 30

// deepestArchive is how many archives may be nested below a PATH.
const deepestArchive = 4

var errTooDeep = errors.New("it is within too many other archives, so unpack these first")

// Archive is an archive or a compressed file that was unpacked for the run.
type Archive struct {
	Path     string // under which its content is read and shown
	Unpacked *packed.Unpacked

	arrival arrival
}

// unpacker has all that a run has unpacked.
type unpacker struct {
	archives             []Archive
	byPath               map[string]Archive // by the clean path
	failed               map[string]error   // of the files that the user didn't name
	unnamedBytes         int64
	listedAsDecompressed []string
}

// unpack unpacks a file, unless that was already done. The limits for files that the user didn't name apply to all of
// them together.
func (s *Store) unpack(path string, how arrival) (*packed.Unpacked, error) {
	u := &s.unpacker
	if u.byPath == nil {
		u.byPath = map[string]Archive{}
		u.failed = map[string]error{}
	}
	shown := shownPath(path)
	key := filepath.Clean(shown)
	quota := unnamedQuota - u.unnamedBytes
	switch {
	case u.byPath[key].Unpacked != nil:
		return u.byPath[key].Unpacked, nil
	case how == namedByUser:
		quota = math.MaxInt64
	case u.failed[key] != nil:
		return nil, u.failed[key]
	case u.unnamedAround(key) == deepestArchive:
		return nil, errTooDeep
	}
	unpacked, err := packed.Open(s.ctx, s.fs, path, s.options.Stdin, quota)
	if err != nil {
		u.failed[key] = err
		return nil, err
	}
	u.byPath[key] = Archive{shown, unpacked, how}
	u.archives = append(u.archives, u.byPath[key])
	if how != namedByUser {
		u.unnamedBytes += unpacked.Bytes
	}
	return unpacked, nil
}

func shownPath(path string) string {
	if path == packed.Stdin {
		return stdinName
	}
	return path
}

// unnamedAround counts the archives around a path that the user didn't name.
func (u *unpacker) unnamedAround(path string) (count int) {
	for ; path != filepath.Dir(path); path = filepath.Dir(path) {
		if a, found := u.byPath[path]; found && a.arrival != namedByUser {
			count++
		}
	}
	return count
}

// mount unpacks a file, and makes its content readable under the file's own path. It reports the Missing members,
// which are named like a partition or a broker's file, but are devices, or links that lead to nothing in the archive.
func (s *Store) mount(path string, how arrival) (*packed.Unpacked, error) {
	unpacked, err := s.unpack(path, how)
	path = shownPath(path)
	if err != nil || s.fs.UnpackedPath(path) == unpacked.Path {
		return unpacked, err
	}
	const mostNamed = 20 // the others only appear as unreadable in the listings of their directories
	s.fs.Mount(path, unpacked.Path)
	s.fs.SetFirstTimes(path, unpacked.FirstTimes)
	s.fs.MarkNotUnpacked(path, unpacked.Missing)
	for _, name := range unpacked.Missing[:min(len(unpacked.Missing), mostNamed)] {
		link := filepath.Join(path, name)
		err := fmt.Errorf("%s: %w", link, logdir.ErrNotUnpacked)
		s.pathErrors = append(s.pathErrors, &PathError{link, err})
	}
	return unpacked, nil
}

// Unpack makes a path readable through FS if it is an archive or a compressed file, or leads through any number of
// archives. It returns the path for that, which only differs for standard input. Call it from one goroutine.
func (s *Store) Unpack(path string) (string, error) {
	err := s.unpackAbove(path)
	if err == nil && packed.Is(s.fs, path) {
		_, err = s.mount(path, namedByUser)
	}
	return shownPath(path), err
}

// unpackAbove unpacks what a path that doesn't exist may lead into, such as backup.tar in backup.tar/orders-0.
func (s *Store) unpackAbove(path string) error {
	dir := filepath.Dir(path)
	if _, err := s.fs.Stat(path); err == nil || path == packed.Stdin || dir == packed.Stdin || dir == path {
		return nil
	}
	_, err := s.Unpack(dir)
	if name := logdir.ParseName(filepath.Base(path)); err == nil && name.Canonical {
		s.listAsDecompressed(dir) // the output shows NAME.log.gz as NAME.log
	}
	return err
}

// listInnerArchives makes the archives in an archive look like directories, for example the tarballs in a zipped
// attachment. If there is a log dir or a partition beside them, they may be its backups, and stay strays.
func (s *Store) listInnerArchives(root string) {
	if !s.fs.InArchive(root) {
		return
	}
	if _, err := s.fs.Open(root); !errors.Is(err, logdir.ErrNotKafka) {
		return
	}
	var inner []string
	s.fs.Walk(root, func(string) bool { return false }, func(dir string, names []string) {
		for _, name := range names {
			if (foundFile{fs: s.fs, dir: dir, name: name}).isArchive() {
				inner = append(inner, filepath.Join(dir, name))
			}
		}
	})
	for _, path := range inner {
		switch unpacked, err := s.mount(path, foundByListing); {
		case err != nil && !s.options.Scope.readsSegments(): // otherwise the search for strays reports it
			s.pathErrors = append(s.pathErrors, &PathError{path, err})
		case err == nil && unpacked.Archive:
			s.fs.ListAsDir(path)
			s.listInnerArchives(path)
		}
	}
}

// listAsDecompressed makes the listings show the compressed files below root as decompressed, so that a test fixture
// reads the same after gzip -r. It skips a broker's log dir and its partitions, because the broker would not see
// these files either.
func (s *Store) listAsDecompressed(root string) {
	// An InPlace command writes beside the files that it reads, so it can't work on temporary ones.
	if scope := &s.options.Scope; !scope.readsSegments() || scope.InPlace {
		return
	}
	// ofBroker has the log dirs found so far, which are recognized by a file that only log dirs have.
	ofBroker := map[string]bool{}
	isPartitionOfBroker := func(dir string) bool {
		_, named := logdir.ParsePartitionDir(filepath.Base(dir))
		return named && ofBroker[logdir.Parent(dir)]
	}
	s.fs.Walk(root, isPartitionOfBroker, func(dir string, names []string) {
		var compressed []string
		for _, name := range names {
			if logdir.IsLogDirFile(name) {
				ofBroker[filepath.Clean(dir)] = true
				return
			}
			if canStandIn(name, names) {
				compressed = append(compressed, filepath.Join(dir, name))
			}
		}
		if len(compressed) == 0 || dir == root && s.isInLogDir(root) {
			return
		}
		for _, path := range compressed {
			s.replaceCompressed(path)
		}
	})
}

// canStandIn reports whether name is a compressed file, not an archive, whose name without the extension (its
// stem) is one that a broker writes. It must also be the first of names with that stem. So NAME.log.gz is
// ignored if NAME.log or NAME.log.bz2 exists. names must be sorted.
func canStandIn(name string, names []string) bool {
	stem := packed.Stem(name)
	if stem == name || packed.NamedArchive(name) || !logdir.ParseName(stem).Canonical {
		return false
	}
	from, _ := slices.BinarySearch(names, stem)
	first := slices.IndexFunc(names[from:], func(other string) bool { return packed.Stem(other) == stem })
	return names[from+first] == name
}

// isInLogDir reports whether a partition directory is in a broker's log dir.
func (s *Store) isInLogDir(partition string) bool {
	p, _ := s.fs.Partition(partition) // its reader reports the error
	return s.IsLogDirOfBroker(p.LogDir())
}

// replaceCompressed makes listings show the decompressed file instead of the one at path. It
// ignores an error, because the later search for files that no partition includes reports it.
func (s *Store) replaceCompressed(path string) {
	unpacked, err := s.unpack(path, foundByListing)
	if err == nil && !unpacked.Archive {
		s.fs.Replace(path, unpacked.Path)
		s.unpacker.listedAsDecompressed = append(s.unpacker.listedAsDecompressed, path)
	}
}

// openTarget is FS.Open, but it also decompresses the remote segments that their plugin has compressed.
func (s *Store) openTarget(path string) (*logdir.Target, error) {
	t, err := s.fs.Open(path)
	switch {
	case err != nil, !s.options.Archives, s.isAboutBrokerDisks():
	case t.File != nil:
		if t.File.ParsedName.RemoteID != "" && s.replaceObjects(t.File.Segment().Log) {
			s.fs.Forget() // the listing of its directory has the size of the compressed file
			return s.fs.Open(path)
		}
	case t.Partition != nil && t.Partition.Remote != nil:
		var logs []*logdir.Entry
		for _, segment := range s.Filter().Segments(t.Partition.Segments) {
			logs = append(logs, segment.Log)
		}
		if s.replaceObjects(logs...) {
			return s.fs.Open(path)
		}
	}
	return t, err
}

// replaceObjects reports whether it has decompressed any of the logs, which may be nil. If that fails, for example
// because an object is too large, its readers report it as compressed, and so as not checked.
func (s *Store) replaceObjects(logs ...*logdir.Entry) (replaced bool) {
	for _, log := range logs {
		if log == nil || !s.fs.IsCompressedObject(log.Path) {
			continue
		}
		if unpacked, err := s.unpack(log.Path, foundByListing); err == nil {
			s.fs.Replace(log.Path, unpacked.Path)
			replaced = true
		}
	}
	return replaced
}

// ObjectDamage returns why a compressed object of remote storage could only be decompressed in part, or nil.
func (s *Store) ObjectDamage(log *logdir.Entry) error {
	if unpacked := s.unpacker.byPath[filepath.Clean(log.Path)].Unpacked; unpacked != nil {
		return unpacked.Damage
	}
	return nil
}

// causeOf turns an error from unpacking a file into a clause without the path, for use in a longer message. A
// refusal, which says what kind of file it is, begins with a verb, and gets "it" as its subject.
func causeOf(path string, err error) string {
	clause := strings.TrimPrefix(err.Error(), path+": ")
	if packed.IsRefusal(err) {
		return "it " + clause
	}
	return clause
}

func (u *unpacker) notes() []string {
	if len(u.listedAsDecompressed) == 0 {
		return nil
	}
	return []string{"kafsck reads these compressed files as if they were unpacked. " +
		"Before you start a broker on them, decompress them: " + firstFew(u.listedAsDecompressed)}
}

// notes says what kafsck has decoded or skipped while it unpacked the input.
func (a Archive) notes() []string {
	notes := macOSNotes(a.Path, a.Unpacked.AppleFiles)
	if n := a.Unpacked.LeftOut; n > 0 {
		notes = append(notes, fmt.Sprintf("%s: skipped %s that kafsck can't unpack", a.Path, text.Count(n, "link or device")))
	}
	if notation := a.Unpacked.Notation; notation != "" {
		notes = append(notes, fmt.Sprintf("%s: read this text as %s. Positions refer to the decoded bytes", a.Path, notation))
	}
	return notes
}

func macOSNotes(path string, files int) []string {
	if files == 0 {
		return nil
	}
	return []string{fmt.Sprintf("%s: skipped %s that macOS added; don't copy such files to a broker's disk", path, text.Count(files, "._ file"))}
}

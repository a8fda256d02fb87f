package store

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/store/packed"
	"github.com/kafsck/kafsck/internal/text"
)

// This file unpacks the compressed files and archives that kafsck finds below the user's paths.
// They go into temporary directories. Directory listings may then show NAME.log
// instead of NAME.log.gz, but the user's directory never changes.

// unnamedQuota is how many bytes a run unpacks from files that it has found below a path, and that the user
// didn't name. It is ample for test fixtures, and keeps the compressed backup of a broker from filling $TMPDIR.
var unnamedQuota int64 = 1 << 30

// unpacker unpacks the files that the search finds below the PATHs.
type unpacker struct {
	unpacked             []*packed.Unpacked
	mounted              []Archive // those that are read under their own paths
	bytes                int64
	failed               map[string]error
	listedAsDecompressed []string
}

// unpackFound unpacks a file within what is left of the quota.
func (s *Store) unpackFound(path string) (*packed.Unpacked, error) {
	u := &s.unpacker
	if err := u.failed[path]; err != nil {
		return nil, err
	}
	unpacked, err := packed.OpenWithin(s.ctx, s.fs, path, unnamedQuota-u.bytes)
	if err != nil {
		if u.failed == nil {
			u.failed = map[string]error{}
		}
		u.failed[path] = err
		return nil, err
	}
	u.unpacked = append(u.unpacked, unpacked)
	u.bytes += unpacked.Bytes
	return unpacked, nil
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
	unpacked, err := s.unpackFound(path)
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
// because an object is incomplete, its readers report it as compressed, and so as not checked.
func (s *Store) replaceObjects(logs ...*logdir.Entry) (replaced bool) {
	for _, log := range logs {
		if log == nil || !s.fs.IsCompressedObject(log.Path) {
			continue
		}
		if unpacked, err := s.unpackFound(log.Path); err == nil && !unpacked.Archive {
			s.fs.Replace(log.Path, unpacked.Path)
			replaced = true
		}
	}
	return replaced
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

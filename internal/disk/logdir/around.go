package logdir

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text/dirname"
)

// A user may name a single file or partition, but checking it takes its surroundings: an index
// needs its .log, and a partition needs the checkpoints of its log dir. This file leads from a file
// (Entry) to its Segment and Partition, and from there to the log dir (Dir). The field "shared" of an
// Entry or Partition remembers where it was listed, so that existing listings are reused. They are cached in the
// FS, through which kafsck reads disks and archives. A nil FS is valid too, but caches nothing.

// Partition returns the listing of the directory that contains the file. If the user named several
// files of one directory, they share the listing.
func (e *Entry) Partition() *Partition {
	shared, dir := e.shared.orNew(), filepath.Dir(e.Path)
	list := func() *Partition {
		p, _ := shared.fs.Partition(dir) // if that fails, the file is read without its neighbours
		p.shared.isNamed = !e.isListed
		p.followLink()
		return p
	}
	switch {
	case shared.partition != nil: // the file came from a listing, or JoinCompressedLogs has given it one
		return shared.partition
	case shared.fs == nil: // there is no cache
		return list()
	case shared.fs.isPackedFile(e.Path):
		// A compressed file, such as a .log.gz, may be older than the plain files next to it. So the listing only has
		// the compressed files of its segment that kafsck has unpacked.
		return newPartition(dir, listing{fs: shared.fs, files: e.withUnpackedSiblings()})
	}
	return remember(&shared.fs.dirsOfNamedFiles, dir, list)
}

// LogDir returns the log directory that contains the partition. It is nil if the parent directory
// has none of a broker's own files, as with a copied partition.
func (p *Partition) LogDir() *Dir {
	shared := p.shared.orNew()
	// If p is an archive itself, the files next to it are unrelated.
	if shared.logDir != nil || shared.fs.isPackedFile(p.Path) {
		return shared.logDir
	}
	if d := shared.fs.dirAbove(p.Path); d.ofBroker { // it has a file that only brokers write
		return d
	}
	return nil
}

// followLink sets the name and the log directory of a partition whose path is a symbolic link. The broker may know
// the partition by the link or by its target, so it uses the first of the two that is in a broker's log directory.
func (p *Partition) followLink() {
	link := filepath.Clean(p.Path)
	if link == "." { // the working directory may have been entered through a link
		link, _ = os.Getwd()
	}
	if _, err := os.Readlink(link); err != nil || p.FS().InArchive(p.Path) {
		return
	}
	target, _ := filepath.EvalSymlinks(link)
	for _, path := range []string{link, cmp.Or(target, link)} {
		if d := p.FS().dirAbove(path); d.ofBroker {
			p.shared.logDir = d
			p.setName(dirname.Of(path))
			return
		}
	}
}

// dirAbove returns the directory that contains path. All paths to it give the same Dir, because two
// Dirs would look like two disks with the same directory id.
func (fsys *FS) dirAbove(path string) *Dir {
	dir := Parent(path)
	if fsys == nil {
		return fsys.ListLogDir(dir)
	}
	return remember(&fsys.parentDirs, dir, func() *Dir {
		if d, ok := recall(&fsys.dirsByIdentity, fsys.identity(dir)); ok { // it was already listed under another path
			return d
		}
		return fsys.ListLogDir(dir)
	})
}

// ListLogDir lists any directory as a log directory, and caches the result. If listing fails, Dir.Unread
// returns the error, and the result has the files that can still be opened by name.
func (fsys *FS) ListLogDir(path string) *Dir {
	return fsys.cachedDir(path, func() *Dir { return fsys.listLogDirNow(path) })
}

func (fsys *FS) listLogDirNow(path string) *Dir {
	l, err := fsys.readDir(path)
	if err == nil {
		return newDir(path, l)
	}
	l = listing{fs: fsys}
	l.addIssue(path, Unreadable, withoutPath(err))
	for _, kind := range table { // all kinds of file that Kafka writes
		if info, err := fsys.Stat(filepath.Join(path, kind.Name)); kind.InLogDir && err == nil {
			l.add(path, fs.FileInfoToDirEntry(info))
		}
	}
	return newDir(path, l)
}

// cachedDir returns the cached listing of path, and calls list if there is none yet.
func (fsys *FS) cachedDir(path string, list func() *Dir) *Dir {
	if fsys == nil {
		return list()
	}
	return remember(&fsys.dirs, filepath.Clean(path), func() *Dir {
		d := list()
		if at := fsys.identity(path); at != "" {
			remember(&fsys.dirsByIdentity, at, func() *Dir { return d }) // stores d, unless another path came first
		}
		return d
	})
}

// SegmentOf returns the files of the segment to which a file of the partition
// belongs. If its name has a suffix such as .deleted, or no offset, the segment gets no other files.
func (p *Partition) SegmentOf(e *Entry) Segment {
	s := Segment{BaseOffset: e.ParsedName.BaseOffset}
	if e.ParsedName.Suffix == NoSuffix && e.ParsedName.HasOffset {
		if i, found := p.FindSegment(s.BaseOffset); found && p.Segments[i].remoteID() == e.ParsedName.RemoteID {
			s = p.Segments[i]
		}
	}
	if slot := s.File(e.ParsedName.Kind); slot != nil { // the segment's field for this kind of file, such as &s.Log
		*slot = e // if two names have the same offset, use the one that was asked for
	}
	return s
}

// Segment returns the files of the segment to which a file that the user named belongs. A .deleted
// file, or a file from remote storage, is grouped with the files that have the same kind of name.
func (e *Entry) Segment() Segment { return e.Partition().SegmentOfNamed(e) }

// SegmentOfNamed is like Entry.Segment, but looks for the segment's other files in p.
func (p *Partition) SegmentOfNamed(e *Entry) Segment {
	s := p.SegmentOf(e)
	if e.ParsedName.Suffix == Swap && e.ParsedName.Kind.IsIndex() { // the broker may already have renamed the .log.swap to .log
		after := p.AfterSwaps() // the listing as it will be once startup has put the .swap files in place
		i, found := after.FindSegment(s.BaseOffset)
		if found && slices.ContainsFunc(after.Segments[i].Indexes(), func(x *Entry) bool { return x.Name == e.Name }) {
			s.Log = after.Segments[i].Log
		}
		return s
	}
	// Look for siblings with the same suffix, or with the same segment id from tiered storage in their names. An index
	// with a suffix other than .deleted gets no log: the index of a .cleaned log may be unfinished, and a backup is
	// outdated.
	isRemote := e.ParsedName.RemoteID != ""
	isLogWithSuffix := e.ParsedName.Suffix != NoSuffix && e.ParsedName.Kind == KindLog
	hasMatchingSiblings := e.ParsedName.Suffix == Deleted || isRemote || isLogWithSuffix
	if !hasMatchingSiblings {
		return s
	}
	for _, other := range slices.Concat(p.Leftovers, p.OtherFiles) { // files with a suffix, and remote or unknown ones
		slot := s.File(other.ParsedName.Kind)
		if slot != nil && *slot == nil && other.Name == e.Sibling(other.ParsedName.Kind) {
			*slot = &other
		}
	}
	return s
}

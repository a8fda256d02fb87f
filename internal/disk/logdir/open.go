package logdir

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/kafsck/kafsck/internal/base/stream/readonly"
	"github.com/kafsck/kafsck/internal/base/text/dirname"
)

// Target is the meaning of a path given on the command line: exactly one of File,
// Partition and LogDir is set.
type Target struct {
	Path string // as given

	File      *Entry
	Partition *Partition
	LogDir    *Dir

	// FoundBySearch means that kafsck found the target by searching below a given path, and that it isn't one of the usual
	// files of a log directory or partition. A log directory around it may be a backup, so it doesn't count as one of
	// the run's log directories. This is unrelated to Kafka's -stray directories.
	FoundBySearch bool
}

// FS returns the file system through which the target's files are read, whether from a disk or an unpacked archive.
func (t *Target) FS() *FS {
	switch {
	case t.File != nil:
		return t.File.FS()
	case t.Partition != nil:
		return t.Partition.FS()
	case t.LogDir != nil:
		return t.LogDir.FS()
	}
	return nil
}

// Listing returns the partition that the target is, or the directory that it is in; nil for a log directory.
func (t *Target) Listing() *Partition {
	if t.File != nil {
		return t.File.Partition()
	}
	return t.Partition
}

// EnclosingLogDir returns the log directory that the target is, or is in; nil if there is none.
func (t *Target) EnclosingLogDir() *Dir {
	switch {
	case t.Partition != nil:
		return t.Partition.LogDir()
	case t.File == nil || t.File.FS().isPackedFile(t.Path):
		return t.LogDir // nil for an archive or a compressed file, which is unrelated to the directory that holds it
	case onlyInLogDir(*t.File):
		return t.File.FS().dirAbove(t.Path)
	}
	return t.File.Partition().LogDir()
}

// Revisit is Open for a caller that goes through findings, and asks about the directory of each. It reuses the last
// listing, because a partition with thousands of files may have thousands of findings.
func (fsys *FS) Revisit(path string) (*Target, error) {
	if last := fsys.revisited.Load(); last != nil && last.Path == path {
		return last, nil
	}
	t, err := fsys.Open(path)
	if err == nil && t.File == nil {
		fsys.revisited.Store(t)
	}
	return t, err
}

// ErrNotKafka means that a path is neither a file nor a directory of a broker.
var ErrNotKafka = errors.New("not a directory of a Kafka broker")

// Open determines what path is. Any regular file is a File, of whatever kind; a segment
// may have been renamed. For a directory, the content counts more than the name, since
// log directories are often called "kafka-logs-1":
//
//   - It is a log directory if it contains meta.properties, one of the four
//     offset checkpoints or .kafka_cleanshutdown, or partition directories with
//     files named like a broker's. Names such as "dbus-1" are common elsewhere,
//     so the name alone proves nothing.
//   - It is a partition directory if it contains segment files, a
//     leader-epoch-checkpoint or a partition.metadata, or if it is empty and has
//     the name of a partition. So is a folder of remote segments.
//   - Otherwise the result is an error. If there are log directories further down,
//     the error names them. If not, it wraps ErrNotKafka.
//
// If path is a symbolic link, it is followed.
func (fsys *FS) Open(path string) (*Target, error) {
	if path == "" {
		return nil, errors.New("a path is an empty string, perhaps from an extra comma or an unset variable: give a file, a partition directory or a log directory")
	}
	info, err := fsys.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, &missingError{path, withoutPath(err)}
	} else if err != nil {
		return nil, fmt.Errorf("%s: %w", path, withoutPath(err))
	}
	switch {
	case info.Mode().IsRegular():
		e := fsys.entryOf(path, info)
		e.identify()
		return &Target{Path: path, File: e}, nil
	case !info.IsDir():
		return nil, fmt.Errorf("%s: is a %s, neither a file nor a directory", path, readonly.TypeName(info.Mode()))
	}
	l, err := fsys.readDir(path)
	if err != nil {
		return nil, err
	}
	if l.ofRedpanda() { // Redpanda speaks Kafka's protocol, but has its own file formats
		return nil, fmt.Errorf("%s: %w: it %w", path, ErrNotKafka, errRedpanda)
	}
	switch kindOfDir(path, &l) {
	case dirIsLogDir:
		return &Target{Path: path, LogDir: fsys.cachedDir(path, func() *Dir { return newDir(path, l) })}, nil
	case dirIsPartition, dirIsRemoteFolder:
		p := newPartition(path, l)
		p.shared.isNamed = true
		if link, err := fsys.readLink(path); err == nil {
			p.Link = link
		}
		p.followLink() // if path is a link, find the name and the log directory that the broker sees
		return &Target{Path: path, Partition: p}, nil
	}
	if err := l.errIfEmpty(path); err != nil {
		return nil, err
	}
	if dirname.Of(path) == RemoteIndexCacheDir {
		return nil, fmt.Errorf("%s: %w: indexes of remote segments belong to no partition here; give the files one by one", path, ErrNotKafka)
	}
	// If there are log directories further down, the error names them. Find returns path itself if there are none.
	if found, err := fsys.Find(path); err != nil || found[0] != path {
		return nil, cmp.Or(err, ParentDirError(path, found))
	}
	if l.aboveRedpanda(redpandaDepth) {
		return nil, fmt.Errorf("%s: %w: it %w", path, ErrNotKafka, errRedpanda)
	}
	return nil, fmt.Errorf("%s: %w: it has no segments, no meta.properties, and no partition directories (TOPIC-PARTITION) with Kafka's files", path, ErrNotKafka)
}

// entryOf returns an Entry for a file that was found by its path, not by listing its directory.
func (fsys *FS) entryOf(path string, info fs.FileInfo) *Entry {
	name := dirname.Of(fsys.UnpackedPath(path)) // for a file that was unpacked, this is the name of the unpacked copy
	allocated := StatOnDisk(info).Bytes
	e := &Entry{Name: name, Path: path, ParsedName: ParseName(name), Size: info.Size(), ModTime: info.ModTime(), Sparse: allocated < info.Size(),
		AllocatedBytes: min(info.Size(), allocated), shared: newSharedState(fsys)}
	if link, err := fsys.readLink(path); err == nil {
		e.Link = link
	}
	return e
}

// Adopt returns a target like t whose files are read through this FS, so that its options, such as a rate limit, also
// apply to a target that was opened elsewhere. It doesn't list the directory again.
func (fsys *FS) Adopt(t *Target) *Target {
	adopted := &Target{Path: t.Path}
	switch {
	case t.FS() == fsys:
		return t
	case t.File != nil:
		adopted.File = new(*t.File)
		adopted.File.shared = newSharedState(fsys) // binds the copy to fsys, with an empty cache of parsed files
	case t.Partition != nil:
		from := t.Partition
		p := newPartition(from.Path, listing{fs: fsys, files: from.Files()})
		p.copyName(from)
		p.Link, p.Issues = from.Link, from.Issues
		p.shared.isNamed = from.shared.orNew().isNamed
		adopted.Partition = p
	case t.LogDir != nil:
		from := t.LogDir
		d := newDir(from.Path, listing{fs: fsys, files: from.Files()})
		d.Partitions, d.UnknownDirs, d.RemoteIndexCache, d.Issues = slices.Clone(from.Partitions), from.UnknownDirs, from.RemoteIndexCache, from.Issues
		for i := range d.Partitions {
			d.Partitions[i].logDir = d
		}
		adopted.LogDir = fsys.cachedDir(d.Path, func() *Dir { return d })
	}
	return adopted
}

type dirKind uint8

const (
	dirIsOther dirKind = iota
	dirIsLogDir
	dirIsPartition
	dirIsRemoteFolder
)

// kindOfDir classifies a directory by the rules that FS.Open describes. The strongest evidence is tested first.
// l has the directory's files and subdirectories. An entry that is neither, or can't be read, is among its issues.
func kindOfDir(path string, l *listing) dirKind {
	hasPartitionFiles := slices.ContainsFunc(l.files, func(e Entry) bool {
		n := &e.ParsedName
		// The files of tiered storage don't count, or remote-log-index-cache would pass for a partition.
		return n.RemoteID == "" && (n.HasOffset || n.Kind == KindLeaderEpochCheckpoint || n.Kind == KindPartitionMetadata)
	})
	_, hasPartitionName := ParsePartitionDir(dirname.Of(path))
	switch {
	case slices.ContainsFunc(l.files, onlyInLogDir):
		return dirIsLogDir
	case l.isRemoteFolder(path):
		return dirIsRemoteFolder
	case hasPartitionFiles && hasPartitionName:
		return dirIsPartition
	case slices.ContainsFunc(l.dirs, l.fs.isPartitionDir): // for example, a folder of copied partitions
		return dirIsLogDir
	case hasPartitionFiles, hasPartitionName && (l.isEmpty() || hasKafkaFile(l)):
		return dirIsPartition
	}
	return dirIsOther
}

// onlyInLogDir reports whether a file exists only in log directories. A .lock doesn't
// count, since other programs write one too.
func onlyInLogDir(e Entry) bool {
	return e.ParsedName.Kind.About().InLogDir && e.ParsedName.Kind != KindLock
}

// IsLogDirFile reports whether a file with this name exists only in log directories.
func IsLogDirFile(name string) bool { return onlyInLogDir(Entry{ParsedName: ParseName(name)}) }

// namesLogDirFile reports whether IsLogDirFile is true for any entry, even an unreadable one.
func (l *listing) namesLogDirFile() bool {
	hidden := func(i Issue) bool { return i.isUnreadableName() && IsLogDirFile(dirname.Of(i.Path)) }
	return slices.ContainsFunc(l.files, onlyInLogDir) || slices.ContainsFunc(l.dirs, onlyInLogDir) || slices.ContainsFunc(l.issues, hidden)
}

// isPartitionDir reports whether a directory is a partition, by its name and its
// content: log directories often have such a name too. A directory that can't be
// read may be one; the error is reported when it is opened.
func (fsys *FS) isPartitionDir(d Entry) bool {
	if _, ok := ParsePartitionDir(d.Name); !ok {
		return false
	}
	l, err := fsys.readDir(d.Path)
	// An empty directory proves nothing: an empty /etc/dbus-1 must not make /etc a log directory.
	return err != nil || !l.isEmpty() && kindOfDir(d.Path, &l) == dirIsPartition
}

// hasKafkaFile reports whether the listing contains a name that brokers use in
// partition directories, with or without an offset.
func hasKafkaFile(l *listing) bool {
	isKafkaName := func(n Name) bool { return n.Kind != KindUnknown && n.Kind != KindLock }
	return slices.ContainsFunc(l.files, func(e Entry) bool { return isKafkaName(e.ParsedName) }) ||
		slices.ContainsFunc(l.issues, func(i Issue) bool { return isKafkaName(ParseName(dirname.Of(i.Path))) })
}

func (l *listing) isEmpty() bool { return len(l.files)+len(l.dirs)+len(l.issues) == 0 }

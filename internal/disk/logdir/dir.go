package logdir

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text/dirname"
)

// ErrInnerLogDir means that a directory in a log directory is named like a partition, but is a log directory itself.
var ErrInnerLogDir = errors.New("is a log directory inside of another one; check it in a separate run")

// PartitionRef is a partition directory in a log directory, before it is listed.
type PartitionRef struct {
	Path       string
	ParsedName PartitionDir
	Link       string // target if the directory is a symbolic link

	unread error // why it could not be accessed
	logDir *Dir
}

// Open lists the partition. If it can't be accessed, such as a link to a disk that
// isn't mounted, the result is an empty listing with the error. The error is a
// GoneError if a running broker has deleted the partition. A log directory inside
// another one, with the name of a partition, is refused.
func (r PartitionRef) Open() (*Partition, error) {
	var l listing
	if r.logDir != nil {
		l.fs = r.logDir.FS()
	}
	err := r.unread
	if err == nil {
		l, err = l.fs.readDir(r.Path)
	}
	// A name such as kafka-logs-1 looks like a partition, but the content may show that it is a log directory.
	if err == nil && len(l.dirs) > 0 && kindOfDir(r.Path, &l) == dirIsLogDir {
		l, err = listing{fs: l.fs}, fmt.Errorf("%s: %w", r.Path, ErrInnerLogDir)
	}
	p := newPartition(r.Path, l)
	p.Link, p.shared.logDir = r.Link, r.logDir
	return p, l.fs.noteIfGone(p.shared.explainMissing(r.Path, err))
}

// Outline is Open for a caller that already has the names of the partition's files. It doesn't
// look at the disk, so the entries have no sizes and times.
func (r PartitionRef) Outline(names []string) *Partition {
	l := listing{fs: r.logDir.FS(), files: make([]Entry, len(names))}
	for i, name := range names {
		l.files[i] = Entry{Name: name, Path: filepath.Join(r.Path, name), ParsedName: ParseName(name)}
	}
	p := newPartition(r.Path, l)
	p.shared.logDir = r.logDir
	return p
}

// Dir is the listing of a log directory (one of a broker's log.dirs).
type Dir struct {
	Path string
	// Partitions are sorted by topic, partition number, marker (-delete, -future or -stray) and name.
	Partitions []PartitionRef
	// UnknownDirs are directories that aren't named like a partition. Each of them keeps a broker
	// from using the log directory.
	UnknownDirs []Entry
	// RemoteIndexCache is the directory of indexes of remote segments.
	RemoteIndexCache *Entry

	RecoveryPoints *Entry // recovery-point-offset-checkpoint
	HighWatermarks *Entry // replication-offset-checkpoint
	LogStarts      *Entry // log-start-offset-checkpoint
	CleanerOffsets *Entry // cleaner-offset-checkpoint
	MetaProperties *Entry
	CleanShutdown  *Entry
	Lock           *Entry
	Bootstrap      *Entry  // bootstrap.checkpoint
	Leftovers      []Entry // files with a suffix such as .tmp
	Other          []Entry // files that a broker ignores here

	// Issues are problems with single entries, such as a file that is unreadable or vanished during the listing.
	Issues []Issue

	shared   *sharedState // the file system, and a cache of the parsed checkpoints and meta.properties
	ofBroker bool         // it has a file that only brokers write
}

func newDir(path string, l listing) *Dir {
	d := &Dir{Path: path, shared: l.shareState()}
	for _, issue := range l.issues {
		// A partition that can't be read must be in the list too, so that it is
		// reported.
		if name, ok := ParsePartitionDir(dirname.Of(issue.Path)); ok && issue.Kind == Unreadable {
			d.Partitions = append(d.Partitions, PartitionRef{Path: issue.Path, ParsedName: name, unread: issue, logDir: d})
		} else {
			d.Issues = append(d.Issues, issue)
		}
	}
	for i := range l.files {
		d.addFile(&l.files[i])
	}
	for i := range l.dirs {
		e := &l.dirs[i]
		if name, ok := ParsePartitionDir(e.Name); ok {
			d.Partitions = append(d.Partitions, PartitionRef{Path: e.Path, ParsedName: name, Link: e.Link, logDir: d})
		} else if e.Name == RemoteIndexCacheDir {
			d.RemoteIndexCache = e
		} else {
			d.UnknownDirs = append(d.UnknownDirs, *e)
		}
	}
	slices.SortStableFunc(d.Partitions, compareRefs)
	d.ofBroker = d.Lock != nil || l.namesLogDirFile() || d.Has(MetadataTopic, 0)
	return d
}

func compareRefs(a, b PartitionRef) int {
	return cmp.Or(
		cmp.Compare(a.ParsedName.Topic, b.ParsedName.Topic),
		cmp.Compare(a.ParsedName.Partition, b.ParsedName.Partition),
		cmp.Compare(a.ParsedName.Marker, b.ParsedName.Marker),
		cmp.Compare(a.Path, b.Path))
}

// OfBroker reports whether the directory has something that only a broker writes. Without that,
// it is a folder in which somebody has collected partitions. It is false for a nil Dir.
func (d *Dir) OfBroker() bool { return d != nil && d.ofBroker }

// Alone returns a Dir that contains only this file, such as a checkpoint that the user named.
func (e *Entry) Alone() *Dir {
	d := &Dir{Path: filepath.Dir(e.Path)}
	if slot := d.file(e.ParsedName.Kind); slot != nil {
		*slot = e
	}
	return d
}

// addFile adds a file to the list or field for its kind.
func (d *Dir) addFile(e *Entry) {
	if e.ParsedName.Suffix != NoSuffix {
		d.Leftovers = append(d.Leftovers, *e)
		return
	}
	if slot := d.file(e.ParsedName.Kind); slot != nil {
		*slot = e
	} else {
		d.Other = append(d.Other, *e)
	}
}

// file returns where the entry of a kind is stored, or nil.
func (d *Dir) file(kind Kind) **Entry {
	return [kinds]**Entry{
		KindRecoveryPoints: &d.RecoveryPoints, KindHighWatermarks: &d.HighWatermarks,
		KindLogStarts: &d.LogStarts, KindCleanerOffsets: &d.CleanerOffsets,
		KindMetaProperties: &d.MetaProperties, KindCleanShutdown: &d.CleanShutdown,
		KindLock: &d.Lock, KindBootstrapCheckpoint: &d.Bootstrap,
	}[kind]
}

// Ref returns the directory of a partition, ignoring directories that end in -delete, -future or -stray. A nil Dir has
// no partitions.
func (d *Dir) Ref(topic string, partition int32) (ref PartitionRef, ok bool) {
	if d == nil {
		return ref, false
	}
	i, ok := slices.BinarySearchFunc(d.Partitions, topic, func(r PartitionRef, topic string) int {
		return cmp.Or(cmp.Compare(r.ParsedName.Topic, topic), cmp.Compare(r.ParsedName.Partition, partition), cmp.Compare(r.ParsedName.Marker, NoMarker))
	})
	if ok {
		ref = d.Partitions[i]
	}
	return ref, ok
}

// Has reports whether Ref finds the partition.
func (d *Dir) Has(topic string, partition int32) bool {
	_, ok := d.Ref(topic, partition)
	return ok
}

// Absent returns an empty listing for a partition that the log directory lacks.
func (d *Dir) Absent(name PartitionDir) *Partition {
	p := newPartition(filepath.Join(d.Path, name.String()), listing{fs: d.FS()})
	p.shared.logDir = d
	return p
}

// Unread joins the errors of everything in the log directory itself that could not
// be read; nil if there are none. Files that a running broker deleted meanwhile
// don't count.
func (d *Dir) Unread() error {
	return joined(unread(d.Issues))
}

// Files returns all files of the log directory itself, by name.
func (d *Dir) Files() []Entry {
	all := slices.Concat(d.Leftovers, d.Other)
	for kind := range kinds {
		if slot := d.file(kind); slot != nil && *slot != nil {
			all = append(all, **slot)
		}
	}
	slices.SortFunc(all, byName)
	return all
}

package logdir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/kafsck/kafsck/internal/base/clock"
	"github.com/kafsck/kafsck/internal/base/stream/readonly"
)

// Entry is one file, or in a log directory one partition directory.
type Entry struct {
	Name           string // last element of Path
	Path           string // path, starting with the argument
	ParsedName     Name   // empty for a directory without a meaning
	Size           int64
	Sparse         bool  // whether less space is allocated than Size
	AllocatedBytes int64 // about how many bytes are not in holes
	ModTime        time.Time
	Access         Access // owner, group and permissions
	// Link is the target if the entry is a symbolic link, as written in the link;
	// otherwise "".
	Link string

	shared *sharedState // the caches and the current view of the listing that the entry comes from
	inode  uint64       // its number when it was listed, or 0
	// isListed means that kafsck found the file in a directory. A file that the user has named must exist.
	isListed bool
}

// Issue is a problem with an entry that a listing must report.
type Issue struct {
	Path string
	Kind IssueKind
	Err  error // never nil; its text doesn't repeat Path, unless it is a GoneError
}

// Error names the path and the cause.
func (i Issue) Error() string { return i.Path + ": " + i.Err.Error() }

// Unwrap returns the cause.
func (i Issue) Unwrap() error { return i.Err }

// unread returns the issues of entries that could not be read.
func unread(issues []Issue) (list []Issue) {
	for _, issue := range issues {
		if issue.Kind == Unreadable || issue.Kind == Vanished && !issue.isGone() {
			list = append(list, issue)
		}
	}
	return list
}

func (i Issue) isGone() bool { return IsDeletedByBroker(i.Err) }

func joined(issues []Issue) error {
	var errs []error
	for _, issue := range issues {
		errs = append(errs, issue)
	}
	return errors.Join(errs...)
}

// IssueKind is the effect of an issue on the result.
type IssueKind uint8

// The kinds of issue.
const (
	// Unreadable: the entry could not be read, and is unchecked.
	Unreadable IssueKind = iota + 1
	// Vanished: it was deleted after it was listed. If a running broker has done that, Err is a
	// GoneError.
	Vanished
	// NotAFile: a directory, pipe, socket or device with a file's name, or a file
	// in place of a directory. A broker ignores it.
	NotAFile
	// LeadsOutside: a symbolic link whose target is not below the directory. It is
	// followed, as a broker does, so the data is stored elsewhere.
	LeadsOutside
	// SecondName: the file is ignored because another has the same offset and extension. For example, a broker
	// uses 00000000000000000007.log, and not 7.log.
	SecondName
)

// isUnreadableName reports whether an entry with this name exists, but can't be read as a file.
func (i Issue) isUnreadableName() bool { return i.Kind == Unreadable || i.Kind == NotAFile }

// listing is the result of reading a directory once.
type listing struct {
	fs     *FS
	files  []Entry // regular files, also through links, by name
	dirs   []Entry // directories, also through links, by name
	issues []Issue
	began  time.Time

	dirIsInside map[string]bool // caches leadsInside for the directories into which links lead
}

// readDir lists a directory. The error is about the directory itself; entries read
// before it are returned too.
//
// If a running broker renames an entry during the listing, the result has neither its old nor its new name, so readDir
// tries again.
func (fsys *FS) readDir(dir string) (l listing, err error) {
	const attempts = 3
	for range attempts {
		if l, err = fsys.readDirOnce(dir); !slices.ContainsFunc(l.issues, Issue.isGone) {
			break
		}
	}
	return l, err
}

func (fsys *FS) readDirOnce(dir string) (listing, error) {
	l := listing{fs: fsys, began: clock.System()}
	entries, err := fsys.dirEntries(dir)
	files := 0
	for _, e := range entries {
		if e.Type().IsRegular() {
			files++
		}
	}
	l.files = slices.Grow(l.files, files) // spare capacity adds up: a repair keeps the listings of all partitions
	for _, e := range entries {
		l.add(dir, e)
	}
	l.addNotUnpacked(dir, entries) // in an archive, a link whose target wasn't archived is Unreadable
	l.dropMacOSFiles(dir)
	return l, withUserPath(dir, err)
}

// shareState creates the state that the files of this listing share (caches and the current view), and links each file to it.
func (l *listing) shareState() *sharedState {
	shared := newSharedState(l.fs)
	shared.currentAt.Store(new(l.began))
	for i := range l.files {
		l.files[i].shared = shared
	}
	return shared
}

func (l *listing) addIssue(path string, kind IssueKind, err error) {
	l.issues = append(l.issues, Issue{Path: path, Kind: kind, Err: err})
}

func (l *listing) add(dir string, d fs.DirEntry) {
	entry := Entry{Name: d.Name(), Path: filepath.Join(dir, d.Name()), ParsedName: ParseName(d.Name()), isListed: true}
	l.fs.beforeAccess(entry.Path)
	info, err := d.Info()
	if err == nil && info.Mode()&fs.ModeSymlink != 0 {
		info, err = l.follow(dir, &entry)
	}
	switch {
	case errors.Is(err, fs.ErrNotExist):
		l.addIssue(entry.Path, Vanished, newSharedState(l.fs).explainMissing(entry.Path, withoutPath(err)))
		return
	case err != nil:
		l.addIssue(entry.Path, Unreadable, withoutPath(err))
		return
	}
	entry.Size = l.fs.ShownSize(entry.Path, info.Size())
	entry.ModTime = info.ModTime()
	entry.Access = accessOf(info)
	if l.fs.InArchive(entry.Path) {
		entry.Access = Access{} // the file is in an archive, and the owner of its temporary copy is meaningless
	}
	onDisk := StatOnDisk(info)
	entry.inode = onDisk.inode.number
	entry.AllocatedBytes = min(entry.Size, onDisk.Bytes)
	entry.Sparse = entry.AllocatedBytes < entry.Size
	switch {
	case info.IsDir():
		l.dirs = append(l.dirs, entry)
	case info.Mode().IsRegular():
		l.files = append(l.files, entry)
	default:
		l.addIssue(entry.Path, NotAFile, fmt.Errorf("is a %s, not a file", readonly.TypeName(info.Mode())))
	}
}

// follow follows a symbolic link, and records an issue if it leads out of the
// directory.
func (l *listing) follow(dir string, entry *Entry) (fs.FileInfo, error) {
	link, err := l.fs.readLink(entry.Path)
	if err != nil {
		return nil, err
	}
	entry.Link = link
	info, err := l.fs.Stat(entry.Path)
	if err != nil {
		if errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("symbolic link to %q, which does not exist; if that is on another disk, mount it and run this again", link)
		}
		return nil, err
	}
	if !l.linkLeadsInside(dir, entry) {
		l.addIssue(entry.Path, LeadsOutside,
			fmt.Errorf("symbolic link to %q, outside of the directory; it is followed", link))
	}
	return info, nil
}

// linkLeadsInside reports whether a link leads to dir, or below it. Resolving a path takes a system call for each of
// its elements. So if several links name files of one directory, as in a repair's draft, that is resolved only once.
func (l *listing) linkLeadsInside(dir string, entry *Entry) bool {
	if !isAbsolutePathOfFile(entry.Link) {
		return l.fs.leadsInside(dir, entry.Path)
	}
	targetDir, _ := filepath.Split(entry.Link) // filepath.Dir would resolve "LINK/.." wrongly
	inside, known := l.dirIsInside[targetDir]
	if !known {
		inside = l.fs.leadsInside(dir, targetDir)
		if l.dirIsInside == nil {
			l.dirIsInside = map[string]bool{}
		}
		l.dirIsInside[targetDir] = inside
	}
	return inside
}

// isAbsolutePathOfFile reports whether path is absolute and names a regular file, and not another link.
func isAbsolutePathOfFile(path string) bool {
	if !filepath.IsAbs(path) {
		return false
	}
	info, err := os.Lstat(path)
	return err == nil && info.Mode().IsRegular()
}

// withoutPath returns the cause of a path error, because the path is reported
// elsewhere.
func withoutPath(err error) error {
	if p, ok := errors.AsType[*fs.PathError](err); ok {
		return p.Err
	}
	return err
}

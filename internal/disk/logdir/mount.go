package logdir

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// kafsck unpacks archives and compressed files into a temporary directory, but its output must show
// the user's paths, such as backup.tgz/orders-0. This file translates those paths to the unpacked
// copies. A mount is one such mapping, not a mount of the operating system.

// mounts maps archives and compressed files to the temporary copies into which they were unpacked.
// Each map is keyed by the path that the user sees. A memo's get stores a value if the path has none yet,
// whereas find only looks it up. Its flag used is false while it is empty.
type mounts struct {
	actual memo[string] // the real path of the content
	// compressed leads from 0.index to the mounted 0.index.gz, so that 0.log.gz can find its segment's other files.
	compressed memo[string]
	// replacements lead from a compressed file to the path that listings show in its place.
	replacements memo[string]
	replacing    memo[bool] // the set of paths that are values in replacements
	// notUnpacked has the names that an unpacked directory lacks. Unlike the other maps, it is keyed by the real
	// path, because links can give a directory several paths.
	notUnpacked memo[[]string]
	firstTimes  memo[time.Time] // see SetFirstTimes
}

// Mount shows the file or directory at actual under another path, such as the path of the archive
// from which it was unpacked. Unlike Replace, it doesn't change the listing of the parent directory.
func (fsys *FS) Mount(path, actual string) {
	path = filepath.Clean(path)
	remember(&fsys.mounts.actual, path, func() string { return actual })
	remember(&fsys.mounts.compressed, unpackedPath(path, actual), func() string { return path })
}

// ErrNotUnpacked is why a member that was passed to MarkNotUnpacked can't be read.
var ErrNotUnpacked = errors.New("the target of this link isn't in the archive; create the archive again with tar -h, which follows links")

// MarkNotUnpacked makes listings show these members of a mounted archive as unreadable. If they were simply
// absent, their records would count as lost.
func (fsys *FS) MarkNotUnpacked(archive string, members []string) {
	byDir := map[string][]string{}
	for _, member := range members {
		path := fsys.UnpackedPath(filepath.Join(archive, member))
		if dir := realPath(filepath.Dir(path)); dir != "" {
			byDir[dir] = append(byDir[dir], filepath.Base(path))
		}
	}
	for dir, names := range byDir {
		slices.Sort(names)
		remember(&fsys.mounts.notUnpacked, dir, func() []string { return slices.Compact(names) })
	}
}

// addNotUnpacked adds an issue for each member of dir that wasn't unpacked, unless another member has its name.
func (l *listing) addNotUnpacked(dir string, sorted []fs.DirEntry) {
	if !l.fs.InArchive(dir) {
		return
	}
	byName := func(e fs.DirEntry, name string) int { return cmp.Compare(e.Name(), name) }
	names, _ := recall(&l.fs.mounts.notUnpacked, realPath(l.fs.UnpackedPath(dir)))
	for _, name := range names {
		if _, listed := slices.BinarySearchFunc(sorted, name, byName); !listed {
			l.addIssue(filepath.Join(dir, name), Unreadable, ErrNotUnpacked)
		}
	}
}

// readLink is os.Readlink with the mounts applied. An unpacked link always leads to another member of its archive.
// That target is made relative, so that it doesn't show the temporary directory.
func (fsys *FS) readLink(path string) (string, error) {
	actual := fsys.UnpackedPath(path)
	target, err := os.Readlink(actual)
	if err != nil || !fsys.InArchive(path) {
		return target, err
	}
	return filepath.Rel(realPath(filepath.Dir(actual)), cmp.Or(realPath(target), target))
}

// Replace makes a directory look as if a compressed file in it had been decompressed there:
// listings have the file at actual, under its own name, and not the compressed one. It is for
// copies of segments outside a broker's log dir, where 0.log.gz then counts as 0.log.
func (fsys *FS) Replace(compressed, actual string) {
	path := unpackedPath(compressed, actual)
	remember(&fsys.mounts.actual, path, func() string { return actual })
	remember(&fsys.mounts.replacements, filepath.Clean(compressed), func() string { return path })
	remember(&fsys.mounts.replacing, path, func() bool { return true })
}

// ListAsDir makes the listing of its parent show a mounted archive as a directory.
func (fsys *FS) ListAsDir(archive string) {
	archive = filepath.Clean(archive)
	remember(&fsys.mounts.replacements, archive, func() string { return archive })
}

// renamedInfo describes a file under another name.
type renamedInfo struct {
	fs.FileInfo
	name string
}

func (r renamedInfo) Name() string { return r.name }

func unpackedPath(compressed, actual string) string {
	return filepath.Join(filepath.Dir(compressed), filepath.Base(actual))
}

// UnpackedPath returns the path of a file's unpacked copy, or path itself if it isn't mounted. It doesn't resolve
// symbolic links. It is for system calls, never for output.
func (fsys *FS) UnpackedPath(path string) string {
	if fsys == nil || !fsys.mounts.actual.used.Load() {
		return path
	}
	clean := filepath.Clean(path)
	for at := clean; at != filepath.Dir(at); at = filepath.Dir(at) {
		if actual, ok := recall(&fsys.mounts.actual, at); ok {
			return actual + clean[len(at):]
		}
	}
	return path
}

// InArchive reports whether path is an archive or in one: no command can change it.
func (fsys *FS) InArchive(path string) bool { return fsys.UnpackedPath(path) != path }

// isPackedFile reports whether path is itself an archive or a compressed file. The files next to an archive are
// unrelated to its content.
func (fsys *FS) isPackedFile(path string) bool {
	if !fsys.InArchive(path) {
		return false
	}
	_, mounted := recall(&fsys.mounts.actual, filepath.Clean(path))
	_, partOfListing := recall(&fsys.mounts.replacing, filepath.Clean(path))
	return mounted && !partOfListing
}

// IsPacked reports whether the file is a compressed one that is read by itself, and not as a member of a listing.
func (e *Entry) IsPacked() bool { return e.FS().isPackedFile(e.Path) }

// compressedForm returns the mounted file that would be at path if it were decompressed.
func (fsys *FS) compressedForm(path string) (string, bool) {
	if fsys == nil {
		return "", false
	}
	return recall(&fsys.mounts.compressed, path)
}

// withUnpackedSiblings returns a compressed file, and the other files of its segment that are
// compressed and mounted too. Uncompressed ones may be newer, so they don't belong to it.
func (e *Entry) withUnpackedSiblings() []Entry {
	fsys := e.FS()
	files := []Entry{*e}
	for _, kind := range SegmentKinds {
		path, ok := fsys.compressedForm(filepath.Join(filepath.Dir(e.Path), Sibling(e.Name, kind)))
		if !ok || kind == e.ParsedName.Kind {
			continue
		}
		if info, err := fsys.Stat(path); err == nil && info.Mode().IsRegular() {
			files = append(files, *fsys.entryOf(path, info))
		}
	}
	return files
}

// dirEntries is os.ReadDir with the mounts applied.
func (fsys *FS) dirEntries(dir string) ([]fs.DirEntry, error) {
	fsys.beforeAccess(dir)
	entries, err := os.ReadDir(fsys.UnpackedPath(dir))
	if fsys == nil || !fsys.mounts.replacements.used.Load() {
		return entries, err
	}
	for i, e := range entries {
		path, replaced := recall(&fsys.mounts.replacements, filepath.Join(dir, e.Name()))
		if !replaced {
			continue
		}
		if info, err := fsys.Stat(path); err == nil {
			entries[i] = fs.FileInfoToDirEntry(renamedInfo{info, filepath.Base(path)})
		}
	}
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return cmp.Compare(a.Name(), b.Name()) })
	return entries, err
}

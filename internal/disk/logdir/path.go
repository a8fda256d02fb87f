package logdir

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// realPath returns the absolute path with all symbolic links resolved, or "" if it doesn't exist.
func realPath(path string) string {
	if !filepath.IsAbs(path) {
		dir, err := os.Getwd()
		if err != nil {
			return ""
		}
		path = dir + string(filepath.Separator) + path // Join would resolve "LINK/.." wrongly
	}
	path, _ = filepath.EvalSymlinks(path)
	return path
}

// identity returns a string that is the same for all paths that lead to a file or directory, even
// through a bind mount. It is "" if there is none.
func (fsys *FS) identity(path string) string {
	at := realPath(fsys.UnpackedPath(path))
	if fsys == nil { // a nil FS is valid, but has no cache of identities
		return at
	}
	return remember(&fsys.identities, at, func() string {
		info, err := os.Stat(at)
		// Only directories are identified by inode. Hard links to one file, as in a copy made with cp -l, stay
		// distinct.
		if err != nil || !info.IsDir() || StatOnDisk(info).inode.number == 0 {
			return at
		}
		// On some file servers, a snapshot of a directory has the same inode as the original, so add the time.
		return fmt.Sprint(StatOnDisk(info).inode, info.ModTime().UnixNano())
	})
}

// Joinable returns a form of path that is safe for filepath.Join. Join removes "LINK/..", although
// the system resolves that to the parent of the link's target.
func Joinable(path string) string {
	if strings.Contains(path, "..") && !Same(path, filepath.Clean(path)) {
		if resolved, err := filepath.EvalSymlinks(path); err == nil {
			return resolved
		}
	}
	return path
}

// Same reports whether two paths lead to the same file or directory.
func Same(a, b string) bool {
	x, errX := os.Stat(a)
	y, errY := os.Stat(b)
	return errX == nil && errY == nil && os.SameFile(x, y)
}

// Parent returns the directory that contains path, also for "." and "..". Links are
// not followed, and nothing is made absolute.
func Parent(path string) string {
	clean := filepath.Clean(path)
	if base := filepath.Base(clean); base == "." || base == ".." {
		return filepath.Join(clean, "..")
	}
	return filepath.Dir(clean)
}

// leadsInside reports whether path leads to dir, or below it.
func (fsys *FS) leadsInside(dir, path string) bool {
	rel, err := filepath.Rel(realPath(fsys.UnpackedPath(dir)), realPath(fsys.UnpackedPath(path)))
	return err == nil && filepath.IsLocal(rel)
}

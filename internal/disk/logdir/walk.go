package logdir

import (
	"io/fs"
	"path/filepath"
	"slices"
)

// Walk passes each directory below root, and root itself, to visit with the names of its files. It
// leaves out directories such as .git and lost+found, the directories in which a repair keeps
// replaced files, support bundles, and entries that can't be listed. There is no limit on the depth. It
// doesn't list the directories for which skip reports true.
func (fsys *FS) Walk(root string, skip func(dir string) bool, visit func(dir string, files []string)) {
	s := search{root: root}
	var walk func(dir string, followedLink bool)
	walk = func(dir string, followedLink bool) {
		if skip(dir) || fsys.ctx.Err() != nil {
			return
		}
		entries, _ := fsys.dirEntries(dir) // whoever reads the directory reports it
		var files, dirs, links []string
		for _, e := range entries {
			path := filepath.Join(dir, e.Name())
			switch {
			case slices.Contains(skippedDirs, e.Name()):
			case e.IsDir():
				dirs = append(dirs, path)
			case e.Type()&fs.ModeSymlink == 0 || !fsys.isDir(path):
				files = append(files, e.Name())
			// To avoid cycles, follow at most one link on each path, and none that leads into or above root.
			case !followedLink && !s.overlapsRoot(fsys, path):
				links = append(links, path)
			}
		}
		if IsBundle(files) || dir != root && slices.Contains(files, RepairJournal) {
			return
		}
		visit(dir, files)
		for _, path := range dirs {
			walk(path, followedLink)
		}
		for _, path := range links {
			walk(path, true)
		}
	}
	walk(root, false)
}

func (fsys *FS) isDir(path string) bool {
	info, err := fsys.Stat(path)
	return err == nil && info.IsDir()
}

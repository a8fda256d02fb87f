package logdir

// Folder is a directory that is listed as a partition, whatever its name, together with the directories in it.
type Folder struct {
	*Partition
	Inside []Folder
}

// Folder lists a directory and what is below it, as far as that can be read. It follows symbolic links, but none that it
// has reached through another one, because they may form a loop.
func (fsys *FS) Folder(path string) Folder {
	const followLinks = true
	return fsys.folder(path, followLinks)
}

func (fsys *FS) folder(path string, followLinks bool) Folder {
	l, _ := fsys.readDir(path) // the check of the log dir reports a directory that doesn't belong there
	folder := Folder{Partition: newPartition(path, l)}
	for _, dir := range l.dirs {
		isLink := dir.Link != ""
		if followLinks || !isLink {
			folder.Inside = append(folder.Inside, fsys.folder(dir.Path, followLinks && !isLink))
		}
	}
	return folder
}

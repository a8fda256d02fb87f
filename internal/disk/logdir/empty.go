package logdir

import (
	"errors"
	"fmt"
	"slices"
)

// ErrEmpty means that a directory has nothing to read. Such an error also matches ErrNotKafka.
var ErrEmpty = errors.New("is empty")

const lostAndFound = "lost+found"

// emptyError says what an empty directory may be.
type emptyError struct{ message string }

func (e *emptyError) Error() string   { return e.message }
func (e *emptyError) Unwrap() []error { return []error{ErrEmpty, ErrNotKafka} }

// errIfEmpty returns an error if the directory has at most what a new file system and a failed startup
// leave: lost+found and .lock.
func (l *listing) errIfEmpty(path string) error {
	hasFiles := slices.ContainsFunc(l.files, func(e Entry) bool { return e.ParsedName.Kind != KindLock })
	hasDirs := slices.ContainsFunc(l.dirs, func(e Entry) bool { return e.Name != lostAndFound })
	if hasFiles || hasDirs || len(l.issues) > 0 {
		return nil
	}
	const causes = "It may be a new disk, a disk that isn't mounted, or the wrong path"
	if len(l.dirs) == 0 {
		return &emptyError{fmt.Sprintf("%s: this directory %v. %s", path, ErrEmpty, causes)}
	}
	why := causes
	if found, err := l.fs.readDir(l.dirs[0].Path); err == nil && !found.isEmpty() {
		why = "A file system check has put files into " + lostAndFound + ", which you can search with kafsck salvage --carve"
	}
	return &emptyError{fmt.Sprintf("%s: this directory %v except for %s. %s", path, ErrEmpty, lostAndFound, why)}
}

package finding

// A finding gets the name of its directory when it is made, and every rule about its partition reads that field. So the rules
// give the same answer for orders-0, for orders-0/ and for ".".

import (
	"path/filepath"

	"github.com/kafsck/kafsck/internal/base/text/dirname"
	"github.com/kafsck/kafsck/internal/finding/effect"
)

// Subject is the file that a finding is about. A listing supplies it, because that also knows the partition behind a link.
type Subject struct {
	Path    string
	DirName string // such as orders-0
}

// SubjectAt returns the Subject for a path on this machine that comes from no listing.
func SubjectAt(path string) Subject { return Subject{path, dirname.Above(path)} }

// SetFile makes the finding one about another file.
func (f *Finding) SetFile(file Subject) { f.File, f.DirName = file.Path, file.DirName }

// SetStoredFile is SetFile for a path that has nothing to do with the working directory, such as one in a bundle.
func (f *Finding) SetStoredFile(path string) {
	f.File = path
	f.DirName = filepath.Base(f.Dir())
}

// Dir returns the shortest path of the directory that has the finding's file.
func (f *Finding) Dir() string { return filepath.Join(f.File, "..") }

// Readers returns those who read the log of the finding's partition.
func (f *Finding) Readers() effect.Readers { return effect.ReadersOf(f.DirName) }

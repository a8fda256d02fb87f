package cmd

import (
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/ui"
)

// outputDir declares the directory into which a command copies the data of its PATHs.
func (f *flagSet) outputDir(to *string, name, usage string) {
	f.path(to, name, usage)
	f.output = to
}

// noteExposedOutput tells the user if the output couldn't be kept as private as its sources.
func (f *flagSet) noteExposedOutput(s *store.Store, p *ui.Printer) {
	if f.output != nil && *f.output != "" && place.Exposes(*f.output, s.GivenPaths()) {
		p.Note("note: more users can read the files in %s than the originals, because that file system doesn't let kafsck set permissions", *f.output)
	}
}

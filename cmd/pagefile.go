package cmd

import (
	"errors"

	"github.com/kafsck/kafsck/internal/ui/page"
)

// page declares the flags of a command that draws a segment into a file.
func (f *flagSet) page(to *page.File, what string) {
	f.path(&to.Path, "html", what+" on a web page, and write it to this new `FILE`", "html")
	f.bool(&to.Replace, "force", "with --html: replace an existing FILE")
}

func checkPage(f page.File) error {
	if f.Replace && f.Path == "" {
		return errors.New("--force only works with --html")
	}
	return nil
}

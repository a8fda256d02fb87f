package cmd

import (
	"errors"

	"github.com/kafsck/kafsck/internal/ui/page"
)

// page declares --html and --force for a command that draws a segment on a web page. what is the beginning of the
// help text of --html, and says what the page shows.
func (f *flagSet) page(to *page.File, what string) {
	const extension = "html" // shells complete the files that have it
	f.path(&to.Path, "html", what+" on a web page, and write it to this new `FILE`", extension)
	f.bool(&to.Replace, "force", "with --html: replace an existing FILE")
}

func checkPage(f page.File) error {
	if f.Replace && f.Path == "" {
		return errors.New("--force only works with --html")
	}
	return nil
}

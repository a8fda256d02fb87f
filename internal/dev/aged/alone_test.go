package aged_test

import (
	"os"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/dev/aged"
)

func (o operator) requireNoWarning(path string) {
	o.Helper()
	isTrue := func(l line) bool {
		return l.Severity == "info" || isLegal(l) || l.Code == "txnindex-mismatch" && aged.HidesAnAbort(l.File)
	}
	o.complain([]string{path}, slices.DeleteFunc(o.on([]string{path}, "sanity-check").of("finding"), isTrue))
}

func (o operator) emptyCleanerCheckpoints() {
	for _, dir := range o.Dirs() {
		if err := os.WriteFile(filepath.Join(dir, "cleaner-offset-checkpoint"), []byte("0\n0\n"), 0o644); err != nil {
			o.Fatal(err)
		}
	}
}

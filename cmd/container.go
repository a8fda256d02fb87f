package cmd

import (
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/ui"
)

// outputFlags are the flags of all commands whose value is a path that kafsck writes results to.
var outputFlags = []string{"keep-in", "out-dir", "out", "html", "digest", "state"}

// warnOfDiscardedOutput tells the printer about the container in which kafsck runs, and warns of each output that would
// be deleted with it. It is called before the command writes anything.
func (r *request) warnOfDiscardedOutput(s *store.Store, p *ui.Printer) {
	sources := s.GivenPaths()
	if len(sources) == 0 && s.Properties() != nil {
		sources = s.Properties().Dirs()
	}
	p.Container = place.FindContainer(s.FS(), sources)
	for _, name := range outputFlags {
		if r.changed(name) {
			p.WarnIfDiscarded(name, r.set.Lookup(name).Value.String())
		}
	}
}

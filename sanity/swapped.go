package sanity

import (
	"strings"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
)

// afterSwaps runs a check on the segments that a broker has after its next startup. Startup finishes an interrupted
// compaction by putting complete .swap files in place of the old segments, so the old segments aren't read. p.listing
// is replaced while check runs.
func (p *partitionCheck) afterSwaps(check func()) {
	listed := p.listing
	p.listing = listed.AfterSwaps()
	check()
	p.listing = listed
	// For a warning or an error in a .swap file, add why that file matters.
	for _, f := range p.report.findings {
		if f.Severity > finding.Info && f.Broker != "" && !f.Code.Unchecked() && logdir.ParseName(baseName(f.File)).Suffix == logdir.Swap {
			f.Broker = "at the next startup, this file becomes " + strings.TrimSuffix(baseName(f.File), ".swap") + "; after that, " + f.Broker
		}
	}
}

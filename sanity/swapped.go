package sanity

import (
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
)

// afterSwaps runs a check on the segments that a broker has after its next start. It
// never reads those that complete .swap files replace.
func (p *partitionCheck) afterSwaps(check func()) {
	listed := p.p
	p.p = listed.AfterSwaps()
	p.replaced = replacedFiles(listed, p.p)
	check()
	p.p = listed
	for _, f := range p.report.findings {
		if f.Severity > finding.Info && f.Broker != "" && !f.Code.Unchecked() && logdir.ParseName(baseName(f.File)).Suffix == logdir.Swap {
			f.Broker = "replaces the old file at the next start; " + f.Broker
		}
	}
}

// replacedFiles returns the files of a listing that are gone after the swaps.
func replacedFiles(listed, swapped *logdir.Partition) []logdir.Entry {
	if listed == swapped {
		return nil
	}
	stays := map[string]bool{}
	for _, e := range swapped.Files() {
		stays[e.Path] = true
	}
	return slices.DeleteFunc(listed.Files(), func(e logdir.Entry) bool { return stays[e.Path] })
}

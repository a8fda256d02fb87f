package status

import (
	"slices"

	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/triage"
)

// An .index that has lost its entries costs CPU, but no records. So it is listed apart from the problems, and is no
// objection to startup.

// slowIndexes returns the warnings about indexes that make fetches scan the log, unless startup rebuilds them.
func (s *Report) slowIndexes() (warnings []*finding.Finding) {
	for _, d := range s.Dirs {
		for _, r := range d.Replicas {
			warnings = append(warnings, slowIndexesOf(r)...)
		}
	}
	return warnings
}

func slowIndexesOf(r *facts.Replica) (warnings []*finding.Finding) {
	for _, f := range r.Findings {
		if finding.OnlySlowsFetches(f) && !r.StartupRemovesDamage(f) {
			warnings = append(warnings, f)
		}
	}
	return warnings
}

// withSlowIndexes extends the paths of a rebuild that is needed anyway, so that it fixes every index that the screen names.
func (a adviser) withSlowIndexes(paths []string) []string {
	for _, path := range a.IndexRebuilds(func(r *facts.Replica) bool { return slowIndexesOf(r) != nil }) {
		if !slices.Contains(paths, path) && !a.store.FS().ReadOnly(path) {
			paths = append(paths, path)
		}
	}
	return paths
}

// offerFasterFetches advises rebuilding the slow indexes of a broker that may start, because that is only possible while
// it is stopped.
func (a adviser) offerFasterFetches() {
	r := a.report
	isReadOnly := func(f *finding.Finding) bool { return a.store.FS().ReadOnly(f.File) }
	slow := slices.DeleteFunc(r.slowIndexes(), isReadOnly)
	start := r.NextStep()
	onlyStartRemains := r.Start == facts.Yes && len(start.Commands) == 0
	if !onlyStartRemains || len(slow) == 0 {
		return
	}
	r.Next = triage.Next(a.store, slow)
	r.Next.Why = "it is safe to start the broker now, but that doesn't repair the indexes"
	if !start.IsZero() {
		start.Why = ""
		r.Next.Later = append(r.Next.Later, start)
	}
}

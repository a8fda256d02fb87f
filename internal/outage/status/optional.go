package status

// Some faults of derived files are no objection to startup, although they outlast it. An .index that has lost its entries only
// costs CPU. A follower writes its .txnindex by itself, and the broker has run with that file. And startup doesn't need an
// older producer snapshot. This file offers to rebuild such files beside a yes.

import (
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/segments/triage"
)

func hasOptionalRebuild(f *finding.Finding) bool {
	return finding.OnlySlowsFetches(f) || finding.IsFollowersEntry(f)
}

// lastingFaults returns the findings of a kind, unless startup rebuilds their files.
func (s *Report) lastingFaults(isOfKind func(*finding.Finding) bool) (faults []*finding.Finding) {
	for _, d := range s.Dirs {
		for _, r := range d.Replicas {
			faults = append(faults, lastingFaultsOf(r, isOfKind)...)
		}
	}
	return faults
}

func lastingFaultsOf(r *facts.Replica, isOfKind func(*finding.Finding) bool) (faults []*finding.Finding) {
	for _, f := range r.Findings {
		if isOfKind(f) && !r.Name.Marker.IsDeleteOrStray() && !r.StartupRemovesDamage(f) {
			faults = append(faults, f)
		}
	}
	return faults
}

// HiddenAborts returns the warnings that consumers may get aborted records because of an entry that a follower has written.
func (s *Report) HiddenAborts(names Names) []FindingObject {
	return findingObjects(names, s.lastingFaults(finding.IsFollowersEntry)...)
}

// withOptionalIndexes extends the paths of a rebuild that is needed anyway, so that it fixes every index that the screen names.
func (a adviser) withOptionalIndexes(paths []string) []string {
	for _, path := range a.IndexRebuilds(func(r *facts.Replica) bool { return lastingFaultsOf(r, hasOptionalRebuild) != nil }) {
		if !slices.Contains(paths, path) && !a.store.FS().ReadOnly(path) {
			paths = append(paths, path)
		}
	}
	return paths
}

// offerOptionalRebuild advises the rebuild to a broker that may start, because it is only possible while the broker is stopped.
func (a adviser) offerOptionalRebuild() {
	r := a.report
	start := r.NextStep()
	if onlyStartRemains := r.Start == facts.Yes && len(start.Commands) == 0; !onlyStartRemains {
		return
	}
	step := a.optionalRebuild()
	if step.IsZero() {
		return
	}
	r.Next = step
	if !start.IsZero() {
		start.Why = ""
		r.Next.Later = append(r.Next.Later, start)
	}
}

// optionalRebuild returns the zero Step if there is nothing to rebuild.
func (a adviser) optionalRebuild() (step advice.Step) {
	isReadOnly := func(f *finding.Finding) bool { return a.store.FS().ReadOnly(f.File) }
	indexes := slices.DeleteFunc(a.report.lastingFaults(hasOptionalRebuild), isReadOnly)
	switch {
	case slices.ContainsFunc(a.report.Problems, (*repair.Remedy).IsIgnoredByStartup) && a.Next().Repairs():
		step = a.Commands().Apply("replace the damaged files", a.Narrowing()...)
		step.Why = "it is safe to start the broker now, but sanity-check fails as long as an older snapshot is damaged"
	case len(indexes) > 0:
		step = triage.Next(a.store, indexes)
		step.Why = "it is safe to start the broker now, but that doesn't repair the indexes"
	}
	return step
}

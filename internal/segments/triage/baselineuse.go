package triage

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/sanity"
)

// A baseline can stop working without failing a run: its paths may be spelled differently, or somebody may have repaired
// a fixture that was damaged on purpose. This file compares in that direction, from the baseline to the run.

// BaselineUse says what became of the findings of a baseline. The zero value is for a run without one.
type BaselineUse struct {
	// Unused means that no finding of the run matched one of the baseline.
	Unused bool
	// Gone has the files whose known findings the run would have found again, but didn't. It is sorted by path.
	Gone []KnownFinding
	// Outside is a finding of an unused baseline whose path the run doesn't have, if there is one. FoundAs is the
	// path under which the run has reported the same fault, or "".
	Outside *KnownFinding
	FoundAs string
}

// KnownFinding names a finding of a baseline.
type KnownFinding struct {
	File string
	Code finding.Code
}

// extentOfRun says which files a run has checked, and how. The zero value covers nothing.
type extentOfRun struct {
	paths  []string
	filter logdir.Filter
	depth  sanity.Depth
}

// reaches reports whether a file is one of the run's paths, or below one.
func (e *extentOfRun) reaches(file string) bool {
	return slices.Contains(e.paths, file) || e.isBelowPath(file)
}

func (e *extentOfRun) isBelowPath(file string) bool {
	return slices.ContainsFunc(e.paths, func(dir string) bool {
		if dir == "." {
			return !path.IsAbs(file) && !strings.HasPrefix(file, "../")
		}
		return strings.HasPrefix(file, strings.TrimSuffix(dir, "/")+"/")
	})
}

// wouldFind reports whether the run would have reported a finding if its fault were still there. In doubt it says no.
func (e *extentOfRun) wouldFind(f KnownFinding) bool {
	isAboutIndex := f.Code.Area() == finding.AreaIndex
	needsNoOtherFile := isAboutIndex || f.Code.Class() == finding.BrokenBytes
	switch {
	case e.filter.ChoosesSegments(), e.depth != sanity.Records && !isAboutIndex:
		return false
	case slices.Contains(e.paths, f.File):
		return needsNoOtherFile
	case e.filter.ChoosesPartitions():
		dir, isPartition := logdir.ParsePartitionDir(path.Base(path.Dir(f.File)))
		return isPartition && e.filter.Match(dir) && e.isBelowPath(f.File)
	}
	return e.isBelowPath(f.File)
}

// mostNewFindings is how many new findings are kept to recognise a baseline with other paths.
const mostNewFindings = 1000

// baselineTracker sees all findings of a run, including the hidden ones.
type baselineTracker struct {
	baseline   *Baseline
	matchedAny bool
	matched    map[*entry]bool
	// The known findings of a file don't count as gone if there is a new one about that file, about a directory or an
	// archive above it (changedPaths), or about its neighbours (changedDirs). The damage may only look different, or
	// be out of the check's reach.
	changedPaths, changedDirs map[string]bool
	newByName                 map[key]string // the paths of new findings, by their entry.nameKey
}

func newBaselineTracker(b *Baseline) *baselineTracker {
	return &baselineTracker{
		baseline: b, matched: map[*entry]bool{}, changedPaths: map[string]bool{}, changedDirs: map[string]bool{}, newByName: map[key]string{},
	}
}

func (t *baselineTracker) see(f *finding.Finding, d Decision) {
	if t.baseline == nil {
		return
	}
	file := portable(f.File)
	was := t.baseline.entryOf(f)
	t.matchedAny = t.matchedAny || was != nil
	if was != nil {
		t.matched[was] = true
	}
	if f.Code.Unchecked() || f.Code == finding.FileUnread {
		t.changedPaths[file] = true
	}
	isNew := was == nil && f.Severity > finding.Info
	if isNew {
		t.changedPaths[file] = true
	}
	if isNew && d.Shown || f.Code.Unchecked() {
		t.changedDirs[path.Dir(file)] = true
	}
	if isNew && len(t.newByName) < mostNewFindings {
		t.newByName[keyOf(string(f.Code), path.Base(file), f.Position, f.Slot, f.Offset)] = f.File
	}
}

func (t *baselineTracker) hasChanged(file string) bool {
	if t.changedDirs[path.Dir(file)] {
		return true
	}
	for ; file != path.Dir(file); file = path.Dir(file) {
		if t.changedPaths[file] {
			return true
		}
	}
	return false
}

// use ends a complete run. A finding below minSeverity is never reported as gone, because notes come and go with the date.
func (t *baselineTracker) use(run extentOfRun, minSeverity finding.Severity) BaselineUse {
	if t.baseline == nil {
		return BaselineUse{}
	}
	use := BaselineUse{Unused: !t.matchedAny}
	entries := slices.SortedFunc(maps.Values(t.baseline.known), func(a, b *entry) int {
		return cmp.Or(cmp.Compare(a.file.Value(), b.file.Value()), cmp.Compare(b.severity, a.severity), cmp.Compare(a.code.Value(), b.code.Value()))
	})
	for _, e := range entries {
		known := KnownFinding{File: e.file.Value(), Code: e.code.Value()}
		if foundAs := t.newByName[e.nameKey]; use.Unused && foundAs != "" {
			return BaselineUse{Unused: true, Outside: &known, FoundAs: foundAs}
		}
		if use.Unused && use.Outside == nil && len(run.paths) > 0 && !run.reaches(known.File) {
			use.Outside = &known
		}
		isUnmatched := !t.matched[e] && !known.Code.Unchecked() && e.severity >= minSeverity
		if isUnmatched && run.wouldFind(known) && !t.hasChanged(known.File) {
			use.Gone = append(use.Gone, known)
		}
	}
	use.Gone = slices.CompactFunc(use.Gone, func(a, b KnownFinding) bool { return a.File == b.File })
	return use
}

package faults

import (
	"cmp"
	"path/filepath"
	"slices"
	"sort"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// Fault has findings with a common cause, the most harmful one first. It is never empty.
type Fault []*finding.Finding

// Lead returns the finding that stands for the fault.
func (f Fault) Lead() *finding.Finding { return f[0] }

// Severity returns the highest severity of the findings.
func (f Fault) Severity() (highest finding.Severity) {
	for _, member := range f {
		highest = max(highest, member.Severity)
	}
	return highest
}

// IsKnown reports whether the baseline has the fault.
func (f Fault) IsKnown() bool { return f.Lead().Detail.Baseline }

// AreSeveral reports whether more than one of the faults is a warning or an error. Their details would then fill more than a
// screen. The list must be in the order of Group.
func AreSeveral(list []Fault) bool { return len(list) > 1 && list[1].Severity() > finding.Info }

// OfIndex reports whether a finding is a warning or an error about an index.
func OfIndex(f *finding.Finding) bool {
	return f.Code.Area() == finding.AreaIndex && f.Severity > finding.Info
}

// scope is what all findings of a fault have in common.
type scope struct {
	dir   string
	known bool
}

// Group returns the faults, the most harmful one first. It needs all findings of a partition at once.
func Group(findings []*finding.Finding) (all []Fault) {
	for _, related := range groupBy(findings, func(f *finding.Finding) scope { return scope{f.Dir(), f.Detail.Baseline} }) {
		all = append(all, groupInPartition(related)...)
	}
	for _, fault := range all {
		slices.SortStableFunc(fault, WorstFirst)
	}
	slices.SortStableFunc(all, func(a, b Fault) int { return WorstFirst(a.Lead(), b.Lead()) })
	putHeadlineFirst(all)
	return all
}

func groupInPartition(findings []*finding.Finding) []Fault {
	var ofLogs, ofIndexes, orphans []*finding.Finding
	var others []Fault
	for _, f := range findings {
		switch {
		case isPlacedInLog(f):
			ofLogs = append(ofLogs, f)
		case OfIndex(f):
			ofIndexes = append(ofIndexes, f)
		case f.Code == finding.FileOrphan && f.Severity > finding.Info:
			orphans = append(orphans, f)
		default:
			others = append(others, Fault{f})
		}
	}
	inLogs := joinTouching(ofLogs)
	lost := lossesIn(inLogs)
	byFile := groupBy(ofIndexes, func(f *finding.Finding) string { return f.File })
	for _, fault := range append(byFile, groupBy(orphans, baseOffsetOf)...) {
		if i, isSymptom := lost.causeOf(fault); isSymptom {
			inLogs[i] = append(inLogs[i], fault...)
		} else {
			others = append(others, fault)
		}
	}
	return append(inLogs, others...)
}

// groupBy keeps the order in which the keys first occur.
func groupBy[K comparable](findings []*finding.Finding, keyOf func(*finding.Finding) K) (groups []Fault) {
	at := map[K]int{}
	for _, f := range findings {
		key := keyOf(f)
		if _, exists := at[key]; !exists {
			at[key] = len(groups)
			groups = append(groups, nil)
		}
		groups[at[key]] = append(groups[at[key]], f)
	}
	return groups
}

func baseOffsetOf(f *finding.Finding) int64 {
	return logdir.ParseName(filepath.Base(f.File)).BaseOffset
}

// isPlacedInLog reports whether a finding is about damaged bytes or missing records at a certain place in a log.
func isPlacedInLog(f *finding.Finding) bool {
	isDamage := f.Code.IsUnreadable() && f.Position >= 0
	isLoss := f.Code == finding.RecordsMissing && !finding.OnlyUnchecked(f)
	return f.Severity > finding.Info && (isDamage || isLoss)
}

// joinTouching joins the findings of a log whose bytes touch or overlap. Missing records take no bytes, and without a
// position they are missing from the beginning of their file.
func joinTouching(findings []*finding.Finding) (joined []Fault) {
	slices.SortStableFunc(findings, func(a, b *finding.Finding) int {
		return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Position, b.Position))
	})
	var end int64 // of the last fault
	for i, f := range findings {
		if i == 0 || f.File != findings[i-1].File || f.Position > end {
			joined = append(joined, nil)
			end = 0
		}
		joined[len(joined)-1] = append(joined[len(joined)-1], f)
		end = max(end, f.Position, f.EndPosition)
	}
	return joined
}

// loss is a finding about missing records, with the number of its fault.
type loss struct {
	*finding.Finding
	fault int
}

// losses are those of one partition, in the order of their offsets.
type losses []loss

func lossesIn(inLogs []Fault) (lost losses) {
	for i, fault := range inLogs {
		for _, f := range fault {
			if f.Code == finding.RecordsMissing {
				lost = append(lost, loss{f, i})
			}
		}
	}
	slices.SortStableFunc(lost, func(a, b loss) int { return cmp.Compare(a.Offset, b.Offset) })
	return lost
}

// causeOf returns the fault whose missing records explain the findings about an index. An index at which startup fails
// stays a fault of its own, because the loss doesn't say that.
func (l losses) causeOf(ofIndex Fault) (fault int, found bool) {
	base := baseOffsetOf(ofIndex.Lead())
	i := sort.Search(len(l), func(i int) bool { return l[i].LastOffset >= base })
	if i == len(l) || slices.ContainsFunc(ofIndex, func(f *finding.Finding) bool { return f.Does(finding.StartupFails) }) {
		return 0, false
	}
	concernsSegment := l[i].Offset <= base || baseOffsetOf(l[i].Finding) == base
	hasOtherDamage := slices.ContainsFunc(ofIndex, func(f *finding.Finding) bool {
		return f.Code != finding.FileOrphan && !finding.SuggestsLongerLog(*f)
	})
	return l[i].fault, concernsSegment && !hasOtherDamage
}

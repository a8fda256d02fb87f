package diagnostic

import (
	"cmp"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/segments/triage/faults"
	"github.com/kafsck/kafsck/internal/ui/paint"
)

// This file fits the entries of many faults into the rows of a screen.

// fewestEntries are shown even if there is no room for them.
const fewestEntries = 3

// Entries returns an entry for each fault. The list must have the most harmful fault first. Harmless faults of one kind
// share an entry. If the entries need more than mostRows rows, they are shortened, beginning with the last. Then the faults
// with one code share an entry, beginning with the most frequent code. Only then are entries left out, and a line counts
// them. With mostRows 0, there is no limit, and each fault has its own entry.
func (l Layout) Entries(all []faults.Fault, mostRows int) []string {
	if mostRows == 0 {
		return l.entryLines(all, len(all))
	}
	var list []faults.Fault
	repeated := repeatedCodes(all)
	for merged := range len(repeated) + 1 {
		list, l.sharing = shareEntries(all, repeated[:merged])
		for withEffect := len(list); withEffect >= 0 && len(list) <= mostRows; withEffect-- {
			if text.Rows(l.plain().entryLines(list, withEffect), l.Width) <= mostRows {
				return l.entryLines(list, withEffect)
			}
		}
	}
	for shown := min(len(list), max(mostRows, fewestEntries)); ; shown-- {
		leftOut := l.leftOut(list[shown:])
		if text.Rows(append(l.plain().entryLines(list[:shown], 0), leftOut...), l.Width) <= mostRows || shown <= fewestEntries {
			return append(l.entryLines(list[:shown], 0), leftOut...)
		}
	}
}

// plain returns the layout for counting rows, in which colour codes take no room.
func (l Layout) plain() Layout {
	l.Palette = paint.Palette{}
	return l
}

// entryKind is what the faults that share an entry have in common.
type entryKind struct {
	code     finding.Code
	severity finding.Severity
	effect   string // only of harmless faults
}

func codeOf(f faults.Fault) entryKind { return entryKind{code: f.Lead().Code, severity: f.Severity()} }

// repeatedCodes returns the codes of enough faults that sharing an entry saves rows, the most frequent one first.
func repeatedCodes(list []faults.Fault) (codes []entryKind) {
	counts := map[entryKind]int{}
	for _, fault := range slices.Backward(list) { // of two equally frequent codes, the more harmless one comes first
		code := codeOf(fault)
		if counts[code]++; counts[code] == 2 {
			codes = append(codes, code)
		}
	}
	slices.SortStableFunc(codes, func(a, b entryKind) int { return cmp.Compare(counts[b], counts[a]) })
	return codes
}

// others are the faults that share the entry of another one.
type others struct {
	faults   int
	sentence string // the last one of that entry
}

// shareEntries keeps only the first of the faults with one of some codes, and of the harmless faults of each kind. It
// returns the others by the finding whose entry they share.
func shareEntries(list []faults.Fault, codes []entryKind) (kept []faults.Fault, sharing map[*finding.Finding]others) {
	const fewestHarmless = 3
	kinds := make([]entryKind, len(list))
	alike := map[entryKind][]faults.Fault{}
	for i, fault := range list {
		kind := codeOf(fault)
		if !slices.Contains(codes, kind) {
			if !fault.IsHarmless() {
				continue
			}
			kind.effect = fault.BriefEffect()
		}
		kinds[i] = kind
		alike[kind] = append(alike[kind], fault)
	}
	sharing = map[*finding.Finding]others{}
	for i, fault := range list {
		switch group := alike[kinds[i]]; {
		case len(group) < fewestHarmless && !slices.Contains(codes, kinds[i]):
			kept = append(kept, fault)
		case group[0].Lead() == fault.Lead():
			kept = append(kept, fault)
			sharing[fault.Lead()] = others{len(group) - 1, aboutOthers(fault, group[1:])}
		}
	}
	return kept, sharing
}

// aboutOthers counts the faults that share the entry of the first. Unless they are harmless, their offsets and effects
// may differ, so it says where they are.
func aboutOthers(first faults.Fault, rest []faults.Fault) string {
	differs := func(f faults.Fault) bool { return !f.IsHarmless() || f.BriefEffect() != first.BriefEffect() }
	if first.IsHarmless() && !slices.ContainsFunc(rest, differs) {
		return "the same in " + text.Count(len(rest), "more file")
	}
	var places []string
	isListed := map[string]bool{}
	for _, fault := range rest {
		if place := placeOf(fault.Lead()); !isListed[place] {
			isListed[place] = true
			places = append(places, place)
		}
	}
	return "and " + text.Number(len(rest)) + " more with this code, in " + text.FirstFew(places)
}

// leftOut counts the faults without an entry, and names their partitions as far as its line has room.
func (l Layout) leftOut(list []faults.Fault) []string {
	if len(list) == 0 {
		return nil
	}
	counts := map[string]int{}
	var words, places []string
	const mostPlaces = 4
	arePlacesKnown := true
	for _, fault := range list {
		word, _ := SeverityWord(fault.Lead().Code, fault.Severity())
		if fault.Lead().Code.Unchecked() {
			word += " path"
		}
		if counts[word] == 0 {
			words = append(words, word)
		}
		counts[word] += 1 + l.sharing[fault.Lead()].faults
		arePlacesKnown = arePlacesKnown && l.sharing[fault.Lead()].faults == 0
		if place := placeOf(fault.Lead()); len(places) <= mostPlaces && !slices.Contains(places, place) {
			places = append(places, place)
		}
	}
	for i, word := range words {
		words[i] = text.Count(counts[word], "more "+word)
	}
	count, hint := "and "+text.List(words, "and"), "; "+l.InFullFlag+" lists all"
	line := text.Quote(count + ", in " + text.List(places, "and") + hint)
	if !arePlacesKnown || len(places) > mostPlaces || text.Width(line) > l.Width {
		line = count + hint
	}
	return text.Wrap("", "  ", line, l.Width)
}

// placeOf returns the partition of a finding, or the name of its file if that is outside the partitions.
func placeOf(f *finding.Finding) string {
	if _, isPartition := logdir.PartitionOf(f); isPartition {
		return f.DirName
	}
	return filepath.Base(f.File)
}

package diagnostic

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/internal/triage/faults"
	"github.com/kafsck/kafsck/internal/ui/paint"
)

// This file fits the entries of many faults into the rows of a screen.

// fewestEntries are shown even if there is no room for them.
const fewestEntries = 3

// Entries returns an entry for each fault. The list must have the most harmful fault first. If the entries need more
// than mostRows rows, they are shortened and then left out, beginning with the last, and a line counts those that were
// left out. Harmless faults of one kind share an entry. With mostRows 0, there is no limit, and each fault has its own.
func (l Layout) Entries(list []faults.Fault, mostRows int) []string {
	if mostRows == 0 {
		return l.entryLines(list, len(list))
	}
	list, l.standsFor = mergeHarmless(list)
	plain := l
	plain.Palette = paint.Palette{} // colour codes take no room
	for withEffect := len(list); withEffect >= 0 && len(list) <= mostRows; withEffect-- {
		if text.Rows(plain.entryLines(list, withEffect), l.Width) <= mostRows {
			return l.entryLines(list, withEffect)
		}
	}
	for shown := min(len(list), max(mostRows, fewestEntries)); ; shown-- {
		leftOut := l.leftOut(list[shown:])
		if text.Rows(append(plain.entryLines(list[:shown], 0), leftOut...), l.Width) <= mostRows || shown <= fewestEntries {
			return append(l.entryLines(list[:shown], 0), leftOut...)
		}
	}
}

// mergeHarmless keeps only the first of the harmless faults of each kind, and says how many it stands for.
func mergeHarmless(list []faults.Fault) (merged []faults.Fault, standsFor map[*finding.Finding]int) {
	const fewestMerged = 3
	type kind struct {
		code     finding.Code
		severity finding.Severity
		effect   string
	}
	kindOf := func(f faults.Fault) kind { return kind{f.Lead().Code, f.Severity(), f.BriefEffect()} }
	alike := map[kind][]faults.Fault{}
	for _, fault := range list {
		if fault.IsHarmless() {
			alike[kindOf(fault)] = append(alike[kindOf(fault)], fault)
		}
	}
	standsFor = map[*finding.Finding]int{}
	for _, fault := range list {
		switch others := alike[kindOf(fault)]; {
		case !fault.IsHarmless() || len(others) < fewestMerged:
			merged = append(merged, fault)
		case others[0].Lead() == fault.Lead():
			merged = append(merged, fault)
			standsFor[fault.Lead()] = len(others)
		}
	}
	return merged, standsFor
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
		counts[word] += max(1, l.standsFor[fault.Lead()])
		arePlacesKnown = arePlacesKnown && l.standsFor[fault.Lead()] == 0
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
	dir := filepath.Base(logdir.Parent(f.File))
	if _, isPartition := logdir.ParsePartitionDir(dir); isPartition {
		return dir
	}
	return filepath.Base(f.File)
}

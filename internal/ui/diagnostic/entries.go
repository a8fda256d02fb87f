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
// left out. With mostRows 0, there is no limit.
func (l Layout) Entries(list []faults.Fault, mostRows int) []string {
	if mostRows == 0 {
		return l.entryLines(list, len(list))
	}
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

// leftOut counts the faults without an entry, and names their partitions as far as its line has room.
func (l Layout) leftOut(list []faults.Fault) []string {
	if len(list) == 0 {
		return nil
	}
	counts := map[string]int{}
	var words, places []string
	const mostPlaces = 4
	for _, fault := range list {
		word, _ := SeverityWord(fault.Lead().Code, fault.Severity())
		if fault.Lead().Code.Unchecked() {
			word += " path"
		}
		if counts[word]++; counts[word] == 1 {
			words = append(words, word)
		}
		if place := placeOf(fault.Lead()); len(places) <= mostPlaces && !slices.Contains(places, place) {
			places = append(places, place)
		}
	}
	for i, word := range words {
		words[i] = text.Count(counts[word], "more "+word)
	}
	count, hint := "and "+text.List(words, "and"), "; "+l.InFullFlag+" lists all"
	line := text.Quote(count + ", in " + text.List(places, "and") + hint)
	if len(places) > mostPlaces || text.Width(line) > l.Width {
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

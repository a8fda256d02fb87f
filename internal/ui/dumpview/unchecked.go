package dumpview

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/segments/dump"
	"github.com/kafsck/kafsck/internal/ui"
)

// uncheckedMark follows the offset of a row that may be wrong.
const uncheckedMark = "?"

// WarnUnchecked says which of the printed records may be wrong, and how to leave them out. It doesn't depend on the
// format, because Kafka's text and a format string have no place for a mark.
func WarnUnchecked(p *ui.Printer, format dump.Format, files []dump.Summary) {
	damaged := slices.DeleteFunc(slices.Clone(files), func(s dump.Summary) bool { return s.Unchecked.Records == 0 })
	total := int64(0)
	for _, s := range damaged {
		total += s.Unchecked.Records
	}
	switch len(damaged) {
	case 0:
	case 1:
		p.Warn("%s. %s", uncheckedIn(&damaged[0]), uncheckedAdvice(format, total))
	default:
		for i := range damaged {
			p.Warn("%s", uncheckedIn(&damaged[i]))
		}
		p.Warn("in all, %s may be wrong. %s", text.Count(total, "printed record"), uncheckedAdvice(format, total))
	}
}

// uncheckedIn lists every offset, because nothing else may identify those records.
func uncheckedIn(s *dump.Summary) string {
	u := &s.Unchecked
	var ranges []string
	for _, span := range u.Offsets {
		if span.First == span.Last {
			ranges = append(ranges, text.Int(span.First))
		} else {
			ranges = append(ranges, text.Int(span.First)+"-"+text.Int(span.Last))
		}
	}
	label := "offsets"
	switch {
	case u.IsWidened:
		label = "among offsets"
	case u.Offsets.Count() == 1:
		label = "offset"
	}
	return fmt.Sprintf("%s (%s %s) may be wrong, because %s is damaged", text.Count(u.Records, "printed record"), label, strings.Join(ranges, ", "), s.File)
}

func uncheckedAdvice(format dump.Format, records int64) string {
	advice := "To leave them out, add --skip-damaged"
	if records == 1 {
		advice = "To leave it out, add --skip-damaged"
	}
	switch format {
	case dump.Table:
		return `"` + uncheckedMark + `" marks such rows. ` + advice
	case dump.JSON, dump.Envelope:
		return `"checked":false marks such records. ` + advice
	}
	return advice
}

// NoteSkipped says how much a flag has left out because of damage, if anything.
func NoteSkipped(p *ui.Printer, flag string, files []dump.Summary) {
	batches := int64(0)
	for _, s := range files {
		batches += s.Skipped
	}
	if batches > 0 {
		p.Note("note: %s has left out records in %s", flag, text.Count(batches, "damaged batch"))
	}
}

package recoveryview

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/internal/ui"
)

// This file lists what broker startup would do to the files of a partition, for the text of kafsck recovery.

// housekeeping are the reasons for changes that merely follow from the changes to the log.
var housekeeping = []string{
	"epochs-outside-log", "of-deleted-segment", "of-recovered-segment",
	"snapshot-above-log-end", "snapshot-at-log-start", "snapshot-rebuilt", "snapshot-stray",
}

// isHousekeeping reports whether only --all lists a decision. The indexes and snapshots of a swapped segment
// just follow its log.
func isHousekeeping(d *startup.Decision) bool {
	swaps := d.Reason == "replaced-by-swap" || d.Reason == "swap-complete"
	followsLog := swaps && !strings.Contains(filepath.Base(d.File), ".log")
	return followsLog || slices.Contains(housekeeping, d.Reason)
}

// decisions describes what happens to the files. Decisions that are alike share a line.
func (s *forecastSection) decisions(f forecastView, all bool) {
	var listed []startup.Decision
	routine := map[startup.Action]int64{}
	for _, d := range f.Decisions {
		switch {
		case isRoutine(&d):
			routine[d.Action]++
		case d.Action == startup.Keep: // loading fails here, which the section has said already
		case all || !isHousekeeping(&d):
			listed = append(listed, d)
		}
	}
	var rows forecastSection
	for len(listed) > 0 {
		d := listed[0]
		files := 1
		for files < len(listed) && sameStep(&d, &listed[files]) {
			files++
		}
		listed = listed[files:]
		switch d.Action {
		case startup.RebuildIndex: // the action's name would look like kafsck's command
			rows.row("rebuild", "the indexes of "+f.decisionText(&d, files))
		case startup.Empty: // the action's name would look like a description of the file
			rows.row("truncate", "all of "+f.decisionText(&d, files))
		default:
			rows.row(string(d.Action), f.decisionText(&d, files))
		}
		if all && d.Text != "" && hasFindingAsReason(&d) {
			rows.row("", "details: "+exceptionLine(d.Text))
		}
	}
	// Routine work would only distract from a problem, and isn't completed if startup fails.
	if wanted := all || s.quiet; wanted && !s.fails {
		if n := routine[startup.Recover]; n > 0 {
			rows.row("recover", text.Count(n, "segment")+" (check all batches and rebuild the indexes)")
		}
		if n := routine[startup.Keep]; n > 0 {
			rows.row("keep", text.Count(n, "segment")+" without checking the contents")
		}
	}
	switch {
	case len(rows.lines) == 0:
		return
	case f.Loads:
		s.line("  at startup, the broker would:")
	default:
		s.line("  before it fails, the broker would:")
	}
	for _, line := range rows.lines {
		s.line("  %s", line)
	}
}

// isRoutine reports whether the broker leaves a segment alone, or recovers it without finding damage. The action
// Keep only says that the file doesn't change. That is also so if the broker fails to load the file, but then
// Position is the byte at which it fails instead of −1.
func isRoutine(d *startup.Decision) bool {
	untouched := d.Action == startup.Keep && d.Position < 0
	return untouched || d.Action == startup.Recover
}

// sameStep reports whether the next decision needs no line of its own, as every loss does.
func sameStep(d, next *startup.Decision) bool {
	alike := next.Action == d.Action && next.Reason == d.Reason && d.Position < 0 && next.Position < 0
	return alike && !d.Lost.Any() && !next.Lost.Any()
}

// hasFindingAsReason reports whether the reason of a decision is shown as the title and code of a finding. These
// explain it well enough, so only --all adds the details in d.Text, such as the broker's exception.
func hasFindingAsReason(d *startup.Decision) bool {
	_, isFinding := finding.ParseCode(recoveryReason(d.Reason))
	return isFinding
}

// decisionText describes what happens to a file, or to several files that begin with this one.
func (f forecastView) decisionText(d *startup.Decision, files int) string {
	line := filepath.Base(d.File)
	switch {
	case files > 1:
		line += " and " + text.Count(files-1, "more file")
	case d.Action == startup.Truncate:
		line += fmt.Sprintf(" at position %d of %d", d.Position, d.SizeBefore)
	case d.Action == startup.Split:
		line += fmt.Sprintf(" at position %d", d.Position)
	}
	if d.FormatTooNew {
		line += ": " + f.unknownFormatText()
	} else {
		line += ": " + reasonText(d.Reason)
	}
	if d.Text != "" && !hasFindingAsReason(d) {
		line += " (" + exceptionLine(d.Text) + ")"
	}
	inHeadline := d.Lost == f.Lost && f.headlineHasLoss()
	switch {
	case inHeadline: // the first line of the section has already described this loss
	case d.Lost.Batches > 0:
		line += "; this loses " + text.Count(d.Lost.Records, "record") + ui.LossOffsets(d.Lost.FirstOffset, d.Lost.LastOffset)
	case d.Lost.Any():
		line += "; this removes " + text.Size(d.Lost.Bytes) + " of incomplete data"
	case d.Action == startup.Truncate && f.Replica.EndIsTorn:
		line += "; the zeros may have been records"
	case d.Action == startup.Truncate:
		line += "; the removed part has no records"
	}
	return line
}

// unknownFormatText says why the simulated release takes intact batches for damage.
func (f forecastView) unknownFormatText() string {
	return "Kafka " + f.Options.Version.Name() + " is too old to read the format of these batches"
}

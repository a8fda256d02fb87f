package statusview

import (
	"cmp"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/status"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/damageview"
)

// addTable adds the table of damage, with a form for each number of rows.
func (v statusView) addTable(l *layout) {
	const rowsInPipe = 15
	options := damageview.Options{Width: v.p.Width(), All: v.All}
	if v.All || v.showsDetails {
		options.Details = v.problemTexts()
	}
	table := damageview.New(v.rows(), options)
	l.reuse = optional(table.ReuseNote())
	l.lossRows = table.LossRows()
	if v.All || table.Len() == 0 {
		l.table = required(table.Lines(table.Len()))
		return
	}
	mostRows := min(table.Len(), cmp.Or(v.p.Room(), rowsInPipe))
	l.table = new(part)
	for shown := 1; shown <= mostRows; shown++ {
		l.table.forms = append(l.table.forms, table.Lines(shown))
	}
	l.omitsRows = mostRows < table.Len()
	l.omitsDetails = options.Details == nil
}

// rows returns nil if the broker only has routine work, such as trimming the preallocated files that a crash leaves.
func (v statusView) rows() status.Damage {
	if len(v.Problems) == 0 && !slices.ContainsFunc(v.Damage, (*status.DamageRow).CostsRecords) {
		return nil
	}
	if v.All || v.deletedText() == "" {
		return v.Damage
	}
	return v.Damage.Where(func(row *status.DamageRow) bool { return !row.IsDeletedPartition() }) // a risk line has those
}

// problemTexts returns the details of the table, which give the code of each problem and what to do about it.
func (v statusView) problemTexts() func(*status.DamageRow) []string {
	textsAt := make(map[string][]string)
	for _, x := range v.Problems {
		detail := string(x.Code)
		switch {
		case x.Partition == nil && x.Code == finding.FileName: // the name is the fault, and the table may shorten it
			detail += " " + filepath.Base(x.Path)
		case x.Partition != nil && len(v.LogDirs) > 1:
			detail += " in " + x.Path
		}
		switch {
		case len(x.Ranges) > 1:
			detail += ", " + x.Ranges.String()
		case len(x.Ranges) == 1:
			detail += ui.LossOffsets(x.Ranges[0].First, x.Ranges[0].Last)
		case x.NamesAffectedOffsets():
			detail += ui.LossOffsets(int64(x.FirstOffset), int64(x.LastOffset))
		}
		switch toDo := cmp.Or(x.ToDo, x.Why); {
		case x.Action == advice.ToStart:
			detail += ": nothing to do, because " + toDo
		case x.Code == finding.LogStartLost && x.Action == advice.ToRestore && v.next.LogStarts != nil: // the list below has it
		case toDo != "" && (v.All || toDo != v.next.Step.Instruction):
			detail += ": " + toDo
		}
		if place := *cmp.Or(x.Partition, &x.Path); !slices.Contains(textsAt[place], detail) {
			textsAt[place] = append(textsAt[place], detail)
		}
	}
	return func(row *status.DamageRow) []string { return textsAt[row.Place()] }
}

package dumpview

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/segments/dump"
	"github.com/kafsck/kafsck/internal/ui"
)

// NoteDeleted says in one line that the output has records that DeleteRecords has deleted, however many partitions have some.
func NoteDeleted(p *ui.Printer, files []dump.Summary) {
	if note := deletedNote(dump.DeletedPartitions(files)); note != "" {
		p.Note("note: %s", note)
	}
}

func deletedNote(partitions []dump.DeletedPartition) string {
	if len(partitions) == 0 {
		return ""
	}
	first := partitions[0]
	var note string
	switch {
	case first.LikelyBelow == 0:
		note = fmt.Sprintf("the output includes deleted records: the log start offset of %s is %d", first.Path, first.Below)
	case first.Below == 0:
		note = fmt.Sprintf("the output probably includes deleted records: the leader epochs of %s begin at offset %d", first.Path, first.LikelyBelow)
	default:
		note = fmt.Sprintf("the output includes deleted records: the log start offset of %s is %d, or probably %d by now",
			first.Path, first.Below, first.LikelyBelow)
	}
	if more := len(partitions) - 1; more > 0 {
		note += " (and likewise in " + text.Count(more, "more partition") + ")"
	}
	return note
}

package lookupview

import (
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/kafka/broker/isolation"
	"github.com/kafsck/kafsck/internal/segments/lookup"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/page"
)

// costTable is the output of --format table: one line for each partition, with the outcome and the costs.
type costTable struct {
	rows        [][]string
	hasBoundary bool // a row has an offset such as the log end offset, at which there is no record
}

func (t *costTable) add(in *lookup.Partition, r *lookup.Result) {
	o := lookupObject(in, r)
	var segment, offset, timestamp, position *int64
	if o.Segment != nil {
		segment = &o.Segment.BaseOffset
	}
	if o.Found != nil {
		offset = o.Found.Offset
		timestamp = o.Found.Timestamp
		position = &o.Found.BatchPosition
	}
	if o.Special != nil {
		offset = o.Special.Offset
	}
	if offset != nil && o.Found == nil {
		t.hasBoundary = true
	}
	indexReads := len(o.EntriesRead) + len(o.TimeEntriesRead)
	t.rows = append(t.rows, []string{
		in.Path, ui.CellOf(segment), ui.CellOf(offset), ui.CellOf(timestamp), ui.CellOf(position),
		ui.CellOf(o.StartPosition), text.Int(indexReads), text.Int(o.BatchesScanned), text.Int(o.BytesScanned), text.Int(o.RecordsScanned),
	})
}

// show prints the table, and below it the sentences about all paths.
func (t *costTable) show(p *ui.Printer, sentences []string) {
	if len(t.rows) == 0 {
		return
	}
	p.Table([]string{
		"path", "segment", "found offset", "timestamp", "batch position",
		"scan start", "index reads", "batches scanned", "bytes scanned", "records scanned",
	}, t.rows)
	if t.hasBoundary {
		p.NoteBelowTable("An offset without a timestamp or position is a boundary of the log, not a record.")
	}
	p.NoteBelowTable("The last five columns show the cost of this lookup.")
	for _, sentence := range sentences {
		p.NoteBelowTable(sentence)
	}
}

// missingFromTable returns the parts of a result for which the table has no column.
func missingFromTable(in *lookup.Partition, r *lookup.Result) (notes []string) {
	if in.FindsDeleted(r) {
		notes = append(notes, "note: this record is deleted: the log starts at offset "+text.Int(in.LogStart))
	}
	if f := r.Found; f != nil && f.Status != isolation.StatusCommitted {
		notes = append(notes, "note: this is "+statusTexts[f.Status].record)
	}
	if r.Next != nil {
		notes = append(notes, "note: consumers skip this control record; "+nextRecord(in, r))
	}
	if m := r.Missed; m != nil {
		notes = append(notes, "note: a broker finds nothing, but a later segment has a record at or after this time: "+missedRecord(&m.Found))
	}
	if warning := page.DamagedTarget(r); warning != "" {
		notes = append(notes, "warning: "+warning)
	}
	if answer := page.BrokerAnswer(r); answer != "" {
		notes = append(notes, "the table has the log's answer. A broker "+answer)
	}
	return notes
}

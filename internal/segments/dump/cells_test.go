package dump

import (
	"bytes"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/recordbatch"
)

func isSameCell(a, b Cell) bool {
	return bytes.Equal(a.Text, b.Text) && a.IsNull == b.IsNull && a.IsCut == b.IsCut
}

func TestACellIsOnlyNullIfTheRecordLacksThatPart(t *testing.T) {
	for _, c := range []struct {
		record     recordbatch.Record
		key, value Cell
	}{
		{recordbatch.Record{HasKey: true, Key: []byte("k")}, Cell{Text: []byte("k")}, Cell{IsNull: true}},
		{recordbatch.Record{HasValue: true}, Cell{IsNull: true}, Cell{}},
	} {
		w := renderer{logDump: &logDump{Options: optionsOf(t, "")}, out: new(rendered)}
		w.addRow(&c.record, decoded{})
		if row := w.out.rows[0]; !isSameCell(row.Key, c.key) || !isSameCell(row.Value, c.value) {
			t.Errorf("%+v gives %+v", c.record, row)
		}
	}
}

func TestACellPrefersTheDecodedTextAndKeepsItWhole(t *testing.T) {
	text := strings.Repeat("x", longValue)
	if cell := new(rendered).newCell([]byte("raw"), []byte(text), hexText); !isSameCell(cell, Cell{Text: []byte(text)}) {
		t.Errorf("the cell has %d bytes that begin with %.10q; IsCut is %v", len(cell.Text), cell.Text, cell.IsCut)
	}
}

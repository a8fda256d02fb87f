package dumpview

import (
	"bytes"
	"io"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/segments/dump"
	"github.com/kafsck/kafsck/internal/ui"
)

func tableOf(t *testing.T, out io.Writer, rows ...dump.Row) *RecordTable {
	table := &RecordTable{p: ui.New(out, io.Discard, ui.Options{Color: ui.Never})}
	if err := table.WriteRows(rows); err != nil {
		t.Fatal(err)
	}
	return table
}

func (t *RecordTable) end() {
	t.Flush()
	t.p.Flush()
}

func TestRecordTableShowsUnusualRecords(t *testing.T) {
	var out bytes.Buffer
	tableOf(t, &out,
		dump.Row{Offset: 9, Timestamp: -1, Key: dump.Cell{IsNull: true}},
		dump.Row{Offset: 10, Key: dump.Cell{Text: []byte("é\n")}, Value: dump.Cell{Text: []byte("\x1b[2J\xff")}},
		dump.Row{Offset: 1234567, Timestamp: math.MaxInt64, Value: dump.Cell{Text: []byte("long"), IsCut: true}},
	).end()
	want := ` offset  time (UTC)               key      value
      9  -                        (null)   (empty)
     10  1970-01-01 00:00:00.000  é\n      \x1b[2J\xff
1234567  9223372036854775807      (empty)  long…
`
	if out.String() != want {
		t.Errorf("got:\n%swant:\n%s", &out, want)
	}
}

func TestRecordTableHasTheTimeOfEachRecord(t *testing.T) {
	var table RecordTable
	for _, ms := range []int64{0, 999, 1000, 1_790_000_000_123, 1_790_000_000_007, 1_790_000_001_050, 40, lastDate} {
		if got, want := string(table.appendTime(nil, ms)), time.UnixMilli(ms).UTC().Format(time.DateTime+".000"); got != want {
			t.Errorf("%d is %s, want %s", ms, got, want)
		}
	}
	if year := time.UnixMilli(lastDate + 1).UTC().Year(); year != 10000 {
		t.Errorf("lastDate is followed by the year %d", year)
	}
}

func TestRecordTableCopiesTheCells(t *testing.T) {
	var out bytes.Buffer
	value := []byte("first")
	table := tableOf(t, &out, dump.Row{Value: dump.Cell{Text: value}})
	copy(value, "later")
	if table.end(); !strings.HasSuffix(out.String(), " first\n") {
		t.Errorf("got:\n%s", &out)
	}
}

func TestRecordTableFitsTheTerminal(t *testing.T) {
	long := dump.Cell{Text: []byte(strings.Repeat("ü", 200))}
	for columns := 64; columns <= 140; columns++ {
		var out bytes.Buffer
		table := tableOf(t, ui.Screen{Writer: &out, Columns: columns, Rows: 24}, dump.Row{Offset: math.MaxInt64, Key: long, Value: long})
		table.end()
		if row := strings.Split(out.String(), "\n")[1]; text.Width(row) != columns || !table.shortened {
			t.Errorf("%d columns: %s", columns, row)
		}
	}
}

func TestRecordTableHoldsOnlySomeRows(t *testing.T) {
	const records = 1000
	var out bytes.Buffer
	row := dump.Row{Value: dump.Cell{Text: []byte(strings.Repeat("x", mostHeldBytes/100))}}
	table := tableOf(t, &out, slices.Repeat([]dump.Row{row}, records)...)
	held := len(table.held)
	table.end()
	if lines := strings.Count(out.String(), "\n"); held > 100 || lines != records+1 {
		t.Errorf("held %d rows, and printed %d lines", held, lines)
	}
}

func TestRecordTableSaysWhyARecordDoesNotDecode(t *testing.T) {
	row := dump.Row{Offset: 1, Timestamp: -1, Value: dump.Cell{Text: []byte("\x00")}, Failure: "value, byte 1, field \x1b: schema 2 is not among the schemas"}
	var piped, screen bytes.Buffer
	tableOf(t, &piped, row).end()
	tableOf(t, ui.Screen{Writer: &screen, Columns: 60, Rows: 24}, row).end()
	if want := `\x00  error: value, byte 1, field \x1b: schema 2 is not among the schemas` + "\n"; !strings.HasSuffix(piped.String(), want) {
		t.Errorf("in a pipe:\n%s", &piped)
	}
	const want = `\x00
        error: value, byte 1, field \x1b: schema 2 is not
          among the schemas
`
	if !strings.HasSuffix(screen.String(), want) {
		t.Errorf("on a terminal:\n%s", &screen)
	}
}

package dumpview

import (
	"io"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/segments/dump"
	"github.com/kafsck/kafsck/internal/ui"
)

func TestNoteTransactions(t *testing.T) {
	const (
		uncommitted = "1,200 aborted records and 2 records whose transaction is still open"
		unknown     = "3 records for which these files show neither a commit nor an abort"
		leftOut     = "kafsck: note: left out " + uncommitted + ". To print all records, add --committed=false\n"
		marked      = `kafsck: note: "aborted":null marks ` + unknown + "\n"
		seeWhich    = ". To see which, use -f table\n"
	)
	known, all := dump.Transactions{Aborted: 1200, Open: 2}, dump.Transactions{Aborted: 1200, Open: 2, Unknown: 3}
	for _, c := range []struct {
		options dump.Options
		counts  dump.Transactions
		want    string
	}{
		{dump.Options{Format: dump.Formatted}, dump.Transactions{}, ""},
		{dump.Options{Format: dump.Envelope}, known, leftOut},
		{dump.Options{Format: dump.Formatted}, known, leftOut},
		{dump.Options{Format: dump.Envelope}, all, leftOut + marked},
		{dump.Options{Format: dump.Formatted}, all, leftOut + "kafsck: warning: the output includes " + unknown + seeWhich},
		{dump.Options{Format: dump.Envelope, Uncommitted: true}, known, ""},
		{dump.Options{Format: dump.Formatted, Uncommitted: true}, known, "kafsck: note: the output includes " + uncommitted + seeWhich},
		{dump.Options{Format: dump.Text}, known, "kafsck: note: the output includes " + uncommitted + seeWhich},
		{dump.Options{Format: dump.Table}, all, ""},
		{dump.Options{Format: dump.JSON}, all, ""},
	} {
		var got strings.Builder
		NoteTransactions(ui.New(io.Discard, &got, ui.Options{}), &c.options, c.counts)
		if got.String() != c.want {
			t.Errorf("format %d with %+v: got %q, want %q", c.options.Format, c.counts, &got, c.want)
		}
	}
}

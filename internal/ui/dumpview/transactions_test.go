package dumpview

import (
	"testing"

	"github.com/kafsck/kafsck/internal/segments/dump"
)

func TestTransactionsNote(t *testing.T) {
	const how = ". To print all records, add --committed=false"
	const marked = `"aborted":null marks 3 records for which these files show neither a commit nor an abort`
	for counts, want := range map[dump.Transactions]string{
		{}:                                   "",
		{Aborted: 1}:                         "left out 1 aborted record" + how,
		{Unknown: 3}:                         marked,
		{Aborted: 1200, Open: 2, Unknown: 3}: "left out 1,200 aborted records and 2 records whose transaction is still open" + how + ". " + marked,
	} {
		if got := transactionsNote(counts); got != want {
			t.Errorf("%+v: got %q, want %q", counts, got, want)
		}
	}
}

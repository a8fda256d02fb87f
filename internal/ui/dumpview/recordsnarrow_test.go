package dumpview

import (
	"bytes"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/kafka/broker/isolation"
	"github.com/kafsck/kafsck/internal/segments/dump"
	"github.com/kafsck/kafsck/internal/ui"
)

const day = 24 * 60 * 60 * 1000

// internalRow returns a row of an internal topic. An empty value is null.
func internalRow(timestamp int64, key, value string) dump.Row {
	return dump.Row{
		Timestamp: timestamp, IsInternal: true,
		Key: dump.Cell{Text: []byte(key)}, Value: dump.Cell{Text: []byte(value), IsNull: value == ""},
	}
}

// onScreen returns the table on a terminal, or in a pipe for the width 0.
func onScreen(t *testing.T, columns int, rows ...dump.Row) string {
	var out bytes.Buffer
	if columns == 0 {
		tableOf(t, &out, rows...).end()
	} else {
		tableOf(t, ui.Screen{Writer: &out, Columns: columns, Rows: 24}, rows...).end()
	}
	return out.String()
}

func TestAnInternalTopicOnANarrowTerminal(t *testing.T) {
	const commit = "offset=804331276 leaderEpoch=0 metadata=\"\" commitTimestamp=7"
	otherPartition := internalRow(day, "g t 1", commit)
	otherPartition.Source = "other"
	got := onScreen(t, 80,
		internalRow(0, "billing orders 3", commit),
		internalRow(1999, "payments-fraud-detector payments.transactions.v2 17", commit),
		internalRow(day, "billing q1Vd0S3bRkKxT7mYw2nLhA MEMBER_METADATA", ""),
		internalRow(-1, "billing orders 3", ""),
		otherPartition,
	)
	const want = `offset  time (UTC)  key                                       value
        1970-01-01
     0  00:00:00    billing orders 3                          offset=804331276 …
     0  00:00:01    payments-…detector payments.…tions.v2 17  offset=804331276 …
        1970-01-02
     0  00:00:00    billing q1Vd0S3bRkKxT7mYw2nLhA MEMBER_METADATA  (null)
     0  -           billing orders 3                          (null)

other
offset  time (UTC)  key    value
        1970-01-02
     0  00:00:00    g t 1  offset=804331276 leaderEpoch=0 metadata="" commitTim…
`
	if got != want {
		t.Errorf("got:\n%swant:\n%s", got, want)
	}
}

func TestWhichRowsKeepTheirWholeTime(t *testing.T) {
	for _, c := range []struct {
		name    string
		columns int
		row     dump.Row
		want    string
	}{
		{"in a pipe", 0, internalRow(5, "k", "v"), "1970-01-01 00:00:00.005"},
		{"on a wide terminal", roomForDates, internalRow(5, "k", "v"), "1970-01-01 00:00:00.005"},
		{"on a narrower one", roomForDates - 1, internalRow(5, "k", "v"), "1970-01-01\n     0  00:00:00  "},
		{"of another topic", 80, dump.Row{Timestamp: 5}, "1970-01-01 00:00:00.005"},
		{"that is no date", 80, internalRow(lastDate+1, "k", "v"), text.Int(int64(lastDate + 1))},
	} {
		if got := onScreen(t, c.columns, c.row); !strings.Contains(got, c.want) {
			t.Errorf("%s:\n%s", c.name, got)
		}
	}
}

func TestHowKeysAndValuesShareARow(t *testing.T) {
	long := strings.Repeat("x", 100)
	open := dump.Row{Status: isolation.StatusOpen, Key: dump.Cell{Text: []byte("pay-4711")}, Value: dump.Cell{Text: []byte(long)}}
	ordinary := dump.Row{Key: dump.Cell{Text: []byte("a " + long)}, Value: dump.Cell{Text: []byte("n=1 " + long)}}
	for _, c := range []struct {
		name string
		row  dump.Row
		want string
	}{
		{"a mark leaves room for the value", open, "(not yet committed) " + long[:16] + "…"},
		{"the keys of other topics get half, and lose their end", ordinary, "  a " + long[:19] + "…  n=1 " + long[:18] + "…"},
		{"so much remains without a number", internalRow(0, long, long), "  " + long[:14] + "…" + long[:14] + "  " + long[:28] + "…"},
		{"a long lead leaves a third", internalRow(0, long, long+"=1"), "  " + long[:9] + "…" + long[:9] + "  " + long[:38] + "…"},
		{"words keep five columns", internalRow(0, strings.Repeat("abcdefg ", 9)+"7", long), "  ab…fg ab…fg ab… ab…fg ab…fg 7  " + long[:28] + "…"},
	} {
		if got := onScreen(t, 80, c.row); !strings.HasSuffix(got, c.want+"\n") {
			t.Errorf("%s:\n%swant %s", c.name, got, c.want)
		}
	}
}

func TestEveryCommitShowsItsPartitionAndOffset(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	name := func() string {
		return strings.Repeat([]string{"a", "東", "e\u0301", "👍"}[random.IntN(4)], 1+random.IntN(60))
	}
	for range 200 {
		columns := 80 + random.IntN(80)
		var rows []dump.Row
		var wanted []string
		for range 4 {
			partition, offset := text.Int(random.IntN(1000)), "offset="+text.Int(random.Int64N(1<<random.IntN(40)))
			row := internalRow(-1, name()+" "+name()+" "+partition, offset+" leaderEpoch=0 "+name())
			row.Offset = random.Int64N(1 << 30)
			rows = append(rows, row)
			wanted = append(wanted, " "+partition+" "+offset+" ")
		}
		lines := strings.Split(onScreen(t, columns, rows...), "\n")[1:]
		for i, want := range wanted {
			if text.Width(lines[i]) > columns || !strings.Contains(strings.Join(strings.Fields(lines[i]), " "), want) {
				t.Fatalf("%d columns lack%s in: %s", columns, want, lines[i])
			}
		}
	}
}

func TestWideKeysKeepTheValuesAligned(t *testing.T) {
	got := onScreen(t, 0, dump.Row{Key: dump.Cell{Text: []byte("東京都")}}, dump.Row{Key: dump.Cell{Text: []byte("Kyoto")}})
	if !strings.Contains(got, "東京都  (empty)") || !strings.Contains(got, "Kyoto   (empty)") {
		t.Errorf("got:\n%s", got)
	}
}

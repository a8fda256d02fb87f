//go:build linux

package matrix

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"testing"
)

// outcome is what a broker did in a cell.
type outcome struct {
	// start is "runs", "fails" (it exits while it starts), "stops" (it exits within
	// seconds, at the latest when clients use it) or "hangs". The rest is only for "runs".
	start        string
	records      int  // how many of the written records a consumer got
	appends      bool // a new record arrived at a consumer
	group        bool // the group still has its committed offset
	transactions bool // a transactional producer can begin
}

var intact = outcome{"runs", written, true, true, true}

const outcomeFormat = "%s records=%d appends=%t group=%t transactions=%t"

func (o outcome) String() string {
	if o.start != "runs" {
		return o.start
	}
	return fmt.Sprintf(outcomeFormat, o.start, o.records, o.appends, o.group, o.transactions)
}

// table returns the recorded outcomes.
func (b broker) table(t *testing.T) map[cell]outcome {
	t.Helper()
	text, err := os.ReadFile(b.file(".txt"))
	if !errors.Is(err, fs.ErrNotExist) {
		check(t, err)
	}
	table := map[cell]outcome{}
	for line := range strings.Lines(string(text)) {
		var c cell
		var o outcome
		_, err := fmt.Sscanf(line, "%s %s %s "+outcomeFormat, &c.stop, &c.file, &c.fault, &o.start, &o.records, &o.appends, &o.group, &o.transactions)
		if err != nil && (o.start == "" || o.start == "runs") {
			t.Fatalf("%v: %s", err, line)
		}
		table[c] = o
	}
	return table
}

package logdir

import (
	"slices"
	"testing"
)

func TestIgnoredLogs(t *testing.T) {
	const (
		log0   = "00000000000000000000.log"
		log100 = "00000000000000000100.log"
		log200 = "00000000000000000200.log"
	)
	for _, row := range []struct {
		name        string
		file        string
		logs, empty []string
		first, last int64
		want        bool
	}{
		{name: "compressed", file: log100 + ".gz", logs: []string{log0, log200}, first: 100, last: 199, want: true},
		{name: "rotated", file: log100 + ".1", empty: []string{log100}, first: 100, last: 199, want: true},
		{name: "short offset", file: "100.log", empty: []string{log100}, first: 100, last: 199, want: true},
		{name: "at the end of the gap", file: log100 + ".gz", logs: []string{log0}, first: 50, last: 100, want: true},
		{name: "after the gap", file: log100 + ".gz", logs: []string{log0}, first: 50, last: 99},
		{name: "with the log start", file: log100 + ".gz", logs: []string{log200}, first: 150, last: 199, want: true},
		{name: "emptied, with the log start", file: log100 + ".1", empty: []string{log100}, first: 150, last: 199, want: true},
		{name: "older than the log before the gap", file: log0 + ".gz", empty: []string{log100}, first: 100, last: 199},
		{name: "beside a log with records", file: log100 + ".orig", logs: []string{log100}, first: 100, last: 199},
		{name: "an empty file", file: log100 + ".gz", empty: []string{log100 + ".gz"}, first: 100, last: 199},
		{name: "an index", file: "00000000000000000100.index.gz", first: 100, last: 199},
		{name: "no offset", file: "server.log.gz", first: 0, last: 199},
		{name: "of tiered storage", file: "00000000000000000100-zWqu3SQhQPOHDUCHHE0koQ.log", first: 100, last: 199},
	} {
		names := slices.Concat([]string{row.file}, row.logs, row.empty)
		slices.Sort(names)
		p := &Partition{}
		segments := map[int64]*Segment{}
		for _, name := range slices.Compact(names) {
			e := &Entry{Name: name, ParsedName: ParseName(name), Size: 1}
			if slices.Contains(row.empty, name) {
				e.Size = 0
			}
			p.addFile(e, segments)
		}
		for _, segment := range segments {
			p.Segments = append(p.Segments, *segment)
		}
		if got := p.IgnoredLogs(row.first, row.last); slices.Equal(got, []string{row.file}) != row.want {
			t.Errorf("%s: got %q, want the file: %v", row.name, got, row.want)
		}
	}
}

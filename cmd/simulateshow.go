package cmd

import (
	"fmt"
	"strconv"

	"github.com/kafsck/kafsck/internal/index/simulate"
	"github.com/kafsck/kafsck/internal/ui/page"
)

// adviceText is advice for people.
func adviceText(r *simulate.Simulation) string {
	switch r.Advice {
	case simulate.TooSparse:
		return fmt.Sprintf("too sparse: lookups scan %s on average", bytesText(int64(r.ScanBytesMean)))
	case simulate.NoEntries:
		return "no entry: no segment is larger than the interval, and every lookup scans from its start"
	case simulate.EveryBatch:
		return "as dense as it gets: nearly every batch has an entry"
	case simulate.IndexTooBig:
		return fmt.Sprintf("larger than segment.index.bytes (%s): a broker has to roll before the segment is full", bytesText(simulate.MaxIndexBytes))
	}
	return string(r.Advice)
}

// bytesText formats a size for people.
func bytesText(n int64) string { return page.BytesText(n) }

// show writes the result; for a table it returns the rows.
func (s *simulation) show(e *emitter) (rows [][]string) {
	for i, rule := range s.rules {
		r := rule.Result()
		switch e.format {
		case formatJSON:
			r.File = s.file
			e.object(r)
		case formatTable:
			number := func(n int64) string { return strconv.FormatInt(n, 10) }
			rows = append(rows, []string{s.file, number(r.Interval), number(r.Entries), number(r.IndexBytes), number(r.Rolls),
				fmt.Sprintf("%.1f", r.ScanBytesMean), number(r.ScanBytesP99), number(r.ScanBytesMax), number(r.ScanBatchesMax),
				fmt.Sprintf("%.2f", r.EntriesReadMean), string(r.Advice)})
		default:
			if i == 0 {
				s.head(e, &r)
			}
			e.line("%12d %9d %11s %6d  %10s %10s %10s %8d %8.1f", r.Interval, r.Entries, bytesText(r.IndexBytes), r.Rolls,
				bytesText(int64(r.ScanBytesMean)), bytesText(r.ScanBytesP99), bytesText(r.ScanBytesMax), r.ScanBatchesMax, r.EntriesReadMean)
			e.line("%12s %s", "", adviceText(&r))
		}
	}
	return rows
}

// simulationColumns is the width of the lines of text.
const simulationColumns = 93

func (s *simulation) head(e *emitter, r *simulate.Simulation) {
	if r.Batches == 0 {
		e.line("%s: no batch", quoted(s.file))
		return
	}
	e.line("%s: %s of %s, from %s to %s", quoted(s.file), counted(r.Batches, "batch"), bytesText(r.Bytes), bytesText(s.small), bytesText(s.large))
	e.line("                                               scanned by a lookup              most  entries")
	e.line("    interval   entries       index  rolls        mean        p99        max  batches     read")
}

func simulationTable(e *emitter, rows [][]string) {
	e.table([]string{"file", "interval", "entries", "indexBytes", "rolls", "scanBytesMean", "scanBytesP99",
		"scanBytesMax", "scanBatchesMax", "entriesReadMean", "advice"}, rows)
}

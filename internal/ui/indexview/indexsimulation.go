package indexview

import (
	"fmt"
	"iter"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/segments/index"
	"github.com/kafsck/kafsck/internal/segments/index/simulate"
	"github.com/kafsck/kafsck/internal/ui"
)

// simulationAdvice describes in words how well a simulated index.interval.bytes suits a log.
func simulationAdvice(r *simulate.Simulation) string {
	switch r.Advice {
	case simulate.TooSparse:
		return fmt.Sprintf("too sparse: a lookup scans %s of the log on average", text.Size(int64(r.ScanBytesMean)))
	case simulate.NoEntries:
		if r.IsSparseForLongLogs() {
			return fmt.Sprintf("no entry yet; in a long log, this would be too sparse: a lookup would scan %s on average", text.Size(r.Interval/2))
		}
		return "no entry yet, which is normal for a small or new segment"
	case simulate.EveryBatch:
		return "nearly every batch has an entry, so a smaller interval gains nothing"
	case simulate.IndexTooBig:
		return "too small: an index reaches segment.index.bytes, so a broker must roll the segment early"
	}
	return "balanced: the index is small, and a lookup scans little of the log"
}

const simulationLegend = "Each row simulates one value of index.interval.bytes; no file was changed. To look up one offset, " +
	`a broker reads index entries ("index reads" is the mean), and then scans bytes and batches of the log.`

const (
	rollsLegend    = `"rolls" counts the new segments that --segment-bytes or a full index would cause.`
	noRollsLegend  = `"rolls" counts the new segments that a broker would start, which is only simulated with --segment-bytes.`
	balancedLegend = `"balanced" means that the value is a good choice: the index is small, and a lookup scans little of the log.`
)

// simulatesRolls reports whether the simulation has a segment size, without which no segment is rolled.
func simulatesRolls(r simulate.Simulation) bool { return r.SegmentBytes > 0 }

func isBalanced(r simulate.Simulation) bool { return r.Advice == simulate.Balanced }

// indexSizeMatters reports whether the output should name segment.index.bytes: somebody has set it, or a result depends on it.
func indexSizeMatters(s *index.Simulation) bool {
	return s.MaxIndexSize.Source != store.FromDefault || slices.ContainsFunc(s.Results, func(r simulate.Simulation) bool {
		return simulatesRolls(r) || r.Advice == simulate.IndexTooBig
	})
}

// rollsCell returns a cell of the column "rolls" in text output, which only has that column if segments are rolled.
func rollsCell(r *simulate.Simulation, cell string) string {
	if !simulatesRolls(*r) {
		return ""
	}
	return fmt.Sprintf(" %6s", cell)
}

// Simulations prints what lookups would cost with each index.interval.bytes, for kafsck index --simulate. Each item is
// a log or a partition, with one result for each interval. Damage and errors are reported, and the output continues.
func Simulations(p *ui.Printer, all iter.Seq2[*index.Simulation, error], configPath string) {
	if p.Format == ui.Text && 0 < p.Width() && p.Width() < simulationColumns {
		p.Format = ui.Table // the text is too wide, but a table can be printed with several lines for each row
	}
	var rows [][]string
	var hasBatches, hasRolls, hasBalanced bool
	var limits []string // the values of segment.index.bytes that matter, with their sources
	for s, err := range all {
		if p.ReportIfError(err); err == nil {
			rows = append(rows, simulation(p, s)...)
			hasBatches = hasBatches || s.Largest > 0
			hasRolls = hasRolls || slices.ContainsFunc(s.Results, simulatesRolls)
			hasBalanced = hasBalanced || slices.ContainsFunc(s.Results, isBalanced)
			limit := fmt.Sprintf("%d from %s", s.MaxIndexSize.Value, ui.SettingSource(s.MaxIndexSize.Source, configPath))
			if indexSizeMatters(s) && !slices.Contains(limits, limit) {
				limits = append(limits, limit)
			}
		}
	}
	limitsLegend := "The simulation uses segment.index.bytes " + text.List(limits, "and") + "."
	if p.Format == ui.Text && hasBatches {
		legend := simulationLegend
		if hasRolls {
			legend += " " + rollsLegend
		}
		if len(limits) > 0 {
			legend += " " + limitsLegend
		}
		p.Wrap("", "", legend)
	}
	if p.Format == ui.Table {
		p.Table([]string{
			"file", "interval", "entries", "index bytes", "rolls", "mean scan bytes",
			"p99 scan bytes", "max scan bytes", "max scan batches", "mean index reads", "advice",
		}, rows)
		p.NoteBelowTable(simulationLegend)
		if hasRolls {
			p.NoteBelowTable(rollsLegend)
		} else {
			p.NoteBelowTable(noRollsLegend)
		}
		if len(limits) > 0 {
			p.NoteBelowTable(limitsLegend)
		}
		if hasBalanced {
			p.NoteBelowTable(balancedLegend)
		}
	}
}

// simulation writes the results; for a table it returns the rows.
func simulation(p *ui.Printer, s *index.Simulation) (rows [][]string) {
	for i, r := range s.Results {
		switch p.Format {
		case ui.JSON:
			p.Object(r)
		case ui.Table:
			rows = append(rows, []string{r.File, text.Int(r.Interval), text.Int(r.Entries), text.Int(r.IndexBytes), text.Int(r.Rolls),
				fmt.Sprintf("%.1f", r.ScanBytesMean), text.Int(r.ScanBytesP99), text.Int(r.ScanBytesMax), text.Int(r.ScanBatchesMax),
				fmt.Sprintf("%.2f", r.EntriesReadMean), string(r.Advice)})
		default:
			if i == 0 {
				simulationHead(p, s, &r)
			}
			p.Line("%10d %9d %8s%s %8s %8s %8s %8d %7.1f", r.Interval, r.Entries, text.Size(r.IndexBytes), rollsCell(&r, text.Int(r.Rolls)),
				text.Size(int64(r.ScanBytesMean)), text.Size(r.ScanBytesP99), text.Size(r.ScanBytesMax), r.ScanBatchesMax, r.EntriesReadMean)
			p.Fit("%10s %s", "", simulationAdvice(&r))
		}
	}
	return rows
}

// simulationColumns is the width of a row in text output.
const simulationColumns = 80

func simulationHead(p *ui.Printer, s *index.Simulation, r *simulate.Simulation) {
	if r.Batches == 0 {
		p.Line("%s has no batches", text.Quote(r.File))
		return
	}
	p.Fit("%s has %s in %s, whose sizes range from %s to %s", text.Quote(r.File), text.Size(r.Bytes), text.Count(r.Batches, "batch"), text.Size(s.Smallest), text.Size(s.Largest))
	p.Line("               index    index%s     mean      p99      max      max   index", rollsCell(r, ""))
	p.Line("  interval   entries     size%s     scan     scan     scan  batches   reads", rollsCell(r, "rolls"))
}

package diagnostic

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/ui/page"
)

// MarkRanges returns the logs with their damaged ranges. It also marks what a broker's recovery removes: the rest of
// the log at which it truncates first, and normally all later logs. The logs come with their paths as names, which it shortens
// to file names.
func MarkRanges(logs []page.Log, findings []*finding.Finding) []page.Log {
	logs = slices.Clone(logs)
	indexByPath := make(map[string]int, len(logs))
	for i := range logs {
		indexByPath[logs[i].Name] = i
		logs[i].Name = filepath.Base(logs[i].Name)
	}
	truncated := false
	for _, f := range findings {
		i, known := indexByPath[f.File]
		lost := f.Detail.LostBatches // the intact batches that a truncation here would remove; nil without one
		if !known || lost == nil || truncated || f.Position < 0 {
			continue
		}
		truncated = !f.Detail.KeepsLaterSegments
		kind := page.RangeCut
		if *lost > 0 {
			kind = page.RangeLost
		}
		logs[i].Ranges = append(logs[i].Ranges, page.Range{From: f.Position, To: logs[i].Size, Kind: kind})
		for j := i + 1; j < len(logs) && truncated; j++ {
			logs[j].Ranges = append(logs[j].Ranges, page.Range{To: logs[j].Size, Kind: kind})
		}
	}
	for _, f := range findings {
		if i, known := indexByPath[f.File]; known && f.Position >= 0 && f.Severity == finding.Error {
			logs[i].Ranges = append(logs[i].Ranges, page.Range{From: f.Position, To: max(f.EndPosition, f.Position), Kind: page.RangeDamaged})
		}
	}
	return logs
}

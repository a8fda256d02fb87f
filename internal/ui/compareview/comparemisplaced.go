package compareview

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/inspect/compare"
	"github.com/kafsck/kafsck/internal/ui"
)

// This file prints the result of kafsck compare --misplaced, which looks for identical batches in two topics.

// misplacedSummary is the last object of the list in JSON.
type misplacedSummary struct {
	Type    string `json:"type"`  // misplaced-summary
	Pairs   int    `json:"pairs"` // pairs of partitions that share batches
	Batches int64  `json:"batches"`
	Exit    int    `json:"exit"`
}

// Misplaced lists batches that are in two topics, and sets the exit code.
func Misplaced(p *ui.Printer, list compare.Misplacements) {
	p.StopProgress()
	p.Record(list.Outcome())
	summary := misplacedSummary{Type: "misplaced-summary", Pairs: len(list), Exit: p.Code()}
	var rows [][]string
	for _, s := range list {
		summary.Batches += s.Batches
		a := &s.Sides[0]
		b := &s.Sides[1]
		switch p.Format {
		case ui.JSON:
			p.Object(s)
		case ui.Table:
			rows = append(rows, []string{text.Int(s.Batches), a.Partition, text.Int(a.First), text.Int(a.Batches), b.Partition, text.Int(b.First), text.Int(b.Batches)})
		default:
			p.Fit("%s and %s have %s in common:", text.Quote(a.Partition), text.Quote(b.Partition), text.Count(s.Batches, "identical batch"))
			for _, side := range s.Sides {
				p.Fit("  in %s (%s in total), the first one is at offset %d", text.Quote(side.Partition), text.Count(side.Batches, "batch"), side.First)
			}
		}
	}
	switch p.Format {
	case ui.JSON:
		p.Object(summary)
	case ui.Table:
		p.Table([]string{
			"shared batches", "partition A", "from offset in A", "all batches in A",
			"partition B", "from offset in B", "all batches in B",
		}, rows)
		if len(list) > 0 {
			p.NoteBelowTable("Each row is a pair of partitions that contain identical batches.")
		}
		p.NoteBelowTable(misplacedVerdict(p, list))
	default:
		p.Wrap("", "", misplacedVerdict(p, list))
	}
	p.CloseWith(list.Next(p.Paths, p.FromArchive, lacksData(p)))
}

// lacksData reports whether the search has missed batches that are unreadable, damaged or lost.
func lacksData(p *ui.Printer) bool {
	return p.HasFailed() || slices.ContainsFunc(p.Faults(), func(f *finding.Finding) bool { return finding.OutcomeOf(f) != outcome.Fine })
}

func misplacedVerdict(p *ui.Printer, list []*compare.Shared) string {
	const wrongTopic = "A producer may have sent these batches to the wrong topic (CVE-2026-35554)."
	switch {
	case len(list) > 0 && lacksData(p):
		return wrongTopic + " There may be more in the data above that could not be read."
	case len(list) > 0:
		return wrongTopic
	case lacksData(p):
		return "The search is incomplete, because the data above could not be read. The readable data has no sign that a producer sent a batch to the wrong topic."
	}
	return "Found no misplaced batches. A batch counts as misplaced if it is identical in two topics, because a producer may then have sent it to the wrong one."
}

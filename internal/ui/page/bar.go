package page

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/base/text"
)

// This file draws a partition as an SVG bar for the HTML reports of sanity-check and recovery. The bar shows where the
// logs are damaged, and which parts broker startup would remove.

// RangeKind is what happens to a part of a log.
type RangeKind string

// The kinds.
const (
	RangeDamaged RangeKind = "damaged"
	RangeCut     RangeKind = "cut"  // removed, without intact records
	RangeLost    RangeKind = "lost" // removed although it is intact
)

// Range is a part of a log, positions in bytes.
type Range struct {
	From, To int64
	Kind     RangeKind
}

// Log is a segment's log, with its damaged or removed ranges.
type Log struct {
	Name   string
	Size   int64
	Ranges []Range // later ones are drawn over earlier ones
}

// bar draws the logs of a partition side by side, to scale, in a width of barWidth
// units.
type bar struct {
	Width int
	Boxes []box
	Text  string // for screen readers
}

// box is a rectangle of a bar, which is 28 units high. Class is its CSS class, and Title its tooltip.
type box struct {
	X, Width, Y, Height float64
	Class, Title        string
}

const (
	barWidth = 1000
	// maxBoxes is the number of logs up to which every log is drawn, with a gap between neighbours.
	maxBoxes = 400
	// visibleWidth is the minimum width of a range, however small.
	visibleWidth = 3.0
)

// heights has the top edge and the height of each kind of range, so that they differ in shape and not only in colour.
var heights = map[RangeKind][2]float64{RangeDamaged: {1, 26}, RangeLost: {9, 10}, RangeCut: {11, 6}}

func newBar(logs []Log) bar {
	b := bar{Width: barWidth}
	total := int64(0)
	for i := range logs {
		total += max(logs[i].Size, 0)
	}
	if total == 0 {
		return b
	}
	gap := 1.0
	if len(logs) > maxBoxes {
		gap = 0
	}
	scale := barWidth / float64(total)
	bytesBefore, lastDrawnX, logsWithRanges := int64(0), -1.0, 0
	for i := range logs {
		l := &logs[i]
		x, width := float64(bytesBefore)*scale, float64(l.Size)*scale
		bytesBefore += max(l.Size, 0)
		// If there are very many logs, skip a narrow one without ranges that begins less than one unit after
		// the last log that was drawn.
		invisible := width < barWidth/float64(maxBoxes*2) && x < lastDrawnX+1
		if len(logs) > maxBoxes && len(l.Ranges) == 0 && invisible {
			continue
		}
		lastDrawnX = x
		// First draw the whole log as intact ("sound"): at least 0.6 wide, 18 high, and centred vertically.
		b.Boxes = append(b.Boxes, box{x, max(width-gap, 0.6), 5, 18, "sound", fmt.Sprintf("%s, %s", l.Name, text.Size(l.Size))})
		if len(l.Ranges) > 0 {
			logsWithRanges++
		}
		for _, r := range l.Ranges {
			from, to := min(max(r.From, 0), l.Size), min(max(r.To, r.From), l.Size)
			w := max(float64(to-from)*scale, visibleWidth)
			at := min(x+float64(from)*scale, barWidth-w)
			if r.Kind != RangeDamaged {
				// Erase the log's box here with the background colour, because the range's box is too flat to cover it.
				b.Boxes = append(b.Boxes, box{at, w, 5, 18, "gone", ""})
			}
			h := heights[r.Kind]
			b.Boxes = append(b.Boxes, box{at, w, h[0], h[1], string(r.Kind), fmt.Sprintf("%s, position %d to %d: %s", l.Name, from, to, r.Kind)})
		}
	}
	b.Text = fmt.Sprintf("%s, %s in total; %d of them with damaged or removed parts.",
		text.Count(len(logs), "segment"), text.Size(total), logsWithRanges)
	return b
}

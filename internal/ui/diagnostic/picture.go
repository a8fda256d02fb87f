package diagnostic

import (
	"cmp"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/segments/triage/faults"
	"github.com/kafsck/kafsck/internal/ui/page"
	"github.com/kafsck/kafsck/internal/ui/paint"
)

// Partition is a partition, or a log that was checked alone, with its findings in the order of the check.
type Partition struct {
	Path     string
	Logs     []page.Log // named by their paths, in the order of their offsets
	Findings []*finding.Finding
}

// mark is what a cell of a picture shows. If several apply to one cell, it shows the highest.
type mark uint8

const (
	plainLog mark = iota
	boundary
	wrongIndex
	cutOff
	missing
	damaged
)

var marks = [...]struct {
	shape   string
	style   paint.Style
	meaning string
}{
	plainLog:   {"━", paint.Green, "log"},
	boundary:   {"│", paint.Faint, "next segment"},
	wrongIndex: {"i", paint.Yellow, "damaged index"},
	cutOff:     {"░", paint.Yellow, "lost in a recovery"},
	missing:    {"?", paint.BoldRed, "missing"},
	damaged:    {"X", paint.BoldRed, "damage"},
}

const (
	mostPictures = 5
	pictureGap   = "  "
)

// Pictures draws the most seriously damaged partitions, and a legend. A partition whose segments have no damage isn't
// drawn, so there may be no lines.
func (l Layout) Pictures(partitions []Partition) (lines []string) {
	partitions = slices.DeleteFunc(slices.Clone(partitions), func(p Partition) bool { return !hasMarks(p.segments()) })
	slices.SortStableFunc(partitions, func(a, b Partition) int { return faults.WorstFirst(a.worst(), b.worst()) })
	drawn := partitions[:min(len(partitions), mostPictures)]
	if len(drawn) == 0 {
		return nil
	}
	if len(drawn) < len(partitions) {
		lines = append(lines, fmt.Sprintf("The worst %d of %s:", len(drawn), text.Count(len(partitions), "damaged partition")))
	}
	labels, labelWidth := pictureLabels(drawn, l.PictureWidth*2/5)
	var used []mark
	for i, p := range drawn {
		cells := draw(p.segments(), l.PictureWidth-labelWidth-len(pictureGap)-1)
		used = append(used, cells...)
		lines = append(lines, text.Pad(labels[i], labelWidth)+pictureGap+l.painted(cells))
	}
	return append(lines, l.legend(used)...)
}

func (p Partition) worst() *finding.Finding { return slices.MinFunc(p.Findings, faults.WorstFirst) }

// pictureLabels returns the paths of partitions, without their beginning if they are wider than limit.
func pictureLabels(partitions []Partition, limit int) (labels []string, width int) {
	for _, p := range partitions {
		label := text.ShortenPath(text.Quote(p.Path), limit)
		labels = append(labels, label)
		width = max(width, text.Width(label))
	}
	return labels, width
}

func (l Layout) painted(cells []mark) string {
	var line strings.Builder
	for len(cells) > 0 {
		run := 1
		for run < len(cells) && cells[run] == cells[0] {
			run++
		}
		m := marks[cells[0]]
		line.WriteString(l.Palette.Paint(m.style, strings.Repeat(m.shape, run)))
		cells = cells[run:]
	}
	return line.String()
}

// legend explains the marks that the pictures use.
func (l Layout) legend(used []mark) []string {
	var keys []string
	for m, kind := range marks {
		if slices.Contains(used, mark(m)) {
			keys = append(keys, " "+kind.shape+" "+kind.meaning)
		}
	}
	lines := text.Fill(" ", " ", keys, l.PictureWidth)
	for i := range lines {
		lines[i] = l.Palette.Paint(paint.Faint, lines[i])
	}
	return lines
}

// segment is a log with the marks on its bytes. A log that is missing has the size 0.
type segment struct {
	name  string
	size  int64
	spans []span
}

// span marks the bytes from one position up to another. It takes at least one cell, even if it has no bytes.
type span struct {
	from, to int64
	mark     mark
}

func hasMarks(segments []segment) bool {
	return slices.ContainsFunc(segments, func(s segment) bool { return len(s.spans) > 0 })
}

// segments returns the logs of a partition with their marks. There are none if no finding is about damage.
func (p Partition) segments() (segments []segment) {
	damage := slices.DeleteFunc(slices.Clone(p.Findings), func(f *finding.Finding) bool { return !isDamage(f) })
	isLoss := func(f *finding.Finding) bool { return f.Code == finding.RecordsMissing }
	for _, log := range MarkRanges(p.Logs, slices.DeleteFunc(slices.Clone(damage), isLoss)) {
		s := segment{name: log.Name, size: log.Size}
		for _, r := range log.Ranges {
			m := cutOff
			if r.Kind == page.RangeDamaged {
				m = damaged
			}
			s.spans = append(s.spans, span{r.From, r.To, m})
		}
		segments = append(segments, s)
	}
	hasWrongIndex := map[string]bool{} // by stem
	for _, f := range damage {
		switch {
		case isLoss(f):
			segments = markLoss(segments, f)
		case f.Code.Area() == finding.AreaIndex:
			hasWrongIndex[stem(f.File)] = true
		}
	}
	for i := range segments {
		if s := &segments[i]; hasWrongIndex[stem(s.name)] { // a damaged index marks its whole log
			s.spans = append(s.spans, span{0, s.size, wrongIndex})
		}
	}
	return segments
}

// markLoss marks where records are missing. If a whole log is missing, it gets a segment of its own. A partition whose
// directory is missing has no segments to draw, and its finding comes with those of the log dir.
func markLoss(segments []segment, f *finding.Finding) []segment {
	name := filepath.Base(f.File)
	if logdir.ParseName(name).Kind != logdir.KindLog || f.Detail.DirectoryMissing {
		return segments
	}
	// The names of logs sort in the order of their offsets, because they have leading zeros.
	i, exists := slices.BinarySearchFunc(segments, name, func(s segment, name string) int { return cmp.Compare(s.name, name) })
	if !exists {
		segments = slices.Insert(segments, i, segment{name: name})
	}
	position := f.Position
	if position < 0 {
		position = segments[i].size
	}
	segments[i].spans = append(segments[i].spans, span{position, position, missing})
	return segments
}

// stem returns the name that the files of a segment share.
func stem(path string) string { return strings.TrimSuffix(filepath.Base(path), filepath.Ext(path)) }

// draw returns width cells for the segments. If there is room, each segment gets at least one cell and a boundary, and
// the other cells are shared by size. Otherwise all segments count as equally large, and several may share a cell.
func draw(segments []segment, width int) []mark {
	cells := make([]mark, width)
	spare := width - (2*len(segments) - 1)
	var total, before float64 // floats, because a sparse file can have any size
	for _, s := range segments {
		total += float64(s.size) + 1
	}
	for i, s := range segments {
		if spare < 0 {
			from, to := i*width/len(segments), (i+1)*width/len(segments)
			s.drawInto(cells[from:max(to, from+1)])
			continue
		}
		from := 2*i + int(math.Round(before/total*float64(spare)))
		before += float64(s.size) + 1
		to := 2*i + 1 + int(math.Round(before/total*float64(spare)))
		s.drawInto(cells[from:to])
		if to < width {
			cells[to] = boundary
		}
	}
	return cells
}

func (s segment) drawInto(cells []mark) {
	cellOf := func(position int64) int {
		share := float64(min(max(position, 0), s.size)) / float64(max(s.size, 1))
		return min(int(share*float64(len(cells))), len(cells)-1)
	}
	for _, sp := range s.spans {
		last := cellOf(max(sp.to-1, sp.from))
		if s.size == 0 { // no cell of a missing or empty log may look intact
			last = len(cells) - 1
		}
		for i := cellOf(sp.from); i <= last; i++ {
			cells[i] = max(cells[i], sp.mark)
		}
	}
}

// isDamage tells errors about damaged data from those about data that is unchecked or too new.
func isDamage(f *finding.Finding) bool {
	return f.Severity == finding.Error && !finding.OnlyUnchecked(f) && !f.Internal.TooNew
}

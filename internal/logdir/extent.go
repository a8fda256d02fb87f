package logdir

import (
	"slices"
)

// FirstBase returns the base offset of the first log after startup, or 0 if there is none. That includes
// the .swap files, which startup renames to logs.
func (p *Partition) FirstBase() int64 {
	// Commands ask once for each segment, so don't list all logs. Both lists are sorted by offset.
	first := slices.IndexFunc(p.Segments, func(s Segment) bool { return s.Log != nil })
	swapped := p.Swapped()
	switch {
	case first >= 0 && len(swapped) > 0:
		return min(p.Segments[first].BaseOffset, swapped[0].ParsedName.BaseOffset)
	case first >= 0:
		return p.Segments[first].BaseOffset
	case len(swapped) > 0:
		return swapped[0].ParsedName.BaseOffset
	}
	return 0
}

// NewestBase returns the base offset of the newest segment with a log, or 0 if there is none.
func (p *Partition) NewestBase() int64 {
	for i := len(p.Segments) - 1; i >= 0; i-- {
		if p.Segments[i].Log != nil {
			return p.Segments[i].BaseOffset
		}
	}
	return 0
}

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

// Newest returns the newest segment with a log, or nil.
func (p *Partition) Newest() *Segment {
	for i := len(p.Segments) - 1; i >= 0; i-- {
		if s := &p.Segments[i]; s.Log != nil {
			return s
		}
	}
	return nil
}

// NewestBase returns the base offset of that segment, or 0 if there is none.
func (p *Partition) NewestBase() int64 {
	if s := p.Newest(); s != nil {
		return s.BaseOffset
	}
	return 0
}

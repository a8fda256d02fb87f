package logdir

import (
	"cmp"
	"errors"
	"io"
	"math"
	"slices"

	"github.com/kafsck/kafsck/recordbatch"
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

// IsEmpty reports whether no log has any bytes.
func (p *Partition) IsEmpty() bool {
	return !slices.ContainsFunc(p.Segments, func(s Segment) bool { return s.Log != nil && s.Log.Size > 0 })
}

// EndOfBatches returns the offset after the last complete batch of the newest log, or that log's base offset if it has
// none. It reads the headers from the last index entry on, once for each listing, and verifies no checksum.
func (p *Partition) EndOfBatches() (int64, error) {
	newest := p.Newest()
	if newest == nil {
		return 0, p.Unread()
	}
	parsed := parseOnce(&p.shared.orNew().logEnd, newest.Log, func(log io.ReaderAt, size int64) (end int64, _ error) {
		options := recordbatch.Options{Base: max(newest.BaseOffset, 0), From: newest.Position(log, size, math.MaxInt64)}
		for header, err := range recordbatch.NewScanner(log, size, options).Headers() {
			if err == nil {
				end = header.LastOffset() + 1
			} else if _, isDamage := errors.AsType[*recordbatch.CorruptError](err); !isDamage {
				return 0, err
			}
		}
		return end, nil
	})
	return max(newest.BaseOffset, parsed.Value), cmp.Or(parsed.Err, p.Unread())
}

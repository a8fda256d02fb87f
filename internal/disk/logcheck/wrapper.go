package logcheck

import (
	"math"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/recordbatch"
)

// Content is what the records of a batch show about its offsets.
type Content struct {
	offsets.Span
	Records int64
}

// IsWrapper reports whether a header belongs to a compressed message of format v0 or v1.
func IsWrapper(header *recordbatch.Batch) bool {
	return header.IsLegacy() && header.Codec() != recordbatch.CodecNone
}

// Unwrap decodes a wrapper. It returns false if its messages can't be decoded, or are out of order.
//
// In format v0 the messages have their own offsets, which the checksum covers, so they may contradict the header. In
// format v1 they are counted back from the header, so a header that is too low gives a negative first offset.
func Unwrap(decoder *recordbatch.Decoder, wrapper *recordbatch.Batch) (content Content, ok bool) {
	// With the offset 0 in the header, the decoder returns the offsets as they are stored.
	unplaced := *wrapper
	unplaced.Offset = 0
	decoder.Reset(&unplaced)
	for decoder.Next() {
		content.Last = decoder.Record().Offset
		if content.Records == 0 {
			content.First = content.Last
		}
		content.Records++
	}
	if decoder.Err() != nil || !content.IsPossible() {
		return Content{}, false
	}
	if wrapper.Magic == 1 {
		distance := content.Last - content.First
		content.Last = wrapper.Offset
		content.First = max(wrapper.Offset, math.MinInt64+distance) - distance
	}
	return content, true
}

// IsPossible reports whether a segment can have records with these offsets.
func (c Content) IsPossible() bool {
	rises := c.First >= 0 && c.First <= c.Last
	return rises && c.Records > 0 && c.Last-c.First < offsetsPerSegment
}

// SetContent adds what the records of a wrapper show. It changes nothing in any other batch. base is the base offset of
// the segment. A follower whose log starts inside a wrapper stores all of it, so a file's first wrapper may begin
// below that offset. Those records aren't part of the log.
func (b *Batch) SetContent(content Content, base int64) {
	if !b.hidesFirst {
		return
	}
	b.hidesFirst = false
	b.Span = content.Span
	b.contradictsHeader = b.stored != content.Last
	includesBase := content.First >= 0 && content.Has(base)
	if b.Position == 0 && includesBase {
		b.belowBase = base - content.First
		b.First = base
	}
	b.floor = b.First
	b.Records = min(content.Records, b.Count())
}

// isDoubtfulWrapper reports whether the header of a wrapper may be wrong, although First and Last continue the log.
func (b *Batch) isDoubtfulWrapper() bool { return b.contradictsHeader || b.belowBase > 0 }

// wasLoweredAcrossBase reports whether the first wrapper of a file only begins below the base offset because its
// header is too low. For example, the segment 60 begins with a wrapper of ten records, whose header says 65. A follower
// may have stored that, but not if the previous segment has the offset 56 too, or if the next batch begins at 70 in a
// log without other gaps.
func (s *Segment) wasLoweredAcrossBase(w *Window) bool {
	b := w.Batch
	if b.belowBase == 0 {
		return false
	}
	_, fillsGap := s.TrueFirst(BelowBase, w)
	explainsOnlyGap := fillsGap && !w.showsCompaction() && isGapless(w.inFile())
	return explainsOnlyGap || s.previousReaches(s.Base-b.belowBase)
}

// previousReaches reports whether a batch of the previous segment ends between an offset and the base offset.
func (s *Segment) previousReaches(offset int64) bool {
	if s.Partition == nil {
		return false
	}
	i, _ := s.Partition.FindSegment(s.Base)
	if i == 0 {
		return false
	}
	for header, err := range s.Partition.Segments[i-1].HeadersFrom(offset) {
		if err == nil && offset <= header.LastOffset() && header.LastOffset() < s.Base {
			return true
		}
	}
	return false
}

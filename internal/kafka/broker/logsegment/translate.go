package logsegment

import "github.com/kafsck/kafsck/recordbatch"

// OffsetSearch finds the batch that contains an offset or follows it (LogSegment.translateOffset). Since 4.1, a broker
// trusts the base offsets and reads a last offset only if necessary. So it reads the header after the batch too, unless
// the batch begins with the target.
type OffsetSearch struct {
	Target       int64
	Decompressor *recordbatch.Decompressor

	// Found and Position are the result, once Visit has returned false or the log has ended.
	Found    bool
	Position int64
}

// Visit takes the batch that h.Next has returned, and reports whether the broker reads on.
func (s *OffsetSearch) Visit(h *Headers, b *recordbatch.Batch) (more bool, err error) {
	if h.w.version.Before(4, 1) {
		s.Found = b.LastOffset() >= s.Target
		s.Position = b.Position
		return !s.Found, nil
	}
	base, err := h.BaseOffset(s.Decompressor)
	if err != nil {
		return false, err
	}
	if inPreviousBatch := base > s.Target && s.Found; inPreviousBatch {
		return false, nil
	}
	s.Found = base >= s.Target || b.LastOffset() >= s.Target
	s.Position = b.Position
	return base < s.Target, nil
}

// BaseOffset returns the offset of the first record in the batch that Next returned.
func (h *Headers) BaseOffset(d *recordbatch.Decompressor) (int64, error) {
	b := &h.w.batch
	// The header of a compressed v0 or v1 message has only the last offset, so its content must be read too.
	if b.IsLegacy() && b.Codec() != recordbatch.CodecNone {
		if err := h.Load(); err != nil {
			return 0, err
		}
	}
	return BaseOffset(b, d)
}

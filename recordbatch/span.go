package recordbatch

// Span returns the first and last offset of a batch, and its number of records. They come from the header, except for a
// compressed message of format v0 or v1, which must be decoded because its header has only the last offset. If that
// fails, first equals last, because BaseOffset returns the last offset for such a message.
func (d *Decoder) Span(b *Batch) (first, last, records int64) {
	first, last = b.BaseOffset(), b.LastOffset()
	switch {
	case !b.IsLegacy():
		return first, last, int64(b.Count)
	case b.Codec() == CodecNone:
		return first, last, 1
	}
	in, err := d.Inspect(b)
	if err != nil || in.FirstOffset < 0 || in.FirstOffset > last {
		return first, last, max(1, int64(in.Count))
	}
	return in.FirstOffset, last, int64(in.Count)
}

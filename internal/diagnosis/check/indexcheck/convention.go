package indexcheck

// Convention tracks whether the entries of one .index have the first or the last offset of the batches that they
// point at. Kafka wrote the first offset before 2.0 and has written the last one since, and lookups work with
// both.
type Convention struct {
	sawLast bool // an entry so far had the last offset of its batch
	// Reverts means that an entry has the first offset of its batch, although an earlier entry
	// has the last one. An upgrade changes the convention in the other direction, so this is
	// most likely a flipped bit. It changes no answer, but Kafka's dump tool reports it.
	Reverts bool
}

// observe records the next valid entry of the index, which has this offset and points at the batch b.
func (c *Convention) observe(b *Batch, offset int64) {
	// Only a v2 batch with several offsets shows the convention. AllowsAnyOffset marks a batch that the log
	// cleaner may have indexed. The cleaner writes the offset of the last record that it kept, which may be the
	// first one.
	showsConvention := b.Magic >= 2 && b.FirstOffset < b.LastOffset && !b.AllowsAnyOffset
	switch {
	case !showsConvention:
	case offset == b.LastOffset:
		c.sawLast = true
	case c.sawLast:
		c.Reverts = true
	}
}

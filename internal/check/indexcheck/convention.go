package indexcheck

// Convention follows which offset of their batches the entries of an .index have. Kafka wrote
// the first offset before 2.0 and has written the last one since, and lookups work with both.
type Convention struct {
	sawLast bool
	// Reverts means that an entry has the first offset of its batch, although an earlier entry
	// has the last one. An upgrade changes the convention in the other direction, so this is
	// most likely a flipped bit. It changes no answer, but Kafka's dump tool reports it.
	Reverts bool
}

// observe records a valid entry that points at b.
func (c *Convention) observe(b *Batch, offset int64) {
	// The cleaner writes the offset of the last record that it kept, which may be the first one.
	showsConvention := b.Magic >= 2 && b.First < b.Last && !b.AllowsAnyOffset
	switch {
	case !showsConvention:
	case offset == b.Last:
		c.sawLast = true
	case c.sawLast:
		c.Reverts = true
	}
}

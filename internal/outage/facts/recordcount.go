package facts

import "github.com/kafsck/kafsck/internal/base/text"

// Bounds say how a number of records may differ from the number that consumers miss. The zero value means that it is exact.
type Bounds struct {
	// MayBeFewer means that the number may include transaction markers, or records that compaction or retention had removed.
	MayBeFewer bool `json:"mayBeFewer,omitempty"`
	// MayBeMore means that it may leave out records whose offsets no file shows.
	MayBeMore bool `json:"mayBeMore,omitempty"`
}

// RecordCount is a number of records with its bounds.
type RecordCount struct {
	Records int64
	Bounds
}

// Plus returns the sum of two counts.
func (c RecordCount) Plus(other RecordCount) RecordCount {
	c.Records += other.Records
	c.MayBeFewer = c.MayBeFewer || other.MayBeFewer
	c.MayBeMore = c.MayBeMore || other.MayBeMore
	return c
}

// Text words the count for a sentence.
func (c RecordCount) Text() string {
	records := text.Count(c.Records, "record")
	switch {
	case c.Records == 0:
		return records
	case c.MayBeFewer && c.MayBeMore:
		return "about " + records
	case c.MayBeFewer:
		return "up to " + records
	case c.MayBeMore:
		return "at least " + records
	}
	return records
}

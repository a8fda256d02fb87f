package intact

import "iter"

// Cursor reads a sequence of batches in portions, so that it can keep pace with another log.
type Cursor struct {
	// Stop ends the reading.
	Stop func()
	// Err is why the batches ended early, or nil.
	Err error

	pull   func() (*Entry, error, bool)
	head   *Entry
	peeked bool // head has been pulled, but not yielded yet
}

// NewCursor returns a cursor before the first batch.
func NewCursor(all iter.Seq2[*Entry, error]) *Cursor {
	c := new(Cursor)
	c.pull, c.Stop = iter.Pull2(all)
	return c
}

// Peek returns the next batch without passing it. It returns nil at the end, and after an error.
func (c *Cursor) Peek() *Entry {
	if !c.peeked && c.Err == nil {
		c.head, c.Err, c.peeked = c.pull()
	}
	if c.Err != nil {
		return nil
	}
	return c.head
}

func (c *Cursor) beginsBy(offset int64) bool { return c.Peek() != nil && c.head.First <= offset }

// UpTo yields the next batches that begin at or below an offset. Check Err afterwards.
func (c *Cursor) UpTo(offset int64) iter.Seq[*Entry] {
	return func(yield func(*Entry) bool) {
		for c.beginsBy(offset) {
			c.peeked = false
			if !yield(c.head) {
				return
			}
		}
	}
}

// SkipUpTo passes the batches that UpTo would yield.
func (c *Cursor) SkipUpTo(offset int64) {
	for c.beginsBy(offset) {
		c.peeked = false
	}
}

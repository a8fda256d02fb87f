package salvage

import (
	"errors"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/salvage/heal"
	"github.com/kafsck/kafsck/recordbatch"
)

// logFile is a source.
type logFile struct {
	path  string
	entry *logdir.Entry // nil if it is carved
	fs    *logdir.FS
	base  int64 // from its name
	next  int64 // the base of the next segment; −1 if there is none
	// named means that the file has the name of a segment. Otherwise base is 0.
	named bool
	// number is its index among the files of its replica.
	number int
	// parts are the ranges of files that it consists of; nil means all of path.
	// If there are two, they hold one batch.
	parts []Range
}

func (l *logFile) open() (*logdir.File, int64, error) {
	if l.entry != nil {
		return l.entry.Open()
	}
	return l.fs.OpenFile(l.path)
}

// candidate is an intact or repaired batch, held until it is kept or left out.
type candidate struct {
	span
	batch   recordbatch.Batch
	records int64
	// from and to are the positions of its source bytes in the file log. rest
	// has the bytes that follow, if the file system stored the batch in two
	// pieces.
	from, to int64
	rest     *Range
	log      *logFile
	island   *island
	stream   *stream
	moved    bool
	healed   *Healed // nil: unchanged
	damage   []*Left // the damage that was repaired, to be reported if the batch isn't kept
	// afterLoss means that there is damage before it in the file, or at the end
	// of the previous file.
	afterLoss bool
	// framed, if all of that damage is whole batches, is the range of their base offsets.
	framed *span
	// room is the offsets between its neighbors.
	room   span
	marker *Marker // set if it is in no source
	chunk  *heldChunk
}

// loose reports whether neither neighbor confirms the offset of the batch.
func (c *candidate) loose() bool { return c.first != c.room.first && c.last != c.room.last }

// island is the batches between two damaged places of a file whose content is
// unknown.
type island struct {
	bytes       int64
	after, ends bool // there is such a place before it, and after it
}

// maxPayload is the largest record, in bytes, that may contain batches.
const maxPayload = 16 << 20

// alone reports whether the batches may be part of a record: intact batches in
// the value of a record look the same, and everything around them is damaged.
func (i *island) alone() bool { return i != nil && i.after && i.ends && i.bytes < maxPayload }

// release frees the batch and its memory; c may be nil.
func (c *candidate) release() {
	if c != nil && c.chunk != nil {
		c.chunk.release(c.stream.open)
		c.chunk, c.stream.spare = nil, append(c.stream.spare, c)
	}
}

// proved reports whether a checksum that a broker wrote proves the records.
func (c *candidate) proved() bool { return c.doubt() < rescued && !c.island.alone() }

// How reliable a batch is, the best first.
const (
	untouched = iota
	restored
	rescued
	unproved
)

// doubt returns a smaller number for a batch that is more reliable.
func (c *candidate) doubt() int {
	switch {
	case c.healed == nil:
		return untouched
	case c.unproved():
		return unproved
	case c.healed.How == heal.Records:
		return rescued
	}
	return restored
}

// giveWay drops a batch that was repaired, or is damaged, because another
// replica has it undamaged. It returns false for other batches.
func (c *candidate) giveWay(to *candidate) bool {
	if to != nil && c.doubt() <= to.doubt() || c.damage == nil && !c.unproved() {
		return false
	}
	for _, l := range c.damage {
		c.stream.left(l)
	}
	c.release()
	return true
}

// unproved reports whether the batch is damaged and nobody knows which record.
func (c *candidate) unproved() bool { return c.healed != nil && c.healed.How == heal.Unproved }

// heldChunk releases a chunk when its last batch is no longer needed. Until
// then its log stays open, because large batches are read from there.
type heldChunk struct {
	chunk *recordbatch.Chunk
	users int
	log   *logdir.File
}

func (h *heldChunk) release(open openLogs) {
	if h.users--; h.users == 0 {
		h.chunk.Release()
		open.release(h.log)
	}
}

// openLogs counts the users of each open log. A log in memory is nil.
type openLogs map[*logdir.File]int

// release closes a log after its last user.
func (open openLogs) release(f *logdir.File) {
	if open[f]--; open[f] == 0 && f != nil {
		delete(open, f)
		_ = f.Close()
	}
}

// left describes the batch as one that is left out.
func (c *candidate) left(reason, message string) *Left {
	return &Left{
		File: c.log.path, Position: c.from, EndPosition: c.to,
		FirstOffset: Offset(c.first), LastOffset: Offset(c.last), Batches: 1, Records: c.records,
		Reason: reason, Message: message,
	}
}

// undecodable describes an intact batch with records that can't be decoded.
func undecodable(c *candidate, err error) *Left {
	if fault, ok := errors.AsType[*recordbatch.CorruptError](err); ok {
		f := finding.FromCorrupt(fault)
		return c.left(string(f.Code), f.Message)
	}
	return c.left(string(finding.RecordMalformed), err.Error())
}

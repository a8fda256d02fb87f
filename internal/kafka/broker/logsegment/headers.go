package logsegment

import (
	"fmt"
	"io"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/recordbatch"
)

// Headers walks the headers of a log exactly like a broker that looks for an
// offset or reads the last batch (FileRecords.batchesFrom): it trusts lengths
// and magics and verifies no checksum. It must not be used by several
// goroutines.
type Headers struct {
	// w has the current position, the end of the walk, a read buffer, and the batch that was parsed last.
	w walker
	// size is the size of the whole file, which may go on after the end of the walk.
	size int64
}

// NewHeaders returns a walk from position from up to position to of a file of
// size bytes, like a broker that reads this part of a log (FileRecords.slice).
func NewHeaders(r io.ReaderAt, size, from, to int64, file string, version kafkaversion.Version) *Headers {
	h := &Headers{w: walker{r: r, end: to, file: file, version: version, position: from}, size: size}
	return h
}

// Search makes the walk behave like a broker that looks for an offset. That only matters in releases up to
// 0.10.1, where a search can throw at a length that is too small, whereas other reads take it for the end of
// the log.
func (h *Headers) Search() { h.w.search = true }

// ReadSparingly makes the walk read only the first headers themselves, and then a page at a time. That suits a search
// that usually ends after a few batches.
func (h *Headers) ReadSparingly() { h.w.sparing = true }

// Slice continues the walk in another part of the file. What was read stays in memory.
func (h *Headers) Slice(from, to int64) {
	h.w.position = from
	h.w.end = to
}

// Next returns the next batch, or nil at the end. The batch is valid until the
// next call. thrown is the exception that the broker throws here; err is an
// error of reading. Both end the walk.
func (h *Headers) Next() (b *recordbatch.Batch, thrown *indexfile.KafkaError, err error) {
	if h.w.position < 0 {
		return nil, &indexfile.KafkaError{Class: classIllegalArgument, Message: fmt.Sprintf(
			"The file channel position cannot be negative, but it is %d", h.w.position)}, nil
	}
	ok, thrown, err := h.w.header()
	if !ok || thrown != nil || err != nil {
		return nil, thrown, err
	}
	b = &h.w.batch
	headerCutOff := !b.IsLegacy() && h.size-b.Position < recordbatch.HeaderSize
	if headerCutOff {
		return nil, &indexfile.KafkaError{Class: classKafka, Message: fmt.Sprintf(
			"Failed to load record batch at position %d from %s", b.Position, h.w.file)}, nil
	}
	h.w.next()
	return b, nil, nil
}

// Position returns where the next batch begins, or where Next threw.
func (h *Headers) Position() int64 { return h.w.position }

// Load reads the whole batch that Next returned, so that its records can be
// decoded.
func (h *Headers) Load() error {
	b := &h.w.batch
	// A batch above maxWindow (16 MiB) isn't held in memory. requireInMemory returns the error that says so.
	if b.Size > maxWindow {
		return requireInMemory(b, h.w.file)
	}
	after := h.w.position
	h.w.position = b.Position
	data, err := h.w.bytes(b.Size)
	h.w.position = after
	b.Data = data
	return err
}

// Verify reads the whole batch that Next returned, and reports whether its checksum is right.
// Unless the batch is very large, its records can then be decoded.
func (h *Headers) Verify() (valid bool, err error) {
	after := h.w.position
	h.w.position = h.w.batch.Position
	thrown, err := h.w.load()
	h.w.position = after
	return thrown == nil && err == nil, err
}

const classIllegalArgument = "java.lang.IllegalArgumentException"

package recordbatch

import (
	"errors"
	"io"
	"iter"

	"github.com/kafsck/kafsck/internal/base/stream/blocks"
	"github.com/kafsck/kafsck/internal/base/text/spelled"
)

const (
	minHeaderRead = 4 << 10
	maxHeaderRead = 256 << 10
)

// Headers walks the entries of a log from position from, which must be the
// start of one. It reads little more than their headers: it skips large bodies
// and reads across small ones. It verifies only what the walk needs: a known
// magic, and a length that the format allows and the file holds. Batches come
// without Data. Each stays valid until the step after the next one, so that a
// caller can compare neighbours without copying them.
//
// The walk ends at the first entry that breaks the framing, with a
// *CorruptError. It doesn't search for the next batch; a Scanner from that
// position does, and gives a more precise cause. Any other error comes from
// reading the file. Source: FileLogInputStream.nextBatch.
func Headers(r io.ReaderAt, size, from int64) iter.Seq2[*Batch, error] {
	return func(yield func(*Batch, error) bool) {
		w := headerWindow{r: r, size: size, want: minHeaderRead}
		var batches [2]Batch
		b, spare := &batches[0], &batches[1]
		for position := from; position < size; position = b.EndPosition() {
			b, spare = spare, b
			head, err := w.at(position)
			if err != nil {
				yield(nil, err)
				return
			}
			if damage := frame(b, head, position, size); damage != nil {
				yield(nil, damage)
				return
			}
			if !yield(b, nil) {
				return
			}
		}
	}
}

// frame parses the header at position. Its error is why the walk can't continue
// after this batch.
func frame(b *Batch, head []byte, position, size int64) *CorruptError {
	// The last byte of the length is rarely zero, so testing it first saves the search in nearly all headers.
	if len(head) >= LogOverhead && head[LogOverhead-1] == 0 && zeros(head) == len(head) {
		return regionError(position, size, ErrZeroTail, "zeros where a batch should start")
	}
	if len(head) < minHeader {
		return regionError(position, size, ErrTornTail, "only %d bytes are left, too few for a batch header", len(head))
	}
	parseHeader(b, head, position)
	length := b.Size - LogOverhead
	switch {
	case b.Magic < 0 || b.Magic > 2:
		return regionError(position, size, ErrBadMagic, "magic %d", b.Magic)
	case length < smallestLength(b.Magic):
		return regionError(position, size, ErrBadSize, "length %s is below the minimum of %d", spelled.Number(length), smallestLength(b.Magic))
	case b.Size > size-position:
		e := regionError(position, size, ErrTornTail, "%s", describeTorn(b, size))
		e.Offset, e.LastOffset = b.Offset, max(b.Offset, b.LastOffset())
		return e
	}
	return nil
}

// headerWindow is a piece of the file in memory. It grows while headers are
// close together and shrinks when they aren't.
type headerWindow struct {
	r      io.ReaderAt
	size   int64
	start  int64 // position of bytes[0]
	bytes  []byte
	buffer []byte
	want   int // bytes to read next
	served int // headers found in the window
}

// at returns the header at position, or as much of it as the file holds.
func (w *headerWindow) at(position int64) ([]byte, error) {
	need := min(maxHeader, w.size-position)
	if at := position - w.start; at >= 0 && at+need <= int64(len(w.bytes)) {
		w.served++
		return w.bytes[at : at+need], nil
	}
	switch {
	case w.served >= 8:
		w.want = min(2*w.want, maxHeaderRead)
	case w.served < 2:
		w.want = max(w.want/2, minHeaderRead)
	}
	n := min(int64(w.want), w.size-position)
	if w.buffer == nil { // many callers want only the first header
		n = need
	}
	if int64(cap(w.buffer)) < n {
		w.buffer = make([]byte, n)
	}
	w.bytes, w.start, w.served = nil, position, 1
	if err := blocks.ReadFull(w.r, w.buffer[:n], position); err != nil {
		return nil, err
	}
	w.bytes = w.buffer[:n]
	return w.bytes[:need], nil
}

// Headers yields the same batches as Batches, but reads only their headers,
// like the function Headers: it computes no checksums and doesn't see damage
// inside batches. If the framing breaks, it scans like Batches up to the next
// intact batch and continues from there; the damage on the way is reported as
// *CorruptError. Any other error comes from reading the file and ends the walk.
func (s *Scanner) Headers() iter.Seq2[*Batch, error] {
	return func(yield func(*Batch, error) bool) {
		for from := s.options.From; from < s.end; {
			damageAt := int64(-1)
			for b, err := range Headers(s.r, s.end, from) {
				if e, ok := errors.AsType[*CorruptError](err); ok {
					damageAt = e.Position
					break
				}
				if err != nil {
					yield(nil, s.ioError(err))
					return
				}
				if !yield(b, nil) {
					return
				}
			}
			if damageAt < 0 {
				return
			}
			next, ok := s.resync(damageAt, yield)
			if !ok {
				return
			}
			from = next
		}
	}
}

// resync yields the damage from position on, batch by batch, as a scan would
// find it. It returns the position of the next intact batch, or false if the
// walk is over.
func (s *Scanner) resync(position int64, yield func(*Batch, error) bool) (int64, bool) {
	for position < s.end {
		// The batch may be intact after all, if a running broker has finished writing it meanwhile.
		item, err := s.inspector.classifyWithRetries(position)
		if err == nil && item.Err == nil {
			return position, true
		}
		if err != nil {
			yield(nil, s.ioError(err))
			return 0, false
		}
		item.Err.File = s.options.File
		var b *Batch
		position = item.Err.EndPosition
		if item.IsBatch() {
			b = &item.Batch
			position = b.EndPosition()
		}
		if !yield(b, item.Err) {
			return 0, false
		}
		intact, err := s.inspector.intactAtPosition(position)
		if err != nil {
			yield(nil, s.ioError(err))
			return 0, false
		}
		if intact {
			return position, true
		}
	}
	return 0, false
}

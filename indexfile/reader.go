package indexfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"iter"
	"math"
)

const (
	pageBytes  = 4096      // about a page; a page holds whole entries
	cachePages = 16        // a search visits at most 13 in an .index of 10 MiB
	passBytes  = 128 << 10 // buffer of a pass over the file
)

// Reader is the common part of the readers of .index, .timeindex and .txnindex files. Each file is a series of slots of
// one size, which hold an entry of type E or preallocated zeros. A Reader is not safe for concurrent use, because it
// caches pages. Several goroutines need a Reader each, and may share the io.ReaderAt.
type Reader[E any] struct {
	// File names the index in errors; it is never opened.
	File string

	src    io.ReaderAt
	kind   Kind
	size   int64
	base   int64
	slots  int
	parse  func(b []byte, base int64) E
	pages  [cachePages]page
	oldest int // the page to be replaced next
}

type page struct {
	number int // page number + 1; 0: empty
	bytes  []byte
}

func newReader[E any](kind Kind, src io.ReaderAt, size, baseOffset int64, parse func([]byte, int64) E) Reader[E] {
	size = max(size, 0)
	slots := size / int64(kind.EntrySize())
	return Reader[E]{src: src, kind: kind, size: size, base: baseOffset, parse: parse,
		slots: int(min(slots, math.MaxInt))} // differs only on 32-bit machines
}

// Kind returns the kind of this index.
func (r *Reader[E]) Kind() Kind { return r.kind }

// Size returns the size of the file in bytes.
func (r *Reader[E]) Size() int64 { return r.size }

// BaseOffset returns the base offset of the segment.
func (r *Reader[E]) BaseOffset() int64 { return r.base }

// Slots returns how many whole entries fit into the file. Kafka sees that
// number of entries when it opens the file, including zero slots.
func (r *Reader[E]) Slots() int { return r.slots }

// Remainder returns the number of bytes at the end that aren't a whole entry.
func (r *Reader[E]) Remainder() int { return int(r.size % int64(r.kind.EntrySize())) }

// Position returns the position of a slot in the file, in bytes.
func (r *Reader[E]) Position(slot int) int64 { return int64(slot) * int64(r.kind.EntrySize()) }

// WarmFirstSlot returns the first slot of the warm section in an index with this many entries. That section is the last
// 8 KiB of entries, which Kafka searches first.
func (r *Reader[E]) WarmFirstSlot(entries int) int { return r.kind.WarmFirstSlot(entries) }

// Entry returns the entry in a slot. It reads at most one page. Zero slots are
// returned like others.
func (r *Reader[E]) Entry(slot int) (E, error) {
	b, err := r.slot(slot)
	if err != nil {
		var none E
		return none, err
	}
	return r.parse(b, r.base), nil
}

// IsZero reports whether a slot has only zero bytes, as preallocated ones do.
func (r *Reader[E]) IsZero(slot int) (bool, error) {
	b, err := r.slot(slot)
	return err == nil && bytes.Equal(b, zeros[:len(b)]), err
}

// Entries yields the entries of all slots in order, including zero slots. If
// reading fails, it yields the entries before the failure, then the error. It
// allocates one buffer.
func (r *Reader[E]) Entries() iter.Seq2[E, error] { return r.EntriesBetween(0, r.slots) }

// EntriesBetween yields the slots from to to-1 like [Reader.Entries]. Bounds
// outside the file are adjusted to it.
func (r *Reader[E]) EntriesBetween(from, to int) iter.Seq2[E, error] {
	return func(yield func(E, error) bool) {
		width := r.kind.EntrySize()
		for p := r.pass(from, to); p.more(); {
			chunk, err := r.next(&p)
			for ; len(chunk) >= width; chunk = chunk[width:] {
				if !yield(r.parse(chunk[:width], r.base), nil) {
					return
				}
			}
			if err != nil {
				var none E
				yield(none, err)
				return
			}
		}
	}
}

// pass reads slots in order, in large pieces.
type pass struct {
	from, to int
	buf      []byte // whole entries
}

func (r *Reader[E]) pass(from, to int) pass {
	p := pass{from: max(from, 0), to: min(to, r.slots)}
	if p.more() {
		width := r.kind.EntrySize()
		p.buf = make([]byte, min(p.to-p.from, passBytes/width)*width)
	}
	return p
}

func (p *pass) more() bool { return p.from < p.to }

// next returns the bytes of the next slots. They are valid until the next call.
// With an error they are what could be read before it, and the pass is over.
func (r *Reader[E]) next(p *pass) ([]byte, error) {
	width := r.kind.EntrySize()
	n := min(p.to-p.from, len(p.buf)/width)
	got, err := r.readAt(p.buf[:n*width], r.Position(p.from))
	p.from += n
	if err != nil {
		p.from = p.to
	}
	return p.buf[:got-got%width], err
}

// slot returns the bytes of a slot, from a cached page. They are valid until
// the next call.
func (r *Reader[E]) slot(n int) ([]byte, error) {
	if n < 0 || n >= r.slots {
		return nil, fmt.Errorf("%sslot %d of %d: %w", prefix(r.File), n, r.slots, ErrNoSlot)
	}
	width := r.kind.EntrySize()
	perPage := pageBytes / width
	number := n / perPage
	at := n % perPage * width
	for i := range r.pages {
		if p := &r.pages[i]; p.number == number+1 {
			return p.bytes[at : at+width : at+width], nil
		}
	}
	p := &r.pages[r.oldest]
	r.oldest = (r.oldest + 1) % cachePages
	if p.bytes == nil {
		p.bytes = make([]byte, min(perPage, r.slots)*width)
	}
	p.number = 0 // don't find this page again if reading fails
	first := number * perPage
	length := min(perPage, r.slots-first) * width
	got, err := r.readAt(p.bytes[:length], r.Position(first))
	switch {
	case err == nil:
		p.number = number + 1
	case got < at+width: // otherwise the slot was read before the failure
		return nil, err
	}
	return p.bytes[at : at+width : at+width], nil
}

// readAt fills b. All slots are within the file's size, so an end of the file
// inside b means that the file became shorter.
func (r *Reader[E]) readAt(b []byte, position int64) (int, error) {
	n, err := r.src.ReadAt(b, position)
	if n == len(b) {
		return n, nil
	}
	if err == nil || errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	n = min(max(n, 0), len(b))
	return n, &ReadError{File: r.File, Position: position, Err: err}
}

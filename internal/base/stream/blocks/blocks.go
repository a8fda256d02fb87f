// Package blocks reads a file from one position on, block by block, and reads the
// next block while the previous one is processed.
package blocks

import (
	"errors"
	"fmt"
	"io"
	"sync/atomic"
)

const (
	// Size is how many bytes are read at a time: enough to make the call cheap,
	// few enough to stay in the processor's cache until they are used.
	Size = 1 << 20
	// minRoom is kept free before each block for the end of the previous one, so
	// that the second block needn't be moved for a batch that spans both.
	minRoom = 128 << 10
	// maxRoom is how much is kept free, and read at a time, if batches are large.
	// Even larger batches are assembled from several blocks.
	maxRoom = 2 << 20
)

// Block is a section of the file in memory. It belongs to the caller until its
// Buffer is released.
type Block struct {
	Position int64
	Data     []byte
	// Buffer is the pooled memory that holds Data. Its first room bytes are kept free for the previous block's end.
	Buffer *Buffer
	err    error
}

// Reader reads a file from one position on. If there is more than one block, it
// reads one block ahead. It is for one goroutine.
type Reader struct {
	r       io.ReaderAt
	at, end int64
	small   bool          // the whole range fits into one small buffer
	room    *atomic.Int64 // how many bytes to keep free before each future block
	ahead   chan Block    // nil if the range is too short for reading ahead
	done    chan struct{}
}

// New returns a Reader for r between two positions. The caller must call Stop.
func New(r io.ReaderAt, from, end int64) *Reader {
	return start(r, from, end, minRoom)
}

func start(r io.ReaderAt, from, end, room int64) *Reader {
	b := &Reader{r: r, at: from, end: end, small: end-from <= maxSmall, room: new(atomic.Int64)}
	b.room.Store(room)
	if end-from > 2*Size {
		b.ahead = make(chan Block, 1)
		b.done = make(chan struct{})
		go b.readAhead(from)
	}
	return b
}

// readAhead reads the next blocks while the caller processes the previous ones.
func (b *Reader) readAhead(position int64) {
	defer close(b.ahead)
	for position < b.end {
		next := b.read(position)
		select {
		case b.ahead <- next:
		case <-b.done:
			next.Buffer.Release()
			return
		}
		if next.err != nil || b.stopped() {
			return
		}
		position += int64(len(next.Data))
	}
}

// stopped reports whether Stop was called. Stop drains the channel, so a select
// between sending and stopping could choose to send many times.
func (b *Reader) stopped() bool {
	select {
	case <-b.done:
		return true
	default:
		return false
	}
}

func (b *Reader) read(position int64) Block {
	var buffer *Buffer
	if b.small {
		buffer = newSmall(b.end - position)
	} else {
		buffer = newBuffer(b.room.Load())
	}
	data := buffer.bytes[buffer.room:]
	if left := b.end - position; left < int64(len(data)) {
		data = data[:left]
	}
	err := ReadFull(b.r, data, position)
	return Block{Position: position, Data: data, Buffer: buffer, err: err}
}

// farAhead is the largest gap that is read and dropped instead of skipped.
const farAhead = 4 * Size

// skipIfFarAhead starts again at a position far ahead, such as after zeros or garbage.
func (b *Reader) skipIfFarAhead(position int64) {
	if b.ahead == nil || position-b.at < farAhead {
		return
	}
	b.Stop()
	*b = *start(b.r, position, b.end, b.room.Load())
}

// Stop ends reading ahead and releases the memory. When it returns, nothing reads
// the file any more.
func (b *Reader) Stop() {
	if b.ahead == nil {
		return
	}
	close(b.done)
	for rest := range b.ahead {
		rest.Buffer.Release()
	}
}

// Next returns the bytes from position on. carry is the first of these bytes, which the caller has left over from the
// previous block, such as the start of a batch. The result begins with a copy of carry, so the caller may release that
// block afterwards, and has at least one more byte. With a carry, the result has at least need bytes, unless the file
// ends first. Without one it may be shorter, and the caller then passes it back as carry. Positions must never
// decrease, and skipped bytes are dropped.
func (b *Reader) Next(carry []byte, position, need int64) (Block, error) {
	want := position + int64(len(carry))
	b.skipIfFarAhead(want)
	for {
		next, err := b.nextBlock(want)
		if err != nil {
			return Block{}, err
		}
		b.at = next.Position + int64(len(next.Data))
		if b.at <= want {
			next.Buffer.Release()
			continue
		}
		next.Data = next.Data[want-next.Position:]
		next.Position = position
		if len(carry) == 0 {
			return next, nil
		}
		room := int(next.Buffer.room)
		// In the usual case, carry fits into the free space before the block, so the block needn't be copied.
		if len(carry) <= room && int64(len(carry)+len(next.Data)) >= need {
			first := room - len(carry)
			copy(next.Buffer.bytes[first:], carry)
			next.Data = next.Buffer.bytes[first : room+len(next.Data)]
			return next, nil
		}
		b.room.Store(max(b.room.Load(), roomFor(need)))
		return b.join(carry, next, position, need)
	}
}

func (b *Reader) nextBlock(want int64) (Block, error) {
	if b.ahead == nil {
		if want >= b.end {
			return Block{}, io.ErrUnexpectedEOF
		}
		next := b.read(max(want, b.at))
		if next.err != nil {
			next.Buffer.Release()
		}
		return next, next.err
	}
	next, ok := <-b.ahead
	if !ok {
		return Block{}, io.ErrUnexpectedEOF
	}
	if next.err != nil {
		next.Buffer.Release()
	}
	return next, next.err
}

// join copies need bytes into one new buffer: carry, the following block, and as
// many more as it takes.
func (b *Reader) join(carry []byte, next Block, position, need int64) (Block, error) {
	joined := newJoined(max(int(need), len(carry)) + len(next.Buffer.bytes) - int(next.Buffer.room))
	joined.bytes = append(joined.bytes, carry...)
	for {
		joined.bytes = append(joined.bytes, next.Data...)
		next.Buffer.Release()
		if int64(len(joined.bytes)) >= need || b.at >= b.end {
			return Block{Position: position, Data: joined.bytes, Buffer: joined}, nil
		}
		var err error
		if next, err = b.nextBlock(b.at); err != nil {
			return Block{}, err
		}
		b.at = next.Position + int64(len(next.Data))
	}
}

// ReadFull reads all of data at position. If the file has become shorter, that is a
// read error, not damage.
func ReadFull(r io.ReaderAt, data []byte, position int64) error {
	n, err := r.ReadAt(data, position)
	if n == len(data) {
		return nil
	}
	if err == nil || errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return fmt.Errorf("read %d bytes at position %d: %w", len(data), position, err)
}

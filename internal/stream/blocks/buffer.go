package blocks

import (
	"math/bits"
	"sync"
	"sync/atomic"
)

// Buffer is the memory of a block. It is shared by reference counting, and reused
// after the last user has released it.
type Buffer struct {
	bytes []byte
	room  int64 // free bytes before the block
	home  *sync.Pool
	users atomic.Int32
}

var (
	// rooms pool the buffers of blocks by their room: 128 KiB, and so on up to 2
	// MiB.
	rooms [5]sync.Pool
	// smalls pool the buffers for a whole small file by size: 4 to 512 KiB. With the
	// buffers of blocks, a reader that holds the batches of 200 tiny logs would need 200 MiB.
	smalls [8]sync.Pool
	// sizes pool the buffers for joined blocks by size: 4 to 32 MiB.
	sizes [4]sync.Pool
)

const (
	minJoined = 4 << 20
	minSmall  = 4 << 10
	maxSmall  = Size / 2
)

// roomFor returns a room that holds all but the last byte of a batch.
func roomFor(size int64) int64 {
	room := int64(minRoom)
	for room < size && room < maxRoom {
		room *= 2
	}
	return room
}

func newBuffer(room int64) *Buffer {
	home := &rooms[bits.Len64(uint64(room/minRoom))-1]
	b, ok := home.Get().(*Buffer)
	if !ok {
		b = &Buffer{bytes: make([]byte, room+max(Size, room)), room: room, home: home}
	}
	b.users.Store(1)
	return b
}

// newSmall returns a buffer without room for up to maxSmall bytes.
func newSmall(size int64) *Buffer {
	class := bits.Len64(uint64((max(size, 1) - 1) / minSmall))
	b, ok := smalls[class].Get().(*Buffer)
	if !ok {
		b = &Buffer{bytes: make([]byte, minSmall<<class), home: &smalls[class]}
	}
	b.users.Store(1)
	return b
}

// newJoined returns an empty buffer for so many bytes.
func newJoined(size int) *Buffer {
	class := bits.Len64(uint64((max(size, 1) - 1) / minJoined))
	var home *sync.Pool
	if class < len(sizes) {
		home = &sizes[class]
		if b, ok := home.Get().(*Buffer); ok {
			b.bytes = b.bytes[:0]
			b.users.Store(1)
			return b
		}
		size = minJoined << class
	}
	b := &Buffer{bytes: make([]byte, 0, size), home: home}
	b.users.Store(1)
	return b
}

// Retain adds a user, who must call Release.
func (b *Buffer) Retain() *Buffer {
	b.users.Add(1)
	return b
}

// Release gives up the caller's use of the memory.
func (b *Buffer) Release() {
	if b != nil && b.users.Add(-1) == 0 && b.home != nil {
		b.home.Put(b)
	}
}

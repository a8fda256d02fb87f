package blocks

import (
	"math/bits"
	"sync"
	"sync/atomic"
)

// Buffer is the memory of a block, which is the part of a log that is read at once (usually Size bytes). It is
// shared by reference counting, and reused after the last user has released it.
type Buffer struct {
	bytes []byte
	room  int64 // free bytes before the block, for the start of a batch that began in the previous block
	pool  *sync.Pool
	users atomic.Int32
}

var (
	// blockPools have the buffers of blocks, by their room: 128 KiB, and so on up to 2 MiB.
	blockPools [5]sync.Pool
	// smallPools have the buffers for a whole small file by size: 4 to 512 KiB. With the
	// buffers of blocks, a reader that holds the batches of 200 tiny logs would need 200 MiB.
	smallPools [8]sync.Pool
	// joinedPools have the buffers in which several blocks are joined for one large batch, by size: 4 to 32 MiB.
	joinedPools [4]sync.Pool
)

const (
	minJoined = 4 << 20
	minSmall  = 4 << 10
	maxSmall  = Size / 2
)

// roomFor returns the room to keep before each block for batches of this size, up to maxRoom. In the worst case,
// all but the last byte of a batch are in the previous block, and must be copied into the room.
func roomFor(size int64) int64 {
	room := int64(minRoom)
	for room < size && room < maxRoom {
		room *= 2
	}
	return room
}

func newBuffer(room int64) *Buffer {
	pool := &blockPools[bits.Len64(uint64(room/minRoom))-1]
	b, ok := pool.Get().(*Buffer)
	if !ok {
		b = &Buffer{bytes: make([]byte, room+max(Size, room)), room: room, pool: pool}
	}
	b.users.Store(1)
	return b
}

// newSmall returns a buffer for a whole file of at most maxSmall bytes. Its room is 0, as there is no previous block.
func newSmall(size int64) *Buffer {
	class := bits.Len64(uint64((max(size, 1) - 1) / minSmall))
	b, ok := smallPools[class].Get().(*Buffer)
	if !ok {
		b = &Buffer{bytes: make([]byte, minSmall<<class), pool: &smallPools[class]}
	}
	b.users.Store(1)
	return b
}

// newJoined returns an empty buffer with a capacity of at least size bytes. A buffer above 32 MiB isn't reused.
func newJoined(size int) *Buffer {
	class := bits.Len64(uint64((max(size, 1) - 1) / minJoined))
	var pool *sync.Pool
	if class < len(joinedPools) {
		pool = &joinedPools[class]
		if b, ok := pool.Get().(*Buffer); ok {
			b.bytes = b.bytes[:0]
			b.users.Store(1)
			return b
		}
		size = minJoined << class
	}
	b := &Buffer{bytes: make([]byte, 0, size), pool: pool}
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
	if b != nil && b.users.Add(-1) == 0 && b.pool != nil {
		b.pool.Put(b)
	}
}

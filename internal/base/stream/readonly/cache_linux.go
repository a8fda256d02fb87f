package readonly

import (
	"math/bits"
	"os"
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// A scan of a large log would evict from the page cache what a broker's consumers
// are reading. So blocks that were not cached before are dropped again after they
// were read. Cached blocks are in use by others, and are kept. This needs
// cachestat(2), Linux 6.5; without it nothing is dropped.
const (
	// block is the unit in which the cache is dropped: if a part of it was cached,
	// all of it is kept.
	block = 1 << 20
	// stretch is the size of the file range that one query covers. Stretches are numbered from 0.
	stretch = 8 << 20
	// lookAhead is how far past the end of a read the cache is queried. The kernel reads ahead, and afterwards its
	// pages can't be distinguished from those that were cached before. So this is twice the read-ahead of a fast disk.
	lookAhead = 64 << 20
	// keepBehind is how much of the data just read stays cached for a second look,
	// such as for checking damage.
	keepBehind = 16 << 20
	// allowance is how much one process may leave in the cache: files up to that
	// size are often read several times in a row.
	allowance = 256 << 20
)

// leftInCache is how much the process has left in the cache so far.
var leftInCache atomic.Int64

// pageCacheGuard tracks which blocks of a file this process brings into the cache.
type pageCacheGuard struct {
	cache pageCache
	size  int64
	// isNeeded, if not nil, reports whether there may be a broker to protect.
	isNeeded func() bool

	mu              sync.Mutex
	disabled        bool            // the kernel doesn't support the query, or end was called
	notCachedBefore map[int64]uint8 // by stretch: a bit for each block that wasn't cached before
	queriedEnd      int64           // all stretches below this were queried
	droppedEnd      int64           // all stretches below this were dropped
}

// newPageCacheGuard returns nil for a file that is too small to be worth the queries. A nil guard does nothing.
func newPageCacheGuard(f *os.File, size int64) *pageCacheGuard {
	if size < largeRead {
		return nil
	}
	return &pageCacheGuard{cache: kernelCache{f}, size: size}
}

func (g *pageCacheGuard) onlyIf(isNeeded func() bool) {
	if g != nil {
		g.isNeeded = sync.OnceValue(isNeeded)
	}
}

// beforeRead is called before a read of n bytes. It notes which blocks aren't cached yet, up to lookAhead past the
// read.
func (g *pageCacheGuard) beforeRead(position int64, n int) {
	if g == nil {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	first := position / stretch
	// Nothing needs to be queried if the known range extends far enough past this read.
	if g.disabled || (position+int64(n)+lookAhead/2 <= g.queriedEnd*stretch && first >= g.droppedEnd) {
		return
	}
	if g.notCachedBefore == nil {
		g.notCachedBefore = make(map[int64]uint8)
		const fromStart, toEndOfFile = 0, 0
		_ = g.cache.advise(fromStart, toEndOfFile, unix.FADV_SEQUENTIAL)
	}
	if first < g.droppedEnd || first > g.queriedEnd {
		// The read is outside of the scan so far.
		g.drop(g.queriedEnd)
		g.queriedEnd, g.droppedEnd = first, first
	}
	to := min(position+int64(n)+lookAhead, g.size)
	for ; g.queriedEnd*stretch < to; g.queriedEnd++ {
		if blocks, ok := g.uncached(g.queriedEnd); !ok {
			g.disabled = true
			return
		} else if blocks != 0 {
			g.notCachedBefore[g.queriedEnd] = blocks
		}
	}
}

// afterRead is called after a read that ended at position. It drops the blocks more than keepBehind before that.
func (g *pageCacheGuard) afterRead(position int64) {
	if g == nil || position < keepBehind {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.drop((position - keepBehind) / stretch)
}

// end drops the remaining blocks.
func (g *pageCacheGuard) end() {
	if g == nil {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.drop(g.queriedEnd)
	g.disabled = true
}

// drop drops the blocks that this process brought into the cache, in the stretches
// below the given one.
func (g *pageCacheGuard) drop(before int64) {
	for ; g.droppedEnd < min(before, g.queriedEnd); g.droppedEnd++ {
		blocks, mine := g.notCachedBefore[g.droppedEnd]
		if !mine {
			continue
		}
		delete(g.notCachedBefore, g.droppedEnd)
		// Drop adjacent blocks together, because the kernel keeps a large folio if
		// only a part of it is named.
		for blocks != 0 {
			first := bits.TrailingZeros8(blocks)
			n := bits.TrailingZeros8(^(blocks >> first))
			blocks &^= (1<<n - 1) << first
			g.evict(g.droppedEnd*stretch+int64(first)*block, int64(n)*block)
		}
	}
}

// evict drops n bytes from the cache, unless they still fit into the allowance.
func (g *pageCacheGuard) evict(position, n int64) {
	n = min(n, g.size-position)
	if leftInCache.Add(n) <= allowance {
		return
	}
	leftInCache.Add(-n)
	if g.isNeeded != nil && !g.isNeeded() {
		return
	}
	// Pages that others have written or mapped meanwhile stay in any case.
	_ = g.cache.advise(position, n, unix.FADV_DONTNEED)
}

// uncached returns a bit for each block of a stretch that is not cached at all.
func (g *pageCacheGuard) uncached(index int64) (blocks uint8, ok bool) {
	cached, ok := g.cache.cached(index*stretch, stretch)
	switch {
	case !ok:
		return 0, false
	case cached == 0:
		return 1<<(stretch/block) - 1, true
	case cached*int64(os.Getpagesize()) >= min(stretch, g.size-index*stretch):
		return 0, true
	}
	for i := range int64(stretch / block) {
		if cached, ok = g.cache.cached(index*stretch+i*block, block); ok && cached == 0 {
			blocks |= 1 << i
		}
	}
	return blocks, ok
}

// pageCache is the part of the page cache that belongs to one file.
type pageCache interface {
	// cached returns the number of pages of a range that are in the cache.
	cached(position, n int64) (pages int64, ok bool)
	// advise is posix_fadvise(2). Even after FADV_DONTNEED, the kernel keeps pages that are busy at that moment.
	advise(position, n int64, advice int) error
}

// kernelCache is the real pageCache.
type kernelCache struct{ file *os.File }

func (c kernelCache) cached(position, n int64) (pages int64, ok bool) {
	var stat unix.Cachestat_t
	part := unix.CachestatRange{Off: uint64(position), Len: uint64(n)}
	err := c.control(func(fd uintptr) error { return unix.Cachestat(uint(fd), &part, &stat, 0) })
	return int64(stat.Cache), err == nil
}

func (c kernelCache) advise(position, n int64, advice int) error {
	return c.control(func(fd uintptr) error { return unix.Fadvise(int(fd), position, n, advice) })
}

func (c kernelCache) control(call func(fd uintptr) error) error {
	conn, err := c.file.SyscallConn()
	if err != nil {
		return err
	}
	var result error
	if err := conn.Control(func(fd uintptr) { result = call(fd) }); err != nil {
		return err
	}
	return result
}

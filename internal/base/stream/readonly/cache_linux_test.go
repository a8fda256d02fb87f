package readonly

import (
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

// The kernel may reclaim a page at any time, and may keep one that it was advised to drop. So the exact tests use a model of
// the page cache, and only TestTheKernelDropsWhatAScanHasRead uses the real one.

var pageSize = int64(os.Getpagesize())

// modelCache is a page cache that reads ahead, reclaims nothing, and follows all advice.
type modelCache struct {
	size  int64
	pages map[int64]bool
	// isUnsupported means that the kernel has no cachestat(2).
	isUnsupported bool
}

func newModelCache(size int64) *modelCache {
	return &modelCache{size: size, pages: make(map[int64]bool)}
}

// load reads a part of the file, as another process does.
func (c *modelCache) load(from, to int64) {
	for page := from / pageSize; page*pageSize < min(to, c.size); page++ {
		c.pages[page] = true
	}
}

func (c *modelCache) cached(position, n int64) (pages int64, ok bool) {
	if c.isUnsupported {
		return 0, false
	}
	for page := position / pageSize; page*pageSize < position+n; page++ {
		if c.pages[page] {
			pages++
		}
	}
	return pages, true
}

func (c *modelCache) advise(position, n int64, advice int) error {
	for page := position / pageSize; advice == unix.FADV_DONTNEED && page*pageSize < position+n; page++ {
		delete(c.pages, page)
	}
	return nil
}

func (c *modelCache) bytes() int64 { return int64(len(c.pages)) * pageSize }

// modelledFile is a File whose reads fill a modelCache.
type modelledFile struct {
	*File
	t     *testing.T
	cache *modelCache
}

func (c *modelCache) open(t *testing.T) modelledFile {
	path := filepath.Join(t.TempDir(), "file")
	if err := errors.Join(os.WriteFile(path, nil, 0o600), os.Truncate(path, c.size)); err != nil {
		t.Fatal(err)
	}
	f, _, err := Open(path)
	if err != nil {
		t.Fatal(err)
	}
	f.sparse = false // the hole stands for data
	f.guard.cache = c
	return modelledFile{f, t, c}
}

func (f modelledFile) readAt(buffer []byte, position int64) {
	const readAhead = 16 << 20
	if _, err := f.ReadAt(buffer, position); err != nil {
		f.t.Fatal(err)
	}
	f.cache.load(position, position+int64(len(buffer))+readAhead)
}

// scan reads and closes the file, like a scan of a log. It returns the most bytes that were in the cache meanwhile.
func (f modelledFile) scan() (peak int64) {
	buffer := make([]byte, largeRead) // the model's read-ahead loads the rest of each block
	for position := int64(0); position < f.size; position += block {
		f.readAt(buffer, position)
		peak = max(peak, f.cache.bytes())
	}
	if err := f.Close(); err != nil {
		f.t.Fatal(err)
	}
	return peak
}

// haveLeft simulates a process that has already left some bytes in the cache.
func haveLeft(t *testing.T, bytes int64) {
	before := leftInCache.Swap(bytes)
	t.Cleanup(func() { leftInCache.Store(before) })
}

const scanned = 120 << 20

func TestScanLeavesCacheAsItWas(t *testing.T) {
	haveLeft(t, allowance)
	cache := newModelCache(scanned)
	if peak := cache.open(t).scan(); cache.bytes() > 0 || peak > scanned/2 {
		t.Errorf("of a file that wasn't cached, %d bytes are, and %d were during the scan", cache.bytes(), peak)
	}

	// A part that was cached is in use by others, wherever it is. The rest of its blocks stays too.
	cache.load(21<<20+5000, 47<<20+5000)
	cache.load(101<<20, 101<<20+1)
	want := newModelCache(scanned)
	want.load(21<<20, 48<<20)
	want.load(101<<20, 102<<20)
	cache.open(t).scan()
	if !maps.Equal(cache.pages, want.pages) {
		t.Errorf("%d bytes are cached, which aren't the %d that others use", cache.bytes(), want.bytes())
	}

	cache.load(0, scanned)
	cache.open(t).scan()
	if cache.bytes() != scanned {
		t.Errorf("of a cached file, %d of %d bytes are left", cache.bytes(), scanned)
	}
}

func TestPagesAreOnlyDroppedForABroker(t *testing.T) {
	const size = 8 << 20
	haveLeft(t, allowance)
	for brokerMayRun, want := range map[bool]int64{false: size, true: 0} {
		cache := newModelCache(size)
		f := cache.open(t)
		f.EvictOnlyIf(func() bool { return brokerMayRun })
		f.scan()
		if cache.bytes() != want {
			t.Errorf("a broker may run: %t, and %d bytes are cached", brokerMayRun, cache.bytes())
		}
	}
}

func TestNothingIsDroppedIfTheKernelDoesNotSayWhatIsCached(t *testing.T) {
	const size = 8 << 20
	haveLeft(t, allowance)
	cache := newModelCache(size)
	cache.isUnsupported = true
	cache.open(t).scan()
	if cache.bytes() != size {
		t.Errorf("%d bytes are cached", cache.bytes())
	}
}

func TestSmallFilesMayStay(t *testing.T) {
	const size = 24 << 20
	haveLeft(t, 0)
	cache := newModelCache(size)
	cache.open(t).scan()
	if cache.bytes() != size || leftInCache.Load() != size {
		t.Errorf("%d bytes are cached, and %d were counted", cache.bytes(), leftInCache.Load())
	}
}

// A scan that goes back, or jumps, leaves nothing in the cache either.
func TestJumpsLeaveNothingBehind(t *testing.T) {
	haveLeft(t, allowance)
	cache := newModelCache(scanned)
	f := cache.open(t)
	buffer := make([]byte, 256<<10)
	for _, position := range []int64{0, 30 << 20, 1 << 20, 110 << 20, 118 << 20, 50 << 20, 51 << 20} {
		f.readAt(buffer, position)
	}
	if err := f.Close(); err != nil || cache.bytes() > 0 {
		t.Errorf("%d bytes are left in the cache (%v)", cache.bytes(), err)
	}
}

// A few busy pages may stay, whereas all of them would without the advice.
func TestTheKernelDropsWhatAScanHasRead(t *testing.T) {
	const size = 32 << 20
	haveLeft(t, allowance)
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, make([]byte, size), 0o600); err != nil {
		t.Fatal(err)
	}
	written, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer written.Close()
	// These two calls don't go through kernelCache, so that a fault there can't make the test skip.
	isMostlyCached := func() (bool, error) {
		var stat unix.Cachestat_t
		err := unix.Cachestat(uint(written.Fd()), &unix.CachestatRange{}, &stat, 0)
		return int64(stat.Cache)*pageSize > size/2, err
	}
	if err := errors.Join(written.Sync(), unix.Fadvise(int(written.Fd()), 0, 0, unix.FADV_DONTNEED)); err != nil {
		t.Fatal(err)
	}
	if isInMemory, err := isMostlyCached(); isInMemory || err != nil {
		t.Skipf("this file system has no disk, or the kernel doesn't say what is cached (%v)", err)
	}

	f, _, err := Open(path)
	if err != nil {
		t.Fatal(err)
	}
	_, err = io.ReadFull(io.NewSectionReader(f, 0, size), make([]byte, size))
	if err := errors.Join(err, f.Close()); err != nil {
		t.Fatal(err)
	}
	if stays, err := isMostlyCached(); stays || err != nil {
		t.Errorf("most of the file is still cached (%v)", err)
	}
}

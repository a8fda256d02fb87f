package readonly

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"sync/atomic"
)

// largeRead is the size from which a read is worth the extra system calls that look for holes and cached pages. A scan
// of a whole file reads much more at once, and a search much less.
const largeRead = 64 << 10

// File is a file that is open for reading. Its methods may be called from
// several goroutines at once.
type File struct {
	file   *os.File
	sparse bool            // whether less space is allocated than the size
	guard  *pageCacheGuard // drops the pages that large reads bring into the page cache; may be nil
	size   int64           // when the file was opened
	info   fs.FileInfo     // at the same time

	failing atomic.Pointer[failingFile] // nil until the disk fails to read the file

	bytes, reads *atomic.Int64 // the counters given to Count; may be nil
}

// Open opens a file or a disk read-only and returns its current size. Anything else
// is refused before it is opened, since opening a named pipe would block.
func Open(path string) (*File, int64, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, 0, err
	}
	disk := info.Mode()&(fs.ModeDevice|fs.ModeCharDevice) == fs.ModeDevice
	if !disk && !info.Mode().IsRegular() {
		return nil, 0, fmt.Errorf("%s: is a %s, not a file", path, TypeName(info.Mode()))
	}
	f, err := OpenUnpolled(path)
	if err != nil {
		return nil, 0, err
	}
	var size int64
	if disk { // Stat reports a size of 0 for it
		size, err = f.Seek(0, io.SeekEnd)
	} else if info, err = f.Stat(); err == nil {
		size = info.Size()
	}
	if err != nil {
		_ = f.Close()
		return nil, 0, err
	}
	return &File{file: f, sparse: !disk && isSparse(info), guard: newPageCacheGuard(f, size), size: size, info: info}, size, nil
}

// StatAtOpen describes the file as it was when it was opened, without a system call.
func (f *File) StatAtOpen() fs.FileInfo { return f.info }

// Count adds what is read from now on to two counters.
func (f *File) Count(bytes, reads *atomic.Int64) { f.bytes, f.reads = bytes, reads }

// EvictOnlyIf leaves the page cache to the kernel unless brokerMayRun returns true. That is asked at most once, when the
// first page would be dropped. Call it before the first read.
func (f *File) EvictOnlyIf(brokerMayRun func() bool) { f.guard.onlyIf(brokerMayRun) }

// Pad completes a read that reached the end of the file after n bytes, because a running broker has trimmed the file's
// preallocated zeros since it was opened. It supplies those zeros up to size, the file's earlier size.
func Pad(p []byte, n int, position, size int64) (int, error) {
	if available := max(0, min(int64(len(p)), size-position)); available > int64(n) {
		clear(p[n:available])
		n = int(available)
	}
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

// ReadAt implements io.ReaderAt. The zeros of a hole are not read.
func (f *File) ReadAt(p []byte, position int64) (int, error) {
	if len(p) < largeRead || !f.sparse {
		return f.read(p, position)
	}
	stored := f.beforeFinalHole(position, len(p))
	if stored > 0 {
		if n, err := f.read(p[:stored], position); err != nil {
			return n, err
		}
	}
	clear(p[stored:])
	return len(p), nil
}

// beforeFinalHole returns how many of the n bytes at a position must be read, because the rest is
// in one hole. For example, a preallocated index often has only a single page of entries.
func (f *File) beforeFinalHole(position int64, n int) int {
	end := position + int64(n)
	onlyZerosFrom := func(from int64) bool {
		next, err := f.NextData(from)
		return err == nil && next >= end
	}
	if onlyZerosFrom(position) {
		return 0
	}
	// The search for a hole may walk through all extents of a large file, so only a read from 0 makes it.
	if position == 0 {
		if hole := f.nextHole(0); hole < end && onlyZerosFrom(hole) {
			return int(hole)
		}
	}
	return n
}

func (f *File) read(p []byte, position int64) (int, error) {
	large := len(p) >= largeRead
	if large {
		f.guard.beforeRead(position, len(p))
	}
	n, err := f.readFromDisk(p, position)
	if f.bytes != nil {
		f.bytes.Add(int64(n))
		f.reads.Add(1)
	}
	if large {
		f.guard.afterRead(position + int64(n))
	}
	return n, err
}

// NextData returns the first position, from the given one on, that isn't in a hole:
// everything before it is zeros that aren't stored. If only a hole follows, the
// result is the size of the file. If the file system doesn't report holes, it is
// the position itself.
func (f *File) NextData(position int64) (int64, error) {
	if !f.sparse || position < 0 {
		return position, nil
	}
	next, onlyHoleFollows, known := seekData(f.file, position)
	switch {
	case !known:
		return position, nil
	case onlyHoleFollows:
		info, err := f.file.Stat()
		if err != nil {
			return position, err
		}
		next = info.Size()
	}
	return max(next, position), nil
}

// mostExtents limits the work of counting the stored bytes of a file. After that many, the rest counts as data.
const mostExtents = 1000

// Stored returns how much of the file is data, not holes.
func (f *File) Stored() (n int64) {
	position := int64(0)
	for range mostExtents {
		data, err := f.NextData(position)
		if err != nil || data >= f.size {
			return n
		}
		if position = f.nextHole(data); position >= f.size {
			return n + f.size - data
		}
		n += position - data
	}
	return n + f.size - position
}

// Stat describes the file as it is now.
func (f *File) Stat() (fs.FileInfo, error) { return f.file.Stat() }

// Close closes the file.
func (f *File) Close() error {
	f.guard.end()
	if failing := f.failing.Load(); failing != nil {
		_ = failing.sectors.Close()
	}
	return f.file.Close()
}

// NextData calls r.NextData if r has that method, and otherwise returns the
// position itself. It is for readers that wrap others.
func NextData(r io.ReaderAt, position int64) (int64, error) {
	if f, ok := r.(interface {
		NextData(position int64) (int64, error)
	}); ok {
		return f.NextData(position)
	}
	return position, nil
}

// TypeName describes something that is not a regular file.
func TypeName(mode fs.FileMode) string {
	switch {
	case mode.IsDir():
		return "directory"
	case mode&fs.ModeNamedPipe != 0:
		return "named pipe"
	case mode&fs.ModeSocket != 0:
		return "socket"
	case mode&fs.ModeDevice != 0:
		return "device"
	}
	return "special file"
}

package logdir

import (
	"errors"
	"io"
	"io/fs"
	"sync/atomic"

	"github.com/kafsck/kafsck/internal/base/stream/readonly"
)

// File is a handle of a file that is open for reading. Several goroutines may read it. A View and its readers each have
// their own handle of one open file, which stays open until all of them have closed theirs.
type File struct {
	*openFile
	closed atomic.Bool
}

// openFile is what the handles of a file share.
type openFile struct {
	r       io.ReaderAt
	opened  Opened // nil for a copy in memory
	size    atomic.Int64
	fs      *FS
	path    string
	handles atomic.Int64 // those that aren't closed

	endOffset atomic.Int64 // caches the offset after the last batch of a .log.swap; 0 until it is known
}

func (f *openFile) newHandle() *File {
	f.handles.Add(1)
	return &File{openFile: f}
}

// ReadAt implements io.ReaderAt.
func (f *File) ReadAt(p []byte, position int64) (int, error) {
	n, err := f.r.ReadAt(p, position)
	if f.fs != nil && readonly.IsDiskError(err) {
		f.fs.diskErrors.add(f.path)
	}
	// If a running broker has truncated the preallocated end of the file since it was opened, return zeros for that
	// part.
	if err != nil && position+int64(n) < f.size.Load() && errors.Is(err, io.EOF) && f.fs.LockedNear(f.path) {
		return readonly.Pad(p, n, position, f.size.Load())
	}
	return n, err
}

// Grow extends the readable size by what a broker has appended since the file was opened, and
// returns the new size. Later readers of the view get that size too, so that positions mean the
// same to all.
func (f *File) Grow() int64 {
	if info, err := f.Stat(); err == nil && info.Size() > f.size.Load() {
		f.size.Store(info.Size())
	}
	return f.size.Load()
}

// NextData returns the first position, from the given one on, that isn't in a hole.
func (f *File) NextData(position int64) (int64, error) { return readonly.NextData(f.opened, position) }

// Stored returns how much of the file is data, not holes.
func (f *File) Stored() int64 {
	if disk, ok := f.opened.(*readonly.File); ok {
		return disk.Stored()
	}
	return f.size.Load()
}

// Stat describes the file as it is now.
func (f *File) Stat() (fs.FileInfo, error) {
	if disk, ok := f.opened.(interface{ Stat() (fs.FileInfo, error) }); ok {
		return disk.Stat()
	}
	return nil, errors.ErrUnsupported
}

// statAtOpen describes the file as it was when it was opened, or returns nil if it isn't on a disk.
func (f *File) statAtOpen() fs.FileInfo {
	if disk, ok := f.opened.(*readonly.File); ok {
		return disk.StatAtOpen()
	}
	return nil
}

// Close gives up the handle, and closes the file if that was its last one. A second call does nothing.
func (f *File) Close() error {
	if wasClosed := f.closed.Swap(true); wasClosed {
		return nil
	}
	if isLast := f.handles.Add(-1) == 0; !isLast || f.opened == nil {
		return nil
	}
	return f.opened.Close()
}

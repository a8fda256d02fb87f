package readonly

import (
	"errors"
	"io"
	"sync"
	"syscall"
)

// One bad sector makes the kernel fail every read of the surrounding folio of the page cache, which can have megabytes.
// So after its first disk error, a file is read past the cache.

// Sector is the unit, in bytes, in which disk reads fail.
const Sector = 4096

// IsDiskError reports whether a read failed because the disk or its file system couldn't deliver the bytes.
func IsDiskError(err error) bool { return errors.Is(err, syscall.EIO) }

// sectorReader reads without the page cache. It takes only whole sectors.
type sectorReader interface {
	io.ReaderAt
	io.Closer
}

// failingFile reads a file that has bad sectors.
type failingFile struct {
	sectors sectorReader
	cause   error // the first error; without the cache, its number would depend on the driver

	mu  sync.Mutex
	bad map[int64]bool // by position; they aren't tried again, because each attempt can take a disk many seconds
}

// ReadAt returns all bytes before the first bad sector.
func (f *failingFile) ReadAt(p []byte, position int64) (int, error) {
	skipped := int(position % Sector)
	buffer := make([]byte, (skipped+len(p)+Sector-1)/Sector*Sector)
	n, err := f.readSectors(buffer, position-int64(skipped))
	if n = copy(p, buffer[min(skipped, n):n]); n == len(p) {
		return n, nil
	}
	return n, err
}

// readSectors tries all sectors at once, and then one at a time.
func (f *failingFile) readSectors(p []byte, position int64) (n int, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if n, err = f.try(p, position); !errors.Is(err, f.cause) {
		return n, err
	}
	for n = 0; n < len(p); n += Sector {
		if m, err := f.try(p[n:n+Sector], position+int64(n)); err != nil {
			return n + m, err
		}
	}
	return n, nil
}

// try reads sectors, unless one of them is known to be bad.
func (f *failingFile) try(p []byte, position int64) (int, error) {
	for at := position; at < position+int64(len(p)); at += Sector {
		if f.bad[at] {
			return 0, f.cause
		}
	}
	n, err := f.sectors.ReadAt(p, position)
	if err == nil || errors.Is(err, io.EOF) {
		return n, err
	}
	if len(p) == Sector {
		f.bad[position] = true
	}
	return 0, f.cause
}

// readFromDisk uses the page cache until the first disk error.
func (f *File) readFromDisk(p []byte, position int64) (int, error) {
	if f.failing.Load() == nil || position < 0 {
		n, err := f.file.ReadAt(p, position)
		if !IsDiskError(err) {
			return n, err
		}
		sectors := openUncached(f.file)
		if sectors == nil {
			return n, err
		}
		if !f.failing.CompareAndSwap(nil, &failingFile{sectors: sectors, cause: err, bad: map[int64]bool{}}) {
			_ = sectors.Close() // another goroutine was faster
		}
	}
	return f.failing.Load().ReadAt(p, position)
}

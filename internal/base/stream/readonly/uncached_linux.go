package readonly

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// uncachedFile reads with O_DIRECT.
type uncachedFile struct{ direct, cached *os.File }

// openUncached opens a file a second time, because other goroutines may still read it at any position. It returns nil
// if the file system has no direct reads, or if the name now belongs to another file.
func openUncached(cached *os.File) sectorReader {
	direct, err := os.Open(cached.Name())
	if err != nil {
		return nil
	}
	before, _ := cached.Stat() // SameFile is false after an error
	now, _ := direct.Stat()
	if _, err := unix.FcntlInt(direct.Fd(), unix.F_SETFL, unix.O_DIRECT); err != nil || !os.SameFile(before, now) {
		_ = direct.Close()
		return nil
	}
	return uncachedFile{direct, cached}
}

// ReadAt uses mapped memory, because a direct read needs an aligned buffer.
func (f uncachedFile) ReadAt(p []byte, position int64) (int, error) {
	aligned, err := unix.Mmap(-1, 0, len(p), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		return f.cached.ReadAt(p, position)
	}
	defer func() { _ = unix.Munmap(aligned) }()
	n, err := f.direct.ReadAt(aligned, position)
	copy(p, aligned[:n])
	// The position isn't aligned at the end of the file, or if the disk has larger sectors.
	if errors.Is(err, unix.EINVAL) {
		rest, err := f.cached.ReadAt(p[n:], position+int64(n))
		return n + rest, err
	}
	return n, err
}

func (f uncachedFile) Close() error { return f.direct.Close() }

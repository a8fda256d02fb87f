package deletedlogs

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"syscall"

	"github.com/kafsck/kafsck/internal/base/stream/readonly"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch"
)

// The values of whence with which Linux finds the data and the holes of a sparse file.
const (
	seekData = 3
	seekHole = 4
)

// source reads a deleted log while the broker writes it. Its own descriptor keeps the file alive if the broker exits.
type source struct {
	logdir.DeletedLog
	file sourceFile
}

// sourceFile is an os.File, unless a test makes it fail.
type sourceFile interface {
	io.ReaderAt
	io.Seeker
	io.Closer
	Stat() (fs.FileInfo, error)
}

// openSource returns an error for which logdir.IsGone is true if the broker has closed the log since it was listed, or if
// the share refuses it.
func openSource(log logdir.DeletedLog) (*source, error) {
	file, err := readonly.OpenUnpolled(log.Descriptor)
	if err != nil {
		return nil, err
	}
	if info, err := file.Stat(); err != nil || !os.SameFile(info, log.File) { // the broker has reused the descriptor
		return nil, errors.Join(os.ErrNotExist, file.Close())
	}
	return &source{DeletedLog: log, file: file}, nil
}

// errorAt returns the error, if any, from looking at the file and reading at a position.
func (s *source) errorAt(position int64) error {
	_, err := s.file.Stat()
	if err == nil {
		_, err = s.file.ReadAt(make([]byte, 1), position)
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// nextData returns the first position from which the file isn't a hole, or limit if that comes first.
func (s *source) nextData(position, limit int64) int64 {
	next, err := s.file.Seek(position, seekData)
	switch {
	case errors.Is(err, syscall.ENXIO): // only a hole follows
		return limit
	case err != nil: // the file system doesn't report holes
		return position
	}
	return min(next, limit)
}

// nextHole returns the position at which the next hole after a position in data begins, or limit if that comes first.
func (s *source) nextHole(position, limit int64) int64 {
	next, err := s.file.Seek(position, seekHole)
	if err != nil || next <= position {
		return limit
	}
	return min(next, limit)
}

// writtenEnd returns the position up to which the broker has written the log, given that it had written up to from. That
// is less than the size for a preallocated log, whose final zeros the broker is going to overwrite.
func (s *source) writtenEnd(from, size int64, buffer []byte) (int64, error) {
	end, err := s.endWithoutZeros(from, size, buffer)
	if err != nil || end >= size {
		return size, err
	}
	// A batch itself usually ends with zeros. The position at which the broker writes next shows how many they are.
	if position := s.Position(); position > 0 && position >= end {
		return min(position, size), nil
	}
	if noBatchFits := size-end < recordbatch.HeaderSize; noBatchFits {
		return size, nil
	}
	return end, nil
}

// endWithoutZeros returns the position after the last byte that isn't zero, or from if that is later.
func (s *source) endWithoutZeros(from, size int64, buffer []byte) (int64, error) {
	const step = 4096 // the last block nearly always has the answer
	for end := s.endOfData(from, size); end > from; {
		start := max(from, end-step)
		n, err := s.file.ReadAt(buffer[:end-start], start)
		if err != nil && !errors.Is(err, io.EOF) {
			return 0, err
		}
		if kept := len(bytes.TrimRight(buffer[:n], "\x00")); kept > 0 {
			return start + int64(kept), nil
		}
		end = start
	}
	return from, nil
}

// endOfData returns the position at which the last hole begins, or the size if the file ends with data.
func (s *source) endOfData(from, size int64) int64 {
	end := from
	for data := s.nextData(end, size); data < size; data = s.nextData(end, size) {
		end = s.nextHole(data, size)
	}
	return end
}

// equals reports whether another file has the same bytes as the source between two positions. It uses both halves of the
// buffer.
func (s *source) equals(ctx context.Context, other io.ReaderAt, from, to int64, buffer []byte) (bool, error) {
	half := int64(len(buffer) / 2)
	for position := from; position < to; position += half {
		size := min(half, to-position)
		ours := buffer[:size]
		theirs := buffer[half : half+size]
		_, errOfOurs := s.file.ReadAt(ours, position)
		_, errOfTheirs := other.ReadAt(theirs, position)
		switch err := errors.Join(errOfOurs, errOfTheirs, ctx.Err()); {
		case errors.Is(err, io.EOF):
			return false, nil
		case err != nil:
			return false, err
		case !bytes.Equal(ours, theirs):
			return false, nil
		}
	}
	return true, nil
}

// lacksBeginning reports whether the log begins with zeros, as it does if the broker has gone on writing after
// logrotate's copytruncate.
func (s *source) lacksBeginning() bool {
	var header, zeros [recordbatch.HeaderSize]byte
	_, err := s.file.ReadAt(header[:], 0)
	return err == nil && header == zeros
}

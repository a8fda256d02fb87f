package packed

import (
	"archive/zip"
	"compress/bzip2"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"strings"
	"time"
)

// This file unpacks a zip archive into a scratch directory, so that kafsck can read the Kafka files in it. A refusal is
// an error about an archive that may be intact, but that kafsck doesn't unpack.

// zip unpacks a zip archive. Its list of members is at the end, so one from a pipe is
// written to a file first.
func (u *unpacker) zip(content io.Reader) error {
	if u.file != nil {
		return u.zipMembers(u.file, u.file.Size())
	}
	const name = "input.zip"
	if err := u.write(name, content, time.Time{}); err != nil {
		return err
	}
	f, err := os.Open(u.scratch.Path(name))
	if err != nil {
		return err
	}
	defer f.Close()
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	return u.zipMembers(f, size)
}

// zipInput fails once more than left bytes were read. archive/zip reads the whole list of members into memory when
// it opens an archive, so this limits the memory that a huge list can take.
type zipInput struct {
	r    io.ReaderAt
	left int64
}

func (z *zipInput) ReadAt(p []byte, position int64) (int, error) {
	if z.left -= int64(len(p)); z.left < 0 {
		return 0, beyondLimit("lists its members in more than %d MiB", limits.zipDirectory>>20)
	}
	return z.r.ReadAt(p, position)
}

func (u *unpacker) zipMembers(r io.ReaderAt, size int64) error {
	in := &zipInput{r, limits.zipDirectory}
	archive, err := zip.NewReader(in, size)
	if err != nil {
		return err
	}
	in.left = math.MaxInt64 // the list is read, and the limit doesn't apply to the members' content
	const methodBzip2 = 12
	archive.RegisterDecompressor(methodBzip2, func(r io.Reader) io.ReadCloser { return io.NopCloser(bzip2.NewReader(r)) })
	for _, f := range archive.File {
		if err := u.zipMember(f); err != nil {
			return err
		}
	}
	return nil
}

func (u *unpacker) zipMember(f *zip.File) error {
	const encrypted, longestPath = 1, 4096
	content, err := f.Open()
	switch {
	case f.Flags&encrypted != 0:
		return refusal("is an encrypted zip archive: unpack it yourself")
	case errors.Is(err, zip.ErrAlgorithm):
		return refusal(fmt.Sprintf("uses zip's method %d, which kafsck doesn't read: unpack it yourself", f.Method))
	case err != nil:
		return err
	}
	defer content.Close()
	// Windows PowerShell writes backslashes.
	m := member{name: strings.ReplaceAll(f.Name, `\`, "/"), kind: f.Mode().Type(), size: f.FileInfo().Size(), modTime: f.Modified, content: content}
	switch {
	case strings.HasSuffix(m.name, "/"):
		m.kind = fs.ModeDir
	case m.kind == fs.ModeSymlink:
		target, err := io.ReadAll(io.LimitReader(content, longestPath))
		if err != nil {
			return err
		}
		m.link = string(target)
	}
	return u.add(m)
}

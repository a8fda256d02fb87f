package place

import (
	"bytes"
	"io"

	"github.com/kafsck/kafsck/internal/base/stream/readonly"
)

// Source is the content of a new file: the file at Path, or Data if Path is empty. Only as many bytes as the node's
// Size are copied.
type Source struct {
	Path string
	Data []byte
	// Link allows a hard link to the whole file instead of a copy. If linking fails, the file is copied.
	Link bool
	// Position is where in the file the content begins.
	Position int64
	// Tail, if not empty, is the path of a second file, whose bytes follow those of the first.
	Tail string
}

// Read calls read with the content.
func (s Source) Read(read func(io.ReaderAt) error) error {
	if s.Path == "" {
		return read(bytes.NewReader(s.Data))
	}
	f, size, err := readonly.Open(s.Path)
	if err != nil {
		return err
	}
	defer f.Close()
	f.EvictOnlyIf(func() bool { return false }) // whoever writes holds the lock
	head := io.NewSectionReader(f, s.Position, max(0, size-s.Position))
	if s.Tail == "" {
		return read(head)
	}
	return Source{Path: s.Tail}.Read(func(tail io.ReaderAt) error { return read(joined{head, tail}) })
}

// joined reads two files as one.
type joined struct {
	head *io.SectionReader
	tail io.ReaderAt
}

func (j joined) ReadAt(p []byte, position int64) (int, error) {
	n, err := j.head.ReadAt(p, position)
	inTail := position + int64(n) - j.head.Size()
	if inTail < 0 {
		return n, err
	}
	more, err := j.tail.ReadAt(p[n:], inTail)
	return n + more, err
}

package sniff

import (
	"bytes"
	"errors"
	"io"
)

// Content is what the first bytes of a file show.
type Content uint8

// The kinds of content.
const (
	Binary      Content = iota // none of the others
	Empty                      // no bytes at all
	Text                       // such as a server.log
	Batches                    // a log, which may be damaged
	Image                      // a disk or a part of one, in which logs begin at sectors
	Index                      // an .index or a .timeindex with at least two entries
	Pasted                     // text that begins with batches, for example in hex, and may have faults
	Tar                        // a tar archive
	Zip                        // a zip archive
	Compressed                 // by a program such as gzip
	AppleDouble                // the attributes that macOS stores for another file
)

// IsPacked reports whether the content must be unpacked or decoded before it can be read.
func (c Content) IsPacked() bool { return c == Pasted || c == Tar || c == Zip || c == Compressed }

// HeadSize is how much of a file is read at most. It is several times Kafka's default limit for a batch, so that the
// second batch is found if the first one is damaged.
const HeadSize = 4 << 20

// firstRead is enough for nearly all files, so that a folder of other programs' files is searched quickly.
const firstRead = 64 << 10

// Head is the beginning of a file.
type Head struct {
	Content Content
	// Bytes are all that were read. A caller that can't seek puts them back in front of the rest.
	Bytes []byte
	// Whole means that the file has no further bytes.
	Whole bool
}

// Read reads the head of a file. With an error, the result describes the bytes that came before the error.
func Read(r io.Reader) (Head, error) {
	var h Head
	err := h.readUpTo(r, firstRead)
	if err == nil && h.needsMore() {
		err = h.readUpTo(r, HeadSize)
	}
	return h, err
}

// needsMore reports whether further bytes could change the result, the base offset of a log, or OnlyCarriesBatches.
func (h *Head) needsMore() bool {
	switch {
	case h.Whole:
		return false
	case h.Content == Batches:
		start, _ := firstIntact(h.Bytes)
		return !start.confirmed || start.position > 0
	}
	return h.Content == Binary || h.Content == Index || h.Content == Pasted
}

func (h *Head) readUpTo(r io.Reader, size int) error {
	buffer := bytes.NewBuffer(h.Bytes)
	_, err := io.CopyN(buffer, r, int64(size-len(h.Bytes)))
	h.Bytes = buffer.Bytes()
	h.Whole = errors.Is(err, io.EOF)
	h.Content = h.classify()
	if h.Whole {
		return nil
	}
	return err
}

// classify tests the strongest evidence first. For example, a tar archive may have intact batches, and an index may
// begin like a batch.
func (h *Head) classify() Content {
	switch head := h.Bytes; {
	case len(head) == 0:
		return Empty
	case isTar(head):
		return Tar
	case isZip(head):
		return Zip
	case CompressionOf(head) != "":
		return Compressed
	case bytes.HasPrefix(head, []byte(appleDoubleMagic)):
		return AppleDouble
	case h.isIndex():
		return Index
	case isImage(head):
		return Image
	case hasBatches(head):
		return Batches
	case !beginsLikeText(head):
		return Binary
	case h.isPasted():
		return Pasted
	}
	return Text
}

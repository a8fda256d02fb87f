package sniff

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/base/text/paste"
)

// beginsLikeText reports whether head begins without control characters, other than white space and the escape
// of a colour code. It only looks at the first bytes, because the output of a dump tool may show binary values
// later.
func beginsLikeText(head []byte) bool {
	const (
		firstWords = 64
		// A rotation that truncates an open server.log leaves zeros in place of the old lines.
		// Logs and indexes begin with fewer zeros, or have nothing else.
		rotatedZeros = 32
	)
	if rest := bytes.TrimLeft(head, "\x00"); len(head)-len(rest) >= rotatedZeros && len(rest) >= firstWords {
		head = rest
	}
	words, _ := io.ReadAll(io.LimitReader(text.Decode(bytes.NewReader(head)), firstWords)) // memory can't fail
	isBinary := func(c byte) bool { return c < ' ' && !strings.ContainsRune("\t\n\v\f\r\x1b", rune(c)) }
	return !slices.ContainsFunc(words, isBinary)
}

// utf16LineFeeds has the line feed for each byte order mark of UTF-16.
var utf16LineFeeds = map[string]string{"\xff\xfe": "\n\x00", "\xfe\xff": "\x00\n"}

// IsMangledAsUTF16 reports whether a file is binary data that Windows PowerShell has saved with >. That decodes the
// bytes as text, and writes them in UTF-16, after a byte order mark. Damage can look like such a mark too, so one more
// sign is needed: a final line feed, or the zeros with which offsets and timestamps begin. No code page changes these.
func IsMangledAsUTF16(f io.ReaderAt, size int64) bool {
	const twoZeroCharacters = "\x00\x00\x00\x00"
	var head [256]byte
	n, _ := f.ReadAt(head[:], 0) // an error is reported when the file is read
	lineFeed, hasMark := utf16LineFeeds[string(head[:2])]
	if !hasMark || beginsLikeText(head[:n]) {
		return false
	}
	var tail [2]byte
	_, _ = f.ReadAt(tail[:], size-int64(len(tail)))
	if string(tail[:]) != lineFeed && !bytes.HasPrefix(head[2:n], []byte(twoZeroCharacters)) {
		return false
	}
	// No batch survives the conversion, so in a log that has one, only the first offset is damaged.
	beginning, _ := io.ReadAll(io.NewSectionReader(f, 0, HeadSize))
	clear(beginning[:min(2, len(beginning))])
	_, hasIntactBatch := firstIntact(beginning)
	return !hasIntactBatch
}

// isPasted reports whether a text begins with batches. A fault further down doesn't count, so that a broken paste is
// reported when it is decoded, and not skipped as other text. A README stops decoding at its first sentence.
func (h *Head) isPasted() bool {
	decoded, _ := paste.Decode(h.Bytes)
	return hasBatches(decoded.Data)
}

// Unreadable says why content that isn't Batches can't be read as a log, and what to do about it. The clause begins
// with a verb, so that it can follow the name of a file.
func (h *Head) Unreadable() string {
	switch h.Content {
	case Text:
		return h.unreadableText()
	case Empty:
		return "is empty"
	case Index:
		return "looks like an index, but its name doesn't say which. Give it its original name, and put it next to its .log"
	case Image:
		return "looks like the image of a disk. To copy the batches out of it, use kafsck salvage --carve"
	case AppleDouble:
		return "holds file attributes of macOS, and is not one of Kafka's files"
	case Pasted:
		return "is a batch that was pasted as text, which this command doesn't read. To read it, use kafsck dump"
	case Tar, Zip, Compressed:
		return "is an archive or a compressed file, so unpack it first"
	}
	return "is not one of Kafka's files: a broker writes no file with such a name, and kafsck found no batch in it. " +
		"If it is a copy of a broker's file, give it its original name"
}

func (h *Head) unreadableText() string {
	decoded, err := paste.Decode(h.Bytes)
	if err == nil && decoded.Notation != paste.Base64 { // ordinary words are often valid base64
		return fmt.Sprintf("contains text: %s, with %s that don't begin like a batch. A paste must begin at the base offset, and include the whole header",
			decoded.Notation, text.Count(len(decoded.Data), "byte"))
	}
	return "contains text, and is not one of Kafka's files. kafsck only reads text that is a batch: " +
		"in hex or base64, as a hex dump, or as programs print bytes"
}

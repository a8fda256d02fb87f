package packed

import (
	"archive/zip"
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/recordbatch"
)

// Content is what the first bytes of a file show, after decompression.
type Content uint8

// The kinds of content. In doubt, an archive or a compressed file counts as Segments.
const (
	Other    Content = iota // also a file that can't be read
	Text                    // such as a server.log
	Segments                // a log, or an archive that may hold some
)

// sniffBytes is how many bytes of its content decide about a file.
const sniffBytes = 64 << 10

// Sniff tells what a file holds, whatever its name. It unpacks nothing to disk. It is for inputs whose name doesn't
// decide, so that a server.log isn't reported as a damaged segment, for example.
func Sniff(fsys *logdir.FS, name string) Content {
	if info, err := fsys.Stat(name); err != nil || !info.Mode().IsRegular() {
		return Other
	}
	f, size, err := fsys.OpenFile(name)
	if err != nil {
		return Other
	}
	defer f.Close()
	raw := bufio.NewReaderSize(io.NewSectionReader(f, 0, size), sniffBytes)
	content, err := Decompressed(raw)
	if err != nil { // it is compressed, but can't be decompressed
		return Segments
	}
	head, err := content.Peek(sniffBytes)
	compressed := content != raw
	switch {
	case compressed && err != nil && !errors.Is(err, io.EOF):
		return Segments
	case !compressed && isZip(head) && !zipHasSegments(f, size):
		return Other // such as a .jar
	// Sniff doesn't look into a tar archive, or into a second layer of compression (codecOf).
	case isTar(head), isZip(head), codecOf(head) != nil:
		return Segments
	case beginsLikeBatch(head), hasIntactBatch(head):
		return Segments
	case beginsLikeText(head):
		return Text
	}
	return Other
}

// Compression returns the format in which a file is compressed, such as "gzip", whatever its name. It returns ""
// for any other file, and for one that can't be read.
func Compression(fsys *logdir.FS, name string) string {
	f, _, err := fsys.OpenFile(name)
	if err != nil {
		return ""
	}
	defer f.Close()
	const headSize = 512 // enough to rule out a tar header
	head, _ := io.ReadAll(io.NewSectionReader(f, 0, headSize))
	if c := codecOf(head); c != nil {
		return c.name
	}
	if isZip(head) {
		return "zip"
	}
	return ""
}

// zipHasSegments reports whether any member of a zip archive is named like a segment. It is true if
// they can't be listed.
func zipHasSegments(r io.ReaderAt, size int64) bool {
	// archive/zip reads the whole list of members into memory, so zipInput limits its size.
	archive, err := zip.NewReader(&zipInput{r, limits.zipDirectory}, size)
	return err != nil || slices.ContainsFunc(archive.File, func(f *zip.File) bool {
		// stem is the name without extensions such as .gz. A nested archive may hold segments too.
		stem, archive := cutExtensions(path.Base(f.Name))
		return archive || isSegmentFile(stem)
	})
}

// beginsLikeBatch reports whether head begins with a plausible batch header. The batch may be damaged or cut.
// The constants that end in At are the byte positions of header fields, and keyAtV0 and keyAtV1 the positions of the key
// length in the old message formats. A base offset from mostOffsets on is implausible.
func beginsLikeBatch(head []byte) bool {
	const (
		lengthAt, magicAt     = 8, 16
		keyAtV0, keyAtV1      = 18, 26
		attributesAt, countAt = 21, 57
		headerV2              = countAt + 4
		smallestMessage       = 14
		mostOffsets           = 1 << 48
	)
	if len(head) < keyAtV1+4 || binary.BigEndian.Uint64(head) >= mostOffsets {
		return false
	}
	number := func(at int) int32 { return int32(binary.BigEndian.Uint32(head[at:])) }
	length := number(lengthAt)
	hasKeyAt := func(at int) bool { return length >= smallestMessage && -1 <= number(at) && number(at) < length }
	switch head[magicAt] {
	case 0:
		return hasKeyAt(keyAtV0)
	case 1:
		return hasKeyAt(keyAtV1)
	case 2:
		whole := len(head) >= headerV2 && length >= headerV2-recordbatch.LogOverhead
		// The first of the two bytes of attributes is unused.
		return whole && head[attributesAt] == 0 && number(countAt) >= 0
	}
	return false
}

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

// hasIntactBatch recognises a log whose first header is damaged.
func hasIntactBatch(head []byte) bool {
	_, position := logdir.FirstBatch(io.NewSectionReader(bytes.NewReader(head), 0, int64(len(head))))
	return position >= 0
}

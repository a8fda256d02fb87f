package packed

import (
	"archive/zip"
	"bufio"
	"io"
	"path"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/sniff"
)

// Peek tells what a regular file holds once it is decompressed. It unpacks nothing to disk. A compressed file that
// can't be decompressed stays sniff.Compressed, so that the attempt to unpack it reports why. A zip archive without
// segments, such as a .jar, is just sniff.Binary. So is a file that only carries batches, unless its name hints at a log.
func Peek(fsys *logdir.FS, name string) sniff.Content {
	f, size, err := fsys.OpenFile(name)
	if err != nil {
		return sniff.Binary
	}
	defer f.Close()
	raw := bufio.NewReader(io.NewSectionReader(f, 0, size))
	content, err := Decompressed(raw)
	if err != nil {
		return sniff.Compressed
	}
	head, err := sniff.Read(content)
	switch compressed := content != raw; {
	case err != nil && compressed:
		return sniff.Compressed
	case err != nil, !compressed && head.Content == sniff.Zip && !zipHasSegments(f, size):
		return sniff.Binary
	case !logdir.HintsAtLog(Stem(filepath.Base(name))) && head.OnlyCarriesBatches():
		return sniff.Binary
	}
	return head.Content
}

// Compression returns the format in which a file is compressed, such as "gzip", whatever its name. It returns ""
// for any other file, and for one that can't be read.
func Compression(fsys *logdir.FS, name string) string {
	head := fsys.Head(name)
	if head.Content == sniff.Zip {
		return "zip"
	}
	return string(sniff.CompressionOf(head.Bytes))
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

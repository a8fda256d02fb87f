// Package packed opens archives and compressed files as if they were unpacked: tar and zip, gzip,
// zstd, bzip2 and xz, from disk or from a pipe. It recognises them by their content.
//
// Readers of Kafka's files need random access, so everything is unpacked into a private directory,
// which is deleted afterwards. An archive is refused if it unpacks to too much data for its size.
package packed

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/place"
)

// Stdin is the path for standard input.
const Stdin = "-"

var archiveExtensions = []string{"tar", "zip", "tgz", "tzst", "tbz", "tbz2", "txz"}

// Extensions are the usual ones of the files that Open accepts.
var Extensions = append([]string{"gz", "zst", "zstd", "bz2", "xz"}, archiveExtensions...)

// Is reports whether path is an input that Open can unpack. It is always false for a name that a
// broker writes, because an archive under such a name is damage.
func Is(path string) bool {
	if path == Stdin {
		return true
	}
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return false
	case info.Mode()&fs.ModeNamedPipe != 0: // only a pipe from <(command): others may never open
		return strings.HasPrefix(path, "/dev/") || strings.HasPrefix(path, "/proc/")
	// Canonical means that the name is one that a broker writes.
	case !info.Mode().IsRegular(), logdir.ParseName(info.Name()).Canonical:
		return false
	case slices.Contains(Extensions, extension(path)):
		return true
	}
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	head, _ := bufio.NewReader(f).Peek(tarBlock)
	return isTar(head) || isZip(head) || codecOf(head) != nil
}

// Unpacked is the content of an archive.
type Unpacked struct {
	// Path is the file, or the directory with all files. It has the name of the archive
	// without its extensions.
	Path string
	// Archive means that Path is a directory.
	Archive bool
	// Bytes is how much of the quota the content has used. Runs of zeros take no disk space, so they count only a
	// quarter, and not at all if they can be the preallocated part of a log or an index.
	Bytes int64
	// LeftOut counts devices, and links that lead to nothing in the archive.
	LeftOut int
	// Missing lists the members counted in LeftOut that are named like a partition or a broker's file.
	Missing []string
	// AppleFiles counts the ._ members in which macOS stores attributes. They are skipped.
	AppleFiles int

	scratch *place.Scratch
}

// Close removes the unpacked files.
func (u *Unpacked) Close() error { return u.scratch.Close() }

// Open unpacks a file for which Is returns true. stdin is read for the path "-".
func Open(ctx context.Context, fsys *logdir.FS, name string, stdin io.Reader) (*Unpacked, error) {
	return openMetered(meter{ctx: ctx, quota: math.MaxInt64}, fsys, name, stdin)
}

// ErrQuota means that a file has more content than the caller of OpenWithin allows.
var ErrQuota error = refusal("is too large to be unpacked unless you name it")

// OpenWithin is Open for a file that may unpack to at most quota bytes.
func OpenWithin(ctx context.Context, fsys *logdir.FS, name string, quota int64) (*Unpacked, error) {
	return openMetered(meter{ctx: ctx, quota: quota}, fsys, name, nil)
}

func openMetered(m meter, fsys *logdir.FS, name string, stdin io.Reader) (*Unpacked, error) {
	scratch, err := place.NewScratch()
	if err != nil {
		return nil, err
	}
	u := &unpacker{Unpacked: &Unpacked{scratch: scratch}, meter: m, buffer: make([]byte, 64<<10)}
	err = u.open(fsys, name, stdin)
	if err == nil {
		u.Bytes = u.data
		return u.Unpacked, nil
	}
	if name == Stdin {
		name = "standard input"
	}
	return nil, errors.Join(cmp.Or(m.ctx.Err(), fmt.Errorf("%s: %w", name, asArchiveDamage(err))), u.Close())
}

// refusal is why input that may be intact isn't unpacked.
type refusal string

func (r refusal) Error() string { return string(r) }

// IsRefusal reports whether an error of Open is about input that may be intact, but is unsuitable or too large.
func IsRefusal(err error) bool {
	_, refused := errors.AsType[refusal](err)
	return refused
}

// asArchiveDamage wraps a decoder's error in a message that says that the archive is at fault.
func asArchiveDamage(err error) error {
	if _, system := errors.AsType[*fs.PathError](err); system || IsRefusal(err) {
		return err
	}
	state := "damaged"
	if errors.Is(err, io.ErrUnexpectedEOF) {
		state = "cut short"
	}
	return fmt.Errorf("the archive is %s (%w): copy or pack the files again", state, err)
}

// unpacker unpacks one input. Its meter counts the bytes that were read (input) and unpacked (data), and
// enforces the limits, including the caller's quota.
type unpacker struct {
	*Unpacked
	meter
	name    string            // of the input; "" for a pipe
	file    *io.SectionReader // random access to the input; nil for a pipe or compressed input
	modTime time.Time
	root    string   // the directory of the members in the scratch directory
	links   []member // symbolic links, which are created last so that no member is written through one
	buffer  []byte
	// missingNames adds up the lengths of the names for Missing. Above a limit, the archive is refused.
	missingNames int
}

func (u *unpacker) open(fsys *logdir.FS, name string, stdin io.Reader) error {
	if name == Stdin {
		return u.unpack(u.pipe(stdin))
	}
	info, err := fsys.Stat(name)
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		pipe, err := os.Open(name)
		if err != nil {
			return err
		}
		defer pipe.Close()
		return u.unpack(u.pipe(pipe))
	}
	f, size, err := fsys.OpenFile(name)
	if err != nil {
		return err
	}
	defer f.Close()
	if size > u.quota {
		return ErrQuota
	}
	u.name, u.file, u.modTime, u.input = info.Name(), io.NewSectionReader(f, 0, size), info.ModTime(), size
	return u.unpack(u.file)
}

func (u *unpacker) unpack(in io.Reader) error {
	raw := bufio.NewReaderSize(in, 64<<10)
	if _, err := raw.Peek(1); errors.Is(err, io.EOF) {
		return refusal("is empty: did the command that wrote it fail?")
	}
	content, err := Decompressed(raw)
	if err != nil {
		return err
	}
	head, err := content.Peek(tarBlock)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	stem, namedArchive := cutExtensions(u.name)
	// Decompressed returns raw itself unless the input is compressed, in which case there is no random access.
	if content != raw {
		u.file = nil
	}
	switch {
	case isTar(head):
		return u.archive(stem, content, u.tar)
	case isZip(head):
		return u.archive(stem, content, u.zip)
	case codecOf(head) != nil:
		return refusal("is compressed twice; decompress it once yourself, and pass the result")
	// The name promises an archive or compression that the content lacks. An uncompressed file named like x.log.gz is
	// still accepted if it may be a log, which begins with the high byte of an offset, 0.
	case namedArchive, u.file != nil && head[0] != 0:
		return errors.New("its content doesn't match its file extension")
	}
	return u.single(stem, content)
}

// single unpacks one file. A log from a pipe is named after the offset of its first
// batch, as a broker would name it.
func (u *unpacker) single(name string, content *bufio.Reader) error {
	if name == "" {
		const emptyTar = 20 * tarBlock
		content = bufio.NewReaderSize(content, logdir.HeadOfLog)
		head, _ := content.Peek(logdir.HeadOfLog)                        // the next read meets the error again
		if len(head) <= emptyTar && len(bytes.Trim(head, "\x00")) == 0 { // tar writes only zeros if it found no file
			return refusal("has no files and no batch: did the command that wrote it fail?")
		}
		if isIndex(head) {
			return refusal("is an index, but kafsck can only read a log or an archive from a pipe. Put the index next to its .log, and pass its path instead")
		}
		name = logdir.FileName(baseOffsetOf(head), logdir.KindLog)
	}
	u.Path = u.scratch.Path(name)
	return u.write(name, content, u.modTime)
}

// baseOffsetOf returns the base offset of the log that begins with head. That is the offset of the first intact
// batch, if the log begins with it. If the first batch is damaged or longer than head, the first 8 bytes may
// still be its base offset. They are used if they are plausible, and not above the first intact batch.
func baseOffsetOf(head []byte) int64 {
	// If head has no intact batch, offset is 0 and position is −1.
	offset, position := logdir.FirstBatch(io.NewSectionReader(bytes.NewReader(head), 0, int64(len(head))))
	if position == 0 || len(head) < 8 {
		return offset
	}
	stated := int64(binary.BigEndian.Uint64(head))
	plausible := stated >= 0 && stated <= 1<<62
	pastIntactBatch := position > 0 && stated > offset
	if !plausible || pastIntactBatch {
		return offset
	}
	return stated
}

// NamedArchive reports whether a name has the extension of a tar or zip archive.
func NamedArchive(name string) bool {
	_, archive := cutExtensions(name)
	return archive
}

// Stem returns a name without the extensions of compressors and archives.
func Stem(name string) string {
	stem, _ := cutExtensions(name)
	return stem
}

func extension(name string) string {
	return strings.ToLower(strings.TrimPrefix(filepath.Ext(name), "."))
}

// cutExtensions returns a name without the extensions of packers, and whether one of them means a
// tar or zip archive.
func cutExtensions(name string) (stem string, archive bool) {
	for slices.Contains(Extensions, extension(name)) {
		archive = archive || slices.Contains(archiveExtensions, extension(name))
		name = strings.TrimSuffix(name, filepath.Ext(name))
	}
	return strings.Trim(name, "."), archive
}

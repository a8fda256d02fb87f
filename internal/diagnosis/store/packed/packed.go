package packed

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/kafsck/kafsck/internal/base/stream/interruptible"
	"github.com/kafsck/kafsck/internal/base/text/paste"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/sniff"
	"github.com/kafsck/kafsck/internal/disk/place"
)

// Stdin is the path for standard input.
const Stdin = "-"

var archiveExtensions = []string{"tar", "zip", "tgz", "tzst", "tbz", "tbz2", "txz"}

// Extensions are the usual ones of the files that Open accepts.
var Extensions = append([]string{"gz", "zst", "zstd", "bz2", "xz"}, archiveExtensions...)

// Is reports whether path is an input that Open can unpack. It is always false for a name that a
// broker writes, because an archive under such a name is damage.
func Is(fsys *logdir.FS, path string) bool {
	if path == Stdin {
		return true
	}
	info, err := fsys.Stat(path)
	switch {
	case err != nil:
		return false
	case info.Mode()&fs.ModeNamedPipe != 0: // only a pipe from <(command): others may never open
		return strings.HasPrefix(path, "/dev/") || strings.HasPrefix(path, "/proc/")
	case !info.Mode().IsRegular(), logdir.ParseName(info.Name()).Canonical:
		return false
	case slices.Contains(Extensions, extension(path)):
		return true
	}
	content := func() sniff.Content { return fsys.Head(path).Content }
	return logdir.Classify(logdir.Clues{Name: info.Name(), Content: content}).Form == logdir.Packed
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
	// FirstTimes has the modification times with which directories and checkpoints first appear, by their names in the
	// archive.
	FirstTimes map[string]time.Time
	// AppleFiles counts the ._ members in which macOS stores attributes. They are skipped.
	AppleFiles int
	// Notation is set if the input was a batch that was pasted as text.
	Notation paste.Notation
	// Damage is set if the input was a compressed object of remote storage, and Path has only its beginning.
	Damage error

	scratch *place.Scratch
}

// Close removes the unpacked files.
func (u *Unpacked) Close() error { return u.scratch.Close() }

// ErrQuota means that a file has more content than the caller of Open allows.
var ErrQuota error = refusal("is too large to be unpacked unless you name it")

// Open unpacks a file for which Is returns true, to at most quota bytes. stdin is read for the path "-".
func Open(ctx context.Context, fsys *logdir.FS, name string, stdin io.Reader, quota int64) (*Unpacked, error) {
	scratch, err := place.NewScratch()
	if err != nil {
		return nil, err
	}
	u := &unpacker{Unpacked: &Unpacked{scratch: scratch}, ctx: ctx, quota: quota, buffer: make([]byte, 64<<10)}
	err = u.open(fsys, name, stdin)
	if err == nil {
		u.Bytes = u.data
		return u.Unpacked, nil
	}
	if name == Stdin {
		name = "standard input"
	}
	return nil, errors.Join(cmp.Or(ctx.Err(), fmt.Errorf("%s: %w", name, asArchiveDamage(err))), u.Close())
}

// refusal is why input that may be intact isn't unpacked.
type refusal string

func (r refusal) Error() string { return string(r) }

// IsRefusal reports whether an error of Open is about input that may be intact, but is unsuitable or too large.
func IsRefusal(err error) bool {
	_, refused := errors.AsType[refusal](err)
	return refused
}

// isDamage reports whether an error comes from a decoder, and not from the system or a limit.
func isDamage(err error) bool {
	_, system := errors.AsType[*fs.PathError](err)
	return !system && !IsRefusal(err)
}

// asArchiveDamage wraps a decoder's error in a message that says that the archive is at fault.
func asArchiveDamage(err error) error {
	if !isDamage(err) {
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
	bundle  bundleWatch
	// missingNames adds up the lengths of the names for Missing. Above a limit, the archive is refused.
	missingNames int
}

func (u *unpacker) open(fsys *logdir.FS, name string, stdin io.Reader) error {
	if name == Stdin {
		if stdin == nil {
			stdin = strings.NewReader("")
		}
		return u.unpack(u.pipe(interruptible.Reader(u.ctx, stdin)))
	}
	info, err := fsys.Stat(name)
	if err != nil {
		return err
	}
	// The FS refuses to open a compressed object, so that no reader takes it for a damaged log.
	if fsys.IsCompressedObject(name) {
		return u.openObject(fsys.UnpackedPath(name), info)
	}
	if !info.Mode().IsRegular() {
		pipe, err := interruptible.Open(u.ctx, name)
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

// openObject decompresses a remote log. It is the broker's data, and not a copy that somebody has packed, so damage is a
// result, and the bytes before it are kept.
func (u *unpacker) openObject(path string, info fs.FileInfo) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	content, err := Decompressed(bufio.NewReader(f))
	if err != nil {
		return err
	}
	u.input = info.Size()
	u.Path = u.scratch.Path(info.Name())
	upToDamage := readerFunc(func(p []byte) (int, error) {
		n, err := content.Read(p)
		if err != nil && !errors.Is(err, io.EOF) && isDamage(err) {
			u.Damage = err
			return n, io.EOF
		}
		return n, err
	})
	return u.write(info.Name(), upToDamage, info.ModTime())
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
	// Decompressed returns raw itself unless the input is compressed, in which case there is no random access.
	if content != raw {
		u.file = nil
	}
	head, err := sniff.Read(content)
	if err != nil {
		return err
	}
	whole := io.MultiReader(bytes.NewReader(head.Bytes), content)
	stem, namedArchive := cutExtensions(u.name)
	switch {
	case head.Content == sniff.Tar:
		return u.archive(stem, whole, u.tar)
	case head.Content == sniff.Zip:
		return u.archive(stem, whole, u.zip)
	case head.Content == sniff.Compressed:
		return refusal("is compressed twice; decompress it once yourself, and pass the result")
	// Under the name that a broker gives a file, text is damage.
	case head.Content == sniff.Pasted && !logdir.ParseName(stem).Canonical:
		return u.pasted(stem, whole)
	// The name promises an archive or compression that the content lacks. An uncompressed file named like x.log.gz is
	// still accepted if it may be a log, which begins with the high byte of an offset, 0.
	case namedArchive, u.file != nil && head.Bytes[0] != 0:
		return errors.New("its content doesn't match its file extension")
	}
	return u.single(stem, &head, whole)
}

// pasted decodes a batch that was pasted as text.
func (u *unpacker) pasted(name string, content io.Reader) error {
	saved, err := io.ReadAll(io.LimitReader(content, paste.MaxSize+1))
	if err != nil {
		return err
	}
	decoded, err := paste.Decode(saved)
	switch {
	case errors.Is(err, paste.ErrTooLarge):
		return refusal(fmt.Sprintf("begins like a batch that was pasted as text, but %v. Decode it yourself, for example with xxd -r or base64 -d", err))
	case err != nil:
		return refusal(fmt.Sprintf("begins like a batch that was pasted as %s, but %v. Correct or remove that text", decoded.Notation, err))
	}
	u.Notation = decoded.Notation
	head, _ := sniff.Read(bytes.NewReader(decoded.Data)) // reading from memory can't fail
	return u.single(name, &head, bytes.NewReader(decoded.Data))
}

// single unpacks one file. name is "" for a pipe.
func (u *unpacker) single(name string, head *sniff.Head, content io.Reader) (err error) {
	if name == "" {
		if name, err = nameOfPiped(head); err != nil {
			return err
		}
	}
	u.Path = u.scratch.Path(name)
	return u.write(name, content, u.modTime)
}

// nameOfPiped names the input from a pipe after the offset of its first batch, as a broker would name a log. A pipe can
// only bring a log, so the input is classified like a file with the extension .log.
func nameOfPiped(head *sniff.Head) (string, error) {
	const emptyTar = 20 * sniff.TarBlock // tar writes so many zeros if it found no file
	clues := logdir.Clues{Name: "stdin.log", Content: func() sniff.Content { return head.Content }}
	switch {
	case len(head.Bytes) <= emptyTar && len(bytes.Trim(head.Bytes, "\x00")) == 0:
		return "", refusal("has no files and no batch: did the command that wrote it fail?")
	case head.Content == sniff.Index:
		return "", refusal("is an index, but kafsck can only read a log or an archive from a pipe. Put the index next to its .log, and pass its path instead")
	case logdir.Classify(clues).Kind != logdir.KindLog:
		return "stdin", nil // such as text, which the command refuses as it would in a file
	}
	first, _ := head.FirstOffset()
	return logdir.FileName(first, logdir.KindLog), nil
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
	return strings.TrimRight(name, "."), archive
}

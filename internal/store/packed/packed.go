// Package packed opens archives and compressed files as if they were unpacked:
// .tar, .tar.gz, .tar.zst, and single files such as 00000000000000000000.log.gz,
// from disk or from standard input.
//
// Readers of Kafka's files need random access, so everything is unpacked into a
// private directory, which is deleted afterwards. The size of the output is limited
// in proportion to the input, whatever the archive claims; links and devices are
// left out.
package packed

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/kafsck/kafsck/internal/place"
	"github.com/kafsck/kafsck/internal/stream/readonly"
)

// Stdin is the path for standard input.
const Stdin = "-"

// mostMembers is the maximum number of files and directories in an archive.
const mostMembers = 1_000_000

// Extensions are those of the files that Open accepts.
var Extensions = []string{"tar", "tgz", "gz", "zst"}

// Is reports whether Open accepts path.
func Is(path string) bool {
	if path == Stdin {
		return true
	}
	if !slices.Contains(Extensions, strings.TrimPrefix(filepath.Ext(path), ".")) {
		return false
	}
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// Unpacked is the content of an archive.
type Unpacked struct {
	// Path is the file, or the directory with all files.
	Path string
	// Archive means that Path is a directory.
	Archive bool
	// LeftOut counts the links and devices that were left out.
	LeftOut int

	scratch *place.Scratch
}

// Close removes the unpacked files.
func (u *Unpacked) Close() error { return u.scratch.Close() }

// Open unpacks a file for which Is returns true. stdin is read for the path "-".
func Open(ctx context.Context, name string, stdin io.Reader) (*Unpacked, error) {
	in, last, err := source(name, stdin)
	if err != nil {
		return nil, err
	}
	defer func() { _ = in.Close() }()
	scratch, err := place.NewScratch()
	if err != nil {
		return nil, err
	}
	u := &Unpacked{scratch: scratch}
	if err := u.unpack(ctx, name, in, last); err != nil {
		if ctx.Err() == nil {
			err = fmt.Errorf("%s: %w", name, err)
		}
		return nil, errors.Join(err, u.Close())
	}
	return u, nil
}

func source(name string, stdin io.Reader) (io.ReadCloser, time.Time, error) {
	if name == Stdin {
		return io.NopCloser(stdin), time.Time{}, nil
	}
	f, size, err := readonly.Open(name)
	if err != nil {
		return nil, time.Time{}, err
	}
	info, err := os.Stat(name)
	if err != nil {
		return nil, time.Time{}, errors.Join(err, f.Close())
	}
	return struct {
		io.Reader
		io.Closer
	}{io.NewSectionReader(f, 0, size), f}, info.ModTime(), nil
}

// unpack unpacks by content, not by name.
func (u *Unpacked) unpack(ctx context.Context, name string, in io.Reader, last time.Time) error {
	raw := &counted{ctx: ctx, r: in}
	packed := bufio.NewReaderSize(raw, 64<<10)
	content, closer, err := unfold(packed)
	if err != nil {
		return err
	}
	defer closer()
	bounded := bufio.NewReaderSize(&bounded{r: content, in: raw}, 64<<10)
	head, err := bounded.Peek(512)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if len(head) == 512 && bytes.Equal(head[257:262], []byte("ustar")) {
		u.Path, u.Archive = u.scratch.Path(""), true
		return u.archive(tar.NewReader(bounded))
	}
	file := fileName(name, head)
	u.Path = u.scratch.Path(file)
	return u.file(file, bounded, last)
}

// unfold decompresses r if it is compressed.
func unfold(r *bufio.Reader) (content io.Reader, closer func(), err error) {
	head, _ := r.Peek(4) // a shorter file isn't compressed
	switch {
	case bytes.HasPrefix(head, []byte{0x1f, 0x8b}):
		zip, err := gzip.NewReader(r)
		return zip, func() {}, err
	case bytes.HasPrefix(head, []byte{0x28, 0xb5, 0x2f, 0xfd}):
		zip, err := zstd.NewReader(r, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true), zstd.WithDecoderMaxWindow(128<<20))
		if err != nil {
			return nil, nil, err
		}
		return zip, zip.Close, nil
	}
	return r, func() {}, nil
}

// archive unpacks a tar archive.
func (u *Unpacked) archive(from *tar.Reader) error {
	for members := 0; ; members++ {
		h, err := from.Next()
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case members == mostMembers:
			return fmt.Errorf("more than %d files are in it", mostMembers)
		}
		name := strings.TrimLeft(path.Clean(h.Name), "/")
		if !filepath.IsLocal(filepath.FromSlash(name)) {
			return fmt.Errorf("%q leads out of the archive", h.Name)
		}
		switch h.Typeflag {
		case tar.TypeDir:
			err = u.scratch.Mkdir(name)
		case tar.TypeReg, tar.TypeGNUSparse:
			err = u.file(name, from, h.ModTime)
		case tar.TypeXGlobalHeader:
		default:
			u.LeftOut++
		}
		if err != nil {
			return err
		}
	}
}

func (u *Unpacked) file(name string, from io.Reader, last time.Time) error {
	f, err := u.scratch.Create(name)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, from)
	return errors.Join(err, f.Close(last))
}

// fileName returns the name of a single file without the extension of its
// compression. A log from standard input is named after the offset of its first
// batch, as a broker would name it.
func fileName(name string, head []byte) string {
	if name != Stdin {
		name = filepath.Base(name)
		return strings.TrimSuffix(strings.TrimSuffix(name, ".gz"), ".zst")
	}
	offset := uint64(0)
	if len(head) >= 8 {
		offset = binary.BigEndian.Uint64(head)
	}
	if offset > 1<<62 {
		offset = 0
	}
	return fmt.Sprintf("%020d.log", offset)
}

package packed

import (
	"bufio"
	"compress/bzip2"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/mikelolasagasti/xz"

	"github.com/kafsck/kafsck/internal/disk/logdir/sniff"
)

// windowLog limits the window of a decompressor, which is the earlier output that it keeps in memory, to 2^27
// bytes (128 MiB). That is enough for xz -9 and for zstd --long.
const windowLog = 27

var errWindow = refusal(fmt.Sprintf("needs a window of more than %d MiB: decompress it yourself", 1<<windowLog>>20))

// decompressors has the formats that kafsck can read.
var decompressors = map[sniff.Compression]func(*bufio.Reader) (io.Reader, error){
	sniff.Gzip:  openGzip,
	sniff.Zstd:  openZstd,
	sniff.Bzip2: func(r *bufio.Reader) (io.Reader, error) { return bzip2.NewReader(r), nil },
	sniff.Xz:    func(r *bufio.Reader) (io.Reader, error) { return xz.NewReader(r, 1<<windowLog) },
}

// Decompressed returns the content of raw, which is raw itself if it isn't compressed.
func Decompressed(raw *bufio.Reader) (*bufio.Reader, error) {
	head, _ := raw.Peek(sniff.TarBlock) // an error can be ignored here, because the next read gets it too
	format := sniff.CompressionOf(head)
	if format == "" {
		return raw, nil
	}
	open := decompressors[format]
	if open == nil {
		return nil, refusal("is packed with " + string(format) + ", which kafsck doesn't read: unpack it yourself")
	}
	r, err := open(raw)
	if exceedsWindow(err) {
		return nil, errWindow
	}
	if err != nil {
		return nil, err
	}
	var end error // once set, every further read returns it
	return bufio.NewReaderSize(readerFunc(func(p []byte) (n int, _ error) {
		for n == 0 && end == nil && len(p) > 0 {
			n, end = r.Read(p)
			if endsStream(end) {
				r, end = nextStream(raw, format, end)
			}
		}
		if exceedsWindow(end) {
			end = errWindow
		}
		return n, end
	}), 64<<10), nil
}

// endsStream reports whether a decompressor has stopped after a complete stream. Those for zstd and bzip2 go on to the
// next stream by themselves, and fail with these errors at anything else.
func endsStream(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, zstd.ErrMagicMismatch) ||
		errors.Is(err, bzip2.StructuralError("bad magic value in continuation file"))
}

// nextStream opens the stream that follows the one which has ended with end. It returns io.EOF if there is none. Zeros
// after a stream are no damage, because bsdtar pads what it writes to a pipe.
func nextStream(raw *bufio.Reader, format sniff.Compression, end error) (io.Reader, error) {
	const mostPadding = 1 << 20
	for range mostPadding {
		next, err := raw.Peek(1)
		if err != nil {
			return nil, err
		}
		if next[0] != 0 {
			break
		}
		_, _ = raw.Discard(1) // it is buffered
	}
	// If the decompressor has already met something else than a stream, its error stands.
	if head, _ := raw.Peek(sniff.TarBlock); sniff.CompressionOf(head) != format && !errors.Is(end, io.EOF) {
		return nil, end
	}
	return decompressors[format](raw)
}

// openGzip returns a decompressor that stops after one stream, and leaves what follows unread.
func openGzip(raw *bufio.Reader) (io.Reader, error) {
	r, err := gzip.NewReader(raw)
	if err != nil {
		return nil, err
	}
	r.Multistream(false)
	return r, nil
}

func exceedsWindow(err error) bool {
	return errors.Is(err, xz.ErrMemlimit) || errors.Is(err, zstd.ErrWindowSizeExceeded) || errors.Is(err, zstd.ErrDecoderSizeExceeded)
}

// openZstd returns a zstd decompressor. If the first frame declares a window above the limit, it lowers that in
// the header instead of failing, because in a pipe zstd --long=31 declares 2 GiB however little it compresses.
func openZstd(r *bufio.Reader) (io.Reader, error) {
	const singleSegment, largest = 0x20, (windowLog - 10) << 3 // RFC 8878, 3.1.1.1
	// Byte 5 is the window descriptor, unless byte 4 has the flag singleSegment. Peek returns the reader's own
	// buffer, so the decoder sees the change.
	head, _ := r.Peek(6)
	lowered := len(head) == 6 && string(head[:4]) == sniff.ZstdMagic && head[4]&singleSegment == 0 && head[5] > largest
	if lowered {
		head[5] = largest
	}
	// With a concurrency of 1 the decoder has no goroutine, and needs no Close.
	d, err := zstd.NewReader(r, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(false), zstd.WithDecoderMaxWindow(1<<windowLog))
	total := int64(0)
	return readerFunc(func(p []byte) (int, error) {
		n, err := d.Read(p)
		total += int64(n)
		// Once the output exceeds the lowered window, an error probably means that the stream needs the larger
		// one.
		if lowered && total >= 1<<windowLog && err != nil && !errors.Is(err, io.EOF) {
			err = errWindow
		}
		return n, err
	}), err
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

package recordbatch

import (
	"encoding/binary"
	"errors"
	"io"

	"github.com/klauspost/compress/zstd"
)

// This file decompresses the payload of a zstd batch, d.src, from d.pos on. A payload or frame is "cut" if it ends
// too early. The headers of each frame and of its blocks are first parsed into a zstdFrame. The library then gets
// the blocks with a new frame header, so that it doesn't allocate whatever window the original one declares.

// zstdReader reads what ZstdInputStreamNoFinalizer of zstd-jni reads: any
// number of frames and skippable frames, including none. Frames are streamed
// through a window no larger than their blocks can fill, which costs as little
// as decoding small frames in one go.
type zstdReader struct {
	frames int // complete frames

	stream    zstdDecoder
	window    uint64 // the largest window that stream has allocated
	streaming bool
	in        zstdSource
	frame     zstdFrame
	decoded   uint64 // uncompressed bytes of the frame so far
}

const (
	// zstdKeptWindow is the largest window kept for the next payload.
	zstdKeptWindow = 4 << 20

	// zstdChunk is how much zstd-jni reads of its input at a time
	// (ZSTD_DStreamInSize).
	zstdChunk = 128<<10 + 3
)

// errZstdCut marks a payload that ends inside a frame. It is internal.
var errZstdCut = errors.New("cut")

// release frees a large window.
func (z *zstdReader) release() {
	if z.stream != nil && z.window > zstdKeptWindow {
		z.stream.Close()
		z.stream, z.window = nil, 0
	}
}

func (z *zstdReader) reset() {
	z.frames, z.streaming, z.frame = 0, false, zstdFrame{}
}

// nextZstd decodes more of the current frame into p, or begins the next frame. It returns 0 and no error if it has only
// consumed input, and must then be called again.
func (d *Decompressor) nextZstd(p []byte) (int, error) {
	if d.zstd.streaming {
		return d.zstdStream(p)
	}
	if d.pos == len(d.src) {
		return 0, io.EOF
	}
	err := d.zstdFrameAt()
	if errors.Is(err, errZstdCut) {
		err = d.zstdCut()
	}
	return 0, err
}

// zstdCut returns the error for a payload that ends inside a frame. zstd-jni
// always notices this in the first frame. In a later frame it notices only if
// the input chunk with the end of the previous frame did not reach the
// payload's end; otherwise it returns what it decoded as if it were complete.
func (d *Decompressor) zstdCut() error {
	if d.zstd.frames > 0 && (d.pos-1)/zstdChunk == (len(d.src)-1)/zstdChunk {
		return io.EOF
	}
	return d.cut(d.pos, "a frame is incomplete")
}

// zstdFrameAt starts decoding the frame at d.pos.
func (d *Decompressor) zstdFrameAt() error {
	rest := d.src[d.pos:]
	// A skippable frame has one of 16 magic numbers, which differ in the first byte. Compare only the bytes that are
	// present, so that a payload that ends inside the magic number counts as cut and not as corrupt.
	var magic [4]byte
	copy(magic[:], "\x28\xb5\x2f\xfd")
	skippable := rest[0]&0xf0 == zstdSkippable&0xff
	if skippable {
		copy(magic[:], "\x50\x2a\x4d\x18")
		magic[0] = rest[0]
	}
	if got := rest[:min(4, len(rest))]; string(got) != string(magic[:len(got)]) {
		return d.corrupt(d.pos, "no zstd frame begins here")
	}
	if skippable {
		return d.zstdSkip(rest)
	}
	f := zstdFrame{start: d.pos}
	firstBlockAt, err := d.zstdHeader(&f)
	if err != nil {
		return err
	}
	// This sets f.end to the end of the frame or, if the frame is cut, to the end of its last complete block.
	d.zstdBlocks(&f, firstBlockAt)
	z := &d.zstd
	head := zstdPlainHeader(&f)
	if window := int64(f.window); window > zstdKeptWindow && f.window > z.window {
		if err := d.hold(window); err != nil { // fails if the window exceeds the memory budget
			return err
		}
	}
	if z.stream == nil {
		decoder, err := newZstd()
		if err != nil {
			return err
		}
		z.stream = decoder
	}
	z.in = zstdSource{head: head, body: d.src[firstBlockAt:f.end]}
	// Supply a last block if the frame is cut (not whole). If it has ended, its own last block is present, and only
	// the checksum after it is cut.
	if !f.whole && !f.ended {
		z.in.tail = zstdLastBlock
	}
	if err := z.stream.Reset(&z.in); err != nil {
		return d.corrupt(d.pos, "%v", err)
	}
	z.streaming, z.frame, z.decoded = true, f, 0
	z.window = max(z.window, f.window)
	return nil
}

func (d *Decompressor) zstdSkip(rest []byte) error {
	const magicSize, headerSize = 4, 8
	if len(rest) < headerSize {
		return errZstdCut
	}
	size := int64(binary.LittleEndian.Uint32(rest[magicSize:]))
	if size > int64(len(rest)-headerSize) {
		return errZstdCut
	}
	d.pos += headerSize + int(size)
	d.zstd.frames++
	return nil
}

// zstdStream decodes more of a frame that is being streamed.
func (d *Decompressor) zstdStream(p []byte) (int, error) {
	z := &d.zstd
	f := &z.frame
	n, err := z.stream.Read(p)
	z.decoded += uint64(n)
	switch {
	case err == nil:
		return n, nil
	case errors.Is(err, io.EOF) && !f.whole:
		// The payload ends inside the frame. If it ends in an uncompressed block, return that part.
		if f.rawTail >= 0 { // where the data of that block begins
			d.pending = d.src[f.rawTail:] // the next Read returns these bytes
		}
		z.streaming = false
		return n, d.zstdCut()
	case !errors.Is(err, io.EOF):
		return n, d.zstdCorrupt(f, err)
	case f.hasContent && z.decoded != f.content: // the header declares another uncompressed size
		return n, d.zstdCorrupt(f, zstd.ErrFrameSizeMismatch)
	}
	d.pos, z.streaming = f.end, false
	z.frames++
	return n, nil
}

func (d *Decompressor) zstdCorrupt(f *zstdFrame, err error) error {
	switch {
	case errors.Is(err, zstd.ErrCRCMismatch):
		return d.corrupt(f.start, "the frame's checksum does not match its uncompressed bytes")
	case errors.Is(err, zstd.ErrFrameSizeMismatch), errors.Is(err, zstd.ErrFrameSizeExceeded):
		return d.corrupt(f.start, "the frame doesn't decompress to the %d bytes that it declares", f.content)
	}
	return d.corrupt(f.start, "a block of the frame is corrupt")
}

// zstdDecoder is a *zstd.Decoder. If a Decompressor named that type, every package that uses one would compile the
// library's generic code again.
type zstdDecoder interface {
	io.Reader
	Reset(r io.Reader) error
	Close()
}

// newZstd returns a decoder without goroutines. Window sizes were checked
// before; the limit here leaves room for rounding them up.
func newZstd() (*zstd.Decoder, error) {
	return zstd.NewReader(nil,
		zstd.WithDecoderConcurrency(1),
		zstd.WithDecoderLowmem(true),
		zstd.WithDecodeBuffersBelow(0),
		zstd.WithDecoderMaxWindow(1<<28))
}

// zstdLastBlock is an empty uncompressed block that ends a frame.
const zstdLastBlock = "\x01\x00\x00"

// zstdSource feeds one frame to the stream decoder: a header that we wrote,
// then the complete blocks of the payload. If the payload cuts the frame, it
// adds an end of its own, so that any later error means damage.
type zstdSource struct {
	head [6]byte
	sent int
	body []byte
	tail string
}

func (s *zstdSource) Read(p []byte) (int, error) {
	if s.sent < len(s.head) {
		n := copy(p, s.head[s.sent:])
		s.sent += n
		return n, nil
	}
	if len(s.body) > 0 {
		n := copy(p, s.body)
		s.body = s.body[n:]
		return n, nil
	}
	if len(s.tail) > 0 {
		n := copy(p, s.tail)
		s.tail = s.tail[n:]
		return n, nil
	}
	return 0, io.EOF
}

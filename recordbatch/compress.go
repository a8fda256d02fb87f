package recordbatch

import (
	"encoding/binary"
	"fmt"
	"io"

	"github.com/golang/snappy"
	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// Compressor compresses the records of one v2 batch after another, in the framing of Kafka's Java client, which every
// client reads. It reuses its state. The zero value is ready to use, by one goroutine at a time.
type Compressor struct {
	gzip   *gzip.Writer
	snappy xerialWriter
	lz4    *lz4.Writer
	zstd   *zstd.Encoder
}

// Open returns a writer for the encoded records of one batch, which writes them to w as a batch with this codec stores
// them. They are complete after Close, which doesn't close w. The writer is valid until the next Open.
func (c *Compressor) Open(w io.Writer, codec Codec) (records io.WriteCloser, err error) {
	switch codec {
	case CodecNone:
		return uncompressed{w}, nil
	case CodecGzip:
		if c.gzip == nil {
			c.gzip = gzip.NewWriter(w)
		}
		c.gzip.Reset(w)
		return c.gzip, nil
	case CodecSnappy:
		return &c.snappy, c.snappy.reset(w)
	case CodecLZ4:
		if c.lz4 == nil {
			c.lz4 = lz4.NewWriter(w)
		}
		c.lz4.Reset(w)
		return c.lz4, c.lz4.Apply(lz4.BlockSizeOption(lz4.Block64Kb), lz4.ChecksumOption(false))
	case CodecZstd:
		if c.zstd == nil {
			c.zstd, err = zstd.NewWriter(w, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(1<<20), zstd.WithEncoderCRC(false))
			return c.zstd, err
		}
		c.zstd.Reset(w)
		return c.zstd, nil
	}
	return nil, fmt.Errorf("%w: %d", ErrBadCodec, codec)
}

type uncompressed struct{ io.Writer }

func (uncompressed) Close() error { return nil }

// xerialBlockSize is how many uncompressed bytes snappy-java puts into a block.
const xerialBlockSize = 32 << 10

// xerialWriter writes the stream that snappyReader describes.
type xerialWriter struct {
	w          io.Writer
	block      []byte // not compressed yet
	compressed []byte
}

func (x *xerialWriter) reset(w io.Writer) error {
	const versions = "\x00\x00\x00\x01\x00\x00\x00\x01"
	x.w = w
	x.block = x.block[:0]
	_, err := io.WriteString(w, xerialMagic+versions)
	return err
}

func (x *xerialWriter) Write(p []byte) (written int, err error) {
	for written < len(p) && err == nil {
		n := min(len(p)-written, xerialBlockSize-len(x.block))
		x.block = append(x.block, p[written:written+n]...)
		written += n
		if len(x.block) == xerialBlockSize {
			err = x.flush()
		}
	}
	return written, err
}

func (x *xerialWriter) Close() error { return x.flush() }

func (x *xerialWriter) flush() error {
	if len(x.block) == 0 {
		return nil
	}
	x.compressed = snappy.Encode(x.compressed[:cap(x.compressed)], x.block)
	x.block = x.block[:0]
	if err := binary.Write(x.w, binary.BigEndian, int32(len(x.compressed))); err != nil {
		return err
	}
	_, err := x.w.Write(x.compressed)
	return err
}

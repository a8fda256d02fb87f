package recordbatch

import (
	"encoding/binary"
	"io"
	"math"

	"github.com/golang/snappy"
)

// snappyReader reads what snappy-java's SnappyInputStream (1.1.10) reads,
// either of two framings. A payload of at least 16 bytes that begins with
// xerialMagic is a xerial stream:
//
//	0   8 bytes  magic
//	8   i32      version, ignored in the first header
//	12  i32      minimum compatible version, ignored
//	16  blocks: i32 compressed length, raw snappy block
//
// All integers are big-endian. A length equal to the first four bytes of the
// magic begins another such header, of an appended stream. Anything else is
// one raw snappy block.
type snappyReader struct {
	started bool
}

const (
	xerialMagic      = "\x82SNAPPY\x00"
	xerialMagicHead  = 0x82534e41
	xerialHeaderSize = 16
)

func (s *snappyReader) reset() { s.started = false }

// nextSnappy decodes the block at d.pos of the compressed payload d.src into p, and returns its uncompressed size. If p
// is too small, the bytes go to d.pending, from which Read returns them. The result is then 0 with no error, as it is
// after a header.
func (d *Decompressor) nextSnappy(p []byte) (int, error) {
	if !d.snappy.started {
		d.snappy.started = true
		if len(d.src) == 0 {
			return 0, d.cut(0, "the payload is empty")
		}
		if len(d.src) < xerialHeaderSize || string(d.src[:len(xerialMagic)]) != xerialMagic {
			d.pos = len(d.src)
			return d.snappyBlock(p, 0, d.src)
		}
		d.pos = xerialHeaderSize
	}
	rest := d.src[d.pos:]
	if len(rest) < 4 {
		return 0, io.EOF // snappy-java treats a partial length as the end
	}
	size := binary.BigEndian.Uint32(rest)
	if size == xerialMagicHead {
		return 0, d.xerialHeader(rest)
	}
	if size > math.MaxInt32 {
		return 0, d.corrupt(d.pos, "block length %d", int32(size))
	}
	if int64(size) > int64(len(rest)-4) {
		return 0, d.cut(d.pos, "a block is incomplete")
	}
	at := d.pos + 4
	d.pos = at + int(size)
	return d.snappyBlock(p, at, d.src[at:d.pos])
}

// xerialHeader skips the header of an appended stream. SnappyInputStream checks
// the version only in these. If only the first half of the magic matches, it
// skips the header, or, if nothing was decompressed yet, treats it as the end.
func (d *Decompressor) xerialHeader(rest []byte) error {
	if len(rest) < xerialHeaderSize {
		return d.cut(d.pos, "the header of an appended stream is incomplete")
	}
	if string(rest[:len(xerialMagic)]) == xerialMagic {
		if v := int32(binary.BigEndian.Uint32(rest[8:])); v < 1 {
			return d.unsupported(d.pos+8, "version %d of the xerial framing", v)
		}
	} else if d.produced == 0 {
		return io.EOF
	}
	d.pos += xerialHeaderSize
	return nil
}

// snappyBlock decodes one raw block: uvarint decoded length, then literals and
// copies. The length may be wrong. Three bytes of a copy yield at most 64
// plain ones, so the length is checked against the block's size before memory
// is allocated.
func (d *Decompressor) snappyBlock(p []byte, at int, block []byte) (int, error) {
	declared, n := binary.Uvarint(block)
	if n <= 0 || n > 5 || declared > math.MaxInt32 {
		return 0, d.corrupt(at, "a block has an invalid uncompressed length")
	}
	// Up to two bytes remain after the division, and a copy of two bytes yields at most 11.
	if most := uint64(len(block)-n)/3*64 + 11; declared > most {
		return 0, d.corrupt(at, "a block of %d bytes can't hold the %d uncompressed bytes that it declares", len(block), declared)
	}
	if err := d.allow(int64(declared)); err != nil { // the run has a budget of uncompressed bytes
		return 0, d.overLimit(err)
	}
	size := int(declared)
	decodeIntoP := size <= len(p)
	if !decodeIntoP {
		var err error
		if p, err = d.scratch(size); err != nil {
			return 0, err
		}
	}
	if _, err := snappy.Decode(p[:size:size], block); err != nil {
		return 0, d.corrupt(at, "a block of %d bytes is corrupt", len(block))
	}
	if decodeIntoP {
		return size, nil
	}
	d.pending = p
	return 0, nil
}

package recordbatch

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"

	"github.com/klauspost/compress/flate"
)

// gzipReader reads what java.util.zip.GZIPInputStream reads: one or more
// members (RFC 1952), each verified against its trailer (CRC-32 and length,
// both little-endian). Bytes after a trailer that do not begin another member
// are ignored.
type gzipReader struct {
	in       bytes.Reader
	deflate  io.ReadCloser // also a flate.Resetter
	inMember bool          // inside a member's deflate data
	members  int           // complete members
	crc      uint32
	probe    [1]byte
	size     uint32 // modulo 2^32, as in the trailer
}

const (
	gzipHeaderSize  = 10 // without optional fields
	gzipTrailerSize = 8  // u32 CRC-32, u32 length

	// gzipMinRest is the fewest bytes after a trailer for which GZIPInputStream
	// looks for another member: one more than a header and a trailer. It ignores
	// a shorter rest, even if that is the beginning of a member.
	gzipMinRest = gzipHeaderSize + gzipTrailerSize + 1
)

// gzipResetBlock is an empty deflate block with its own codes. When a block uses
// distance codes without defining any, the decoder uses the codes of an earlier
// block, even one of another payload. Decoding this block before each member
// makes the result depend on that member alone.
var gzipResetBlock = []byte("\x05\xc0\x81\x00\x00\x00\x00\x00\x90\xff\x6b\x00")

func (g *gzipReader) reset() {
	g.inMember, g.members = false, 0
}

// begin points the decoder at the deflate data of a member.
func (g *gzipReader) begin(deflate []byte) error {
	if g.deflate == nil {
		g.deflate = flate.NewReader(&g.in)
	}
	r := g.deflate.(flate.Resetter)
	// A single block that is stored, or has the fixed codes, needs no tables, and so no gzipResetBlock. In its
	// first byte, bit 0 (last block) is set and bit 2 (own codes) is not.
	if len(deflate) == 0 || deflate[0]&0b101 != 0b001 {
		g.in.Reset(gzipResetBlock)
		if err := r.Reset(&g.in, nil); err != nil {
			return err
		}
		if _, err := g.deflate.Read(g.probe[:]); err != io.EOF {
			return err
		}
	}
	g.in.Reset(deflate)
	g.inMember, g.crc, g.size = true, 0, 0
	return r.Reset(&g.in, nil)
}

// nextGzip decompresses more of the payload d.src into p, and returns io.EOF after the last member. Errors name a
// position in the payload: d.cut reports that it is truncated, and d.corrupt that its bytes are invalid.
func (d *Decompressor) nextGzip(p []byte) (int, error) {
	g := &d.gzip
	if !g.inMember {
		rest := d.src[d.pos:]
		// Like Java, ignore anything after a complete member that doesn't look like another one.
		if g.members > 0 && (len(rest) < gzipMinRest || rest[0] != 0x1f || rest[1] != 0x8b) {
			return 0, io.EOF
		}
		n, err := d.gzipHeader(rest)
		if err != nil {
			if g.members > 0 {
				err = io.EOF
			}
			return 0, err
		}
		d.pos += n
		// This is a fast path for a member that is a single block with deflate's fixed codes, and fits into p.
		if n, read, ok := inflateFixed(p, d.src[d.pos:]); ok {
			d.pos, g.crc, g.size = d.pos+read, crc32.ChecksumIEEE(p[:n]), uint32(n)
			return n, d.gzipTrailer()
		}
		if err := g.begin(d.src[d.pos:]); err != nil {
			return 0, d.corrupt(d.pos, "%v", err)
		}
	}
	n, err := g.deflate.Read(p)
	g.crc = crc32.Update(g.crc, crc32.IEEETable, p[:n])
	g.size += uint32(n)
	if err == nil {
		return n, nil
	}
	d.pos = len(d.src) - g.in.Len()
	switch {
	case err == io.EOF:
		return n, d.gzipTrailer()
	case errors.Is(err, io.ErrUnexpectedEOF):
		return n, d.cut(d.pos, "the deflate data ends early")
	}
	return n, d.corrupt(d.pos, "invalid deflate data")
}

func (d *Decompressor) gzipTrailer() error {
	g := &d.gzip
	rest := d.src[d.pos:]
	if len(rest) < gzipTrailerSize {
		return d.cut(d.pos, "the member's trailer is incomplete")
	}
	if crc := binary.LittleEndian.Uint32(rest); crc != g.crc {
		return d.corrupt(d.pos, "the member's CRC doesn't match its content")
	}
	if size := binary.LittleEndian.Uint32(rest[4:]); size != g.size {
		return d.corrupt(d.pos+4, "the member's length is %d, but it decompressed to %d", size, g.size)
	}
	d.pos += gzipTrailerSize
	g.inMember = false
	g.members++
	return nil
}

// Flags of a member's header that announce more fields.
const (
	gzipHeaderCRC = 1 << 1
	gzipExtra     = 1 << 2
	gzipName      = 1 << 3
	gzipComment   = 1 << 4
)

// gzipHeader returns the length of the member header at the start of b:
//
//	0  u16  1f 8b
//	2  u8   method, 8 = deflate
//	3  u8   flags
//	4  u32  mtime; u8 extra flags; u8 operating system
//	10      extra field (u16 length), name and comment (to a zero byte), u16 header CRC
func (d *Decompressor) gzipHeader(b []byte) (int, error) {
	if len(b) < gzipHeaderSize {
		return 0, d.cut(d.pos, "the member's header is incomplete")
	}
	if b[0] != 0x1f || b[1] != 0x8b {
		return 0, d.corrupt(d.pos, "no gzip magic")
	}
	if b[2] != 8 {
		return 0, d.corrupt(d.pos+2, "compression method %d instead of deflate", b[2])
	}
	flags, n := b[3], gzipHeaderSize
	if flags&gzipExtra != 0 {
		if len(b)-n < 2 {
			return 0, d.cut(d.pos, "the member's header is incomplete")
		}
		n += 2 + int(binary.LittleEndian.Uint16(b[n:]))
	}
	for _, text := range []byte{gzipName, gzipComment} {
		if flags&text == 0 {
			continue
		}
		end := -1
		if n < len(b) {
			end = bytes.IndexByte(b[n:], 0)
		}
		if end < 0 {
			return 0, d.cut(d.pos, "the member's header is incomplete")
		}
		n += end + 1
	}
	if flags&gzipHeaderCRC != 0 {
		if len(b)-n < 2 {
			return 0, d.cut(d.pos, "the member's header is incomplete")
		}
		if binary.LittleEndian.Uint16(b[n:]) != uint16(crc32.ChecksumIEEE(b[:n])) {
			return 0, d.corrupt(d.pos+n, "the member's header does not match its CRC")
		}
		n += 2
	}
	if n > len(b) {
		return 0, d.cut(d.pos, "the member's header is incomplete")
	}
	return n, nil
}

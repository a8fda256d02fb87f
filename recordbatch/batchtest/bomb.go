package batchtest

import (
	"bytes"
	"compress/gzip"
	"fmt"

	"github.com/golang/snappy"
	"github.com/pierrec/lz4/v4"
)

// Bomb returns a decompression bomb, for testing a reader's limits: a small batch with one record whose value is
// all zeros. expanded is the size of that value in bytes. The record is only valid up to a size of 2^31-1 bytes.
// The zeros are compressed in blocks, so they are never all in memory.
func Bomb(codec Codec, baseOffset, expanded int64) Batch {
	b := NewBatch(baseOffset, 1600000000000, Record{})
	body := []byte{0, 0, 0, 1} // attributes, deltas, null key
	body = AppendVarint(body, expanded)
	head := AppendVarint(nil, int64(len(body))+expanded+1)
	b.Payload = zeros(codec, append(head, body...), expanded+1) // the extra zero is the record's number of headers
	return b.WithCodec(codec, Compression{})
}

// HeaderBomb returns a batch with one record that has the given number of
// headers, each with an empty key and an empty value.
func HeaderBomb(codec Codec, baseOffset, headers int64) Batch {
	b := NewBatch(baseOffset, 1600000000000, Record{})
	body := AppendVarint([]byte{0, 0, 0, 1, 1}, headers) // attributes, deltas, null key, null value
	head := AppendVarint(nil, int64(len(body))+2*headers)
	b.Payload = zeros(codec, append(head, body...), 2*headers)
	return b.WithCodec(codec, Compression{})
}

// WrapperBomb returns a v0 or v1 wrapper that expands in the same way.
func WrapperBomb(magic int8, codec Codec, offset, expanded int64) Message {
	inner := V0(offset, nil, nil)
	if magic == 1 {
		inner = V1(0, 1600000000000, nil, nil)
	}
	// Make the inner message declare the zeros as its value: add them to its size, and overwrite the length of
	// its null value, which is in its last four bytes.
	inner.Size = new(int32(min(int64(len(inner.Append(nil))-logOverhead)+expanded, 1<<31-1)))
	head := inner.Append(nil)
	be.PutUint32(head[len(head)-4:], uint32(min(expanded, 1<<31-1)))
	return Message{
		Offset: offset, Magic: magic, Attributes: int8(codec), Timestamp: 1600000000000,
		Value: zeros(codec, head, expanded),
	}
}

// SnappyClaim returns a batch whose raw snappy block claims to expand to n
// bytes but holds almost nothing.
func SnappyClaim(baseOffset int64, n uint32) Batch {
	b := NewBatch(baseOffset, 1600000000000, Record{})
	b.Payload = append(AppendUvarint(nil, uint64(n)), 0, 'x') // the declared size, then a literal of one byte
	return b.WithCodec(Snappy, Compression{})
}

// zeros returns head and n zeros, compressed.
func zeros(codec Codec, head []byte, n int64) []byte {
	switch codec {
	case Gzip: // members of 16 MiB
		return repeated(appendStoredGzip(nil, head), n, 16<<20, func(n int) []byte {
			var member bytes.Buffer
			w, err := gzip.NewWriterLevel(&member, gzip.BestCompression) // the default level doubles the size
			must(0, err)
			must(w.Write(make([]byte, n)))
			must(0, w.Close())
			return member.Bytes()
		})
	case Snappy: // xerial blocks of 1 MiB
		how := Compression{SnappyBlock: 1 << 20}
		return repeated(how.appendSnappy(nil, head), n, 1<<20, func(n int) []byte {
			return appendBytes32(nil, snappy.Encode(nil, make([]byte, n)))
		})
	case Lz4: // blocks of 4 MiB
		how := Compression{Lz4BlockID: 7, Stored: true}
		frame := how.appendLz4Block(how.appendLz4Header(nil, 0), head)
		frame = repeated(frame, n, 4<<20, func(n int) []byte {
			buf := make([]byte, lz4.CompressBlockBound(n))
			var c lz4.Compressor
			size, err := c.CompressBlock(make([]byte, n), buf)
			must(size, err)
			if size == 0 { // too short to compress
				return how.appendLz4Block(nil, make([]byte, n))
			}
			return append(le.AppendUint32(nil, uint32(size)), buf[:size]...)
		})
		return le.AppendUint32(frame, 0) // the frame's end mark
	case Zstd: // blocks of one repeated byte, 128 KiB each
		frame := append(appendZstdBlock(bytes.Clone(zstdHeader), zstdRaw, len(head), false), head...)
		frame = repeated(frame, n, 128<<10, func(n int) []byte {
			return append(appendZstdBlock(nil, zstdRLE, n, false), 0)
		})
		return appendZstdBlock(frame, zstdRaw, 0, true)
	}
	panic(fmt.Sprintf("no bomb for %s", codec))
}

// repeated appends as many blocks as n zeros need. Equal blocks are made only
// once.
func repeated(dst []byte, n int64, block int, compress func(n int) []byte) []byte {
	if whole := n / int64(block); whole > 0 {
		dst = append(dst, bytes.Repeat(compress(block), int(whole))...)
	}
	if rest := int(n % int64(block)); rest > 0 {
		dst = append(dst, compress(rest)...)
	}
	return dst
}

// NestedWrappers returns v1 gzip wrappers nested depth times. Kafka allows one
// level.
func NestedWrappers(offset int64, depth int) Wrapper {
	m := V1(0, 1600000000000, nil, []byte("innermost"))
	var w Wrapper
	for range depth {
		w = NewWrapper(1, Gzip, Compression{Stored: true}, m)
		m = w.Message
		m.Value = w.Compression.Append([]byte{}, Gzip, w.Inner[0].Append(nil))
	}
	w.Offset = offset
	return w
}

package recordbatch

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

type framingRow struct {
	name    string
	payload []byte
	want    string // the bytes before the error
	err     error  // ErrDecompress means corrupt, and not incomplete
}

func runFramingRows(t *testing.T, codec Codec, rows []framingRow) {
	t.Helper()
	for _, r := range rows {
		got, err := decompress(codec, 2, r.payload)
		sameKind := errors.Is(err, r.err) && errors.Is(err, io.ErrUnexpectedEOF) == errors.Is(r.err, io.ErrUnexpectedEOF)
		if string(got) != r.want || !sameKind {
			t.Errorf("%s: %q, %v; want %q, %v", r.name, got, err, r.want, r.err)
		}
	}
}

// requirePrefixesIncomplete checks that a payload which ends early is never called corrupt or intact.
func requirePrefixesIncomplete(t *testing.T, codec Codec, payload []byte) {
	t.Helper()
	var d Decompressor
	for n := 1; n < len(payload); n++ {
		_ = d.Reset(codec, 2, payload[:n:n])
		if _, err := io.ReadAll(&d); !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("the first %d bytes of %x: %v", n, payload, err)
		}
	}
}

func TestGzipFraming(t *testing.T) {
	member := batchtest.Compression{Stored: true}.Append(nil, batchtest.Gzip, []byte("abc"))
	header := joined(patched(member[:10], 3, gzipExtra|gzipName|gzipComment|gzipHeaderCRC), []byte("\x01\x00x"+"name\x00"+"\x00"))
	allFields := joined(binary.LittleEndian.AppendUint16(header, uint16(crc32.ChecksumIEEE(header))), member[10:])
	requirePrefixesIncomplete(t, CodecGzip, allFields)
	runFramingRows(t, CodecGzip, []framingRow{
		{"all optional fields", allFields, "abc", nil},
		{"a wrong header checksum", patched(allFields, 12, 'y')[:len(header)+2], "", ErrDecompress},
		{"a wrong first byte", patched(member, 0, 0)[:10], "", ErrDecompress},
		{"a wrong second byte", patched(member, 1, 0), "", ErrDecompress},
		{"a second member with a wrong header", joined(member, patched(member, 2, 7)), "abc", nil},
		{"18 bytes of a second member", joined(member, member[:18]), "abc", nil},
		{"19 bytes of it", joined(member, member[:19]), "abcabc", io.ErrUnexpectedEOF},
		{"only its long header", joined(member, allFields[:len(header)+2]), "abc", io.ErrUnexpectedEOF},
	})
}

func TestLZ4Framing(t *testing.T) {
	how := batchtest.Compression{Stored: true, Lz4BlockChecksum: true, Lz4ContentSize: true, Lz4ContentChecksum: true}
	frame := how.Append(nil, batchtest.Lz4, []byte("abc"))
	requirePrefixesIncomplete(t, CodecLZ4, frame)
	rows := []framingRow{
		{"a wrong magic", patched(frame, 0, 0)[:6], "", ErrDecompress},
		{"a wrong block checksum", patched(frame, 19, 'x'), "", ErrDecompress},
		{"no end mark", frame[:len(frame)-8], "abc", io.ErrUnexpectedEOF},
	}
	for _, size := range []int{4, 16, 64 << 10} {
		rows = append(rows, framingRow{"intact", how.Append(nil, batchtest.Lz4, junk(size)), string(junk(size)), nil})
	}
	runFramingRows(t, CodecLZ4, rows)
}

func TestSnappyFraming(t *testing.T) {
	stream := batchtest.Compression{}.Append(nil, batchtest.Snappy, []byte("abc"))
	header := stream[:xerialHeaderSize]
	runFramingRows(t, CodecSnappy, []framingRow{
		{"empty", nil, "", io.ErrUnexpectedEOF},
		{"a raw block", []byte("\x10\x3c0123456789abcdef"), "0123456789abcdef", nil},
		{"a length of six bytes", unhex(t, "808080808000"), "", ErrDecompress},
		{"two streams", joined(stream, stream), "abcabc", nil},
		{"an empty second stream", joined(stream, header), "abc", nil},
		{"an incomplete second header", joined(stream, header[:15]), "abc", io.ErrUnexpectedEOF},
		{"version 0 in the second header", joined(stream, patched(stream, 11, 0)), "abc", errors.ErrUnsupported},
		{"half a magic before any data", joined(header, patched(stream, 5, 0)), "", nil},
	})
}

func TestZstdFraming(t *testing.T) {
	frame := batchtest.Compression{Stored: true}.Append(nil, batchtest.Zstd, []byte("abc"))
	skippable := unhex(t, "502a4d18 01000000 00")
	large := joined(unhex(t, "502a4d18 00000200"), make([]byte, 128<<10))
	requirePrefixesIncomplete(t, CodecZstd, unhex(t, "28b52ffd 04 00 010000 99e9d851"))
	requirePrefixesIncomplete(t, CodecZstd, skippable)
	runFramingRows(t, CodecZstd, []framingRow{
		{"a skippable frame", skippable, "", nil},
		{"an empty skippable frame", unhex(t, "502a4d18 00000000"), "", nil},
		{"a part of a stored block", frame[:len(frame)-1], "ab", io.ErrUnexpectedEOF},
		{"an incomplete frame in a later chunk", joined(frame, large[:len(large)-1]), "abc", io.ErrUnexpectedEOF},
		{"a reserved bit", unhex(t, "28b52ffd 08 00"), "", errors.ErrUnsupported},
		{"a size of two bytes", unhex(t, "28b52ffd 60 0000 030800 ee"), string(junk(256)), nil},
		{"a wrong size", unhex(t, "28b52ffd 20 02 090000 ee"), "\xee", ErrDecompress},
		{"a window between two powers of two", unhex(t, "28b52ffd 00 04 033000 ee"), string(junk(1536)), nil},
		{"a block larger than the window", unhex(t, "28b52ffd 00 00 013000"), "", ErrDecompress},
	})
}

func TestGzipIgnoresARestWithHalfItsMagic(t *testing.T) {
	member := batchtest.Compression{Stored: true}.Append(nil, batchtest.Gzip, []byte("abc"))
	runFramingRows(t, CodecGzip, []framingRow{
		{"another first byte", joined(member, patched(member, 0, 0)), "abc", nil},
		{"another second byte", joined(member, patched(member, 1, 0)), "abc", nil},
	})
}

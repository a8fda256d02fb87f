package sniff

import (
	"bytes"
	"strconv"
)

// TarBlock is the size of a header in a tar archive. So many bytes are enough to recognise any archive or compression.
const TarBlock = 512

const appleDoubleMagic = "\x00\x05\x16\x07"

// Compression is the format of a compressed file. Its value is the name of the program that writes it.
type Compression string

// The formats. kafsck can't read all of them.
const (
	Gzip     Compression = "gzip"
	Zstd     Compression = "zstd"
	Bzip2    Compression = "bzip2"
	Xz       Compression = "xz"
	SevenZip Compression = "7z"
	Rar      Compression = "rar"
	LZ4      Compression = "lz4"
)

// ZstdMagic begins a frame of zstd.
const ZstdMagic = "\x28\xb5\x2f\xfd"

var magics = []struct {
	magic  string
	format Compression
}{
	{"\x1f\x8b", Gzip},
	{ZstdMagic, Zstd},
	{"\x50\x2a\x4d\x18", Zstd}, // pzstd begins with a frame to skip
	{"BZh", Bzip2},
	{"\xfd7zXZ\x00", Xz},
	{"7z\xbc\xaf\x27\x1c", SevenZip},
	{"Rar!\x1a\x07", Rar},
	{"\x04\x22\x4d\x18", LZ4},
}

// CompressionOf returns the format of a stream that begins with head, or "" if it isn't compressed. A plain tar
// archive begins with a file name, which may look like a magic, so that is ruled out.
func CompressionOf(head []byte) Compression {
	for _, m := range magics {
		if bytes.HasPrefix(head, []byte(m.magic)) && !isTar(head) {
			return m.format
		}
	}
	return ""
}

func isZip(head []byte) bool {
	return bytes.HasPrefix(head, []byte("PK\x03\x04")) || bytes.HasPrefix(head, []byte("PK\x05\x06"))
}

// isTar reports whether head, the first bytes of a file, is a tar header. Most headers have the magic "ustar".
// Those of the oldest format, and GNU's volume labels, can only be recognized by their checksum, which is the
// sum of the header's bytes with the checksum field read as spaces.
func isTar(head []byte) bool {
	const sumFrom, sumTo, magicAt = 148, 156, 257
	if len(head) < magicAt || head[0] == 0 { // a Kafka .log begins with a zero byte, a tar header with a name
		return false
	}
	sum := int64(0)
	for i, b := range head[:min(len(head), TarBlock)] {
		if sumFrom <= i && i < sumTo {
			b = ' '
		}
		sum += int64(b)
	}
	stored, err := strconv.ParseInt(string(bytes.Trim(head[sumFrom:sumTo], " \x00")), 8, 64)
	return err == nil && stored == sum || bytes.HasPrefix(head[magicAt:], []byte("ustar"))
}

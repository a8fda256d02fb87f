package recordbatch

import (
	"encoding/binary"
	"math/bits"
)

// zlib packs a small batch into one block with the fixed codes of RFC 1951,
// 3.2.6. For so few bytes, a streaming decoder takes three times as long as the
// loop below.

// fixedCodes maps the next nine bits to symbol<<4 | length of its code.
var fixedCodes = func() (table [512]uint16) {
	for _, r := range []struct{ first, last, code, length uint16 }{{0, 143, 0x30, 8}, {144, 255, 0x190, 9}, {256, 279, 0, 7}, {280, 287, 0xc0, 8}} {
		for symbol := r.first; symbol <= r.last; symbol++ {
			for i := bits.Reverse16(r.code+symbol-r.first) >> (16 - r.length); i < 512; i += 1 << r.length {
				table[i] = symbol<<4 | r.length
			}
		}
	}
	return table
}()

const (
	lastFixedBlock = 0b011 // the first three bits of such a block
	endOfBlock     = 256
	longestMatch   = 285 // the symbol for 258 bytes
	lastDistance   = 29
)

// inflateFixed decodes deflate data that is a single block with the fixed codes,
// followed by at least a gzip trailer. It returns the bytes written and read.
// For anything else, including damage and a full dst, ok is false.
func inflateFixed(dst, src []byte) (written, read int, ok bool) {
	if len(src) == 0 || src[0]&0b111 != lastFixedBlock {
		return 0, 0, false
	}
	for at := uint(3); at/8+8 <= uint(len(src)); { // at is in bits
		word := binary.LittleEndian.Uint64(src[at/8:]) >> (at % 8)
		code := uint(fixedCodes[word%512])
		if code>>4 < endOfBlock && written < len(dst) {
			// Symbols below endOfBlock are literal bytes. word has at least 57 valid bits, enough for six codes of 9 bits.
			for i := 0; i < 6 && code>>4 < endOfBlock && written < len(dst); i++ {
				dst[written] = byte(code >> 4)
				written, at, word = written+1, at+code%16, word>>(code%16)
				code = uint(fixedCodes[word%512])
			}
			continue
		}
		at, word = at+code%16, word>>(code%16)
		if code>>4 == endOfBlock {
			return written, int(at+7) / 8, true
		}
		length, distance, used := fixedMatch(code>>4, word)
		if length == 0 || distance > written || length > len(dst)-written {
			break
		}
		for range length { // the two ranges may overlap
			dst[written] = dst[written-distance]
			written++
		}
		at += used
	}
	return 0, 0, false
}

// fixedMatch decodes the bits after the symbol of a length (RFC 1951, 3.2.5).
// length is 0 if there is no such symbol or distance. used is the number of bits that it has consumed from word.
func fixedMatch(symbol uint, word uint64) (length, distance int, used uint) {
	switch n := symbol - (endOfBlock + 1); {
	case symbol <= endOfBlock || symbol > longestMatch:
		return 0, 0, 0
	case symbol == longestMatch:
		length = 258
	case n < 8:
		length = 3 + int(n)
	default:
		used = n/4 - 1
		length = 3 + int(4+n%4)<<used + int(word&(1<<used-1))
	}
	// The distance has a code of five bits, which are stored in reverse order.
	n := uint(bits.Reverse8(uint8(word>>used)) >> 3)
	switch used += 5; {
	case n > lastDistance:
		return 0, 0, 0
	case n < 4:
		return length, 1 + int(n), used
	}
	extra := n/2 - 1
	return length, 1 + int(2+n%2)<<extra + int(word>>used&(1<<extra-1)), used + extra
}

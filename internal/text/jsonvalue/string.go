package jsonvalue

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"unicode/utf8"
)

const hexDigits = "0123456789abcdef"

// AppendString appends b as a JSON string. It escapes only what JSON requires, and
// replaces each byte that isn't UTF-8 with U+FFFD.
func AppendString(dst, b []byte) []byte {
	if len(b) <= 32 && verbatim(b) {
		return append(append(append(dst, '"'), b...), '"')
	}
	with, ascii := AppendEscaped(append(dst, '"'), b)
	if !ascii && !utf8.Valid(b) {
		with, _ = AppendEscaped(with[:len(dst)+1], []byte(string([]rune(string(b)))))
	}
	return append(with, '"')
}

// verbatim reports whether b needs no change. For a short text it is faster than plain.
func verbatim(b []byte) bool {
	all := byte(0)
	for _, c := range b {
		if all |= c; c < ' ' || c == '"' || c == '\\' || c == 0x7f {
			return false
		}
	}
	return all < utf8.RuneSelf || utf8.Valid(b)
}

// escapedAtOnce is how many bytes are escaped at a time, each to at most six.
const escapedAtOnce = 256

// AppendEscaped appends b as it is written inside a JSON string, and reports
// whether all of it is ASCII. It copies eight bytes at a time, up to the first that
// needs escaping.
func AppendEscaped(dst, b []byte) (with []byte, ascii bool) {
	if plain(b) {
		return append(dst, b...), true
	}
	all := uint64(0)
	for len(b) > 0 {
		part := b[:min(len(b), escapedAtOnce)]
		b = b[len(part):]
		dst = slices.Grow(dst, 6*len(part)+8)
		to := dst[len(dst):cap(dst)]
		i, n := 0, 0
		for left := len(part); left > 0; left = len(part) - i {
			word := uint64(0)
			switch {
			case left >= 8:
				word = binary.LittleEndian.Uint64(part[i:])
			case len(part) >= 8: // the end of the last eight bytes
				word = binary.LittleEndian.Uint64(part[len(part)-8:]) >> (64 - 8*left)
			default:
				for k, c := range part[i:] {
					word |= uint64(c) << (8 * k)
				}
			}
			all |= word
			binary.LittleEndian.PutUint64(to[n:], word)
			marks := escaped(word)
			if marks == 0 {
				i, n = i+8, n+8
				continue
			}
			plain := bits.TrailingZeros64(marks) / 8
			if plain >= left {
				n += left
				break
			}
			n += plain
			n += escape(to[n:], part[i+plain])
			i += plain + 1
		}
		dst = dst[:len(dst)+n]
	}
	return dst, all&highBits == 0
}

// plain reports whether b has at least eight bytes, all of them ASCII, and none that
// needs escaping.
func plain(b []byte) bool {
	if len(b) < 8 {
		return false
	}
	last := binary.LittleEndian.Uint64(b[len(b)-8:])
	for ; len(b) >= 8; b = b[8:] {
		if word := binary.LittleEndian.Uint64(b); (escaped(word)|word)&highBits != 0 {
			return false
		}
	}
	return (escaped(last)|last)&highBits == 0
}

const highBits = 0x8080808080808080

// escaped marks, in its high bit, the first byte of a word that needs escaping in a
// JSON string. Marks after the first one may be wrong.
func escaped(word uint64) uint64 {
	const ones = 0x0101010101010101
	low := word - ones*' '
	quote := (word ^ ones*'"') - ones
	backslash := (word ^ ones*'\\') - ones
	del := (word ^ ones*0x7f) - ones
	return (low | quote | backslash | del) &^ word & highBits
}

// escape writes c as it is written inside a JSON string, and returns the number of
// bytes.
func escape(to []byte, c byte) int {
	switch {
	case c == '"' || c == '\\':
		return copy(to, []byte{'\\', c})
	case c >= ' ' && c != 0x7f:
		to[0] = c
		return 1
	case c == '\n':
		return copy(to, `\n`)
	case c == '\r':
		return copy(to, `\r`)
	case c == '\t':
		return copy(to, `\t`)
	}
	_ = to[5]
	to[0], to[1], to[2], to[3], to[4], to[5] = '\\', 'u', '0', '0', hexDigits[c>>4], hexDigits[c&0xf]
	return 6
}

// OrNull returns a text that is null if it is empty.
func OrNull[S ~string](s S) *S {
	if s == "" {
		return nil
	}
	return &s
}

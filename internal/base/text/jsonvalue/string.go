package jsonvalue

import (
	"encoding/binary"
	"slices"
	"unicode/utf8"
)

const hexDigits = "0123456789abcdef"

// AppendString appends b as a JSON string. It escapes only DEL and what JSON requires, and
// replaces each byte that isn't UTF-8 with U+FFFD.
func AppendString(dst, b []byte) []byte {
	if len(b) <= 32 && verbatim(b) {
		return append(append(append(dst, '"'), b...), '"')
	}
	out, ascii := AppendEscaped(append(dst, '"'), b)
	if !ascii && !utf8.Valid(b) {
		// Start again after the opening quote. The conversion to runes replaces the invalid bytes.
		out, _ = AppendEscaped(out[:len(dst)+1], []byte(string([]rune(string(b)))))
	}
	return append(out, '"')
}

// verbatim reports whether b can be written without any change. For a short text, this is faster than AppendEscaped.
func verbatim(b []byte) bool {
	orOfBytes := byte(0)
	for _, c := range b {
		if orOfBytes |= c; c < ' ' || c == '"' || c == '\\' || c == 0x7f {
			return false
		}
	}
	return orOfBytes < utf8.RuneSelf || utf8.Valid(b)
}

// AppendEscaped appends b as it is written inside a JSON string, and reports
// whether all of it is ASCII.
func AppendEscaped(dst, b []byte) (out []byte, ascii bool) {
	if len(b) < 8 {
		return appendEscapes(dst, b)
	}
	marks := notPlain(b[len(b)-8:]) // the last word may overlap the one before it
	rest := b
	for ; len(rest) > 32 && marks&highBits == 0; rest = rest[32:] {
		marks = notPlain(rest) | notPlain(rest[8:]) | notPlain(rest[16:]) | notPlain(rest[24:])
	}
	for ; len(rest) > 8 && marks&highBits == 0; rest = rest[8:] {
		marks = notPlain(rest)
	}
	if marks&highBits != 0 {
		return appendEscapes(dst, b)
	}
	return append(dst, b...), true
}

const (
	// escapedAtOnce is how many bytes are escaped at a time, each to at most six.
	escapedAtOnce = 80
	// escapedRoom is a power of two that is large enough for the result, so that an index modulo escapedRoom needs no
	// bounds check.
	escapedRoom = 512
)

// appendEscapes is AppendEscaped for bytes of which some may need escaping.
func appendEscapes(dst, b []byte) (out []byte, ascii bool) {
	orOfBytes := byte(0)
	for len(b) > 0 {
		dst = slices.Grow(dst, escapedRoom+8)
		to, n := (*[escapedRoom + 8]byte)(dst[len(dst):cap(dst)]), uint64(0)
		part := b[:min(len(b), escapedAtOnce)]
		b = b[len(part):]
		for len(part) > 0 {
			if len(part) >= 8 && notPlain(part)&highBits == 0 {
				binary.LittleEndian.PutUint64(to[n%escapedRoom:], binary.LittleEndian.Uint64(part))
				part = part[8:]
				n += 8
				continue
			}
			word := part[:min(len(part), 16)]
			part = part[len(word):]
			for _, c := range word { // without a branch, since quotes come at random places
				text := escapes[c]
				binary.LittleEndian.PutUint64(to[n%escapedRoom:], text)
				n += text >> 56
				orOfBytes |= c
			}
		}
		dst = dst[:len(dst)+int(n)]
	}
	return dst, orOfBytes < utf8.RuneSelf
}

const highBits = 0x8080808080808080

// notPlain sets one of highBits if any of the first eight bytes needs escaping or isn't ASCII.
func notPlain(b []byte) uint64 {
	const ones = 0x0101010101010101
	word := binary.LittleEndian.Uint64(b)
	// Flipping one bit swaps the quote with the space, so that it follows the control characters.
	controlOrQuote := (word ^ ones*('"'^' ')) - ones*(' '+1)
	backslash := (word ^ ones*'\\') - ones
	delOrAbove := word + ones
	return controlOrQuote | backslash | delOrAbove
}

// escapes has the text of each byte inside a JSON string, from the lowest byte on, and the
// length of that text in the highest byte.
var escapes = func() (table [256]uint64) {
	for c := range table {
		var word [8]byte
		word[7] = byte(copy(word[:], escape(byte(c))))
		table[c] = binary.LittleEndian.Uint64(word[:])
	}
	return table
}()

// escape returns c as it is written inside a JSON string.
func escape(c byte) []byte {
	switch {
	case c == '"' || c == '\\':
		return []byte{'\\', c}
	case c >= ' ' && c != 0x7f:
		return []byte{c}
	case c == '\n':
		return []byte(`\n`)
	case c == '\r':
		return []byte(`\r`)
	case c == '\t':
		return []byte(`\t`)
	}
	return []byte{'\\', 'u', '0', '0', hexDigits[c>>4], hexDigits[c&0xf]}
}

// OrNull returns a text that is null if it is empty.
func OrNull[S ~string](s S) *S {
	if s == "" {
		return nil
	}
	return &s
}

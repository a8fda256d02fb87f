// Package spelled recognises fields of a binary file that text has overwritten. After a crash or a file system repair,
// that text may be a piece of a record, which a message must not repeat, not even as a number.
package spelled

import (
	"encoding/binary"
	"strconv"
	"unicode"
	"unicode/utf8"
)

// LeftOut takes the place of content in a message.
const LeftOut = "…"

// isText reports whether bytes can be a piece of a UTF-8 text, which may begin and end inside a character.
func isText(b []byte) bool {
	for cut := 1; cut < utf8.UTFMax && len(b) > 0 && !utf8.RuneStart(b[0]); cut++ {
		b = b[1:]
	}
	for utf8.FullRune(b) {
		r, size := utf8.DecodeRune(b)
		isInvalid := r == utf8.RuneError && size == 1
		if isInvalid || unicode.IsControl(r) && !unicode.IsSpace(r) {
			return false
		}
		b = b[size:]
	}
	return true
}

// Int16 reports whether the two bytes of n can be part of a text.
func Int16(n int16) bool { return isText(binary.BigEndian.AppendUint16(nil, uint16(n))) }

// Int32 reports whether the four bytes of n can be part of a text.
func Int32(n int32) bool { return isText(binary.BigEndian.AppendUint32(nil, uint32(n))) }

// Int64 reports whether n begins with text. No offset, timestamp or id is that large.
func Int64(n int64) bool { return Int32(int32(n >> 32)) }

// Number formats a field of four or eight bytes, unless it is text.
func Number(n int64) string {
	if isSmall := int64(int32(n)) == n; Int64(n) || isSmall && Int32(int32(n)) {
		return LeftOut
	}
	return strconv.FormatInt(n, 10)
}

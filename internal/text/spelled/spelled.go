// Package spelled recognises fields of a binary file that text has overwritten. After a crash or a file system repair,
// that text may be a piece of a record, which a message must not repeat, not even as a number.
package spelled

import "strconv"

// LeftOut takes the place of content in a message.
const LeftOut = "…"

// Int32 reports whether the four bytes of n can be part of a UTF-8 text.
func Int32(n int32) bool {
	const largestInUTF8 = 0xf4
	for shift := 0; shift < 32; shift += 8 {
		c := byte(n >> shift)
		isControl := c < ' ' && c != '\t' && c != '\n' && c != '\r' || c == 0x7f
		if isControl || c > largestInUTF8 {
			return false
		}
	}
	return true
}

// Int16 reports whether the two bytes of n can be part of a UTF-8 text.
func Int16(n int16) bool { return Int32(int32(n)<<16 | int32(uint16(n))) }

// Int64 reports whether n begins with text. No offset, timestamp or id is that large.
func Int64(n int64) bool { return Int32(int32(n >> 32)) }

// Number formats a field of four or eight bytes, unless it is text.
func Number(n int64) string {
	if isSmall := int64(int32(n)) == n; Int64(n) || isSmall && Int32(int32(n)) {
		return LeftOut
	}
	return strconv.FormatInt(n, 10)
}

package recordbatch

import "math"

// If a field can't be read, the position after it is one of these. They are
// larger than any real position, so reading from there fails in the same way,
// and a parser needs to check only before it uses a position.
const (
	cutShort = math.MaxInt - 1<<32 // the bytes end before the number does
	tooLong  = cutShort + 1        // the last possible byte says that more follow
	nullKey  = cutShort + 2        // of a header key, which can't be null
)

// varint decodes the zig-zag base-128 number of at most five bytes at b[at:].
// It returns the position after it. Over-long encodings and excess bits of the
// fifth byte are accepted, as ByteUtils.readVarint accepts them.
func varint(b []byte, at int) (value int32, next int) {
	u := uint32(0)
	switch {
	case at < len(b) && b[at] < 0x80:
		u, next = uint32(b[at]), at+1
	case at+1 < len(b) && b[at+1] < 0x80:
		u, next = uint32(b[at]&0x7f)|uint32(b[at+1])<<7, at+2
	default:
		long, end := base128(b, at, 5)
		u, next = uint32(long), end
	}
	return int32(u>>1) ^ -int32(u&1), next
}

// varlong is like varint for 64 bits: at most ten bytes.
func varlong(b []byte, at int) (value int64, next int) {
	if at < len(b) && b[at] < 0x80 {
		return int64(b[at]>>1) ^ -int64(b[at]&1), at + 1
	}
	u, next := base128(b, at, 10)
	return int64(u>>1) ^ -int64(u&1), next
}

// base128 decodes a number of at most the given number of bytes.
func base128(b []byte, at, most int) (u uint64, next int) {
	if at >= cutShort {
		return 0, at
	}
	for i := range most {
		if at >= len(b) {
			return 0, cutShort
		}
		u |= uint64(b[at]&0x7f) << (7 * i)
		if b[at] < 0x80 {
			return u, at + 1
		}
		at++
	}
	return 0, tooLong
}

// shortVarint decodes the number of one or two bytes at the start of a little-endian word. n is
// 0 if there are more.
func shortVarint(word uint64) (value int32, n int) {
	if word&0x80 == 0 {
		return int32(word&0x7f>>1) ^ -int32(word&1), 1
	}
	if word&0x8000 == 0 {
		u := word&0x7f | word>>1&0x3f80
		return int32(u>>1) ^ -int32(u&1), 2
	}
	return 0, 0
}

// Package javatext converts bytes to text as Java does, for output that must be
// equal byte for byte.
package javatext

import "unicode/utf8"

const replacement = "\uFFFD"

// AppendUTF8 appends b as decoded from UTF-8 by Java's String constructor and
// encoded again. Each part that Java considers malformed becomes one U+FFFD. Go
// replaces each byte instead, and the WHATWG rule differs for encoded surrogates,
// which are a single part here.
func AppendUTF8(dst, b []byte) []byte {
	if utf8.Valid(b) {
		return append(dst, b...)
	}
	for len(b) > 0 {
		if b[0] < utf8.RuneSelf {
			n := 1
			for n < len(b) && b[n] < utf8.RuneSelf {
				n++
			}
			dst = append(dst, b[:n]...)
			b = b[n:]
			continue
		}
		if r, n := utf8.DecodeRune(b); r != utf8.RuneError || n > 1 {
			dst = append(dst, b[:n]...)
			b = b[n:]
			continue
		}
		dst = append(dst, replacement...)
		b = b[malformed(b):]
	}
	return dst
}

// malformed returns the number of bytes at the start of b that Java replaces by one
// U+FFFD; b must start with invalid UTF-8.
func malformed(b []byte) int {
	switch {
	case b[0]>>4 == 0xe:
		return malformed3(b)
	case b[0]>>3 == 0x1e:
		return malformed4(b)
	}
	return 1 // a stray continuation byte, C0, C1, F8 and above, or an incomplete pair
}

func continuation(c byte) bool { return c&0xc0 == 0x80 }

// malformed3 handles a lead byte E0–EF: an overlong form or a missing second byte
// counts one byte, a missing third two, an encoded surrogate three.
func malformed3(b []byte) int {
	if len(b) < 2 {
		return 1
	}
	if (b[0] == 0xe0 && b[1]&0xe0 == 0x80) || !continuation(b[1]) {
		return 1
	}
	if len(b) < 3 || !continuation(b[2]) {
		return 2
	}
	return 3
}

// malformed4 handles a lead byte F0–F7.
func malformed4(b []byte) int {
	if b[0] > 0xf4 || len(b) < 2 {
		return 1
	}
	if (b[0] == 0xf0 && (b[1] < 0x90 || b[1] > 0xbf)) || (b[0] == 0xf4 && b[1]&0xf0 != 0x80) || !continuation(b[1]) {
		return 1
	}
	if len(b) < 3 || !continuation(b[2]) {
		return 2
	}
	return 3
}

// Boundary returns the largest position in b, at most at, where b can be split so
// that its parts give the same text as the whole: before a byte that begins a
// character, or after more bytes than a character has.
func Boundary(b []byte, at int) int {
	for i := at; i > at-utf8.UTFMax && i >= 0 && i < len(b); i-- {
		if !continuation(b[i]) {
			return i
		}
	}
	return at
}

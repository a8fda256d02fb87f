// Package paste decodes a log that somebody has written as text, for example in a bug report. It reads plain hex,
// base64, lists of numbers, strings with escapes, and listings. A listing has a position at the start of each line, like
// the output of xxd, hexdump -C and Netty:
//
//	00000000: 0000 0000 0000 01c2 0000 0049 0000 0000  ...........I....
//	00000000  00 00 00 00 00 00 01 c2  00 00 00 49 00 00 00 00  |...........I....|
//	|00000000| 00 00 00 00 00 00 01 c2 00 00 00 49 00 00 00 00 |...........I....|
//
// Begin with paste.go, where [Decode] recognises the notation.
//
// The package only knows that a batch begins with an offset, whose first bytes are zeros, and a length. Many words are
// valid base64, so the caller must check the result.
package paste

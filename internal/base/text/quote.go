package text

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"unicode"
	"unicode/utf8"
)

// Quote makes text from names and files safe for a terminal, a page and the log of a
// CI job. It escapes line breaks, control characters, invisible ones, those that
// change the direction of text, and invalid UTF-8. It adds no quotation marks.
func Quote(s string) string { return string(AppendQuoted(nil, s)) }

// AppendQuoted appends what Quote returns.
func AppendQuoted[Text string | []byte](dst []byte, text Text) []byte {
	for b := []byte(text); len(b) > 0; {
		if n := printableASCII(b); n > 0 {
			dst, b = append(dst, b[:n]...), b[n:]
			continue
		}
		r, size := utf8.DecodeRune(b)
		switch {
		case r == '\n':
			dst = append(dst, `\n`...)
		case r == '\t':
			dst = append(dst, `\t`...)
		case r == '\r':
			dst = append(dst, `\r`...)
		case size == 1: // another control character, or invalid UTF-8
			dst = hex.AppendEncode(append(dst, `\x`...), b[:1])
		case unicode.IsPrint(r):
			dst = append(dst, b[:size]...)
		case r > 0xffff:
			dst = fmt.Appendf(dst, `\U%08x`, r)
		default:
			dst = fmt.Appendf(dst, `\u%04x`, r)
		}
		b = b[size:]
	}
	return dst
}

// printableASCII returns how many bytes at the start of b are from ' ' to '~'. A table of records quotes every byte of
// a log, so it tests eight at a time.
func printableASCII(b []byte) int {
	const ones, highBits = 0x0101010101010101, 0x8080808080808080
	rest := b
	for ; len(rest) >= 8; rest = rest[8:] {
		word := binary.LittleEndian.Uint64(rest)
		belowSpace, aboveTilde := word-ones*' ', (word+ones)|word // each sets the high bit of such a byte
		if (belowSpace|aboveTilde)&highBits != 0 {
			break
		}
	}
	for len(rest) > 0 && ' ' <= rest[0] && rest[0] <= '~' {
		rest = rest[1:]
	}
	return len(b) - len(rest)
}

package text

import (
	"fmt"
	"unicode"
	"unicode/utf8"
)

// Quote makes text from names and files safe for a terminal, a page and the log of a
// CI job. It escapes line breaks, control characters, invisible ones, those that
// change the direction of text, and invalid UTF-8. It adds no quotation marks.
func Quote(s string) string { return string(AppendQuoted(nil, s)) }

// AppendQuoted appends what Quote returns.
func AppendQuoted(dst []byte, s string) []byte {
	for s != "" {
		r, size := utf8.DecodeRuneInString(s)
		switch {
		case r == '\n':
			dst = append(dst, `\n`...)
		case r == '\t':
			dst = append(dst, `\t`...)
		case r == '\r':
			dst = append(dst, `\r`...)
		case r < ' ', r == 0x7f, r == utf8.RuneError && size == 1:
			dst = fmt.Appendf(dst, `\x%02x`, s[0])
		case unicode.IsPrint(r):
			dst = append(dst, s[:size]...)
		case r > 0xffff:
			dst = fmt.Appendf(dst, `\U%08x`, r)
		default:
			dst = fmt.Appendf(dst, `\u%04x`, r)
		}
		s = s[size:]
	}
	return dst
}

package paste

import (
	"encoding/base64"
	"strings"
)

// decodeBase64 decodes the standard and the URL alphabet, with or without padding. The text may go on after padding,
// as when each batch was encoded by itself.
func decodeBase64(lines []line) ([]byte, error) {
	const (
		alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"
		ignored  = " \"'`,;"
	)
	var data, pending []byte
	// flush decodes the pending characters. It fails if a single one is left over, which is less than a byte.
	flush := func() (ok bool) {
		var err error
		data, err = base64.RawStdEncoding.AppendDecode(data, pending)
		pending = pending[:0]
		return err == nil
	}
	const incomplete = "has base64 that ends inside a byte, so a character is missing there or before"
	for _, l := range lines {
		for _, c := range l.text {
			switch {
			case strings.ContainsRune(alphabet, c):
				pending = append(pending, byte(c))
			case c == '-':
				pending = append(pending, '+')
			case c == '_':
				pending = append(pending, '/')
			case c == '=':
				if !flush() {
					return data, l.errorf(incomplete)
				}
			case !strings.ContainsRune(ignored, c):
				flush()
				return data, l.errorf("has %q, which isn't base64", c)
			}
		}
	}
	if !flush() {
		return data, lines[len(lines)-1].errorf(incomplete)
	}
	return data, nil
}

package paste

import (
	"encoding/hex"
	"strings"
)

// decodeHex decodes hex digits, with or without separators, and with prefixes such as 0x. A line may end between the
// two digits of a byte, as when a terminal wraps it.
func decodeHex(lines []line) ([]byte, error) {
	var digits []byte
	decoded := func() []byte {
		data, _ := hex.AppendDecode(nil, digits[:len(digits)&^1]) // all digits were checked
		return data
	}
	for _, l := range lines {
		for _, word := range splitAt(strings.ReplaceAll(l.text, `\x`, " 0x"), " ,;:-+[]\"'`") {
			value, ok := digitsOf(word)
			if !ok {
				return decoded(), l.errorf("has %.20q, which isn't hex", word)
			}
			digits = append(digits, value...)
		}
	}
	if len(digits)%2 != 0 {
		return decoded(), lines[len(lines)-1].errorf("ends with half a byte, so a hex digit is missing there or before")
	}
	return decoded(), nil
}

// digitsOf returns the hex digits of a word. After 0x, a single digit is a whole byte.
func digitsOf(word string) (digits string, ok bool) {
	digits, hasPrefix := cutHexPrefix(word)
	if hasPrefix && len(digits) == 1 {
		digits = "0" + digits
	}
	return digits, isHex(digits)
}

func cutHexPrefix(word string) (digits string, found bool) {
	if len(word) > 2 && strings.EqualFold(word[:2], "0x") {
		return word[2:], true
	}
	return word, false
}

func isHex(word string) bool {
	return word != "" && strings.Trim(word, "0123456789abcdefABCDEF") == ""
}

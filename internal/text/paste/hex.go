package paste

import (
	"encoding/hex"
	"strings"
)

// decodeHex decodes hex digits, with or without separators. It accepts the literals of programming languages, such as
// []byte{0x0, 0x1c} and b"\x00\x1c". A line may end between the two digits of a byte, as when a terminal wraps it.
func decodeHex(lines []line) ([]byte, error) {
	var digits []byte
	decoded := func() []byte {
		data, _ := hex.AppendDecode(nil, digits[:len(digits)&^1]) // all digits were checked
		return data
	}
	for _, l := range insideBraces(lines) {
		for _, word := range hexWords(l.text) {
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

// insideBraces returns the content of an array literal, such as the output of xxd -i. If the first line opens no
// brace, it returns all lines.
func insideBraces(lines []line) []line {
	_, first, isLiteral := strings.Cut(lines[0].text, "{")
	if !isLiteral {
		return lines
	}
	inside := append([]line{{lines[0].number, first}}, lines[1:]...)
	for i := range inside {
		before, _, closes := strings.Cut(inside[i].text, "}")
		// A further literal follows in source code. It stays, so that it is reported and not silently dropped.
		if closes && !opensBrace(inside[i:]) {
			inside[i].text = before
			return inside[:i+1]
		} else if closes {
			break
		}
	}
	return inside
}

func opensBrace(lines []line) bool {
	for _, l := range lines {
		if strings.Contains(l.text, "{") {
			return true
		}
	}
	return false
}

var literalSyntax = strings.NewReplacer(`\x`, " 0x", `(byte)`, " ", `b"`+`\x`, " 0x", `b'`+`\x`, " 0x")

// hexWords splits a line at the usual separators, and drops a comment at its end.
func hexWords(line string) []string {
	line, _, _ = strings.Cut(line, "#")
	line, _, _ = strings.Cut(line, "//")
	isSeparator := func(r rune) bool { return strings.ContainsRune(" ,;:-+[]\"'`", r) }
	return strings.FieldsFunc(literalSyntax.Replace(line), isSeparator)
}

// digitsOf returns the hex digits of a word. After 0x, a single digit is a whole byte.
func digitsOf(word string) (digits string, ok bool) {
	digits = word
	if len(word) > 2 && strings.EqualFold(word[:2], "0x") {
		digits = word[2:]
		if len(digits) == 1 {
			digits = "0" + digits
		}
	}
	return digits, isHex(digits)
}

func isHex(word string) bool {
	return word != "" && strings.Trim(word, "0123456789abcdefABCDEF") == ""
}

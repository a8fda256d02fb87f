package paste

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Programs print an array of bytes as a list of numbers, often after a label:
//
//	records=[0, 0, 1, -62]   Java's Arrays.toString; Rust and Python write 194
//	[0 0 1 194]              Go
//	[0, 0, 1, c2]            Rust's {:x?}

// listStart matches the bracket with which a list begins. Two numbers follow it, unless the line ends first. So it
// doesn't match the brackets of a label, as in "[2026-01-31 09:00:00,500] byte[85]".
var listStart = regexp.MustCompile(`[\[{(] *(?:$|-?(?:0[xX])?[[:xdigit:]]{1,3}(?:,? *$|[, ]+-?[[:xdigit:]])|0[xX])`)

// insideBrackets returns the content of a list that begins on the first line, without comments and Java's casts. If
// there is none, it returns the content of all lines.
func insideBrackets(all []line) []line {
	lines := slices.Clone(all)
	for i := range lines {
		code := strings.ReplaceAll(lines[i].text, "(byte)", " ")
		code, _, _ = strings.Cut(code, " #")
		code, _, _ = strings.Cut(code, "//")
		code, _, _ = strings.Cut(code, "/*")
		lines[i].text = code
	}
	start := listStart.FindStringIndex(lines[0].beginning())
	if start == nil {
		return lines
	}
	closing := map[byte]string{'[': "]", '{': "}", '(': ")"}[lines[0].text[start[0]]]
	lines[0].text = lines[0].text[start[0]+1:]
	for i, l := range lines {
		inside, after, closes := strings.Cut(l.text, closing)
		if !closes {
			continue
		}
		// A further list stays, so that it is either read or reported, and not silently dropped.
		beginsList := func(l line) bool { return listStart.MatchString(l.text) }
		if listStart.MatchString(after) || slices.ContainsFunc(lines[i+1:], beginsList) {
			return lines
		}
		lines[i].text = inside
		return lines[:i+1]
	}
	return lines
}

const listSeparators = " ,;[]`"

// isList reports whether each word is a number for one byte. The zeros at the beginning of a log show that, because
// plain hex writes them as 00.
func isList(lines []line) bool {
	for _, l := range lines {
		if words := splitAt(l.beginning(), listSeparators); len(words) > 0 {
			return words[0] == "0"
		}
	}
	return false
}

// baseOf returns the base of the first number that is only valid in one of 10 and 16. In a batch, that comes no later
// than in the checksum or the timestamps.
func baseOf(lines []line) int {
	for _, l := range lines {
		for _, word := range splitAt(l.text, listSeparators) {
			_, isDecimal := parseByte(word, 10)
			_, isHexadecimal := parseByte(word, 16)
			switch {
			case isDecimal && !isHexadecimal:
				return 10
			case isHexadecimal && !isDecimal:
				return 16
			}
		}
	}
	return 10
}

// parseByte parses a number that may be signed, as in Java. The prefix 0x overrides the base.
func parseByte(word string, base int) (value byte, ok bool) {
	digits, isHexadecimal := cutHexPrefix(word)
	if isHexadecimal {
		base = 16
	}
	n, err := strconv.ParseInt(digits, base, 16)
	isSigned := n < 0 && n >= -128 && base == 10
	return byte(n), err == nil && (isSigned || n >= 0 && n <= 255)
}

// decodeList decodes one number for each byte.
func decodeList(lines []line) (data []byte, err error) {
	base := baseOf(lines)
	hasCommas := slices.ContainsFunc(lines, func(l line) bool { return strings.Contains(l.text, ",") })
	for i, l := range lines {
		for _, word := range splitAt(l.text, listSeparators) {
			value, ok := parseByte(word, base)
			if !ok {
				return data, l.errorf("has %.20q, which isn't a byte", word)
			}
			data = append(data, value)
		}
		if hasCommas && i+1 < len(lines) && mayShareNumber(l.text, lines[i+1].text) {
			return data, l.errorf("ends without a comma, so a number may continue on the next line")
		}
	}
	return data, nil
}

func mayShareNumber(line, next string) bool {
	return line != "" && next != "" && isHex(line[len(line)-1:]+next[:1])
}

package paste

import (
	"bytes"
	"encoding/hex"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// listingStart matches the first line of a listing. xxd puts a colon after the position, and groups the bytes in any
// way. hexdump -C, od -Ax -tx1 and Wireshark have no colon, and write single bytes. Without a colon, groups of two
// bytes aren't accepted, because plain hexdump swaps them.
var listingStart = regexp.MustCompile(`^(?:0x)?[[:xdigit:]]{4,16}(?:: +[[:xdigit:]]{2}|(?: +[[:xdigit:]]{2}){8}(?: |$))`)

// nettyRow matches the position in a row of Netty's table.
var nettyRow = regexp.MustCompile(`^\|[[:xdigit:]]{8}\|`)

// listingIn returns the rows of the listing with which a text begins, or nil. Netty draws a frame around its rows, so
// the log messages before and after them can be dropped.
func listingIn(lines []line) (rows []line) {
	if listingStart.MatchString(lines[0].text) {
		return lines
	}
	const aboveNettysRows = 4 // the log message, and three lines of the frame
	isRow := func(l line) bool { return nettyRow.MatchString(l.text) }
	first := slices.IndexFunc(lines[:min(len(lines), aboveNettysRows+1)], isRow)
	if first < 0 {
		return nil
	}
	for _, l := range lines[first:] {
		if cells, inTable := strings.CutPrefix(l.text, "|"); inTable {
			rows = append(rows, line{number: l.number, text: strings.Replace(cells, "|", " ", 1)})
		}
	}
	return rows
}

// decodeListing decodes a listing, and checks that each line begins where the previous one ends. A line with only an
// asterisk stands for repetitions of the line before it, up to the next position.
func decodeListing(lines []line) ([]byte, error) {
	var data, previous []byte
	var start int64 // the position of the first line, which isn't 0 after xxd -s
	repeats := false
	for i, l := range lines {
		if l.text == "*" {
			repeats = true
			continue
		}
		position, row, err := parseRow(l)
		if err != nil {
			return data, err
		}
		if i == 0 {
			start = position
		}
		skipped := position - start - int64(len(data))
		if repeats && skipped > 0 && len(previous) > 0 && skipped%int64(len(previous)) == 0 {
			if skipped > MaxSize-int64(len(data)) {
				return data, ErrTooLarge
			}
			data = append(data, bytes.Repeat(previous, int(skipped)/len(previous))...)
		} else if skipped != 0 {
			return data, l.errorf("begins at position %#x, but the lines before it end at %#x", position, start+int64(len(data)))
		}
		data = append(data, row...)
		previous = row
		repeats = false
	}
	if repeats {
		return data, lines[len(lines)-1].errorf("stands for repeated lines, but no position follows that says how many")
	}
	return data, nil
}

// parseRow returns the position and the bytes of one line. The last line of hexdump has only a position.
func parseRow(l line) (position int64, row []byte, err error) {
	first, rest, _ := strings.Cut(l.text, " ")
	number, hasColon := strings.CutSuffix(strings.TrimPrefix(first, "0x"), ":")
	position, err = strconv.ParseInt(number, 16, 64)
	if err != nil || !isHex(number) {
		return 0, nil, l.errorf("begins with %.20q instead of a position", first)
	}
	if row, ok := bytesBeforeMirror(rest); ok {
		return position, row, nil
	}
	// Somebody has edited the line, or it has no column of characters. Its layout must show where the bytes end.
	beforeCharacters := "   "
	if hasColon {
		beforeCharacters = "  "
	}
	rest, _, _ = strings.Cut(strings.TrimLeft(rest, " "), beforeCharacters)
	rest, _, _ = strings.Cut(rest, "|")
	rest, _, _ = strings.Cut(rest, ">")
	for word := range strings.FieldsSeq(rest) {
		if row, err = hex.AppendDecode(row, []byte(word)); err != nil {
			return 0, nil, l.errorf("has %.20q where bytes in hex should be", word)
		}
	}
	return position, row, nil
}

// bytesBeforeMirror returns the bytes of a line that ends with the same bytes as characters. It doesn't rely on the
// spaces between the columns, which a web page collapses: in "6162 6364 abcd", the last word isn't hex.
func bytesBeforeMirror(columns string) (row []byte, ok bool) {
	const longestLine = 1024 // xxd writes at most 256 bytes in a line
	if len(columns) > longestLine {
		return nil, false
	}
	words := strings.Fields(columns)
	rest := strings.Join(words, "")
	var mirror []byte
	for _, word := range words {
		group, err := hex.DecodeString(word)
		if err != nil {
			break
		}
		row = append(row, group...)
		mirror = appendCharacters(mirror, group)
		rest = rest[len(word):]
		if rest != "" && rest == string(mirror) {
			return row, true
		}
	}
	return nil, false
}

// appendCharacters appends bytes as the last column of a listing shows them, but without spaces.
func appendCharacters(dst, data []byte) []byte {
	for _, c := range data {
		switch {
		case c < ' ' || c > '~':
			dst = append(dst, '.')
		case c != ' ':
			dst = append(dst, c)
		}
	}
	return dst
}

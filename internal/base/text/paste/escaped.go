package paste

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Programs also print bytes as a string, in which only the unprintable ones are escaped:
//
//	b'\x00\x00\x01key'   Python, and Go's %q without the b
//	b"\0\0\x01key"       the crate bytes of Rust
//	\x00\x00\x01key      Kafka's Bytes.toString, without quotes

var (
	// stringStart matches the beginning of a string whose first byte is escaped, as the zero of an offset always is.
	stringStart = regexp.MustCompile(`['"]\\(?:x[[:xdigit:]]{2}|0)`)
	// unquotedStart matches a label, if there is one, and two escaped bytes. It doesn't match plain hex with a prefix, as
	// in \x0001 or "\x00 \x01".
	unquotedStart = regexp.MustCompile(`^(?:[^\\]*[=:\s])?(?:\\x[[:xdigit:]]{2}){2}`)
	// nextPart matches what joins the parts of a string in source code, up to the next quote.
	nextPart = regexp.MustCompile(`^[ +\\]*b?['"]`)
	octal    = regexp.MustCompile(`^\\[0-7]{3}`)
)

func beginsString(line string) bool {
	return stringStart.MatchString(line) || unquotedStart.MatchString(line)
}

// decodeString decodes a string that begins on the first line, and the parts that follow it directly.
func decodeString(lines []line) (data []byte, err error) {
	// Rust has no octal escapes, so there \012 is a zero and two digits.
	u := unescaper{bareZeros: strings.Contains(lines[0].text, `\0\0\`)}
	lines = slices.Clone(lines)
	if unquotedStart.MatchString(lines[0].text) {
		_, afterLabel, _ := strings.Cut(lines[0].text, `\`)
		lines[0].text = `\` + afterLabel
		return u.unquoted(lines)
	}
	lines[0].text = lines[0].text[stringStart.FindStringIndex(lines[0].text)[0]:]
	ended := false // other text has followed the string
	for _, l := range lines {
		rest := l.text
		for !ended {
			joint := nextPart.FindString(rest)
			if joint == "" {
				ended = strings.Trim(rest, ` +\`) != ""
				break
			}
			quote := joint[len(joint)-1:]
			if rest, err = u.unescape(l, rest[len(joint):], quote); err != nil {
				return u.data, err
			}
		}
		if stringStart.MatchString(rest) {
			return u.data, l.errorf("has a second string of bytes after other text")
		}
	}
	return u.data, nil
}

type unescaper struct {
	data      []byte
	bareZeros bool // \0 is a whole escape
}

// unquoted decodes a string without quotes. Only its escapes tell it from other text, so each line begins with one.
func (u *unescaper) unquoted(lines []line) ([]byte, error) {
	for _, l := range lines {
		if !strings.HasPrefix(l.text, `\x`) {
			return u.data, l.errorf("may be other text, because it doesn't begin with an escaped byte")
		}
		if _, err := u.unescape(l, l.text, ""); err != nil {
			return u.data, err
		}
	}
	return u.data, nil
}

// unescape decodes s, which is a part of l, up to a quote. It returns what follows that. Without a quote, it decodes all.
func (u *unescaper) unescape(l line, s, quote string) (rest string, err error) {
	for s != "" {
		switch {
		case s[:1] == quote:
			return s[1:], nil
		case s[0] != '\\':
			u.data = append(u.data, s[0])
			s = s[1:]
		case strings.HasPrefix(s, `\'`), strings.HasPrefix(s, `\"`):
			u.data = append(u.data, s[1])
			s = s[2:]
		case strings.HasPrefix(s, `\0`) && (u.bareZeros || !octal.MatchString(s)):
			u.data = append(u.data, 0)
			s = s[2:]
		default:
			value, isRune, tail, err := strconv.UnquoteChar(s, 0)
			if err != nil {
				return "", l.errorf("has an unknown escape at %.6s", s)
			}
			if isRune {
				u.data = utf8.AppendRune(u.data, value)
			} else {
				u.data = append(u.data, byte(value))
			}
			s = tail
		}
	}
	if quote != "" {
		return "", l.errorf("ends inside a string, so the text was cut or wrapped")
	}
	return "", nil
}

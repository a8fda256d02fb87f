package dump

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// Template is a parsed format string, with the tokens and escapes of kcat's -f.
type Template struct {
	parts []templatePart
}

// templatePart is literal text, and the token that follows it.
type templatePart struct {
	text  string
	token token
}

// token is the letter after a percent sign.
type token byte

const (
	noToken         token = 0
	offsetToken     token = 'o'
	timestampToken  token = 'T'
	keyToken        token = 'k'
	keySizeToken    token = 'K'
	valueToken      token = 's'
	valueSizeToken  token = 'S'
	binarySizeToken token = 'R'
	headersToken    token = 'h'
	topicToken      token = 't'
	partitionToken  token = 'p'
)

// tokens are in the order in which an error lists them.
var tokens = []struct {
	token   token
	meaning string
}{
	{offsetToken, "offset"},
	{timestampToken, "timestamp"},
	{keyToken, "key"},
	{keySizeToken, "key size"},
	{valueToken, "value"},
	{valueSizeToken, "value size"},
	{binarySizeToken, "value size as 4 bytes"},
	{headersToken, "headers"},
	{topicToken, "topic"},
	{partitionToken, "partition"},
}

// IsTemplate reports whether a value of --format is a format string, and not the name of a format.
func IsTemplate(format string) bool { return strings.Contains(format, "%") }

// ParseTemplate parses a format string.
func ParseTemplate(format string) (*Template, error) {
	t := new(Template)
	pending := ""
	for {
		literal, rest, found := strings.Cut(format, "%")
		pending += unescape(literal)
		if !found {
			break
		}
		letter, size := utf8.DecodeRuneInString(rest)
		format = rest[size:]
		switch {
		case letter == '%':
			pending += "%"
		case isToken(letter):
			t.parts = append(t.parts, templatePart{pending, token(letter)})
			pending = ""
		default:
			return nil, fmt.Errorf("%%%s is not a token; the tokens are %s", rest[:size], tokenList())
		}
	}
	if pending != "" {
		t.parts = append(t.parts, templatePart{pending, noToken})
	}
	return t, nil
}

// has reports whether the format string has a token.
func (t *Template) has(wanted token) bool {
	return slices.ContainsFunc(t.parts, func(p templatePart) bool { return p.token == wanted })
}

func isToken(letter rune) bool {
	for _, t := range tokens {
		if rune(t.token) == letter {
			return true
		}
	}
	return false
}

func tokenList() string {
	var list strings.Builder
	for _, t := range tokens {
		fmt.Fprintf(&list, "%%%c (%s), ", t.token, t.meaning)
	}
	return list.String() + "and %% (a percent sign)"
}

// unescape replaces the escapes in literal text. A backslash at the end stands for itself.
func unescape(literal string) string {
	var out []byte
	for {
		before, rest, _ := strings.Cut(literal, `\`)
		if rest == "" {
			return string(append(out, literal...))
		}
		c, length := escaped(rest)
		out = append(append(out, before...), c)
		literal = rest[length:]
	}
}

// escaped returns the byte that the text after a backslash stands for, and how much of the
// text belongs to the escape. Numbers are written as in C: x41, 0101 and 65 all mean "A".
func escaped(s string) (c byte, length int) {
	switch first := s[0]; {
	case first == 'n':
		return '\n', 1
	case first == 'r':
		return '\r', 1
	case first == 't':
		return '\t', 1
	case first == 'x':
		if c, digits := leadingByte(s[1:], 16); digits > 0 {
			return c, 1 + digits
		}
	case first == '0':
		return leadingByte(s, 8)
	case '1' <= first && first <= '9':
		return leadingByte(s, 10)
	}
	return s[0], 1
}

// leadingByte reads as many digits from the start of s as fit into a byte.
func leadingByte(s string, base int) (c byte, digits int) {
	for digits < len(s) {
		n, err := strconv.ParseUint(s[:digits+1], base, 8)
		if err != nil {
			break
		}
		c = byte(n)
		digits++
	}
	return c, digits
}

var errNoPartitionName = errors.New("%t and %p come from the name of the partition's directory, and this one isn't named like orders-0")

// partsFor returns the parts for the records of one partition, in which the topic and the partition number have become
// literal text. topicText formats the topic's name, for example by escaping it for a terminal.
func (t *Template) partsFor(p *logdir.Partition, topicText Decoder) (parts []templatePart, err error) {
	var pending []byte
	for _, part := range t.parts {
		pending = append(pending, part.text...)
		switch {
		case part.token != topicToken && part.token != partitionToken:
			parts = append(parts, templatePart{string(pending), part.token})
			pending = nil
		case !p.HasName:
			return nil, errNoPartitionName
		case part.token == topicToken:
			pending = topicText.append(pending, []byte(p.ParsedName.Topic))
		default:
			pending = appendNumber(pending, int64(p.ParsedName.Partition))
		}
	}
	if pending != nil {
		parts = append(parts, templatePart{string(pending), noToken})
	}
	return parts, nil
}

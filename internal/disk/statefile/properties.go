package statefile

import (
	"errors"
	"fmt"
	"strconv"
	"unicode/utf16"
)

// Property is a key with its value. Properties are in the order of the file; if a
// key occurs several times, the last one counts.
type Property struct {
	Key, Value string
	// Line is the number of the line on which the property begins, from 1.
	Line int
}

// ParseProperties reads the text of a Java properties file
// (java.util.Properties.load of a byte stream: every byte is one character of ISO
// 8859-1). Lines that begin with # or ! are comments; an odd number of backslashes
// at the end of a line continues it; key and value are separated by =, : or white
// space; \t, \n, \r, \f and \uXXXX are escapes, and a backslash before anything
// else is dropped. The only possible fault is a \u without four hex digits;
// properties after it are still read.
func ParseProperties(data []byte) ([]Property, error) {
	var properties []Property
	var firstFault *Error
	s := propertyScanner{data: data, number: 1}
	for {
		text, number, position, ok := s.next()
		if !ok {
			break
		}
		key, value := splitProperty(text)
		k, errKey := unescape(key)
		v, errValue := unescape(value)
		if err := errors.Join(errKey, errValue); err != nil {
			if firstFault == nil {
				firstFault = &Error{
					Line: number, Position: int64(position), Kind: ErrMalformed, Cause: errBadEscape,
					broker: javaException("IllegalArgumentException", `Malformed \uxxxx encoding.`),
				}
			}
			continue
		}
		properties = append(properties, Property{Key: k, Value: v, Line: number})
	}
	if firstFault != nil {
		return properties, firstFault
	}
	return properties, nil
}

var errBadEscape = errors.New(`a \u escape without four hex digits`)

// propertyScanner splits the text into logical lines, without comments, blank
// lines, line ends and leading white space.
type propertyScanner struct {
	data   []byte
	at     int // the position in data
	number int // the current line number, from 1
}

// next returns a logical line with its escapes, and where it begins.
func (s *propertyScanner) next() (text []byte, number, position int, ok bool) {
	for s.skipSpace(acrossLines); s.at < len(s.data); s.skipSpace(acrossLines) {
		if c := s.data[s.at]; c == '#' || c == '!' {
			s.skipComment()
			continue
		}
		number, position = s.number, s.at
		text = s.appendRestOfLine(text)
		for continuesOnNextLine(text) {
			text = text[:len(text)-1]
			if s.at+1 >= len(s.data) {
				// At the end of the text Java creates a property even if nothing is
				// left, with an empty key.
				s.skipLineEnd()
				return text, number, position, true
			}
			s.skipLineEnd()
			s.skipSpace(withinLine)
			if len(text) == 0 {
				// The line is still empty, so the next text is treated like its
				// beginning.
				break
			}
			text = s.appendRestOfLine(text)
		}
		if len(text) > 0 {
			return text, number, position, true
		}
	}
	return nil, 0, 0, false
}

// appendRestOfLine appends the bytes up to the line end.
func (s *propertyScanner) appendRestOfLine(text []byte) []byte {
	start := s.at
	for s.at < len(s.data) && s.data[s.at] != '\n' && s.data[s.at] != '\r' {
		s.at++
	}
	return append(text, s.data[start:s.at]...)
}

// skipLineEnd skips \n, \r or \r\n.
func (s *propertyScanner) skipLineEnd() {
	if s.at >= len(s.data) {
		return
	}
	if s.data[s.at] == '\r' && s.at+1 < len(s.data) && s.data[s.at+1] == '\n' {
		s.at++
	}
	s.at++
	s.number++
}

// reach says whether white space includes line ends.
type reach int

const (
	withinLine reach = iota
	acrossLines
)

func (s *propertyScanner) skipSpace(r reach) {
	for s.at < len(s.data) {
		switch s.data[s.at] {
		case ' ', '\t', '\f':
			s.at++
		case '\n', '\r':
			if r == withinLine {
				return
			}
			s.skipLineEnd()
		default:
			return
		}
	}
}

func (s *propertyScanner) skipComment() {
	for s.at < len(s.data) && s.data[s.at] != '\n' && s.data[s.at] != '\r' {
		s.at++
	}
}

// continuesOnNextLine reports whether text ends with an odd number of backslashes.
func continuesOnNextLine(text []byte) bool {
	n := 0
	for n < len(text) && text[len(text)-1-n] == '\\' {
		n++
	}
	return n%2 == 1
}

// splitProperty splits a logical line at its separator.
func splitProperty(text []byte) (key, value []byte) {
	end := 0
	for end < len(text) && !isSeparator(text[end]) {
		if text[end] == '\\' && end+1 < len(text) {
			end++
		}
		end++
	}
	key, value = text[:end], text[end:]
	signSeen := false
	for len(value) > 0 && isSeparator(value[0]) {
		if value[0] == '=' || value[0] == ':' {
			if signSeen {
				break
			}
			signSeen = true
		}
		value = value[1:]
	}
	return key, value
}

func isSeparator(c byte) bool {
	return c == '=' || c == ':' || c == ' ' || c == '\t' || c == '\f'
}

// unescape converts ISO 8859-1 with escapes to a string.
func unescape(text []byte) (string, error) {
	units := make([]uint16, 0, len(text))
	for i := 0; i < len(text); i++ {
		c := text[i]
		if c != '\\' || i+1 == len(text) {
			units = append(units, uint16(c))
			continue
		}
		i++
		switch c = text[i]; c {
		case 'u':
			if i+4 >= len(text) {
				return "", errBadEscape
			}
			v, err := strconv.ParseUint(string(text[i+1:i+5]), 16, 16)
			if err != nil {
				return "", errBadEscape
			}
			units = append(units, uint16(v))
			i += 4
		case 't':
			units = append(units, '\t')
		case 'n':
			units = append(units, '\n')
		case 'r':
			units = append(units, '\r')
		case 'f':
			units = append(units, '\f')
		default:
			units = append(units, uint16(c))
		}
	}
	return string(utf16.Decode(units)), nil
}

// AppendProperties appends properties as Java writes them: separators, leading
// white space and control characters are escaped, and non-ASCII characters are
// written as \uXXXX.
func AppendProperties(dst []byte, properties []Property) []byte {
	for _, p := range properties {
		dst = appendEscaped(dst, p.Key, asKey)
		dst = append(dst, '=')
		dst = appendEscaped(dst, p.Value, asValue)
		dst = append(dst, '\n')
	}
	return dst
}

// part says which half of a property a text is. Only a key has all of its spaces escaped.
type part int

const (
	asKey part = iota
	asValue
)

func appendEscaped(dst []byte, s string, as part) []byte {
	for i, u := range utf16.Encode([]rune(s)) {
		switch {
		case u == ' ':
			if as == asKey || i == 0 {
				dst = append(dst, '\\')
			}
			dst = append(dst, ' ')
		case u < ' ' || u > '~':
			dst = fmt.Appendf(dst, `\u%04X`, u)
		default:
			switch u {
			case '\\', '=', ':', '#', '!':
				dst = append(dst, '\\')
			}
			dst = append(dst, byte(u))
		}
	}
	return dst
}

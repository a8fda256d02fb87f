package text

import (
	"bufio"
	"io"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Decode returns a text file that a person saved, without a byte order mark, and as UTF-8
// if it is in UTF-16, as Windows PowerShell writes it. Other bytes stay as they are.
func Decode(r io.Reader) io.Reader {
	in := bufio.NewReader(r)
	var withoutBOM transform.Transformer = transform.Nop
	// Without a byte order mark, UTF-16 shows in the zero byte of the first character, which is usually ASCII.
	switch head, _ := in.Peek(2); {
	case len(head) < 2:
	case head[0] != 0 && head[1] == 0:
		withoutBOM = unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewDecoder()
	case head[0] == 0 && head[1] != 0:
		withoutBOM = unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM).NewDecoder()
	}
	return transform.NewReader(in, unicode.BOMOverride(withoutBOM))
}

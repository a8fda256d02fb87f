package text

import (
	"io"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Decode returns a text file that a person saved, without a byte order mark, and as UTF-8
// if that mark shows UTF-16, as Windows PowerShell writes it. Other bytes stay as they are.
func Decode(r io.Reader) io.Reader {
	return transform.NewReader(r, unicode.BOMOverride(transform.Nop))
}

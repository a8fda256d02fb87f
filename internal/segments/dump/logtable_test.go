package dump

import (
	"bytes"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestCellOfALongValue(t *testing.T) {
	value := bytes.Repeat([]byte("€"), longValue)
	if c := new(rendered).newCell(value, nil, rawText); !c.IsCut || len(c.Text) > longValue || !utf8.Valid(c.Text) {
		t.Errorf("got %d bytes, cut: %t", len(c.Text), c.IsCut)
	}
	// The length and the hash must be those of the whole value.
	if c := new(rendered).newCell(value, nil, optionsOf(t, "redacted").rawDecoderOr(StringText)); c.IsCut || !strings.Contains(string(c.Text), "196608 bytes") {
		t.Errorf("got %+v", c)
	}
}

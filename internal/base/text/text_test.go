package text

import (
	"encoding/binary"
	"io"
	"math/rand"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"testing/quick"
	"time"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

func TestForms(t *testing.T) {
	for _, c := range [][2]string{
		{Number(-123456), "-123,456"}, {Number(1234567), "1,234,567"}, {OrDash(-1), "-"},
		{Count(1, "batch"), "1 batch"}, {Count(2048, "batch"), "2,048 batches"}, {Count(0, "index"), "0 indexes"},
		{Count(2, "copy"), "2 copies"}, {Count(2, "key"), "2 keys"}, {Count(-1, "record"), "records"},
		{Size(999), "999 B"}, {Size(9949), "9.9 kB"}, {Size(9950), "10 kB"}, {Size(999_500), "1.0 MB"},
		{Period(36 * time.Hour), "1d12h"}, {Period(0), "0s"}, {Timestamp(1), "1 (1970-01-01T00:00:00.001Z)"},
		{FirstFew(strings.Fields("a b c d")), "a, b, c and d"}, {FirstFew(strings.Fields("a b c d e")), "a, b, c and 2 more"},
		{List([]string{"a", "b", "c"}, "or"), "a, b or c"}, {List([]string{"a"}, "or"), "a"},
		{Quote("é\n\x1b[0m\u202e\xff"), `é\n\x1b[0m\u202e\xff`},
		{Cut("one two three", 10), "one two …"}, {Shorten("abcdefghij", 5), "ab…ij"},
	} {
		if c[0] != c[1] {
			t.Errorf("got %q, want %q", c[0], c[1])
		}
	}
}

func TestAByteIsQuotedAlikeInEveryPlace(t *testing.T) {
	const plain = " plain text~ of three words"
	for c := range 256 {
		alone := Quote(string([]byte{byte(c)}))
		if isKept := len(alone) == 1; isKept != (' ' <= c && c <= '~') {
			t.Errorf("the byte %#x becomes %q", c, alone)
		}
		for at := range len(plain) + 1 {
			text := slices.Insert([]byte(plain), at, byte(c))
			if got := string(AppendQuoted(nil, text)); got != plain[:at]+alone+plain[at:] {
				t.Errorf("%q becomes %q", text, got)
			}
		}
	}
}

func TestLaws(t *testing.T) {
	for name, law := range map[string]any{
		"quoted text is printable, and stays as it is": func(b []byte, s string) bool {
			q := Quote(string(b) + s)
			return utf8.ValidString(q) && !strings.ContainsFunc(q, func(r rune) bool { return !unicode.IsPrint(r) }) && Quote(q) == q
		},
		"wrapped text keeps its words, and fits": func(lengths []uint8, width uint8) bool {
			var words []string
			for _, n := range lengths {
				words = append(words, strings.Repeat("é", 1+int(n%30)))
			}
			lines := Wrap(" ", "   ", strings.Join(words, " "), 1+int(width))
			return slices.Equal(strings.Fields(strings.Join(lines, "\n")), words) &&
				!slices.ContainsFunc(lines, func(line string) bool { return Width(line) > 1+int(width) && len(strings.Fields(line)) > 1 })
		},
		"a saved file is read in any encoding": func(s string, marked bool, encoding uint8) bool {
			want := "#" + s
			saved := []byte(want)
			if marked {
				saved = []byte("\ufeff" + want)
			}
			if order := []binary.ByteOrder{nil, binary.LittleEndian, binary.BigEndian}[encoding%3]; order != nil {
				saved, _ = binary.Append(nil, order, utf16.Encode([]rune("\ufeff"+want)))
			}
			got, err := io.ReadAll(Decode(iotest.OneByteReader(strings.NewReader(string(saved)))))
			return string(got) == want && err == nil
		},
	} {
		if err := quick.Check(law, &quick.Config{MaxCount: 300, Rand: rand.New(rand.NewSource(1))}); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

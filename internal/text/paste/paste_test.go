package paste_test

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"github.com/kafsck/kafsck/internal/text/paste"
)

func read(t *testing.T, path string) []byte {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func eachLineWith(prefix string) func(string) string {
	return func(s string) string { return prefix + strings.ReplaceAll(s, "\n", "\n"+prefix) }
}

// journeys are what happens to a text on its way through editors, mail programs and web pages.
var journeys = map[string]func(string) string{
	"none":             func(s string) string { return s },
	"Windows":          func(s string) string { return "\ufeff" + strings.ReplaceAll(s, "\n", "\r\n") },
	"indented":         eachLineWith("\t  "),
	"quoted":           eachLineWith("> "),
	"fenced":           func(s string) string { return "```text\n$ cat sample\n" + s + "\n```\n" },
	"coloured":         eachLineWith("\x1b[1;32m"),
	"no last newline":  strings.TrimSpace,
	"no-break spaces":  func(s string) string { return strings.ReplaceAll(s, " ", "\u00a0") },
	"collapsed spaces": func(s string) string { return regexp.MustCompile(" +").ReplaceAllString(s, " ") },
	"UTF-16": func(s string) string {
		encoded, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(s)
		return encoded
	},
}

func TestOutputOfRealTools(t *testing.T) {
	want := read(t, "testdata/sample.bin")
	paths, _ := filepath.Glob("testdata/*.txt")
	if len(paths) == 0 {
		t.Fatal("no samples")
	}
	for _, path := range paths {
		for name, journey := range journeys {
			got, err := paste.Decode([]byte(journey(string(read(t, path)))))
			if err != nil || !bytes.Equal(got.Data, want) {
				t.Errorf("%s, %s: %v\n%x", path, name, err, got.Data)
			}
		}
	}
}

func TestAnyBytesSurviveAnyNotation(t *testing.T) {
	notations := map[string]func([]byte) string{
		"hex":        hex.EncodeToString,
		"hex dump":   hex.Dump,
		"spaces":     func(b []byte) string { return fmt.Sprintf("% X", b) },
		"one number": func(b []byte) string { return fmt.Sprintf("%#x", b) },
		"colons":     func(b []byte) string { return strings.ReplaceAll(fmt.Sprintf("% x", b), " ", ":") },
		"Go":         func(b []byte) string { return fmt.Sprintf("%#v", b) },
		"escapes":    func(b []byte) string { return `b'\x` + strings.ReplaceAll(fmt.Sprintf("% x", b), " ", `\x`) + `'` },
		"wrapped": func(b []byte) string {
			return regexp.MustCompile(".{79}").ReplaceAllString(hex.EncodeToString(b), "$0\n")
		},
		"base64": base64.StdEncoding.EncodeToString,
		"URL":    base64.RawURLEncoding.EncodeToString,
		"two parts": func(b []byte) string {
			return base64.StdEncoding.EncodeToString(b[:20]) + "\n" + base64.StdEncoding.EncodeToString(b[20:])
		},
	}
	for seed := range uint64(30) {
		random := rand.New(rand.NewPCG(seed, 0))
		want := make([]byte, 30+random.IntN(200))
		// Like a log, it begins with zeros.
		for i := 2 + random.IntN(14); i < len(want); i++ {
			want[i] = []byte{byte(random.Uint32()), ' ', '|', 'a', '1'}[random.IntN(5)]
		}
		for notation, encode := range notations {
			for name, journey := range journeys {
				if got, err := paste.Decode([]byte(journey(encode(want)))); err != nil || !bytes.Equal(got.Data, want) {
					t.Fatalf("seed %d, %s, %s: %v\n%s", seed, notation, name, err, encode(want))
				}
			}
		}
	}
}

// A fault of the text must never look like damage of the bytes.
func TestFaultsNameTheirLine(t *testing.T) {
	const row = " 0000 0000 0000 0001 0000 0049 0000 0000  ...........I....\n"
	for text, want := range map[string]string{
		"00000000:" + row + "00000020:" + row:                  "line 2 begins at position 0x20, but the lines before it end at 0x10",
		"00000000:" + row + "*\n00000028:" + row:               "line 3 begins at position 0x28",
		"00000000:" + row + "*\n":                              "line 2 stands for repeated lines",
		"00000000:" + row + "00000010: 00o0  ..\n":             `line 2 has "00o0"`,
		"00000000:" + row + "\nThanks!\n":                      `line 3 begins with "Thanks!"`,
		"00 00 00 00 00 00 00 01\n00 ... 00\n":                 `line 2 has "..."`,
		"0000000000000001\n000\n":                              "line 2 ends with half a byte",
		"{0x0, 0x0, 0x0, 0x0, 0x0, 0x0, 0x0, 0x1,\n}\n{0x2}\n": `line 2 has "}"`,
		"AAAAAAAAAAEAAABJ\nAA…\n":                              "line 2 has '…'",
		"AAAAAAAAAAEAAABJA\n":                                  "line 1 has base64 that ends inside a byte",
	} {
		if _, err := paste.Decode([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}

func TestRepeatedLinesAreLimited(t *testing.T) {
	if _, err := paste.Decode([]byte("00000000: 0000  ..\n*\n7ffffffffffffff0: 0001  ..\n")); !errors.Is(err, paste.ErrTooLarge) {
		t.Error(err)
	}
}

package paste_test

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"github.com/kafsck/kafsck/internal/base/text/paste"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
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

func listOf(format, separator string, number func(byte) any) func([]byte) string {
	return func(data []byte) string {
		var numbers []string
		for _, c := range data {
			numbers = append(numbers, fmt.Sprintf(format, number(c)))
		}
		return "[" + strings.Join(numbers, separator) + "]"
	}
}

func unsigned(c byte) any { return c }
func signed(c byte) any   { return int8(c) }

// escapedWith writes each byte as its short form, as itself if it is printable, or else in a format.
func escapedWith(open, format, closing string, short map[byte]string) func([]byte) string {
	return func(data []byte) string {
		text := open
		for _, c := range data {
			switch {
			case short[c] != "":
				text += short[c]
			case c >= ' ' && c <= '~':
				text += string(rune(c))
			default:
				text += fmt.Sprintf(format, c)
			}
		}
		return text + closing
	}
}

func nettyTable(data []byte) string {
	const rule = "+--------+-------------------------------------------------+----------------+\n"
	text := fmt.Sprintf("09:00:00.500 [nioEventLoopGroup-2-1] DEBUG [id: 0x1f2e3d4c] READ: %dB\n", len(data)) +
		"         +-------------------------------------------------+\n" +
		"         |  0  1  2  3  4  5  6  7  8  9  a  b  c  d  e  f |\n" + rule
	for position := 0; position < len(data); position += 16 {
		row := data[position:min(position+16, len(data))]
		characters := regexp.MustCompile("[^ -~]").ReplaceAll(row, []byte("."))
		text += fmt.Sprintf("|%08x| % -47x |%-16s|\n", position, row, characters)
	}
	return text + rule + "09:00:00.501 [nioEventLoopGroup-2-1] DEBUG [id: 0x1f2e3d4c] READ COMPLETE\n"
}

func labelled(encode func([]byte) string) func([]byte) string {
	return func(b []byte) string {
		return "[2026-01-31 09:00:00,500] can't parse byte[85] (try 2): " + encode(b) + " from broker 1"
	}
}

func wrappedAt(width int, encode func([]byte) string) func([]byte) string {
	full := regexp.MustCompile(fmt.Sprintf(".{%d}", width))
	return func(b []byte) string { return full.ReplaceAllString(encode(b), "$0\n") }
}

var (
	java   = listOf("%d", ", ", signed)
	golang = listOf("%d", " ", unsigned)
	python = escapedWith("b'", `\x%02x`, "'", map[byte]string{'\\': `\\`, '\'': `\'`, '\n': `\n`, '\r': `\r`, '\t': `\t`})
)

// spaceless are the notations in which the number of spaces doesn't matter.
var spaceless = map[string]func([]byte) string{
	"hex":        hex.EncodeToString,
	"hex dump":   hex.Dump,
	"spaces":     func(b []byte) string { return fmt.Sprintf("% X", b) },
	"one number": func(b []byte) string { return fmt.Sprintf("%#x", b) },
	"colons":     func(b []byte) string { return strings.ReplaceAll(fmt.Sprintf("% x", b), " ", ":") },
	"Go's %#v":   func(b []byte) string { return fmt.Sprintf("%#v", b) },
	"escapes":    func(b []byte) string { return `b'\x` + strings.ReplaceAll(fmt.Sprintf("% x", b), " ", `\x`) + `'` },
	"hexlify":    func(b []byte) string { return fmt.Sprintf("b'%x'", b) },
	"wrapped":    wrappedAt(79, hex.EncodeToString),
	"base64":     base64.StdEncoding.EncodeToString,
	"URL":        base64.RawURLEncoding.EncodeToString,
	"two parts": func(b []byte) string {
		return base64.StdEncoding.EncodeToString(b[:20]) + "\n" + base64.StdEncoding.EncodeToString(b[20:])
	},
	"Java":          java,
	"Java in a log": labelled(java),
	"Java source": func(b []byte) string {
		return "new byte[] {" + strings.Trim(listOf("(byte) %d", ", ", unsigned)(b), "[]") + "};"
	},
	"Go":             golang,
	"two lists":      func(b []byte) string { return golang(b[:20]) + "\n" + golang(b[20:]) },
	"Rust":           listOf("%d", ", ", unsigned),
	"Rust's {:x?}":   listOf("%x", ", ", unsigned),
	"Rust's {:02x?}": labelled(listOf("%02x", ", ", unsigned)),
	"Rust's {:#?}":   listOf("\n    %d", ",", unsigned),
	"Netty":          nettyTable,
}

// spaced are the notations in which each space counts, or the width of the lines.
var spaced = map[string]func([]byte) string{
	"Python":           python,
	"Python in a log":  labelled(python),
	"Python's pprint":  func(b []byte) string { return "(" + python(b[:20]) + "\n " + python(b[20:]) + ")" },
	"Go's %q":          func(b []byte) string { return fmt.Sprintf("%q", b) },
	"Rust's Bytes":     escapedWith(`b"`, `\x%02x`, `"`, map[byte]string{0: `\0`, '\\': `\\`, '"': `\"`, '\n': `\n`}),
	"octal":            escapedWith(`"`, `\%03o`, `"`, map[byte]string{'\\': `\\`, '"': `\"`}),
	"Java in a window": wrappedAt(40, java),
	"Go in a window":   wrappedAt(40, golang),
}

func TestAnyBytesSurviveAnyNotation(t *testing.T) {
	for seed := range uint64(12) {
		random := rand.New(rand.NewPCG(seed, 0))
		want := make([]byte, 60+random.IntN(200))
		// Like a log, it begins with zeros.
		for i := 3 + random.IntN(14); i < len(want); i++ {
			const awkward = " |a1\x00\\'\"[]#/"
			want[i] = []byte{byte(random.Uint32()), awkward[random.IntN(len(awkward))]}[random.IntN(2)]
		}
		for name, journey := range journeys {
			notations := maps.Clone(spaceless)
			if name != "collapsed spaces" {
				maps.Copy(notations, spaced)
			}
			for notation, encode := range notations {
				if got, err := paste.Decode([]byte(journey(encode(want)))); err != nil || !bytes.Equal(got.Data, want) {
					t.Fatalf("seed %d, %s, %s: %v\n%s", seed, notation, name, err, encode(want))
				}
			}
		}
	}
}

// Without the spaces at their ends, wrapped lines look like lines that were broken between words.
func TestTheLengthOfABatchShowsHowItWasWrapped(t *testing.T) {
	betweenWords := regexp.MustCompile("(.{1,60})(?: |$)")
	for seed := range uint64(100) {
		batch := batchtest.NewBatch(0, 1, batchtest.Record{Value: batchtest.Noise(seed, int(seed))}).Encode()
		for _, list := range []func([]byte) string{java, golang} {
			for _, text := range []string{strings.ReplaceAll(wrappedAt(60, list)(batch), " \n", "\n"), betweenWords.ReplaceAllString(list(batch), "$1\n")} {
				if got, err := paste.Decode([]byte(text)); err != nil || !bytes.Equal(got.Data, batch) {
					t.Errorf("%v:\n%s", err, text)
				}
			}
		}
	}
}

func TestWordsAfterBase64AreNoBytes(t *testing.T) {
	for size := range 60 {
		var log []byte
		for offset := range int64(2) {
			log = append(log, batchtest.NewBatch(offset, 1, batchtest.Record{Value: batchtest.Noise(1, size)}).Encode()...)
		}
		for _, encoding := range []*base64.Encoding{base64.StdEncoding, base64.RawURLEncoding} {
			for _, width := range []int{1000, 76, 61} {
				text := wrappedAt(width, encoding.EncodeToString)(log)
				if got, err := paste.Decode([]byte(text)); err != nil || !bytes.Equal(got.Data, log) {
					t.Fatalf("%v:\n%s", err, text)
				}
				for _, words := range []string{"\nThanks", " Any idea", "\n```\n\nBest regards, Kim"} {
					if got, err := paste.Decode([]byte(text + words)); err == nil || !bytes.Equal(got.Data, log) {
						t.Fatalf("%v:\n%s", err, text+words)
					}
				}
			}
		}
	}
}

// A fault of the text must never look like damage of the bytes.
func TestFaultsNameTheirLine(t *testing.T) {
	const row = " 0000 0000 0000 0001 0000 0049 0000 0000  ...........I....\n"
	for text, want := range map[string]string{
		"00000000:" + row + "00000020:" + row:                              "line 2 begins at position 0x20, but the lines before it end at 0x10",
		"00000000:" + row + "*\n00000028:" + row:                           "line 3 begins at position 0x28",
		"00000000:" + row + "*\n":                                          "line 2 stands for repeated lines",
		"00000000:" + row + "00000010: 00o0  ..\n":                         `line 2 has "00o0"`,
		"00000000:" + row + "\nThanks!\n":                                  `line 3 begins with "Thanks!"`,
		"00 00 00 00 00 00 00 01\n00 ... 00\n":                             `line 2 has "..."`,
		"0000000000000001\n000\n":                                          "line 2 ends with half a byte",
		"{0x0, 0x0, 0x0, 0x0, 0x0, 0x0, 0x0, 0x1,\n}\n{0x2}\n":             `line 2 has "}"`,
		"[0, 0, 1, 200,\n0, 256]\n":                                        `line 2 has "256"`,
		"[0, 0, 1, -56, ...]\n":                                            `line 1 has "..."`,
		"[0, 0, 1, 12\n7, 0]\n":                                            "line 1 ends without a comma",
		"sent: [0 0 200]\ngot: [0 0 201]\n":                                `line 2 has "got:"`,
		`b'\x00\x00ab`:                                                     "line 1 ends inside a string",
		`b'\x00\x00\q'`:                                                    "line 1 has an unknown escape",
		`b'\x00\x00' != b'\x00\x01'`:                                       "line 1 has a second string",
		`\x00\x00key` + "\nThanks":                                         "line 2 may be other text",
		strings.Replace(nettyTable(make([]byte, 48)), "|00000010|", "", 1): "line 7 begins at position 0x20",
		"AAAAAAAAAAEAAABJ\nAA…\n":                                          "line 2 has '…'",
		"AAAAAAAAAAEAAABJA\n":                                              "line 1 has base64 that ends inside a byte",
	} {
		if _, err := paste.Decode([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}

func TestBytesToStringAfterALabel(t *testing.T) {
	for _, label := range []string{"", "value=", "key: ", "[2026-01-31 09:00:00,500] can't parse "} {
		got, err := paste.Decode([]byte(label + `\x00\x00a='\x00\x01 "b`))
		if err != nil || string(got.Data) != "\x00\x00a='\x00\x01 \"b" {
			t.Errorf("%q: %q, %v", label, got.Data, err)
		}
	}
}

func FuzzDecode(f *testing.F) {
	for _, encode := range []func([]byte) string{java, python, nettyTable, hex.Dump, base64.StdEncoding.EncodeToString, wrappedAt(40, golang)} {
		f.Add(encode(batchtest.NewBatch(0, 1, batchtest.KV("k", "v")).Encode()))
	}
	f.Fuzz(func(t *testing.T, text string) {
		if got, _ := paste.Decode([]byte(text)); len(got.Data) > paste.MaxSize {
			t.Errorf("%d bytes", len(got.Data))
		}
	})
}

func TestRepeatedLinesAreLimited(t *testing.T) {
	if _, err := paste.Decode([]byte("00000000: 0000  ..\n*\n7ffffffffffffff0: 0001  ..\n")); !errors.Is(err, paste.ErrTooLarge) {
		t.Error(err)
	}
}

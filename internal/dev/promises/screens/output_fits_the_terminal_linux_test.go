package screens

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"golang.org/x/sys/unix"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/dev/terminal"
)

// onTerminal runs a command with stdout on a terminal of so many columns, and
// returns the screen.
func onTerminal(t *testing.T, columns uint16, args ...string) string {
	t.Helper()
	return terminalScreen(t, columns, func(tty io.Writer) {
		cmd.Run(t.Context(), args, cmd.Streams{In: strings.NewReader(""), Out: tty, Err: io.Discard})
	})
}

// terminalScreen returns what a function writes to a pseudo-terminal.
func terminalScreen(t *testing.T, columns uint16, write func(tty io.Writer)) string {
	t.Helper()
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR, 0)
	if err != nil {
		t.Skip("no pseudo-terminals here: ", err)
	}
	defer master.Close()
	fd := int(master.Fd())
	if err := unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0); err != nil {
		t.Fatal(err)
	}
	n, err := unix.IoctlGetInt(fd, unix.TIOCGPTN)
	if err != nil {
		t.Fatal(err)
	}
	if err := unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: columns}); err != nil {
		t.Fatal(err)
	}
	tty, err := os.OpenFile(fmt.Sprintf("/dev/pts/%d", n), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	var screen bytes.Buffer
	done := make(chan struct{})
	go func() {
		defer close(done)
		_, _ = io.Copy(&screen, master) // ends with EIO when the other side is closed
	}()
	write(tty)
	_ = tty.Close()
	<-done
	return strings.ReplaceAll(screen.String(), "\r\n", "\n")
}

// Columns fit on the terminal. A table that is too wide, as most are on 64 columns,
// is written in blocks.
func TestColumnsFitTheTerminal(t *testing.T) {
	t.Setenv("NO_COLOR", "1")
	many := fixture.Copy(t, "kafka-4.4.0/closed/many-0")
	txn := fixture.Copy(t, "kafka-4.4.0/closed/txn-0")
	groups := fixture.Copy(t, "kafka-4.4.0/closed/__consumer_offsets-0")
	t.Chdir(filepath.Dir(many))
	for _, args := range [][]string{
		{"index", "many-0"},
		{"rebuild-index", "-f", "table", "many-0"},
		{"recovery", "-f", "table", "many-0"},
		{"index", "--simulate", "1024,4096", "-f", "table", "many-0"},
		{"lookup", "-f", "table", "--offset", "500", "many-0"},
		{"lookup", "--offset", "500", "--verify", "many-0"},
		{"lookup", "--timestamp", "2020-01-01", "many-0"},
		{"transactions", "-f", "table", txn},
		{"groups", groups},
		{"groups", "-f", "table", groups},
	} {
		wide, narrow := onTerminal(t, 250, args...), onTerminal(t, 64, args...)
		if strings.Count(narrow, "\n") < 2 {
			t.Errorf("%q: %q", args, narrow)
		}
		for line := range strings.Lines(narrow) {
			line = strings.TrimSuffix(line, "\n")
			// A single word, such as a path, may be longer.
			if utf8.RuneCountInString(line) > 64 && strings.Contains(strings.TrimSpace(line), " ") {
				t.Errorf("%q: %d columns: %s", args, utf8.RuneCountInString(line), line)
			}
		}
		// A block writes the name of a column in words.
		for word := range strings.FieldsSeq(strings.ReplaceAll(wide, "scanBytesP99", "scan bytes p99")) {
			if strings.ContainsAny(word, "0123456789") && !strings.Contains(narrow, word) {
				t.Errorf("%q: %q is lost on the narrow terminal", args, word)
			}
		}
	}
}

// A healthy run of each of the five main commands fits one screen, and a check takes only a few lines.
func TestHealthyOutputFitsOneScreen(t *testing.T) {
	t.Setenv("NO_COLOR", "1")
	t.Chdir(filepath.Dir(fixture.Copy(t, "kafka-4.4.0/closed")))
	const fewLines = 7
	for line, rows := range map[string]int{
		"sanity-check closed":                                fewLines,
		"sanity-check closed/many-0":                         fewLines,
		"rebuild-index closed":                               fewLines,
		"rebuild-index closed/many-0":                        fewLines,
		"dump -f table closed/many-0":                        terminal.Rows,
		"lookup --offset 700 closed/many-0":                  terminal.Rows,
		"index closed/many-0/00000000000000000450.timeindex": terminal.Rows,
	} {
		screen := terminalScreen(t, terminal.Columns, func(tty io.Writer) {
			if code := cmd.Run(t.Context(), strings.Fields(line+" --progress never"), cmd.Streams{Out: tty, Err: tty}); code != 0 {
				t.Errorf("%s exits with %d", line, code)
			}
		})
		terminal.CheckFits(t, line, screen, rows)
	}
}

// However narrow the terminal is, each segment of the overview stays on one line.
func TestOverviewDropsColumns(t *testing.T) {
	t.Chdir(filepath.Dir(fixture.Copy(t, "kafka-4.4.0/closed/many-0")))
	for columns := 50; columns <= 110; columns += 6 {
		screen := onTerminal(t, uint16(columns), "dump", "-f", "table", "many-0")
		if !regexp.MustCompile(`(?m)^  450\S* +2026.*\n  900`).MatchString(screen) {
			t.Errorf("%d columns:\n%s", columns, screen)
		}
		for line := range strings.Lines(screen) {
			if utf8.RuneCountInString(line) > columns+len("\n") {
				t.Errorf("%d columns: %s", columns, line)
			}
		}
	}
}

// Whatever bytes an index has, the values of its entries end in the same columns as their headings.
func TestGarbageEntriesStayAligned(t *testing.T) {
	t.Setenv("NO_COLOR", "1")
	t.Chdir(fixture.Copy(t, "kafka-4.4.0/closed/many-0"))
	random := rand.New(rand.NewPCG(1, 2))
	for _, index := range []string{"00000000000000000450.index", "00000000000000000450.timeindex"} {
		garbage := make([]byte, 240)
		for i := range garbage {
			garbage[i] = byte(random.IntN(256) * random.IntN(2))
		}
		filetest.Put(t, index, garbage)
		screen := onTerminal(t, terminal.Columns, "index", index)
		terminal.CheckFits(t, index, screen, 0)
		rows := regexp.MustCompile(`(?m)^( +(?:entry|\d+))( +(?:offset|-?\d+))( +(?:position|timestamp|-?\d+))`).FindAllStringSubmatch(screen, -1)
		isMisaligned := func(row []string) bool {
			return !slices.EqualFunc(row, rows[0], func(a, b string) bool { return len(a) == len(b) })
		}
		if len(rows) < 20 || slices.ContainsFunc(rows, isMisaligned) {
			t.Errorf("%s:\n%s", index, screen)
		}
	}
}

// The advice of status is wrapped, and not cut off, while the screen has room.
func TestAdviceIsWholeOnTheTerminal(t *testing.T) {
	example := filepath.Join(fixture.Root(), "example")
	for columns := uint16(60); columns <= 80; columns += 10 {
		screen := onTerminal(t, columns, "status", example)
		_, row, _ := strings.Cut(screen, "until repaired")
		if words := strings.Join(strings.Fields(row), " "); !strings.Contains(words, " data may be skipped ") || !strings.Contains(words, "Rebuild the damaged indexes") {
			t.Errorf("%d columns:\n%s", columns, screen)
		}
	}
}

// The lines of an index fit as well. Values left out on a narrow terminal follow
// from the others.
func TestIndexFitsTheTerminal(t *testing.T) {
	many := fixture.Copy(t, "kafka-4.4.0/closed/many-0")
	t.Chdir(filepath.Dir(many))
	screen := onTerminal(t, 60, "--color", "never", "index", "many-0/00000000000000000450.index", "many-0/00000000000000000450.timeindex")
	entries := 0
	for line := range strings.Lines(screen) {
		if !strings.Contains(line, " matches") {
			continue
		}
		entries++
		if n := utf8.RuneCountInString(strings.TrimSuffix(line, "\n")); n > 60 {
			t.Errorf("%d columns: %s", n, line)
		}
	}
	if entries != 11+6 {
		t.Errorf("%d entries:\n%s", entries, screen)
	}
}

// Colours are for terminals that want them.
func TestColoursObey(t *testing.T) {
	dir := fixture.Copy(t, "kafka-4.4.0/closed/many-0")
	coloured := func(args ...string) bool {
		return strings.Contains(onTerminal(t, 100, append(args, "lookup", "--offset", "500", "--map", dir)...), "\x1b[")
	}
	t.Setenv("NO_COLOR", "")
	t.Setenv("TERM", "xterm-256color")
	if !coloured() || coloured("--color", "never") {
		t.Error("a terminal gets colours, unless --color is never")
	}
	t.Setenv("TERM", "dumb")
	if coloured() {
		t.Error("colours for TERM=dumb")
	}
	t.Setenv("TERM", "xterm")
	t.Setenv("NO_COLOR", "1")
	if coloured() || !coloured("--color", "always") {
		t.Error("NO_COLOR holds, unless --color says otherwise")
	}
}

// Scripts get the silence of Kafka's tool, which the script tests check.
func TestVerifiedIndexGetsAVerdictOnTheTerminal(t *testing.T) {
	index := filepath.Join(fixture.Copy(t, "kafka-4.4.0/closed/many-0"), "00000000000000000450.index")
	screen := terminalScreen(t, 80, func(tty io.Writer) {
		cmd.Run(t.Context(), []string{"dump", "--verify-index-only", index}, cmd.Streams{In: strings.NewReader(""), Out: io.Discard, Err: tty})
	})
	if !strings.Contains(screen, "found no damage") {
		t.Error(screen)
	}
}

package shell

import (
	"os/exec"
	"strings"
	"testing"
	"unicode"
)

func TestWindowsWord(t *testing.T) {
	for path, want := range map[string]string{
		`C:\kafka\logs\orders-0`:     `C:\kafka\logs\orders-0`,
		`\\?\C:\kafka\logs`:          `"\\?\C:\kafka\logs"`,
		`C:\Program Files\kafka-log`: `"C:\Program Files\kafka-log"`,
		``:                           `""`,
	} {
		if got := windowsWord(path); got != want {
			t.Errorf("%s: %s, want %s", path, got, want)
		}
	}
}

// Every shell parses the word to the original text, and a terminal shows it
// unchanged.
func TestPosixWord(t *testing.T) {
	shells := 0
	for _, name := range []string{"sh", "dash", "bash"} {
		path, err := exec.LookPath(name)
		if err != nil {
			continue
		}
		shells++
		for _, s := range []string{
			"", "orders-0", "a b", "it's", `$HOME "x" \n`, "~", "*", "a\nb", "\x1b[2Jx%s", "t\tt'", "\xff\x80", "käse", "\u202egnp.exe", "-x", "-a\tb", "a;b&c|d>e<f(g)h{i}!#",
		} {
			word := posixWord(s)
			if strings.ContainsFunc(word, func(r rune) bool { return !unicode.IsPrint(r) }) {
				t.Errorf("%q: %q isn't fit for a terminal", s, word)
			}
			out, err := exec.Command(path, "-c", "printf %s "+word).Output()
			if err != nil || string(out) != s {
				t.Errorf("%s: %q is %q: %q %v", name, s, word, out, err)
			}
		}
	}
	if shells == 0 {
		t.Skip("no shell")
	}
}

func TestPathsAndValuesAreNoFlags(t *testing.T) {
	if got := Path("--x-0"); got != "./--x-0" {
		t.Error(got)
	}
}

func TestPowerShellList(t *testing.T) {
	got := PowerShellList([]string{`C:\kafka logs\$a`, "it's", "it’s"})
	if want := `'C:\kafka logs\$a','it''s','it’’s'`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

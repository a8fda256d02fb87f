// Package shell writes commands that people paste into a shell.
package shell

import (
	"fmt"
	"runtime"
	"strings"
	"unicode"
	"unicode/utf8"
)

// plain has the characters that need no quotes.
const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:=@%+,"

// Word quotes s as one word of a command. On Windows the result is for cmd.exe and
// PowerShell, elsewhere for every POSIX shell. It contains no characters that a
// terminal acts upon.
func Word(s string) string {
	if runtime.GOOS == "windows" {
		return windowsWord(s)
	}
	return posixWord(s)
}

// posixWord leaves a plain word as it is, and puts printable text in single quotes. Anything else is written with
// octal escapes that printf expands, so a<TAB>b becomes "$(printf 'a\011b')".
func posixWord(s string) string {
	switch {
	case s != "" && strings.Trim(s, plain) == "":
		return s
	case utf8.ValidString(s) && strings.IndexFunc(s, func(r rune) bool { return !unicode.IsPrint(r) }) < 0:
		return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
	}
	// $(…) removes final newlines, and not every shell has $'…'. So they are taken from IFS, which every shell sets to a
	// space, a tab and a newline.
	inner := strings.TrimRight(s, "\n")
	finalNewlines := strings.Repeat("${IFS#??}", len(s)-len(inner))
	var b strings.Builder
	for i := range len(inner) {
		c := inner[i]
		looksLikeOption := i == 0 && c == '-'
		specialToPrintf := c == '%' || looksLikeOption
		if strings.IndexByte(plain, c) >= 0 && !specialToPrintf {
			b.WriteByte(c)
		} else {
			fmt.Fprintf(&b, `\%03o`, c)
		}
	}
	return `"$(printf '` + b.String() + `')` + finalNewlines + `"`
}

// windowsWord keeps backslashes, which aren't special there. cmd.exe doesn't
// support single quotes, and no path contains double ones. PowerShell still expands $ within double quotes, but no
// quoting prevents that and also works in cmd.exe.
func windowsWord(s string) string {
	if s != "" && strings.Trim(s, plain+`\`) == "" {
		return s
	}
	return `"` + s + `"`
}

// RemotePath escapes a path for the other machine of scp. Before OpenSSH 9.0, and with -O, that
// machine's shell reads the path; since then, scp expands it as a pattern. Both take a backslash,
// while only the shell would take quotes. The result still needs Word for the local shell.
func RemotePath(path string) string {
	var b strings.Builder
	for i := range len(path) {
		c := path[i]
		isSpecial := c < utf8.RuneSelf && strings.IndexByte(plain, c) < 0
		if isSpecial {
			b.WriteByte('\\')
		}
		b.WriteByte(c)
	}
	return b.String()
}

// PowerShellList quotes texts as one list for PowerShell, which escapes a single quote by doubling it.
// PowerShell treats typographic single quotes like ordinary ones, so they are doubled too.
func PowerShellList(texts []string) string {
	doubled := strings.NewReplacer("'", "''", "‘", "‘‘", "’", "’’", "‚", "‚‚", "‛", "‛‛")
	quoted := make([]string, len(texts))
	for i, s := range texts {
		quoted[i] = "'" + doubled.Replace(s) + "'"
	}
	return strings.Join(quoted, ",")
}

// Path is Word for a path that may begin with a dash.
func Path(path string) string { return Word(NoFlag(path)) }

// NoFlag returns a path that no command mistakes for a flag.
func NoFlag(path string) string {
	if strings.HasPrefix(path, "-") {
		return "./" + path
	}
	return path
}

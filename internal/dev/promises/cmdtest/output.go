package cmdtest

import (
	"bytes"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
)

// StatusAnswer is the last object of status.
type StatusAnswer struct {
	Start, Command string
	Problems       int
}

// VerdictOn runs status, and returns its answer.
func VerdictOn(t *testing.T, args ...string) (v StatusAnswer) {
	t.Helper()
	var out, notes bytes.Buffer
	cmd.Run(t.Context(), append([]string{"status", "-f", "json"}, args...), cmd.Streams{Out: &out, Err: &notes})
	lines := strings.Split(strings.TrimSpace(out.String()), "\n")
	if err := json.Unmarshal([]byte(lines[len(lines)-1]), &v); err != nil {
		t.Fatal(err, &notes)
	}
	return v
}

// SaidAbout runs a command, and returns its JSON objects of some types that mention the
// partition, with the path of the log dir taken out.
func SaidAbout(t *testing.T, partition, logDir string, args ...string) []string {
	t.Helper()
	var out, notes bytes.Buffer
	code := cmd.Run(t.Context(), slices.Concat(strings.Fields(args[0]), args[1:], []string{"-f", "json"}), cmd.Streams{Out: &out, Err: &notes})
	lacksLog := code == ExitFailed && strings.Contains(notes.String(), "without a .log")
	lacksEvidence := code == ExitFailed && strings.Contains(out.String(), `"start":"later"`)
	if code != ExitOK && code != ExitDamage && !lacksLog && !lacksEvidence {
		t.Fatalf("%v: exit %d: %s", args, code, &notes)
	}
	var said []string
	for line := range strings.Lines(strings.ReplaceAll(out.String(), logDir, "DIR")) {
		var o struct{ Type, Code, Severity, Partition string }
		if err := json.Unmarshal([]byte(line), &o); err != nil {
			t.Fatal(line, err)
		}
		switch {
		case o.Type == "finding" && strings.Contains(line, partition):
			said = append(said, line)
		case o.Code != "" && o.Partition == partition: // its command depends on the path
			said = append(said, o.Type+" "+o.Severity+" "+o.Code)
		}
	}
	slices.Sort(said)
	return said
}

var continuedNextLine = regexp.MustCompile(`(?m)^next: ((?:.*\\\n)*.*)$`)

// NextCommandIn returns what follows "next:". It is "" if that is only an instruction, because JSON has no command then.
func NextCommandIn(screen string, inJSON string) string {
	match := continuedNextLine.FindStringSubmatch(screen)
	if match == nil {
		return ""
	}
	words := strings.Fields(strings.ReplaceAll(match[1], "\\\n", ""))
	isProgram := words[0] == "kafsck" || strings.HasSuffix(words[0], ".sh") || strings.HasPrefix(inJSON, words[0]+" ")
	if !isProgram {
		return ""
	}
	return strings.Join(words, " ")
}

var shellWord = regexp.MustCompile(`'[^']*'|\S+`)

// ShellWords splits a printed command into its arguments. It only knows single quotes.
func ShellWords(line string) []string {
	words := shellWord.FindAllString(line, -1)
	for i := range words {
		words[i] = strings.Trim(words[i], "'")
	}
	return words
}

package compat

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestInterface(t *testing.T) {
	EnterInputs(t)
	promised := readPromises(t)
	for _, command := range slices.Sorted(maps.Keys(promised)) {
		t.Run(command, func(t *testing.T) {
			holds := observe(t, today, command)
			var broken []string
			for _, fact := range promised[command] {
				if !holds[fact] {
					broken = append(broken, command+" "+strings.TrimPrefix(fact, command+" "))
				}
			}
			for _, correction := range corrections(t, command) {
				pattern := regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(correction), `\*`, ".*") + "$")
				if !slices.ContainsFunc(broken, pattern.MatchString) {
					t.Errorf("corrected.txt lists what hasn't changed: %s", correction)
				}
				broken = slices.DeleteFunc(broken, pattern.MatchString)
			}
			if len(broken) > 0 {
				slices.Sort(broken)
				t.Errorf("no longer true (if that is on purpose, say why in testdata/corrected.txt):\n%s", strings.Join(broken, "\n"))
			}
		})
	}
}

// corrections returns the lines of corrected.txt for a command.
func corrections(t *testing.T, command string) (lines []string) {
	t.Helper()
	for paragraph := range strings.SplitSeq(strings.TrimSpace(string(read(t, testdata("corrected.txt")))), "\n\n") {
		if !strings.HasPrefix(paragraph, "# ") {
			t.Fatalf("corrected.txt gives no reason for %s", paragraph)
		}
		for line := range strings.SplitSeq(paragraph, "\n") {
			if words := strings.Fields(line); len(words) > 1 && words[0] == command {
				lines = append(lines, line)
			}
		}
	}
	return lines
}

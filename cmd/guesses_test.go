package cmd

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

func TestTheNameOfKafkasToolRunsDump(t *testing.T) {
	for program, want := range map[string][]string{
		"/opt/kafka/bin/kafka-dump-log.sh": {"dump", "--files", "x"},
		"kafka-dump-log":                   {"dump", "--files", "x"},
		"kafka-dump-log/kafsck":            {"--files", "x"},
	} {
		if got := argsOf([]string{program, "--files", "x"}); !slices.Equal(got, want) {
			t.Errorf("%s: %q", program, got)
		}
	}
}

// The tables name only flags that exist, and no accepted guess means a flag that writes.
func TestGuessesLeadToFlags(t *testing.T) {
	root := NewRootCommand(Streams{})
	flags := slices.Clone(writingFlags)
	for _, m := range meantFlags {
		flags = append(flags, m.flags...)
	}
	for _, names := range synonyms {
		if flags = append(flags, names[1]); slices.Contains(writingFlags, names[1]) {
			t.Errorf("--%s would write", names[0])
		}
	}
	for _, flag := range flags {
		if len(commandsWithFlag(root, flag)) == 0 && root.PersistentFlags().Lookup(flag) == nil {
			t.Errorf("no command has --%s", flag)
		}
	}
}

func TestHintsForAGuessThatContainsAFlag(t *testing.T) {
	root := NewRootCommand(Streams{})
	for _, c := range []struct{ command, guess, want string }{
		{"rebuild-index", "index-interval", "; did you mean --interval?"},
		{"rebuild-index", "index-interval-bytes", "; did you mean --interval?"},
		{"rebuild-index", "log.index.interval.bytes", "; did you mean --interval?"},
		{"rebuild-index", "indexIntervalBytes", "; did you mean --interval?"},
		{"rebuild-index", "segment.index.bytes", "; did you mean --max-index-size?"},
		{"salvage", "log.segment.bytes", "; did you mean --segment-bytes?"},
		{"sanity-check", "strict", "; did you mean --fail-on?"},
		{"dump", "message_key", "; did you mean --key?"},
		{"repair", "no-apply", "; see kafsck repair --help"},
		{"rebuild-index", "not-in-place", "; see kafsck rebuild-index --help"},
		{"dump", "read-uncommitted", "; see kafsck dump --help"},
		{"sanity-check", "exclude-topic", "; see kafsck sanity-check --help"},
		{"dump", "monkeywrench", "; see kafsck dump --help"},
	} {
		command, _, err := root.Find([]string{c.command})
		if err != nil {
			t.Fatal(err)
		}
		if got := flagHint(command, c.guess); got != c.want {
			t.Errorf("%s --%s: got %q, want %q", c.command, c.guess, got, c.want)
		}
	}
	for _, command := range root.Commands() {
		command.Flags().VisitAll(func(f *pflag.Flag) {
			if hint := flagHint(command, "my.long.guess."+f.Name); isListed(f) && !strings.Contains(hint, "--"+f.Name) {
				t.Errorf("%s --%s: got %q", command.Name(), f.Name, hint)
			}
		})
	}
}

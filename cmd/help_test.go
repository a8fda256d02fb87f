package cmd

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/dev/terminal"
)

func helpOf(t *testing.T, args ...string) string {
	t.Helper()
	var out strings.Builder
	if code := Run(t.Context(), args, Streams{Out: &out, Err: &out}); code != 0 {
		t.Fatalf("%q exits with %d: %s", args, code, &out)
	}
	return out.String()
}

func withSubcommands(c *cobra.Command) []*cobra.Command {
	all := []*cobra.Command{c}
	for _, sub := range c.Commands() {
		all = append(all, withSubcommands(sub)...)
	}
	return all
}

func TestHelpFitsAndIsComplete(t *testing.T) {
	for _, c := range withSubcommands(newRoot(Streams{})) {
		words := strings.Fields(c.CommandPath())[1:]
		summary := helpOf(t, append(words, "-h")...)
		full := helpOf(t, append(words, "--help")...)
		terminal.CheckFits(t, c.CommandPath()+" -h", summary, terminal.Rows)
		terminal.CheckFits(t, c.CommandPath()+" --help", full, 0)
		if c.Name() != "help" && !strings.Contains(summary, "\nExamples:\n") {
			t.Errorf("%s -h has no examples", c.CommandPath())
		}
		for _, name := range slices.Concat(flagNames(c.LocalFlags()), flagNames(c.InheritedFlags())) {
			row := "\n  " + flagRow(c.Flag(name)).name
			if n := strings.Count(full, row+"  ") + strings.Count(full, row+"\n"); n != 1 {
				t.Errorf("%s --help lists --%s %d times", c.CommandPath(), name, n)
			}
		}
		for _, name := range commandNames(c) {
			if !strings.Contains(full, "\n  "+name+"  ") {
				t.Errorf("%s --help doesn't list %s", c.CommandPath(), name)
			}
		}
	}
}

func TestGroupedFlagsExist(t *testing.T) {
	for _, c := range newRoot(Streams{}).Commands() {
		for _, group := range flagGroups[c.Name()] {
			for _, name := range group.names {
				if !isListed(c.Flag(name)) {
					t.Errorf("%s has no flag --%s", c.Name(), name)
				}
			}
		}
	}
}

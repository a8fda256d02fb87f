package ui

import (
	"io"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/finding/advice"
)

func TestFitWrapsOnlyOnATerminal(t *testing.T) {
	for width, want := range map[int]string{0: "  keep      3 segments: not read\n", 24: "  keep      3 segments:\n    not read\n"} {
		var out strings.Builder
		p := New(&out, io.Discard, Options{})
		p.width = width
		p.Fit("  %-9s %d segments: not read", "keep", 3)
		if p.Flush(); out.String() != want {
			t.Errorf("%d columns: got %q, want %q", width, out.String(), want)
		}
	}
}

func TestNextLineHasOnlyTheInstruction(t *testing.T) {
	commands := []advice.Command{advice.Run("df")}
	for name, x := range map[string]struct {
		step advice.Step
		want string
	}{
		"no advice":            {advice.Step{}, ""},
		"only a command":       {advice.Change("", commands...), "next: df\n"},
		"only an instruction":  {advice.Do("start it"), "next: start it\n"},
		"a reason, no command": {advice.Step{Why: "it is new", Instruction: "start it"}, "It is new.\nnext: start it\n"},
		"a reason, a command":  {advice.Step{Why: "it is full", Instruction: "check it", Commands: commands}, "It is full. Check it:\nnext: df\n"},
		"a name comes first":   {advice.Step{Why: "orders-0 is new", Instruction: "start it"}, "orders-0 is new.\nnext: start it\n"},
		"an alternative":       {advice.Step{Instruction: "start it", More: []advice.Step{advice.Do("or check", commands...)}}, "next: start it\nOr check:\n  df\n"},
	} {
		var out strings.Builder
		p := New(&out, io.Discard, Options{})
		p.Next(x.step)
		if p.Flush(); out.String() != x.want {
			t.Errorf("%s: got %q, want %q", name, out.String(), x.want)
		}
	}
}

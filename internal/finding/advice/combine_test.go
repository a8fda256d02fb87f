package advice

import (
	"slices"
	"strings"
	"testing"
)

func TestCombine(t *testing.T) {
	for name, c := range map[string]struct {
		lists []string
		want  string
	}{
		"copies from different brokers": {
			[]string{"mkdir -p F/1 F/2; scp -rp 1:a F/1; scp -rp 2:a F/2; kafsck repair d", "mkdir -p F/2 F/3; scp -rp 2:b F/2; scp -rp 3:b F/3; kafsck repair d"},
			"mkdir -p F/1 F/2 F/3; scp -rp 1:a F/1; scp -rp 2:b 2:a F/2; scp -rp 3:b F/3; kafsck repair d",
		},
		"other commands stay apart": {[]string{"elect a; describe", "elect b; describe"}, "elect a; elect b; describe"},
	} {
		parse := func(lines string) (commands []Command) {
			for line := range strings.SplitSeq(lines, ";") {
				commands = append(commands, Run(strings.Fields(line)...))
			}
			return commands
		}
		var lists [][]Command
		for _, list := range c.lists {
			lists = append(lists, parse(list))
		}
		if got := Combine(lists); !slices.EqualFunc(got, parse(c.want), slices.Equal) {
			t.Errorf("%s: got %s", name, Step{Commands: got}.Line())
		}
	}
}

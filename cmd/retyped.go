package cmd

import (
	"slices"

	"github.com/spf13/pflag"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/repair"
)

// retyped returns those of the user's flags that isWanted accepts, so that a suggested command can repeat them.
func (f *flagSet) retyped(isWanted func(name string) bool) (words advice.Command) {
	f.set.Visit(func(flag *pflag.Flag) {
		switch v, takesValue := flag.Value.(*flagValue); {
		case !isWanted(flag.Name):
		case takesValue:
			for _, value := range v.given {
				words = words.With(v.wordsFor(value)...)
			}
		case flag.Value.String() == "true":
			words = words.Args("--" + flag.Name)
		}
	})
	return words
}

func onlyFlags(names ...string) func(string) bool {
	return func(name string) bool { return slices.Contains(names, name) }
}

func allFlagsBut(names ...string) func(string) bool {
	return func(name string) bool { return !slices.Contains(names, name) }
}

// wordsFor returns the flag with a typed value, in a form that still means the same when the user runs the command.
// For example, --modified-since 2h would select fewer segments by then.
func (v *flagValue) wordsFor(value string) advice.Command {
	name := "--" + v.flag.Name
	if path, err := expandHome(value); v.kind == "path" && err == nil {
		return advice.Run(name).Paths(path)
	}
	if v.parsedTime != nil {
		value = text.Time(*v.parsedTime)
	}
	return advice.Command{}.Flag(name, value)
}

// selection returns the user's flags that select partitions and segments.
func (f *flagSet) selection() store.SelectionFlags {
	return store.SelectionFlags{
		Partitions: f.retyped(onlyFlags("topic", "partition")),
		Segments:   f.retyped(onlyFlags("newest", "modified-since")),
	}
}

// forPlan records the user's flags that the suggested commands of a repair plan must repeat. They are kept in groups,
// because kafsck status accepts the SelectionFlags and ReadingFlags, but not all DecisionFlags.
func (f *flagSet) forPlan(o *repair.Options) {
	o.SelectionFlags = f.selection().Partitions
	o.ReadingFlags = f.retyped(onlyFlags("user", "rate-limit", "leaders", "quorum", "assume-complete", "accept-deletion"))
	o.DecisionFlags = f.retyped(onlyFlags("from", "accept-loss", "ignore-log-start", "accept-log-start", "prefer", "catch-up", "fill", "abort", "commit", "allow-newer"))
}

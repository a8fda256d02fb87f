package cmd

import (
	"slices"

	"github.com/spf13/pflag"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/repair"
)

// retyped returns flags with their values as the user typed them, so that a suggested command can repeat them. It
// looks only at the flags with these names, and skips any that the user didn't give.
func (f *flagSet) retyped(names ...string) (words advice.Command) {
	f.set.Visit(func(flag *pflag.Flag) {
		v, ok := flag.Value.(*flagValue)
		if !ok || !slices.Contains(names, flag.Name) {
			return
		}
		for _, value := range v.given {
			if path, err := expandHome(value); v.kind == "path" && err == nil {
				words = words.Args("--" + flag.Name).Paths(path)
			} else {
				words = words.Flag("--"+flag.Name, value)
			}
		}
	})
	return words
}

// forPlan records the user's flags that the suggested commands of a repair plan must repeat. They are kept in groups,
// because kafsck status accepts the SelectionFlags and ReadingFlags, but not all DecisionFlags.
func (f *flagSet) forPlan(o *repair.Options) {
	o.SelectionFlags = f.retyped("topic", "partition")
	o.ReadingFlags = f.retyped("user", "rate-limit", "leaders", "quorum", "assume-complete")
	o.DecisionFlags = f.retyped("from", "accept-loss", "ignore-log-start", "prefer", "catch-up", "fill", "abort", "commit")
	if f.changed("allow-newer") { // retyped skips boolean flags, which have no flagValue
		o.DecisionFlags = o.DecisionFlags.Args("--allow-newer")
	}
}

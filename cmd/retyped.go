package cmd

import (
	"slices"

	"github.com/spf13/pflag"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/repair"
)

// retyped returns those of the flags that were typed, for a command that is printed.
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

// forPlan sets the typed flags that the commands of a plan repeat.
func (f *flagSet) forPlan(o *repair.Options) {
	o.Choosing = f.retyped("topic", "partition")
	o.Reading = f.retyped("user", "rate-limit", "leaders", "quorum", "assume-complete")
	o.Deciding = f.retyped("from", "accept-loss", "ignore-log-start", "prefer", "catch-up", "fill", "abort", "commit")
	if f.changed("allow-newer") {
		o.Deciding = o.Deciding.Args("--allow-newer")
	}
}

package advice

import (
	"slices"
	"strings"
)

// WithFlags returns a copy of c with those of the flags that it doesn't have with the same value.
// The operator may have typed a flag already, because earlier advice had it.
func (c Command) WithFlags(flags Command) Command {
	all := c.splitAtFlags()
	for _, flag := range flags.splitAtFlags() {
		isSame := func(other Command) bool { return slices.EqualFunc(flag, other, sameArgument) }
		if !slices.ContainsFunc(all, isSame) {
			all = append(all, flag)
		}
	}
	return slices.Concat(all...)
}

// WithDefaults returns a copy of c with those of the flags that it doesn't have with any value.
func (c Command) WithDefaults(flags Command) Command {
	result := c
	for _, flag := range flags.splitAtFlags() {
		if !slices.Contains(c, flag[0]) {
			result = result.With(flag...)
		}
	}
	return result
}

// splitAtFlags returns each flag with the words that follow it.
func (c Command) splitAtFlags() (parts []Command) {
	start := 0
	for end := 1; end <= len(c); end++ {
		if end == len(c) || strings.HasPrefix(c[end].text, "--") {
			parts = append(parts, c[start:end])
			start = end
		}
	}
	return parts
}

// sameArgument reports whether a word that is to be added means the same as one that the command has already. Paths
// are compared in their absolute form. The placeholder OUT also matches the path ./OUT, because the operator may have
// pasted an earlier command without replacing it.
func sameArgument(added, present Word) bool {
	added.givesUp, present.givesUp = Loss{}, Loss{}
	if added == present {
		return true
	}
	isPlaceholder := added.text == ""
	mayBePath := added.isPath || isPlaceholder
	return mayBePath && Path(added.text+added.syntax) == Path(present.text)
}

// WithoutFlag returns a copy of the command without a flag and the value that follows it.
func (c Command) WithoutFlag(name string) Command {
	i := slices.Index(c, Literal(name))
	if i < 0 || i+1 == len(c) {
		return c
	}
	return slices.Concat(c[:i], c[i+2:])
}

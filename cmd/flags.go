package cmd

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// flagSet declares the flags of a command. There is one method for each kind of value,
// so that no command parses one by itself. The default of a flag is what its variable
// holds when it is declared.
type flagSet struct {
	command *cobra.Command
	set     *pflag.FlagSet
	output  *string // the value of the outputDir flag, or nil
}

// flagValue holds the value of any flag that isn't boolean.
type flagValue struct {
	flag     *pflag.Flag
	complete cobra.CompletionFunc
	kind     string // the type that pflag reports, such as "path"
	setting  string // the setting of Kafka that the flag overrides, or ""
	// parse stores a value in the flag's variable. If the value is ambiguous, note tells the user how it was read,
	// for example that a time without a zone is in UTC.
	parse    func(string) (note string, err error)
	adds     bool     // whether a repeated flag adds to the earlier ones
	min, max int64    // of a number or a size
	given    []string // as typed
	notes    []string // from parse, and about values that a repeated flag replaced
	// parsedTime is the variable of a flag that takes a time, and otherwise nil.
	parsedTime *int64
}

// errEmptyValue refuses an empty value, which usually comes from an unset shell variable, as in --topic "$TOPIC".
// Treating the flag as absent would silently change what the script does.
var errEmptyValue = errors.New("has an empty value: give one, or leave the flag out")

func (v *flagValue) Type() string   { return v.kind }
func (v *flagValue) String() string { return strings.Join(v.given, ",") }

func (v *flagValue) Set(s string) error {
	if s == "" {
		return errEmptyValue
	}
	note, err := v.parse(s)
	if err != nil {
		return err
	}
	if !v.adds && len(v.given) > 0 && !slices.Contains(v.given, s) {
		v.notes = append(v.notes, fmt.Sprintf("--%s takes one value: %s replaces %s", v.flag.Name, s, v))
	}
	if !v.adds {
		v.given = nil
	}
	if note != "" {
		v.notes = append(v.notes, fmt.Sprintf("--%s %s: %s", v.flag.Name, s, note))
	}
	v.given = append(v.given, s)
	return nil
}

// add declares a flag. A name such as "format,f" has a short form.
func (f *flagSet) add(name, usage, kind string, parse func(string) (string, error)) *flagValue {
	name, short, _ := strings.Cut(name, ",")
	v := &flagValue{kind: kind, parse: parse}
	v.flag = f.set.VarPF(v, name, short, usage)
	return v
}

// changed reports whether a flag was typed.
func (f *flagSet) changed(name string) bool { return f.set.Changed(name) }

// notes returns what was assumed about the values that were typed. They are printed before the command runs.
func (f *flagSet) notes() (notes []string) {
	f.set.VisitAll(func(flag *pflag.Flag) { // also those that were set by a synonym
		if v, ok := flag.Value.(*flagValue); ok {
			notes = append(notes, v.notes...)
		}
	})
	return notes
}

// between limits a number or a size, which is otherwise 0 or more.
func (v *flagValue) between(least, most int64) *flagValue {
	v.min, v.max = least, most
	return v
}

// shows sets the default that the help shows; "" shows none.
func (v *flagValue) shows(value string) *flagValue {
	v.flag.DefValue = value
	return v
}

// then calls use after each value that was parsed.
func (v *flagValue) then(use func() error) *flagValue {
	parse := v.parse
	v.parse = func(s string) (note string, err error) {
		if note, err = parse(s); err != nil {
			return "", err
		}
		return note, use()
	}
	return v
}

// repeatable marks a flag whose values accumulate.
func (v *flagValue) repeatable() *flagValue {
	v.adds = true
	return v
}

// completes sets how a shell completes the value.
func (v *flagValue) completes(with cobra.CompletionFunc) *flagValue {
	v.complete = with
	return v
}

package cmd

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/base/text/similar"
)

// noCommand returns an error for arguments of the root, which are unknown commands.
func noCommand(root *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	var names, near []string
	for _, c := range root.Commands() {
		names = append(names, c.Name())
		if slices.Contains(c.SuggestFor, strings.ToLower(args[0])) {
			near = append(near, withPurpose(c))
		}
	}
	if len(near) == 0 {
		near = root.SuggestionsFor(args[0])
	}
	if len(near) == 0 {
		near = similar.To(args[0], names)
	}
	return usageErrorf("unknown command %q%s", args[0], similar.Question(near, "; kafsck --help lists them"))
}

// withPurpose names a command and says what it does, for a user who knows it under another name.
func withPurpose(c *cobra.Command) string {
	return fmt.Sprintf("%s (%s)", c.Name(), strings.ToLower(c.Short[:1])+c.Short[1:])
}

// strictHelp makes cobra's own commands refuse unknown arguments, instead of
// printing a help text that a script mistakes for the result.
func strictHelp(root *cobra.Command) {
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	for _, c := range root.Commands() {
		switch c.Name() {
		case "help":
			c.Args = func(_ *cobra.Command, args []string) error {
				_, unknown, err := root.Find(args)
				if err != nil {
					return err
				}
				return noCommand(root, unknown)
			}
		case "completion":
			describeCompletion(c)
		}
	}
}

// flagError rewrites the parser's errors about flags in plain words.
func flagError(cmd *cobra.Command, err error) error {
	var unknown *pflag.NotExistError
	var invalid *pflag.InvalidValueError
	switch {
	case errors.As(err, &unknown):
		name, dashes := unknown.GetSpecifiedName(), "--"
		if unknown.GetSpecifiedShortnames() != "" {
			dashes = "-"
		}
		err = fmt.Errorf("unknown flag: %s%s%s", dashes, name, flagHint(cmd, name))
	case errors.As(err, &invalid):
		flag, value := invalid.GetFlag(), invalid.GetValue()
		switch {
		case errors.Is(err, errEmptyValue):
			err = fmt.Errorf("--%s %w", flag.Name, errEmptyValue)
		case flag.NoOptDefVal == "true":
			err = fmt.Errorf("--%s %q: must be true or false", flag.Name, value)
		default:
			err = fmt.Errorf("--%s %q: %w", flag.Name, value, invalid.Unwrap())
		}
	}
	return &exitError{outcome: outcome.Misuse, err: err}
}

// firstMistake replaces a usage error that is only the result of an earlier mistake. For example,
// the parser reads -format as -f with the value "ormat", and in "topics --list" it reports the
// unknown flag instead of the unknown command.
func firstMistake(cmd *cobra.Command, args []string, err error) error {
	if coded, ok := errors.AsType[*exitError](err); !ok || coded.outcome != outcome.Misuse {
		return err
	}
	beginsWithWord := len(args) > 0 && !strings.HasPrefix(args[0], "-")
	if beginsWithWord && !cmd.HasParent() {
		return &exitError{outcome: outcome.Misuse, err: noCommand(cmd, args)}
	}
	for _, arg := range args {
		word, _, _ := strings.Cut(arg, "=")
		if name, dashed := strings.CutPrefix(word, "-"); dashed && cmd.Flag(name) != nil {
			return usageErrorf("unknown flag: %s; write it with two dashes: -%s", word, word)
		}
	}
	return err
}

func helpHint(cmd *cobra.Command) string { return "; see " + cmd.CommandPath() + " --help" }

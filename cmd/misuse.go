package cmd

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kafsck/kafsck/internal/text/similar"
	"github.com/kafsck/kafsck/internal/ui"
)

// noCommand returns an error for arguments of the root, which are unknown commands.
func noCommand(root *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	near := root.SuggestionsFor(args[0])
	if len(near) == 0 {
		var names []string
		for _, c := range root.Commands() {
			names = append(names, c.Name())
		}
		near = similar.To(args[0], names)
	}
	return usageErrorf("unknown command %q%s", args[0], similar.Question(near, "; kafsck --help lists them"))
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
	case errors.As(err, &unknown) && unknown.GetSpecifiedShortnames() == "":
		var names []string
		cmd.Flags().VisitAll(func(f *pflag.Flag) { names = append(names, f.Name) })
		near := similar.To(unknown.GetSpecifiedName(), names)
		for i := range near {
			near[i] = "--" + near[i]
		}
		err = fmt.Errorf("unknown flag: --%s%s", unknown.GetSpecifiedName(), similar.Question(near, helpHint(cmd)))
	case errors.As(err, &invalid):
		flag, value := invalid.GetFlag(), invalid.GetValue()
		switch {
		case errors.Is(err, errEmptyValue):
			err = fmt.Errorf("--%s %w", flag.Name, errEmptyValue)
		case flag.Value.Type() == "bool":
			err = fmt.Errorf("--%s %q: true or false", flag.Name, value)
		default:
			err = fmt.Errorf("--%s %q: %w", flag.Name, value, invalid.Unwrap())
		}
	}
	return &exitError{code: ui.ExitUsage, err: err}
}

func helpHint(cmd *cobra.Command) string { return "; see " + cmd.CommandPath() + " --help" }

package cmd

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/internal/ui"
)

// writeHelp writes the help of a command: what it does, its usage, its flags and
// its exit codes. The exit codes come last, where they are easy to find on a
// screen.
func writeHelp(global *globalOptions, cmd *cobra.Command) {
	w := bufio.NewWriter(cmd.OutOrStdout())
	defer func() { _ = w.Flush() }() // the stream keeps write errors
	width := ui.TerminalWidth(global.streams.Out)
	body, hasExitCodes := strings.CutSuffix(cmd.Long, exitStatusHelp)
	if body == "" {
		body = cmd.Short + "."
	}
	_, _ = fmt.Fprintf(w, "%s\n\nUsage:\n  %s\n", reflow(strings.TrimSpace(body), width), cmd.UseLine())
	writeCommands(w, cmd, global.commands, width)
	if flags := cmd.LocalFlags(); flags.HasAvailableFlags() {
		_, _ = fmt.Fprintf(w, "\nFlags:\n%s", flags.FlagUsagesWrapped(width))
	}
	if flags := cmd.InheritedFlags(); flags.HasAvailableFlags() {
		_, _ = fmt.Fprintf(w, "\nCommon flags:\n%s", flags.FlagUsagesWrapped(width))
	}
	if hasExitCodes {
		_, _ = fmt.Fprintf(w, "%s\n", exitStatusHelp)
	}
	if cmd.HasAvailableSubCommands() {
		_, _ = fmt.Fprintf(w, "\n%s\n", reflow(fmt.Sprintf("%s COMMAND --help explains a command.", cmd.CommandPath()), width))
	}
}

// writeCommands lists the subcommands of cmd. For the root command, it lists kafsck's own commands (ours) by group, and
// then the remaining commands, such as Cobra's help.
func writeCommands(w io.Writer, cmd *cobra.Command, ours []command, width int) {
	rest := slices.DeleteFunc(slices.Clone(cmd.Commands()), func(c *cobra.Command) bool { return c.Hidden })
	row := func(use, short string) {
		name, _, _ := strings.Cut(use, " ")
		name = fmt.Sprintf("  %-17s", name)
		_, _ = fmt.Fprintln(w, strings.Join(text.Wrap(name, strings.Repeat(" ", len(name)), short, width), "\n"))
	}
	groups, others := []commandGroup{groupCheck, groupLook, groupRepair}, groupOther
	if cmd.HasParent() {
		groups, others = nil, "Commands"
	}
	for _, group := range groups {
		_, _ = fmt.Fprintf(w, "\n%s:\n", group)
		for _, c := range ours {
			if c.group == group {
				row(c.use, c.short)
				rest = slices.DeleteFunc(rest, func(r *cobra.Command) bool { return r.Use == c.use })
			}
		}
	}
	if len(rest) > 0 {
		_, _ = fmt.Fprintf(w, "\n%s:\n", others)
	}
	for _, c := range rest {
		row(c.Use, c.Short)
	}
}

// reflow breaks a paragraph again if one of its lines is wider than the terminal.
// Indented lines and headings stay as they are.
func reflow(body string, width int) string {
	if width <= 0 {
		return body
	}
	tooWide := func(line string) bool { return text.Width(line) > width }
	paragraphs := strings.Split(body, "\n\n")
	for i, paragraph := range paragraphs {
		isProse := !strings.Contains(paragraph, "\n ")
		if isProse && slices.ContainsFunc(strings.Split(paragraph, "\n"), tooWide) {
			paragraphs[i] = strings.Join(text.Fill("", "", strings.Fields(paragraph), width), "\n")
		}
	}
	return strings.Join(paragraphs, "\n\n")
}

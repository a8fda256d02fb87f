package cmd

import (
	"bufio"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
)

// commandGroups has the group of the commands that don't name theirs.
var commandGroups = map[commandGroup][]string{
	groupCheck:  {"status", "recovery", "sanity-check", "scrub", "explain"},
	groupLook:   {"dump", "index", "lookup", "transactions", "groups", "cluster", "compare", "usage"},
	groupRepair: {"salvage", "rebuild-index", "rebuild-metadata"},
}

// writeHelp writes the help of a command: what it does, its usage, its flags and
// its exit codes. The exit codes come last, where they are easy to find on a
// screen.
func writeHelp(global *globalOptions, cmd *cobra.Command) {
	w := bufio.NewWriter(cmd.OutOrStdout())
	defer func() { _ = w.Flush() }() // the stream keeps write errors
	width := terminalWidth(global.streams.Out, 0)
	body, exits := strings.CutSuffix(cmd.Long, exitStatusHelp)
	if body == "" {
		body = cmd.Short + "."
	}
	_, _ = fmt.Fprintf(w, "%s\n\nUsage:\n  %s\n", reflow(strings.TrimSpace(body), width), cmd.UseLine())
	writeCommands(w, cmd, width)
	if flags := cmd.LocalFlags(); flags.HasAvailableFlags() {
		_, _ = fmt.Fprintf(w, "\nFlags:\n%s", flags.FlagUsagesWrapped(width))
	}
	if flags := cmd.InheritedFlags(); flags.HasAvailableFlags() {
		_, _ = fmt.Fprintf(w, "\nCommon flags:\n%s", flags.FlagUsagesWrapped(width))
	}
	if exits {
		_, _ = fmt.Fprintf(w, "%s\n", exitStatusHelp)
	}
	if cmd.HasAvailableSubCommands() {
		_, _ = fmt.Fprintf(w, "\n%s\n", reflow(fmt.Sprintf("%s COMMAND --help explains a command.", cmd.CommandPath()), width))
	}
}

// writeCommands lists subcommands; those of the root are grouped.
func writeCommands(w *bufio.Writer, cmd *cobra.Command, width int) {
	rest := map[string]*cobra.Command{}
	var names []string
	for _, c := range cmd.Commands() {
		if c.IsAvailableCommand() || c.Name() == "help" {
			rest[c.Name()] = c
			names = append(names, c.Name())
		}
	}
	list := func(title string, names []string) {
		_, _ = fmt.Fprintf(w, "\n%s:\n", title)
		for _, name := range names {
			indent := strings.Repeat(" ", 19)
			_, _ = fmt.Fprintf(w, "  %-17s%s\n", name, strings.TrimSpace(wrap(indent, rest[name].Short, width)))
			delete(rest, name)
		}
	}
	if cmd.HasParent() {
		if len(names) > 0 {
			list("Commands", names)
		}
		return
	}
	for _, g := range []commandGroup{groupCheck, groupLook, groupRepair, groupOther} {
		chosen := slices.Clone(commandGroups[g])
		for _, name := range names {
			if c := rest[name]; c != nil && !slices.Contains(chosen, name) && (g == groupOther || c.Annotations[groupKey] == string(g)) {
				chosen = append(chosen, name)
			}
		}
		list(string(g), chosen)
	}
}

// reflow breaks the paragraphs of a text for 80 columns again if the terminal is
// narrower. Indented lines and headings stay as they are.
func reflow(text string, width int) string {
	if width <= 0 || width >= 80 {
		return text
	}
	var paragraphs []string
	for paragraph := range strings.SplitSeq(text, "\n\n") {
		if !strings.Contains(paragraph, "\n ") {
			paragraph = wrap("", strings.ReplaceAll(paragraph, "\n", " "), width)
		}
		paragraphs = append(paragraphs, paragraph)
	}
	return strings.Join(paragraphs, "\n\n")
}

// wrap breaks text into lines of at most width columns, each after the indent; a
// width of 0 means no limit.
func wrap(indent, text string, width int) string {
	var out strings.Builder
	at := 0
	for word := range strings.FieldsSeq(text) {
		n := utf8.RuneCountInString(word)
		switch {
		case at == 0:
			out.WriteString(indent)
			at = len(indent)
		case width > 0 && at+1+n > width:
			out.WriteString("\n" + indent)
			at = len(indent)
		default:
			out.WriteByte(' ')
			at++
		}
		out.WriteString(word)
		at += n
	}
	return out.String()
}

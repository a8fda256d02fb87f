package cmd

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/ui"
)

// As in ripgrep, -h prints a summary that fits one screen, and --help prints everything.

const (
	helpWidth = 80
	// widestName is the width up to which a flag or a command shares a line with its description.
	widestName = 28
	// examplesInSummary is how many of a command's examples -h shows. The most useful ones come first.
	examplesInSummary = 4
	examplesHeading   = "\n\nExamples:\n"
)

// helpPage collects the paragraphs of a help.
type helpPage struct {
	command    *cobra.Command
	formats    []string // what its --format takes
	width      int
	paragraphs []string
}

// helpRow is a flag or a command, and what it does.
type helpRow struct{ name, description string }

// writeHelp writes the summary or the full help of a command.
func writeHelp(global *globalOptions, cmd *cobra.Command, summary bool) {
	h := &helpPage{command: cmd, width: min(cmp.Or(ui.TerminalWidth(global.streams.Out), helpWidth), helpWidth)}
	h.formats = global.describeFormats(cmd)
	if summary {
		h.addSummary()
	} else {
		h.addEverything()
	}
	_, _ = fmt.Fprintln(cmd.OutOrStdout(), strings.Join(h.paragraphs, "\n\n")) // the stream keeps write errors
}

// asksForSummary reports whether a command line that asks for help does so with -h. The flag's value can't tell, because
// -h is the short form of --help. The command help passes no arguments.
func asksForSummary(args []string) bool {
	return len(args) > 0 && !slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "--help") })
}

func (h *helpPage) addSummary() {
	c := h.command
	_, examples, _ := splitLongHelp(c)
	h.addProse(c.Short + ".")
	h.add("Usage: " + c.UseLine())
	if !c.HasParent() {
		h.addRows(mainCommands.title, h.commandRows(mainCommands.names))
		h.addRows(outageCommands.title, h.commandRows(outageCommands.names[:outageCommandsInSummary]))
		h.addExamples(examples[:examplesInSummary])
		h.addProse("kafsck --help lists all commands, and kafsck COMMAND -h summarizes one.")
		return
	}
	h.addExamples(examples[:min(len(examples), examplesInSummary)])
	h.addRows("Commands", h.commandRows(commandNames(c)))
	rows := h.flagRows(mostUsedFlags[c.Name()])
	for i := range rows {
		rows[i].description = firstClause(rows[i].description)
	}
	h.addRows("Most used flags", rows)
	h.addProse(c.CommandPath() + " --help has the details, all flags, and the exit codes.")
}

// addEverything ends with the exit codes, where they are easy to find on a screen.
func (h *helpPage) addEverything() {
	c := h.command
	description, examples, exitCodes := splitLongHelp(c)
	h.addProse(cmp.Or(description, c.Short+"."))
	h.add("Usage: " + c.UseLine())
	if c.HasParent() {
		h.addRows("Commands", h.commandRows(commandNames(c)))
	} else {
		for _, group := range withRest(commandGroups, "Other", commandNames(c)) {
			h.addRows(group.title, h.commandRows(group.names))
		}
	}
	h.addExamples(examples)
	h.addFlags()
	h.add(exitCodes)
	if c.HasAvailableSubCommands() {
		h.addProse(c.CommandPath() + " COMMAND -h summarizes a command, and --help explains it in full.")
	}
}

// addFlags lists the flags that only this command has, then those that it shares with others, and then those of all
// commands.
func (h *helpPage) addFlags() {
	c := h.command
	listed := flagNames(c.LocalFlags())
	common := flagNames(c.InheritedFlags())
	if c.HasParent() {
		listed = slices.DeleteFunc(listed, func(name string) bool { return name == "help" })
		common = append(common, "help")
	}
	own := slices.DeleteFunc(slices.Clone(listed), func(name string) bool { return isInGroup(sharedFlagGroups, name) })
	for _, group := range slices.Concat(withRest(flagGroups[c.Name()], "Flags", own), sharedFlagGroups) {
		names := slices.DeleteFunc(slices.Clone(group.names), func(name string) bool { return !slices.Contains(listed, name) })
		h.addRows(group.title, h.flagRows(names))
	}
	h.addRows("Common flags", h.flagRows(common))
}

// splitLongHelp returns the three parts of a command's Long text. Only cobra's command help has no examples and no exit
// codes.
func splitLongHelp(c *cobra.Command) (description string, examples []string, exitCodes string) {
	body, table, hasExitCodes := strings.Cut(c.Long, exitStatusHeading)
	if hasExitCodes {
		exitCodes = strings.TrimSpace(exitStatusHeading + table)
	}
	description, block, _ := strings.Cut(body, examplesHeading)
	for line := range strings.Lines(block) {
		line = strings.TrimSuffix(line, "\n")
		if last := len(examples) - 1; last >= 0 && strings.HasSuffix(examples[last], `\`) {
			examples[last] += "\n" + line
		} else {
			examples = append(examples, line)
		}
	}
	return strings.TrimSpace(description), examples, exitCodes
}

func (h *helpPage) add(paragraph string) {
	if paragraph != "" {
		h.paragraphs = append(h.paragraphs, paragraph)
	}
}

// addProse breaks a paragraph again if one of its lines is too wide. Indented lines stay as they are.
func (h *helpPage) addProse(prose string) {
	tooWide := func(line string) bool { return text.Width(line) > h.width }
	for paragraph := range strings.SplitSeq(prose, "\n\n") {
		isIndented := strings.Contains(paragraph, "\n ")
		if !isIndented && slices.ContainsFunc(strings.Split(paragraph, "\n"), tooWide) {
			paragraph = strings.Join(text.Fill("", "", strings.Fields(paragraph), h.width), "\n")
		}
		h.add(paragraph)
	}
}

func (h *helpPage) addExamples(examples []string) {
	if len(examples) > 0 {
		h.add("Examples:\n" + strings.Join(examples, "\n"))
	}
}

// addRows adds a list with aligned descriptions, unless it is empty.
func (h *helpPage) addRows(title string, rows []helpRow) {
	if len(rows) == 0 {
		return
	}
	nameWidth := 0
	for _, row := range rows {
		if len(row.name) <= widestName {
			nameWidth = max(nameWidth, len(row.name))
		}
	}
	lines := []string{title + ":"}
	indent := strings.Repeat(" ", nameWidth+4)
	for _, row := range rows {
		first := fmt.Sprintf("  %-*s  ", nameWidth, row.name)
		if len(row.name) > nameWidth {
			lines = append(lines, "  "+row.name)
			first = indent
		}
		lines = append(lines, text.Wrap(first, indent, row.description, h.width)...)
	}
	h.add(strings.Join(lines, "\n"))
}

func (h *helpPage) commandRows(names []string) (rows []helpRow) {
	commands := h.command.Commands()
	for _, name := range names {
		i := slices.IndexFunc(commands, func(c *cobra.Command) bool { return c.Name() == name })
		rows = append(rows, helpRow{name, commands[i].Short})
	}
	return rows
}

func (h *helpPage) flagRows(names []string) (rows []helpRow) {
	for _, name := range names {
		row := flagRow(h.command.Flag(name))
		if name == "format" && len(h.formats) > len(commonFormats) {
			row.description = text.List(h.formats, "or") + "; json is one object per line (default text)"
		}
		rows = append(rows, row)
	}
	return rows
}

func flagRow(f *pflag.Flag) helpRow {
	value, usage := pflag.UnquoteUsage(f)
	name := strings.TrimSpace("--" + f.Name + " " + value)
	if f.Shorthand != "" {
		name = "-" + f.Shorthand + ", " + name
	}
	switch {
	case f.Name == "help": // cobra declares this flag
		usage = "-h prints a summary, and --help everything"
	case f.DefValue != "" && f.DefValue != "false":
		usage += " (default " + f.DefValue + ")"
	}
	return helpRow{name, usage}
}

// firstClause returns the description of a flag up to the details, which follow a semicolon or are in parentheses.
func firstClause(description string) string {
	description, _, _ = strings.Cut(description, "; ")
	description, _, _ = strings.Cut(description, " (")
	return description
}

func commandNames(parent *cobra.Command) (names []string) {
	for _, c := range parent.Commands() {
		if !c.Hidden {
			names = append(names, c.Name())
		}
	}
	return names
}

func flagNames(set *pflag.FlagSet) (names []string) {
	set.VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, f.Name)
		}
	})
	return names
}

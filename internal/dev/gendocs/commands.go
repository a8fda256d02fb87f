package main

import (
	"bytes"
	"context"
	"fmt"
	"strings"

	"github.com/kafsck/kafsck/cmd"
)

//go:generate go run . -commands ../../../docs/commands.md

// commandsPage returns the help of all commands. What they have in common is there once.
func commandsPage() []byte {
	var list, sections bytes.Buffer
	for _, c := range newRoot().Commands() {
		if !c.IsAvailableCommand() {
			continue
		}
		fmt.Fprintf(&list, "| [`%s`](#%[1]s) | %s |\n", c.Name(), c.Short)
		own, _, _ := strings.Cut(help(c.Name()), "\nCommon flags:\n")
		fmt.Fprintf(&sections, "\n## %s\n\n```text\n%s```\n", c.Name(), own)
	}
	_, common, _ := strings.Cut(help("version"), "\nCommon flags:\n")
	common, _, _ = strings.Cut(common, "\nEXIT STATUS\n")
	return fmt.Appendf(nil, `# Commands

<!-- Generated from the help by go generate ./internal/dev/gendocs. Do not edit. -->

This is the help of each command. [The command line](cli.md) describes paths, the values of flags,
and JSON. The exit codes have [their own page](reference/exit-codes.md).

| command | what it does |
|---|---|
%s
## Common flags
`+"\n```text\n%s```\n%s", &list, common, &sections)
}

func help(command string) string {
	var out strings.Builder
	cmd.Run(context.Background(), []string{command, "--help"}, cmd.Streams{Out: &out, Err: &out})
	return out.String()
}

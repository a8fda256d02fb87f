// Package ui has what the output of all commands shares: the Printer, tables, findings, suggested steps and exit codes.
// A view prints the result of one command, and is a package below this one, such as lookupview. Neither reads logs.
//
// Begin with printer.go.
//
// These terms are used throughout:
//
//   - To quote a text means to escape the characters that are unsafe for a terminal.
//   - A note is a finding with the severity Info.
//   - An unchecked finding says that kafsck couldn't check something, which is no damage.
//   - A hidden finding is one that --only or --ignore has filtered out.
//   - A unit is a partition directory, or another path that is checked by itself.
//   - A slot is the number of an entry in its index file, from 0.
//
// A step is an advice.Step, except in a repair plan, whose steps are changes to files.
package ui

// Package ui prints the results of the other packages. It has a Printer, and one view for each command. It reads no
// logs.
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

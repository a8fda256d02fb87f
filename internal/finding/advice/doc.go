// Package advice describes what an operator should do next. Other packages return steps whose commands are
// lists of words, and only the printer quotes those words for a shell.
//
// Begin with step.go, which defines a [Step]. loss.go says what a step gives up, and has the [Gate] that every such step must pass.
//
// # Commands that write
//
// People repeat a command after an error, or take it from the shell's history days later. So a shell command that writes
// follows these rules:
//
//   - It doesn't overwrite what may be a last copy. It usually begins with a mkdir without -p, which refuses a second run
//     and names the directory that is in the way.
//   - A copy gets its final name only when it is complete.
//   - A report is a file that describes the present state, such as topics.txt. The same command makes it again, and an
//     earlier one is out of date, so a report is the only file that may be overwritten.
//
// Only this package builds such commands. Each of its functions that does so has a row in the table of
// internal/dev/shells, which runs the commands repeatedly and makes them fail.
package advice

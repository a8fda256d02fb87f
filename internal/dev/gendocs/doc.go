// Command gendocs writes the man pages and shell completions of kafsck for a
// release, from its commands:
//
//	go run ./internal/dev/gendocs -date 2026-01-31 -man man -completions completions
//
// Begin with main.go, which has a flag for each kind of output.
//
// It also writes the pages about commands and findings and the README's picture, which
// go generate keeps up to date:
//
//	go run ./internal/dev/gendocs -commands docs/commands.md -findings docs/findings.md -picture docs/sanity-check.svg
//
// It is a separate program so that none of this is linked into kafsck. The same
// commands, date and version always result in the same bytes.
package main

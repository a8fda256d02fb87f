// Package triage decides what a check does with its findings: which are shown and
// counted (--only, --ignore), which make it fail (--fail-on), and which are ignored
// because an earlier run had them (--baseline). It also chooses the next step after a check
// or a rebuild of indexes. The table in table.go has the step for each fault, by its kind and by where its file is.
//
// Begin with check.go, which runs a check under these rules, and then read next.go.
//
// A finding that says that some data could not be checked always counts: neither these flags nor a baseline can
// hide it.
package triage

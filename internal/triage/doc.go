// Package triage decides what a check does with its findings: which are shown and
// counted (--only, --ignore), which make it fail (--fail-on), and which are ignored
// because an earlier run had them (--baseline). It also chooses the next step after a check
// or a rebuild of indexes.
//
// Data that could not be checked always counts: no choice and no baseline hides it.
package triage

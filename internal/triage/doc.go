// Package triage decides what a check does with its findings: which are shown and
// counted (--only, --ignore), which make it fail (--fail-on), and which are ignored
// because an earlier run had them (--baseline).
//
// Data that could not be checked always counts: no choice and no baseline hides it.
package triage

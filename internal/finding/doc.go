// Package finding defines what can be wrong with the files of a broker: a code
// for each kind of finding, its severity, and an explanation with the next
// steps. All packages that check files use it.
//
// Begin with finding.go, which defines a [Finding]. The codes are in code.go, and each has a row in one of the files
// explain_*.go.
package finding

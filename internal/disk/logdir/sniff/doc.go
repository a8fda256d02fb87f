// Package sniff tells from its first bytes what a file holds, whatever its name. [logdir.Classify] combines the result
// with the name.
//
// Begin with sniff.go.
package sniff
